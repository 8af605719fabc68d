#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a sweep of a tiny C program with `vcp sets submit`, and compares it with HyperQueue.

    bench/peers/sweep.py --tasks 50000 --only plain
    pip install --requirement bench/peers/sweep.txt
    bench/peers/sweep.py --tasks 5000 --only out hyperqueue
    bench/peers/sweep.py --tasks 520 --long 500 --only out alone hyperqueue

`plain` prints the outputs, and `out` writes them to a folder with --out. HyperQueue runs the
native program and writes each output to a file, which it does not sync. Each round starts a new
cluster with two workers and warms it up first.

With --long, the last tasks take about 50 ms, and each worker is a node of its own.
`alone` does their work with one `vcp run` for each worker, and so shows what the sandbox takes.
"""

import argparse
import subprocess
import sys
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import isolation

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/e2e")]

from harness.machines.usage import children_seconds  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402

WORKERS = 2
SLOTS = 1024  # a node's default
WARM_UP_TASKS = 20
LONG_STEPS = 40_000_000
STACK = "-Wl,-z,stack-size=8388608,--stack-first"  # as vcp-build and wasi-cc lay out programs
JOBS = ["plain", "out", "alone", "hyperqueue"]

Seconds = dict[str, float]  # the wall time, and the processor time of each program


def compile_square(target: Path, *flags: str) -> Path:
    source = Path(__file__).with_name("square.c")
    subprocess.run(["clang-19", "-O2", "-s", *flags, source, "-o", target], check=True)
    return target


def check(outputs: Iterable[str], tasks: int) -> None:
    if sorted(map(int, outputs)) != [number * number for number in range(tasks)]:
        sys.exit("the sweep returned wrong results")


def further_arguments(options: argparse.Namespace) -> list[str]:
    return [str(options.tasks - options.long), str(LONG_STEPS)] if options.long else []


def sweep_on_mesh(work: Path, options: argparse.Namespace) -> Seconds:
    program = compile_square(work / "square.wasm", "--target=wasm32-wasi", STACK)
    programs = Programs(options.bin_dir)
    daemon = Daemon(programs, work / "vcpd").start()
    count = WORKERS if options.long else 1
    nodes = [
        NodeAgent(
            programs, work / name, daemon, node_id=name, threads=WORKERS // count, slots=SLOTS
        ).start()
        for name in (f"node-{number}" for number in range(count))
    ]
    login = ["--server", daemon.url, "--token-file", daemon.token_file()]

    def submit(tasks: int, *flags: str | Path) -> str:
        argv = [f"--argv={each}" for each in ["{index}", *further_arguments(options)]]
        sweep = [program, *argv, "--count", tasks, *flags]
        command = [*login, "sets", "submit", *sweep]
        done = programs.run("vcp", *command, timeout=isolation.LIMIT_SECONDS)
        if done.returncode != 0:
            sys.exit(done.stderr.decode())
        return str(done.stdout.decode())

    def clocks() -> Seconds:
        return {
            "wall": time.perf_counter(),
            "coordinator": daemon.cpu_seconds(),
            "node": sum(node.cpu_seconds() for node in nodes),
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


def run_alone(work: Path, options: argparse.Namespace) -> Seconds:
    program = compile_square(work / "square.wasm", "--target=wasm32-wasi", STACK)
    programs = Programs(options.bin_dir)

    def run(steps: int) -> None:
        done = programs.run("vcp", "run", program, 0, 0, steps, timeout=isolation.LIMIT_SECONDS)
        done.check_returncode()

    run(0)
    start = time.perf_counter()
    with ThreadPoolExecutor(WORKERS) as pool:
        list(pool.map(run, [options.long * LONG_STEPS // WORKERS] * WORKERS))
    return {"wall": time.perf_counter() - start}


def sweep_on_hyperqueue(work: Path, options: argparse.Namespace) -> Seconds:
    from hyperqueue import Job
    from hyperqueue.cluster import LocalCluster, WorkerConfig

    program = compile_square(work / "square")
    count = WORKERS if options.long else 1
    with LocalCluster() as cluster:
        for _ in range(count):
            cluster.start_worker(WorkerConfig(cores=WORKERS // count))
        client = cluster.client()

        def submit(tasks: int, out: Path) -> None:
            job = Job(default_workdir=work)
            for number in map(str, range(tasks)):
                command = [str(program), number, *further_arguments(options)]
                job.program(command, stdout=str(out / number), stderr=None)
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
    parser.add_argument("--long", type=int, default=0, help="how many of the tasks are long")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", nargs="+", choices=JOBS, default=["plain", "out"])
    parser.add_argument("--inside", choices=JOBS, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        peers = {"hyperqueue": sweep_on_hyperqueue, "alone": run_alone}
        isolation.report(peers.get(options.inside, sweep_on_mesh)(Path.home(), options))
        return
    times = {job: measure(job, options) for job in options.only}
    others = {"HyperQueue": times.pop("hyperqueue", 0), "its tasks alone": times.pop("alone", 0)}
    for other, theirs in others.items():
        for job, ours in times.items() if theirs else []:
            print(f"ratio of {job} to {other}: {ours / theirs:.2f} in wall time")


if __name__ == "__main__":
    main()
