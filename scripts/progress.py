#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Reads the output of quickstart's build, and reports its progress and the remaining time.

    ... | scripts/progress.py CORES

Counting steps would mislead: one crate in a hundred takes half of Wasmtime's build time. So the
estimate starts from the time that this machine takes to compile a small sample.
"""

import math
import os
import re
import subprocess
import sys
import threading
import time

REPORT_SECONDS = 30

SAMPLE = b'#include <regex>\nstd::regex sample("");\n'
# Each part's CPU time as a multiple of the sample's, and how many cores the part can use. The
# sample is compiled alongside the build.
WASMTIME_COST, WASMTIME_CORES = 100, 1.8
OWN_COST, OWN_CORES = 105, 7
OWN_STEPS = 57


def time_sample() -> float:
    subprocess.run(["c++", "-O2", "-S", "-o", os.devnull, "-x", "c++", "-"], input=SAMPLE,
                   check=False)
    return os.times().children_user + os.times().children_system


class Build:
    """The progress of the build, as parsed from its output. Times are in seconds.

    >>> build = Build(cores=2, now=0)
    >>> build.take("   Compiling syn v2.0.1", now=1), build.take("error: no", now=2)
    (True, False)
    >>> build.report(now=60, sample=5)
    'Wasmtime, crate 1 (syn): about 9 min left'
    >>> build.take("[1/55] Building", now=300) and build.take("[44/55] Linking", now=500)
    True
    >>> build.report(now=500, sample=5)
    'Ambient VCP, step 44 of 55: about 1 min left'

    If the build is slower than the sample predicted, the estimate uses its actual pace.

    >>> build.report(now=2700, sample=5)
    'Ambient VCP, step 44 of 55: about 10 min left'
    """

    def __init__(self, cores: int, now: float) -> None:
        self.cores = cores
        self.part_began = now
        self.crates: list[str] = []
        self.done, self.steps = 0, OWN_STEPS

    def take(self, line: str, now: float) -> bool:
        """Returns whether the line is just a progress line from Cargo or Ninja."""
        if crate := re.match(r" +Compiling (\S+)", line):
            self.crates.append(crate[1])
        elif step := re.match(r"\[(\d+)/(\d+)\] ", line):
            if self.done == 0:
                self.part_began = now
            self.done, self.steps = int(step[1]), int(step[2])
        else:
            return False
        return True

    def report(self, now: float, sample: float) -> str:
        spent = now - self.part_began
        left = sample * OWN_COST * self.steps / OWN_STEPS / min(self.cores, OWN_CORES)
        where = "Preparing"
        if self.done:
            where = f"Ambient VCP, step {self.done} of {self.steps}"
            left = max(left - spent, spent * (self.steps - self.done) / self.done)
        elif self.crates:
            where = f"Wasmtime, crate {len(self.crates)} ({self.crates[-1]})"
            left += max(sample * WASMTIME_COST / min(self.cores, WASMTIME_CORES) - spent, 0)
        return f"{where}: about {math.ceil(left / 60)} min left"


def keep_reporting(build: Build, ended: threading.Event) -> None:
    sample = 0.0
    while not ended.wait(REPORT_SECONDS):
        sample = sample or time_sample()
        print(f"        {build.report(time.monotonic(), sample)}", flush=True)


def main(cores: str) -> None:
    build, ended = Build(int(cores), time.monotonic()), threading.Event()
    threading.Thread(target=keep_reporting, args=(build, ended)).start()
    try:
        for raw in sys.stdin.buffer:
            line = raw.decode(errors="replace")
            if not build.take(line, time.monotonic()):
                print(line, end="", flush=True)
    except KeyboardInterrupt:
        sys.exit(130)
    finally:
        ended.set()


if __name__ == "__main__":
    main(*sys.argv[1:])
