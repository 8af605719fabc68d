#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the Python package's `map` on trivial inputs, for comparison with `vcp-load e2e`.

    bench/load/python_map.py [COUNT]     # VCP_SERVER and VCP_TOKEN as for vcp; needs nodes

Prints the throughput and the client's CPU time per task.
"""

import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "clients" / "python" / "src"))

from ambient_vcp import Mesh  # noqa: E402

NOTHING = b'(module (func (export "nothing")))'


def main(count: int) -> None:
    with Mesh() as mesh:
        mesh.run(NOTHING, function="nothing")
        began, busy = time.perf_counter(), time.process_time()
        answers = mesh.map(NOTHING, ([] for _ in range(count)), function="nothing")
        assert sum(answer.json() == [] for answer in answers) == count
        seconds = time.perf_counter() - began
        each = (time.process_time() - busy) / count
    print(f"{count / seconds:.0f} tasks/s, {each * 1e6:.0f} us of this client's time each")


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else 10_000)
