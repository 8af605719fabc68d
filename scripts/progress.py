#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs quickstart's build with its output in a log, and reports the remaining time.

    scripts/progress.py LOG COMMAND...

Counting steps would mislead, because Wasmtime is one step and over a third of the work. So this
compares the processor time that the build has used with what it should need, judging by the time
that this machine takes to compile a small sample.
"""

import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

REPORT_SECONDS = 30

SAMPLE = b'#include <regex>\nstd::regex sample("");\n'
# Processor times as multiples of the sample's: all of Wasmtime, the part of it that no further core
# can shorten, all steps of our own code, and the largest of those.
WASMTIME_COST, WASMTIME_CHAIN = 110, 55
OWN_COST, LARGEST_STEP = 170, 28
STEPS = 94


@dataclass
class Progress:
    """The state of a build. Times are in seconds."""

    sample: float
    elapsed: float = 0
    used: float = 0  # processor time
    done: int = 0
    steps: int = STEPS
    builds_wasmtime: bool = False

    def seconds_left(self) -> int:
        """Estimates the remaining time from the share of the machine that the build has had.

        >>> two_cores = Progress(3, elapsed=60, used=120, builds_wasmtime=True).seconds_left()
        >>> Progress(3, elapsed=120, used=120, builds_wasmtime=True).seconds_left() / two_cores
        2.0
        >>> Progress(3, elapsed=60, used=120).seconds_left() < two_cores
        True

        Many cores still wait for Wasmtime, and steps that ccache had take no time.

        >>> many_cores = Progress(1, elapsed=5, used=200, builds_wasmtime=True)
        >>> many_cores.seconds_left() + 5 == WASMTIME_CHAIN
        True
        >>> Progress(1, elapsed=5, used=5, done=STEPS - 1).seconds_left() == LARGEST_STEP
        True
        """
        work = self.sample * OWN_COST * self.steps / STEPS - self.used
        chain = 0.0
        if self.builds_wasmtime:
            work += self.sample * WASMTIME_COST
            chain = self.sample * WASMTIME_CHAIN - self.elapsed
        else:
            work = min(work, self.sample * LARGEST_STEP * (self.steps - self.done))
        return round(max(work * self.elapsed / max(self.used, 1), chain, 0))

    def __str__(self) -> str:
        minutes = max(round(self.seconds_left() / 60), 1)
        return f"step {self.done} of {self.steps}, about {minutes} min left"


def time_sample() -> float:
    subprocess.run(["c++", "-O2", "-S", "-o", os.devnull, "-x", "c++", "-"], input=SAMPLE,
                   check=False)
    return os.times().children_user + os.times().children_system


def family_of(pid: int) -> Iterator[tuple[str, float]]:
    """Yields the name and the processor time of a process and of each of its descendants. The time
    includes that of children that have ended."""
    processes = {}
    for file in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):  # The process has just ended.
            name, _, rest = file.read_text(errors="replace").partition("(")[2].rpartition(")")
            fields = rest.split()  # proc(5) lists them, from `state` on.
            processes[int(file.parent.name)] = name, int(fields[1]), sum(map(int, fields[11:15]))
    family = [pid] if pid in processes else []
    while family:
        member = family.pop()
        name, _, ticks = processes[member]
        yield name, ticks / os.sysconf("SC_CLK_TCK")
        family += [child for child, (_, parent, _) in processes.items() if parent == member]


def ends_soon(build: subprocess.Popen[bytes]) -> bool:
    with suppress(subprocess.TimeoutExpired):
        build.wait(REPORT_SECONDS)
    return build.returncode is not None


def report_on(build: subprocess.Popen[bytes], log: Path) -> None:
    began, progress = time.monotonic(), None
    # On a terminal, each report replaces the last one.
    end = "\x1b[K\r" if sys.stdout.isatty() else "\n"
    while not ends_soon(build):
        progress = progress or Progress(time_sample())
        family = list(family_of(build.pid))
        progress.elapsed = time.monotonic() - began
        progress.used = sum(seconds for _, seconds in family)
        progress.builds_wasmtime |= any(name == "cargo" for name, _ in family)
        if counts := re.findall(rb"^\[(\d+)/(\d+)\] ", log.read_bytes(), re.MULTILINE):
            progress.done, progress.steps = map(int, counts[-1])
        print(f"        {progress}", end=end, flush=True)
    print(end=end.strip("\n"))


def main(log: str, *command: str) -> int:
    with open(log, "ab") as output:
        build = subprocess.Popen(command, stdout=output, stderr=output,
                                 env=os.environ | {"NINJA_STATUS": "[%f/%t] "})
    try:
        report_on(build, Path(log))
    finally:
        build.terminate()
    return build.wait()


if __name__ == "__main__":
    try:
        sys.exit(main(*sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
