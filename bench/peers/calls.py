#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares many calls of a tiny Python function on a mesh, on Dask and on Ray.

    python3.14 -m venv ~/peers && . ~/peers/bin/activate   # Ray has no build for Python 3.15
    pip install ./clients/python --requirement bench/peers/calls.txt
    bench/peers/calls.py [--calls 1000]
    bench/peers/calls.py --only mesh pool      # needs neither Dask nor Ray

Each engine gets two workers and is warmed up first. Only the mesh writes each call to disk and
gives it a receipt. Each engine runs in its own namespaces, where it can reach only loopback, and
where all of its processes end with the measurement.

`pool` compares the client's processor time for `Pool.imap` and for a function's `map`, when the
function uses a large global variable.
"""

import argparse
import os
import statistics
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import isolation

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "clients/python/src"), str(ROOT / "tests/e2e")]

WORKERS = 2
SLOTS = 1024  # a node's default
WARM_UP_CALLS = 20
POOL_CALLS = 100
POOL_GOAL = 1.5
TABLE = [n / 7 for n in range(100_000)]

Map = Callable[[range], list[int]]


def square(x: int) -> int:
    return x * x


def look_up(x: int) -> float:
    return TABLE[x]


@contextmanager
def running_mesh(work: Path, options: argparse.Namespace) -> Iterator[Any]:
    from ambient_vcp import Mesh
    from harness.programs import Daemon, NodeAgent, Programs

    programs = Programs(options.bin_dir)
    try:
        daemon = Daemon(programs, work / "vcpd").start()
        sharing = ["--shared-dir", options.shared_dir] if options.shared_dir else []
        NodeAgent(
            programs, work / "node", daemon, threads=WORKERS, slots=SLOTS, args=sharing
        ).start()
        with Mesh(daemon.url, daemon.admin_token, python=options.python) as mesh:
            yield mesh
            if not all(task.data.get("receipt_id") for task in mesh.tasks(limit=None)):
                sys.exit("a call has no receipt")
    finally:
        programs.end_all()


@contextmanager
def mesh_engine(work: Path, options: argparse.Namespace) -> Iterator[Map]:
    with running_mesh(work, options) as mesh:
        remote = mesh.function(square)
        yield lambda numbers: list(remote.map(numbers, progress=False))


@contextmanager
def dask_engine(work: Path, options: argparse.Namespace) -> Iterator[Map]:
    from distributed import Client

    with Client(
        host="127.0.0.1", dashboard_address=None, n_workers=WORKERS, threads_per_worker=1
    ) as client:
        yield lambda numbers: client.gather(client.map(square, numbers, pure=False))


@contextmanager
def ray_engine(work: Path, options: argparse.Namespace) -> Iterator[Map]:
    # These settings keep Ray from reporting its use, from looking for a route to the internet, and
    # from asking the metadata services of clouds where it is running.
    os.environ.update(RAY_USAGE_STATS_ENABLED="0", RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER="0")
    (Path.home() / "ray_bootstrap_config.yaml").write_text("provider: {type: local}\n")
    import ray

    ray.init(
        "local",
        num_cpus=WORKERS,
        include_dashboard=False,
        object_store_memory=100 << 20,
        _node_ip_address="127.0.0.1",
    )
    try:
        remote = ray.remote(square)
        yield lambda numbers: ray.get([remote.remote(x) for x in numbers])
    finally:
        ray.shutdown()


ENGINES = {"mesh": mesh_engine, "dask": dask_engine, "ray": ray_engine}


def processor_ticks() -> Counter[str]:
    """Returns the processor time that each program in this namespace has used."""
    used: Counter[str] = Counter()
    for process in Path("/proc").glob("[0-9]*"):
        try:
            name, _, fields = (process / "stat").read_text().partition("(")[2].rpartition(")")
        except OSError:  # It has just ended.
            continue
        ticks = sum(map(int, fields.split()[11:15]))  # user and system, and those of its children
        used["client" if process.name == str(os.getpid()) else name] += ticks
    return used


def measure(options: argparse.Namespace) -> None:
    """Runs one engine, inside its namespaces, and reports the figures of each round."""
    numbers, rounds = range(options.calls), []
    with ENGINES[options.inside](Path.home(), options) as run:
        run(range(WARM_UP_CALLS))
        for _ in range(options.rounds):
            before, start = processor_ticks(), time.perf_counter()
            results = run(numbers)
            wall, ticks = time.perf_counter() - start, processor_ticks() - before
            if results != [square(x) for x in numbers]:
                sys.exit(f"{options.inside} returned wrong results")
            parts = {name: count / os.sysconf("SC_CLK_TCK") for name, count in ticks.items()}
            rounds.append({"wall": wall, "processor": sum(parts.values()), "parts": parts})
    isolation.report(rounds)


def measure_pool(options: argparse.Namespace) -> None:
    """Reports the client's processor time for each round of both kinds of map."""
    from ambient_vcp import Pool

    with running_mesh(Path.home(), options) as mesh, Pool(mesh=mesh) as pool:
        remote = mesh.function(look_up)
        ways: dict[str, Callable[[range], list[float]]] = {
            "Pool.imap": lambda numbers: list(pool.imap(look_up, numbers)),
            "f.map": lambda numbers: list(remote.map(numbers, progress=False)),
        }
        seconds: dict[str, list[float]] = {name: [] for name in ways}
        for run in ways.values():
            run(range(WORKERS))
        for name, run in [*ways.items()] * options.rounds:
            start = time.process_time()
            if run(range(POOL_CALLS)) != TABLE[:POOL_CALLS]:
                sys.exit(f"{name} returned wrong results")
            seconds[name].append(time.process_time() - start)
    isolation.report(seconds)


def compare_pool() -> None:
    imap, plain = map(statistics.median, isolation.run("pool").values())
    print(
        f"pool: {POOL_CALLS} calls with a large global take the client {imap:.2f} s with Pool.imap "
        f"and {plain:.2f} s with f.map; ratio {imap / plain:.2f}, goal {POOL_GOAL}"
    )


def run_isolated(engine: str, calls: int) -> tuple[float, float]:
    """Prints an engine's figures, and returns its median wall time and processor time."""
    rounds = isolation.run(engine)
    wall = statistics.median(each["wall"] for each in rounds)
    middle = sorted(rounds, key=lambda each: each["processor"])[len(rounds) // 2]
    parts = ", ".join(f"{name} {seconds:.2f}" for name, seconds in middle["parts"].items())
    processor = middle["processor"]
    print(f"{engine}: {calls} calls in {wall:.2f} s; processor time {processor:.2f} s ({parts})")
    return wall, processor


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, default=ROOT / "build/release/bin")
    parser.add_argument("--python", type=Path, help="an interpreter other than the package's")
    parser.add_argument("--shared-dir", type=Path, help="keeps the compiled interpreter")
    parser.add_argument("--calls", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3)
    parts = [*ENGINES, "pool"]
    parser.add_argument("--only", nargs="+", choices=parts, default=parts)
    parser.add_argument("--inside", choices=parts, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        (measure_pool if options.inside == "pool" else measure)(options)
        return
    if "pool" in options.only:
        compare_pool()
    times = {it: run_isolated(it, options.calls) for it in options.only if it in ENGINES}
    if ours := times.pop("mesh", None):
        for peer, theirs in times.items():
            wall, processor = (a / b for a, b in zip(ours, theirs, strict=True))
            print(f"ratio to {peer}: {wall:.2f} in wall time, {processor:.2f} in processor time")


if __name__ == "__main__":
    main()
