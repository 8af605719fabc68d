#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs vcp-load against a new mesh, and fails if a task fails or gives a wrong result.

    scripts/test --step load

Rates and latencies depend on the machine, so they are only reported. instructions.py guards speed.
"""

import argparse
import json
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import tasks  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402

TASK = {"argv": ["1"], "inputs": "to be or not to do", "verification": {"mode": "recheck"}}
OUTPUT = "2 to\n"


def run_load(programs: Programs, place: Path, reports: Path) -> int:
    """Returns the exit status of vcp-load."""
    daemon = Daemon(programs, place / "vcpd").start()
    for name in ("first", "second"):
        NodeAgent(programs, place / name, daemon, slots=64).start()
    program = (programs.bin_dir.parent / "examples/wordcount.wasm").read_bytes()
    task = TASK | {"module_id": tasks.upload(daemon.admin, program)}
    (place / "task.json").write_text(json.dumps(task))
    (place / "expected.txt").write_text(OUTPUT)
    done = programs.run(
        "vcp-load", "steady", "--server", daemon.url, "--token-file", daemon.token_file(),
        "--task", "task.json", "--expect-output", "expected.txt",
        "--rate", "500", "--seconds", "20", "--max-failures", "0", "--cleanup",
        "--json", reports / "load.json", "--junit", reports / "load.xml",
        cwd=place, timeout=600)
    print((done.stdout + done.stderr).decode(), end="")
    return int(done.returncode)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--reports", type=Path, default=Path("build/results"),
                        help="the folder for load.json and load.xml")
    options = parser.parse_args()
    options.reports.mkdir(parents=True, exist_ok=True)
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-load-") as place:
        try:
            status = run_load(programs, Path(place), options.reports.resolve())
        finally:
            programs.end_all()
    if status != 0:
        sys.exit(f"FAILED: vcp-load exited with {status}")


if __name__ == "__main__":
    main()
