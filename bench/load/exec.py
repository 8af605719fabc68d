#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the client's processor time for a warm `vcp exec` with that for a tiny `vcp submit`.

The tool, which vcp-build compiles, prints the size of an unchanged input. The commands take turns.
Exits with 1 if the median of `vcp exec` is more than twice that of `vcp submit`.
"""

import argparse
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402
from harness.tools.packages import succeed  # noqa: E402
from harness.tools.shell import Shell  # noqa: E402
from toolchain.building import HERE, VCP_BUILD  # noqa: E402

TINY = '(module (memory (export "memory") 1) (func (export "_start")))'


def cost_ms(shell: Shell, command: str, expected: str) -> float:
    def used() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    before = used()
    if subprocess.check_output(command.split(), cwd=shell.folder, env=shell.env, text=True,
                               stdin=subprocess.DEVNULL, timeout=900) != expected:
        sys.exit(f"{command} gave a wrong answer")
    return 1000 * (used() - before)


def measure(shell: Shell, size: int, rounds: int) -> float:
    shell.run(f"truncate -s {size} input; echo '{TINY}' > tiny.wat")
    succeed(VCP_BUILD, "cc", "-O1", HERE / "probes/steps.c", "-o", shell.folder / "steps.wasm")
    time.sleep(3)  # The hash of a younger file is not cached.
    commands = {"vcp submit tiny.wat": "", "vcp exec steps.wasm size input": f"size: {size}\n"}
    costs = [[cost_ms(shell, *each) for each in commands.items()] for _ in range(rounds + 1)]
    medians = []
    for command, (cold, *warm) in zip(commands, zip(*costs, strict=True), strict=True):
        medians.append(statistics.median(warm))
        print(f"{command:32} cold {cold:6.0f} ms, warm {medians[-1]:.1f} ms "
              f"({min(warm):.1f} to {max(warm):.1f})")
    return float(medians[1] / medians[0])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--input-mb", type=int, default=1024)
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-exec-") as folder:
        try:
            daemon = Daemon(programs, Path(folder, "vcpd")).start()
            NodeAgent(programs, Path(folder, "node"), daemon).start()
            ratio = measure(Shell(daemon, Path(folder)), options.input_mb << 20, options.rounds)
        finally:
            programs.end_all()
    print(f"ratio {ratio:.2f}")
    return int(ratio > 2)


if __name__ == "__main__":
    sys.exit(main())
