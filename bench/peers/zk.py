#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Sets our BN254 beside gnark-crypto's, measured in turns on one thread, and prints the ratios.

  bench/peers/zk.py BUILD/bin/bench_zk [--rounds N]

needs Go 1.27 and, once, its registry. A ratio below 1 means that ours is faster. The
medians of all rounds are compared, so that a passing load on the machine falls on both.
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent


def ours(program):
    """Gives the CPU time of each benchmark in nanoseconds."""
    output = subprocess.run(
        [program, "--benchmark_format=json", "--benchmark_filter=-key_prep"],
        check=True, capture_output=True, text=True).stdout
    scale = {"ns": 1, "us": 1e3, "ms": 1e6}
    return {b["name"]: b["cpu_time"] * scale[b["time_unit"]]
            for b in json.loads(output)["benchmarks"]}


def theirs():
    """Gives the same from a program of ours that calls gnark-crypto."""
    output = subprocess.run(["go", "run", "."], cwd=HERE / "gnark", check=True,
                            stdout=subprocess.PIPE, text=True).stdout
    return {name: float(time) for name, time in (line.split() for line in output.splitlines())}


def medians(rounds):
    return {name: statistics.median(r[name] for r in rounds) for name in rounds[0]}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("bench_zk", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=3)
    arguments = parser.parse_args()
    rounds = [(ours(arguments.bench_zk), theirs()) for _ in range(arguments.rounds)]
    mine, gnark = map(medians, zip(*rounds))
    print(f"{'operation':26} {'ours, ns':>12} {'gnark, ns':>14} {'ratio':>6}")
    for name, time in gnark.items():
        print(f"{name:26} {mine[name]:12.0f} {time:14.0f} {mine[name] / time:6.2f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
