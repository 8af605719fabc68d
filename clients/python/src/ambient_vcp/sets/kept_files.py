# SPDX-License-Identifier: Apache-2.0
"""The option `keep_files`, which keeps what a program writes into its working folder. The C library
of vcp-build does the work: it moves those files to /out when the program exits."""

from __future__ import annotations

from contextlib import aclosing
from typing import Any

from ..tasks.submission import Program
from ..tasks.work import Work

VARIABLE = "VCP_KEEP_FILES"
ROOM_BYTES = 1 << 30


async def with_kept_files(
    work: Work, program: Program, options: dict[str, Any], keep_files: object
) -> dict[str, Any]:
    """Returns options that tell the program to keep its files, if `keep_files` is true. They give
    it room for those, unless the user has chosen the limits."""
    if not keep_files:
        return options
    if keep_files is not True:
        raise TypeError("keep_files is True or False; mesh.save(task, folder) fetches the files")
    if options.get("segments"):
        raise ValueError("keep_files does not work with segments; use checkpoints=True")
    module = await work.upload(program)
    if not await _reads_variable(work, module):
        name = module if isinstance(program, bytes) else program
        raise ValueError(
            f"keep_files needs a program from vcp-build, and {name} is not one; let it write "
            'below /out, and use limits={"files_bytes": ...}'
        )
    room = {"files_bytes": ROOM_BYTES, "scratch_bytes": ROOM_BYTES}
    return {
        **options,
        "limits": {**room, **(options.get("limits") or {})},
        "env": {**(options.get("env") or {}), VARIABLE: "1"},
    }


async def _reads_variable(work: Work, module: str) -> bool:
    """Searches for the variable's name, because modules of release 0.5.0 have no other mark."""
    is_found, window = False, b""
    async with aclosing(await work.api.open("GET", f"/modules/{module}/content")) as content:
        async for part in content.aiter_bytes():
            window = window[-len(VARIABLE) :] + part
            is_found = is_found or VARIABLE.encode() in window
    return is_found
