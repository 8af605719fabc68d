#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares whole jobs of `vcp models` and `mesh.models` with native engines on one thread.

    scripts/test --step models      # builds the program, and installs the peers
    ~/.cache/ambient-vcp/model-references/venv/bin/python bench/peers/models/run.py [JOB...]

Each figure is processor time of the client, the coordinator and the node, with loading. It leaves
out what happens only once: importing Python's libraries, compiling the program and uploading the
weights. Both clients hash the weights and ask for a plan every time. The engines take turns, and
the ratios are taken within a round.
"""

import argparse
import importlib
import os
import statistics
import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "clients/python/src"), str(ROOT / "tests/e2e")]
os.environ.update(OMP_NUM_THREADS="1", TOKENIZERS_PARALLELISM="false")

from frame import Bench, Comparison  # noqa: E402

from ambient_vcp import Mesh  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402
from harness.tools.inference import SECONDS, inference_program  # noqa: E402

# Each job is a function from a Bench to a Comparison, in the module that is named here.
JOBS = {
    "embed": "text_jobs",
    "rerank": "text_jobs",
    "classify": "image_jobs",
    "generate": "generation_jobs",
    "transcribe": "speech_jobs",
}


def compare(bench: Bench, comparison: Comparison, rounds: int) -> None:
    def seconds_of(work: Callable[[], object]) -> float:
        before = bench.processor_seconds()
        work()
        return bench.processor_seconds() - before

    ratios: dict[str, list[float]] = {client: [] for client in comparison.ours}
    peer_seconds = []
    next(iter(comparison.ours.values()))()  # This uploads the weights.
    bench.take_peak_mb()
    for _ in range(rounds):
        peer_seconds.append(seconds_of(comparison.peer))
        for client, work in comparison.ours.items():
            ratios[client].append(seconds_of(work) / peer_seconds[-1])
    print(f"{comparison.work}: {comparison.peer_name} {statistics.median(peer_seconds):.1f} s")
    for client, found in ratios.items():
        spread = f"{min(found):.2f} to {max(found):.2f}"
        print(f"  {client}: {statistics.median(found):.2f} times that ({spread})", flush=True)
    weights_mb = (comparison.model / "model.safetensors").stat().st_size >> 20
    print(f"  the node's memory: at most {bench.take_peak_mb()} MB, for {weights_mb} MB of weights")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=", ".join(JOBS))
    parser.add_argument("--bin-dir", default=ROOT / "build/release/bin")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--scale", type=float, default=1, help="the share of each job's items")
    options = parser.parse_args()
    if unknown := set(options.jobs) - JOBS.keys():
        parser.error(f"there is no job {', '.join(sorted(unknown))}")
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory() as folder:
        try:
            work = Path(folder)
            daemon = Daemon(programs, work / "vcpd").start()
            node = NodeAgent(programs, work / "node", daemon, threads=1).start()

            def vcp(*arguments: object) -> str:
                server = ("--server", daemon.url, "--token-file", daemon.token_file())
                ran = programs.run("vcp", *server, *arguments, timeout=SECONDS)
                if ran.returncode != 0:
                    raise RuntimeError(ran.stderr.decode())
                return str(ran.stdout.decode())

            vcp("modules", "add", inference_program(), "--name", "infer")
            with ExitStack() as clients:

                def connect() -> Mesh:
                    return clients.enter_context(Mesh(daemon.url, daemon.admin_token))

                servers = [daemon.process.pid, node.process.pid]
                bench = Bench(connect, vcp, work, options.scale, servers)
                for job in options.jobs or JOBS:
                    make = getattr(importlib.import_module(JOBS[job]), job)
                    compare(bench, make(bench), options.rounds)
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
