#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares `vcp proofs prove` with gnark's prover on the same constraints, measured in turns.

Our time is that of the whole command, which also reads and hashes the key, and verifies the proof.
gnark's is that of `groth16.Prove` alone, without computing the witness. A ratio below 1 means that
ours takes less. This needs Go, and keeps the keys in the user's cache, because they take minutes.
"""

import argparse
import itertools
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "ambient-vcp" / "prover"
GNARK = CACHE / "prover"
CIRCUITS = ["hashes", "bits"]


class Cost(NamedTuple):
    clock: float
    processor: float
    mebibytes: float


def run(command: list[str | Path], folder: Path, threads: int) -> tuple[Cost, str]:
    start = time.monotonic()
    with subprocess.Popen(
        command,
        cwd=folder,
        env={**os.environ, "GOMAXPROCS": str(threads)},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        output = process.stdout.read() if process.stdout else ""
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"{command[0]} failed: {output}")
    processor = usage.ru_utime + usage.ru_stime
    return Cost(time.monotonic() - start, processor, usage.ru_maxrss / 1024), output


def ours(vcp: Path, folder: Path, threads: int) -> Cost:
    files = ["circuit.zkey", "circuit.wtns"]
    return run([vcp, "proofs", "prove", *files, f"--threads={threads}"], folder, threads)[0]


def theirs(folder: Path, threads: int) -> Cost:
    whole, output = run([GNARK, "prove"], folder, threads)
    clock, processor = map(float, output.split())
    return Cost(clock, processor, whole.mebibytes)


def prepare(vcp: Path, circuit: str, size: int, threads: int) -> Path:
    folder = CACHE / f"{circuit}-{size}"
    if not (folder / "proof.json").exists():
        folder.mkdir(exist_ok=True)
        run([GNARK, "setup", circuit, str(size)], folder, threads)
        files = ["circuit.r1cs", "circuit.zkey"]
        run([vcp, "circuits", "setup", "--development", *files], folder, threads)
        ours(vcp, folder, threads)  # Only the first proof checks the points of a key.
    return folder


def main() -> None:
    processors = len(os.sched_getaffinity(0))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("vcp", type=lambda path: Path(path).resolve())
    parser.add_argument("--circuits", nargs="+", choices=CIRCUITS, default=CIRCUITS)
    parser.add_argument("--sizes", nargs="+", type=int, default=[15, 18], help="as powers of two")
    parser.add_argument("--threads", nargs="+", type=int, default=sorted({1, processors}))
    parser.add_argument("--rounds", type=int, default=3)
    given = parser.parse_args()
    sources = Path(__file__).parent / "gnark"
    subprocess.run(["go", "build", "-o", GNARK, "./prover"], cwd=sources, check=True)
    print("The medians are ours / gnark's = ratio.")
    print(f"circuit size threads{'clock, s':>26}{'processor, s':>26}{'MiB':>26}")
    for circuit, size, threads in itertools.product(given.circuits, given.sizes, given.threads):
        folder = prepare(given.vcp, circuit, size, processors)
        turns = [
            (ours(given.vcp, folder, threads), theirs(folder, threads)) for _ in range(given.rounds)
        ]
        row = f"{circuit:7} 2^{size:<2} {threads:7}"
        for column in range(len(Cost._fields)):
            our, their = (statistics.median(turn[who][column] for turn in turns) for who in (0, 1))
            row += f"{our:.2f} / {their:.2f} = {our / their:.2f}".rjust(26)
        print(row, flush=True)


if __name__ == "__main__":
    main()
