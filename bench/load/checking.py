#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Shows whether checking results slows what vcp-load measures.

    bench/load/checking.py OLD_BIN_DIR

OLD_BIN_DIR has the vcp-load of release 0.5.0, which checked no results. The programs take turns,
each run on a fresh mesh. Prints the median rate and the range of the rounds.
"""

import argparse
import pathlib
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402


def rate(mesh: Programs, loader: Programs, scenario: str, *flags: object) -> float:
    with tempfile.TemporaryDirectory(prefix="vcp-load-") as directory:
        try:
            daemon = Daemon(mesh, pathlib.Path(directory, "vcpd")).start()
            if scenario in ("e2e", "latency"):
                NodeAgent(mesh, pathlib.Path(directory, "node"), daemon, slots=256).start()
                daemon.load("latency", "--count", 20)  # The node compiles the module.
            kinds = loader.load(daemon.url, scenario, "--token-file", daemon.token_file(), *flags)
            return float(kinds[-1]["rate"])
        finally:
            mesh.end_all()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("old_bin_dir")
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--tasks", type=int, default=20_000)
    options = parser.parse_args()
    new = Programs(options.bin_dir)
    loaders = {"old": Programs(options.old_bin_dir), "new": new}
    for scenario, share in {"e2e": 1, "latency": 0.025, "submit": 1, "batch": 5}.items():
        count = max(1, round(share * options.tasks))
        rates: dict[str, list[float]] = {name: [] for name in loaders}
        for _ in range(options.rounds):
            for name, loader in loaders.items():
                rates[name].append(rate(new, loader, scenario, "--count", count))
        for name, found in rates.items():
            print(f"{scenario:8}{name} {statistics.median(found):9,.0f}/s "
                  f"({min(found):,.0f} to {max(found):,.0f})", flush=True)


if __name__ == "__main__":
    main()
