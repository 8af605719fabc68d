#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the sandbox in a browser, as ratios to the processor time of the sandbox of a node.

  bench/sandbox/browser.py --bin-dir build/release/bin [--browser firefox] [PROGRAM...]

"first" is the first task of a module, during which the browser optimises its code; "later" is the
best of the following ones. The browser's time is that of all its processes. The time of a run with
zero repetitions is subtracted. Exits with 1 if outputs differ, or gas with --gas.
"""

import argparse
import os
import statistics
import sys
from pathlib import Path

from runners import Run, Sandbox
from speed import PACKAGE, least_seconds, print_row, require_equal
from workloads import C_SIZES, PYTHON_SIZES, ROOT, WASM_FLAGS, Workload, c_workload, python_workload

sys.path.insert(0, str(ROOT / "tests" / "e2e"))
from harness.tools.tab import COMMANDS, Tab, open_tab  # noqa: E402


def group_seconds(group: int) -> float:
    """Returns the processor time of the living processes of a process group."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = path.read_text().rpartition(")")[2].split()
        except OSError:
            continue  # The process has ended.
        if int(fields[2]) == group:
            ticks += int(fields[11]) + int(fields[12])
    return ticks / os.sysconf("SC_CLK_TCK")


class Browser:
    name = "tab"

    def __init__(self, tab: Tab) -> None:
        self.tab = tab
        self.gas = 0

    def run(self, workload: Workload, size: int) -> Run:
        binary = workload.module.read_bytes()
        before = group_seconds(self.tab.browser_pid)
        outcome = self.tab.run(binary, argv=[*workload.arguments, str(size)], limits={"gas": 2**62})
        seconds = group_seconds(self.tab.browser_pid) - before
        self.gas = outcome["gasUsed"]
        status = 0 if outcome["status"] == "ok" else 1
        return Run(seconds, outcome["output"].decode(), status, outcome["detail"])


def measure(workload: Workload, node: Sandbox, browser: Browser, rounds: int) -> list[float]:
    """Returns the node's time, and the browser's first and later times."""
    browser.tab.open()
    browser.run(workload, 0).checked(f"preparing {workload.name}")
    empty = browser.run(workload, 0).seconds
    first = browser.run(workload, workload.size).seconds - empty
    on_node, later = least_seconds(workload, [node, browser], rounds)
    return [on_node, first, later]


def require_equal_gas(workload: Workload, node: Sandbox, browser: Browser) -> None:
    browser.run(workload, 1)
    enough = [node.finishes(workload, gas) for gas in (browser.gas - 1, browser.gas)]
    require_equal(f"the gas of {workload.name}", [("tab", (False, True)), ("node", (*enough,))])


def main() -> None:
    known = [*C_SIZES, *PYTHON_SIZES]
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("programs", nargs="*", metavar="PROGRAM", help=f"{', '.join(known)} (default: all)")
    add("--bin-dir", type=Path, required=True, help="folder of vcp, beside the folder tab")
    add("--browser", choices=COMMANDS, default="chromium")
    add("--rounds", type=int, default=3, help="turns for each runner (default: %(default)s)")
    add("--interpreter", type=Path, default=PACKAGE / "python.wasm", help="CPython's module")
    add("--gas", action="store_true", help="also compare the gas")
    options = parser.parse_args()
    if unknown := [name for name in options.programs if name not in known]:
        parser.error(f"unknown program {unknown[0]}: choose from {', '.join(known)}")
    workloads = [
        c_workload(name, WASM_FLAGS)
        if name in C_SIZES
        else python_workload(name, options.interpreter)
        for name in options.programs or known
    ]
    if missing := [each.module for each in workloads if not each.module.is_file()]:
        parser.error(f"{missing[0]} is missing: run clients/python/interpreter/build")

    node = Sandbox("node", options.bin_dir, recompile=False)
    rows = []
    print_row("", ["node", "first", "later"])
    with open_tab(options.bin_dir.resolve(), options.browser) as tab:
        browser = Browser(tab)
        for workload in workloads:
            node.load_seconds(workload.module)
            on_node, *times = measure(workload, node, browser, options.rounds)
            rows.append([seconds / on_node for seconds in times])
            print_row(workload.name, [f"{on_node * 1000:.0f} ms", *(f"{r:.2f}" for r in rows[-1])])
            if options.gas:
                require_equal_gas(workload, node, browser)
    means = [statistics.geometric_mean(column) for column in zip(*rows, strict=True)]
    print_row("geometric mean", ["", *(f"{mean:.2f}" for mean in means)])


if __name__ == "__main__":
    main()
