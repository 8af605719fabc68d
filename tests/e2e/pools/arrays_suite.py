# SPDX-License-Identifier: Apache-2.0
"""Pools give the local results with numpy's arrays. This is part of the step `science`."""

import os
from pathlib import Path
from typing import Any

import ambient_vcp
from harness.calls.frames import native_packages
from harness.calls.scripts import run_script
from harness.tools.interpreters import numpy_interpreter

SCRIPT = """
import multiprocessing, sys
from functools import partial
import ambient_vcp, numpy

local = multiprocessing.get_context("fork").Pool
Pool = partial(ambient_vcp.Pool, stdout=True) if sys.argv[1] == "mesh" else local
REUSE = {"reuse": True, "seed": 0} if sys.argv[1] == "mesh" else {}
table, small, offset = numpy.arange(300_000.0), numpy.ones(3), 0

def prepare(array):
    global offset
    offset = array[-1]
def total(array, by=small): return table[:3] * by[:3] + array.sum() + offset
def draw(seed): return numpy.random.default_rng(seed).integers(100, size=3) + table[5]
def printing(n): sys.stdout.write(f"{table[n]}\\n"); sys.stdout.flush()
def solve(n):
    try: return numpy.linalg.inv(numpy.eye(1) * n)
    except numpy.linalg.LinAlgError as error: return error

later, pools = [], []
for options in {}, REUSE, {"initializer": prepare, "initargs": [table * 3]}:
    pools.append(pool := Pool(2, **options))
    rows = [numpy.full(size, 2.0) for size in (2, 200_000, 250_000)]
    print(pool.map(total, [table, small, table[::2]]))
    later += [
        pool.map_async(total, rows, 2).get,
        pool.starmap_async(total, numpy.arange(12).reshape(2, 2, 3)).get,
        partial(list, pool.imap(partial(total, by=table + 7), iter(rows))),
        pool.map_async(draw, numpy.random.SeedSequence(1).spawn(3)).get,
        pool.map_async(printing, numpy.arange(2)).get,
        pool.map_async(solve, [0, 2]).get,
    ]
    table += 1
    small *= 2
print(*enumerate([read() for read in later]), sep="\\n")
if sys.argv[1] == "mesh":
    first, second = (Pool(seed_per_call=1).map(draw, [None] * 3) for _ in range(2))
    assert numpy.array_equal(first, second) and len(numpy.unique(first, axis=0)) == 3
"""


def test_maps_with_large_arrays_print_what_they_print_with_local_workers(
    server: Any, real_node: Any, tmp_path: Path
) -> None:
    with native_packages() as packages:
        variables = {
            "PYTHONPATH": f"{packages}{os.pathsep}{Path(ambient_vcp.__file__).parents[1]}",
            "VCP_PYTHON": str(numpy_interpreter()),
        }
    local, remote = (
        run_script(server, tmp_path, SCRIPT, it, **variables) for it in ("local", "mesh")
    )
    assert len(local.stdout.splitlines()) == 27
    assert sorted(remote.stdout.splitlines()) == sorted(local.stdout.splitlines())
    assert "MeshWarning" not in remote.stderr
