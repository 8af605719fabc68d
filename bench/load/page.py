#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the web page's load time, and its memory use while events arrive.

    ninja -C build/release vcpd vcp-node vcp-load ended_tasks
    bench/load/page.py --bin-dir build/release/bin [--nodes 10000] [--ended 1000000] [--seconds 300]

Prints two medians for each view: the time to first paint, and the time until the view shows its
data from the server. The JavaScript heap is sampled after a garbage collection, every few
seconds while tasks run.
"""

import argparse
import pathlib
import statistics
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import modules, tasks  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402
from harness.tools.browser import Page, start_browser  # noqa: E402

LOADS = 9
SAMPLES = 10
# For each view, a marker that appears only after its data has loaded.
VIEWS = {"": ".tile", "tasks": "tbody tr", "nodes": "tbody tr"}

TIMES = """
  const [selector, done] = arguments;
  const tell = () => {
    const paint = performance.getEntriesByName("first-contentful-paint")[0];
    if (!paint || !document.querySelector(selector)) return requestAnimationFrame(tell);
    done([paint.startTime, performance.now()]);
  };
  tell();
"""


def measure_loads(page: Page) -> None:
    for view, selector in VIEWS.items():
        times = []
        for _ in range(LOADS):
            page.open(view)
            page.driver.refresh()
            times.append(page.driver.execute_async_script(TIMES, selector))
        painted, filled = (statistics.median(column) for column in zip(*times, strict=True))
        print(f"#/{view:6} first paint {painted:4.0f} ms, filled {filled:4.0f} ms", flush=True)


def heap_mib(page: Page) -> tuple[float, int]:
    page.driver.execute_cdp_cmd("HeapProfiler.collectGarbage", {})
    metrics = page.driver.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
    values = {metric["name"]: metric["value"] for metric in metrics}
    return values["JSHeapUsedSize"] / (1 << 20), int(values["Nodes"])


def run_tasks(daemon: Daemon, module: str, stop: threading.Event) -> None:
    """Submits small batches, so that events arrive continuously."""
    content = tasks.lines(*[tasks.body(module)] * 100)
    while not stop.is_set():
        tasks.batch(daemon.admin, content)
        stop.wait(0.5)


def measure_heap(page: Page, daemon: Daemon, seconds: int) -> None:
    page.driver.execute_cdp_cmd("Performance.enable", {})
    page.open()
    stop = threading.Event()
    load = threading.Thread(target=run_tasks, args=[
        daemon, tasks.upload(daemon.admin, modules.echo()), stop])
    load.start()
    try:
        for _ in range(SAMPLES):
            time.sleep(seconds / SAMPLES)
            heap, elements = heap_mib(page)
            print(f"heap {heap:.1f} MiB, {elements} nodes of the document", flush=True)
    finally:
        stop.set()
        load.join()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--nodes", type=int, default=10_000)
    parser.add_argument("--ended", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=int, default=300)
    settings = parser.parse_args()
    programs = Programs(settings.bin_dir)
    driver = start_browser()
    try:
        with tempfile.TemporaryDirectory() as directory:
            place = pathlib.Path(directory)
            daemon = Daemon(programs, place / "vcpd").start()
            daemon.terminate()
            filled = programs.run("ended_tasks", daemon.data_dir, settings.ended, timeout=3600)
            assert filled.returncode == 0, filled
            daemon.start()
            daemon.load("register", "--count", settings.nodes)
            NodeAgent(programs, place / "node", daemon).start()
            page = Page(driver, daemon)
            page.sign_in(daemon.admin_token)
            page.sees("Newest tasks")
            measure_loads(page)
            measure_heap(page, daemon, settings.seconds)
    finally:
        driver.quit()
        programs.end_all()


if __name__ == "__main__":
    main()
