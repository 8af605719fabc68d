#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the main scenarios of vcp-load briefly, and keeps their reports and charts.

    bench/load/record.py --bin-dir build/release/bin   # writes build/release/figures/

The rates depend on the machine, so they are only recorded; instructions.py checks for regressions.
"""

import argparse
import json
import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402

SCENARIOS = {
    "health": ["--seconds", "1"],
    "submit": ["--seconds", "1"],
    "steady": ["--rate", "1000", "--seconds", "1"],
    "batch": ["--count", "50000"],
    "e2e": ["--count", "5000"],
    "latency": ["--count", "200"],
}
NEED_A_NODE = {"e2e", "latency"}


def record(programs: Programs, scenario: str, figures: pathlib.Path) -> None:
    """Runs a scenario on a fresh server, so that earlier scenarios cannot affect it."""
    report = figures / f"{scenario}.json"
    with tempfile.TemporaryDirectory(prefix="vcp-load-") as directory:
        try:
            daemon = Daemon(programs, pathlib.Path(directory, "vcpd")).start()
            if scenario in NEED_A_NODE:
                NodeAgent(programs, pathlib.Path(directory, "node"), daemon, slots=256).start()
            done = programs.run("vcp-load", scenario, "--server", daemon.url, "--token-file",
                                daemon.token_file(), "--json", report, "--svg",
                                report.with_suffix(".svg"), *SCENARIOS[scenario], timeout=300)
        finally:
            programs.end_all()
    if done.returncode != 0:
        raise SystemExit(f"{scenario} failed:\n{done.stdout.decode()}{done.stderr.decode()}")
    for kind in json.loads(report.read_text())["requests"]:
        print(f"{scenario}, {kind['name']}: {kind['rate']:,.0f} a second")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    programs = Programs(parser.parse_args().bin_dir)
    figures = programs.bin_dir.parent / "figures"
    figures.mkdir(exist_ok=True)
    for scenario in SCENARIOS:
        record(programs, scenario, figures)


if __name__ == "__main__":
    main()
