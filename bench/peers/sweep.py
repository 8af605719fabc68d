#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a sweep of a tiny C program with `vcp sets submit`, and compares it with HyperQueue.

    bench/peers/sweep.py --tasks 50000 --only plain
    pip install --requirement bench/peers/sweep.txt
    bench/peers/sweep.py --tasks 5000 --only out hyperqueue

`plain` prints the outputs, and `out` writes them to a folder with --out. HyperQueue runs the
native program and writes each output to a file, which it does not sync. Each round starts a new
cluster with two workers and warms it up first.
"""

import argparse
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path

import isolation

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/e2e")]

from harness.machines.usage import children_seconds  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402

WORKERS = 2
SLOTS = 1024  # a node's default
WARM_UP_TASKS = 20
STACK = "-Wl,-z,stack-size=8388608,--stack-first"  # as vcp-build and wasi-cc lay out programs
JOBS = ["plain", "out", "hyperqueue"]

Seconds = dict[str, float]  # the wall time, and the processor time of each program


def compile_square(target: Path, *flags: str) -> Path:
    source = Path(__file__).with_name("square.c")
    subprocess.run(["clang-19", "-O2", "-s", *flags, source, "-o", target], check=True)
    return target


def check(outputs: Iterable[str], tasks: int) -> None:
    if sorted(map(int, outputs)) != [number * number for number in range(tasks)]:
        sys.exit("the sweep returned wrong results")


def sweep_on_mesh(work: Path, options: argparse.Namespace) -> Seconds:
    program = compile_square(work / "square.wasm", "--target=wasm32-wasi", STACK)
    programs = Programs(options.bin_dir)
    daemon = Daemon(programs, work / "vcpd").start()
    node = NodeAgent(programs, work / "node", daemon, threads=WORKERS, slots=SLOTS).start()
    login = ["--server", daemon.url, "--token-file", daemon.token_file()]

    def submit(tasks: int, *flags: str | Path) -> str:
        sweep = [program, "--argv", "{index}", "--count", tasks, *flags]
        done = programs.run("vcp", *login, "sets", "submit", *sweep, timeout=None)
        if done.returncode != 0:
            sys.exit(done.stderr.decode())
        return str(done.stdout.decode())

    def clocks() -> Seconds:
        return {
            "wall": time.perf_counter(),
            "coordinator": daemon.cpu_seconds(),
            "node": node.cpu_seconds(),
            "vcp": children_seconds(),
        }

    submit(WARM_UP_TASKS)
    before = clocks()
    outputs: Iterable[str]
    if options.inside == "out":
        submit(options.tasks, "--out", work / "out")
        outputs = (path.read_text() for path in (work / "out").glob("[0-9]*"))
    else:
        outputs = submit(options.tasks).splitlines()
    used = {name: seconds - before[name] for name, seconds in clocks().items()}
    check(outputs, options.tasks)
    return used


def sweep_on_hyperqueue(work: Path, options: argparse.Namespace) -> Seconds:
    from hyperqueue import Job
    from hyperqueue.cluster import LocalCluster, WorkerConfig

    program = compile_square(work / "square")
    with LocalCluster(worker_config=WorkerConfig(cores=WORKERS)) as cluster:
        client = cluster.client()

        def submit(tasks: int, out: Path) -> None:
            job = Job(default_workdir=work)
            for number in map(str, range(tasks)):
                job.program([str(program), number], stdout=str(out / number), stderr=None)
            client.wait_for_jobs([client.submit(job)])

        submit(WARM_UP_TASKS, work / "warm-up")
        start = time.perf_counter()
        submit(options.tasks, work / "out")
        wall = time.perf_counter() - start
    check((path.read_text() for path in (work / "out").iterdir()), options.tasks)
    return {"wall": wall}


def measure(job: str, options: argparse.Namespace) -> float:
    """Prints the figures of the job's median round, and returns that round's wall time."""
    rounds: list[Seconds] = [isolation.run(job) for _ in range(options.rounds)]
    rounds.sort(key=lambda each: each["wall"])
    spread = f"{rounds[0]['wall']:.2f} to {rounds[-1]['wall']:.2f}"
    median = rounds[len(rounds) // 2]
    wall = median.pop("wall")
    print(f"{job}: {options.tasks} tasks in {wall:.2f} s ({spread})")
    for name, seconds in median.items():
        print(f"  {name}: {seconds / options.tasks * 1e6:.0f} µs of processor time for each task")
    return wall


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, default=ROOT / "build/release/bin")
    parser.add_argument("--tasks", type=int, default=5000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", nargs="+", choices=JOBS, default=["plain", "out"])
    parser.add_argument("--inside", choices=JOBS, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        sweep = sweep_on_hyperqueue if options.inside == "hyperqueue" else sweep_on_mesh
        isolation.report(sweep(Path.home(), options))
        return
    times = {job: measure(job, options) for job in options.only}
    if theirs := times.pop("hyperqueue", None):
        for job, ours in times.items():
            print(f"ratio of {job} to HyperQueue: {ours / theirs:.2f} in wall time")


if __name__ == "__main__":
    main()
