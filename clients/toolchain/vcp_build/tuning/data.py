# SPDX-License-Identifier: Apache-2.0
"""Leaves long runs of one value out of a module's data, which every run has to hash and copy."""

import re

from ..linking import binary
from ..linking.binary import sized, vector
from ..linking.linked import I64, Module, Signature, i64_const, segment
from .instructions import BRANCH_IF, CALL, END, GET, LOOP, NO_RESULT, TEE, Function, encode

RUN = re.compile(rb"(.{8})\1{511,}+", re.DOTALL)
F64_CONST, AS_INTEGER, STORE, ADD, BELOW = b"\x44", b"\xbd", b"\x37\0\0", b"\x7c", b"\x54"
# This is fill(at, end, word).
FILL = [
    encode(LOOP, NO_RESULT),
    *(encode(GET, 0), encode(GET, 2), STORE),
    *(encode(GET, 0), i64_const(8), ADD, encode(TEE, 0)),
    *(encode(GET, 1), BELOW, encode(BRANCH_IF, 0)),
    bytes([END]),
]


def fill_at_start(module: Module, runs: list[tuple[int, int, bytes]]) -> None:
    fill = module.table[module.add_function(Signature(bytes([I64] * 3), b""), b"".join(FILL))]
    index = module.exports[b"_start"]
    start = Function(module.signature(index), module.bodies[index])
    start.code[:0] = (
        i64_const(begin) + i64_const(end) + F64_CONST + word + AS_INTEGER + encode(CALL, fill)
        for begin, end, word in runs
    )
    module.bodies[index] = start.body()


def remove_runs(module: Module) -> None:
    segments, runs = [], []
    for reader in module.entries(binary.DATA):
        reader.expect(b"\0" + binary.I64_CONST)
        address = reader.number()
        reader.expect(binary.END)
        content, done = reader.sized(), 0
        for run in RUN.finditer(content):
            segments.append(segment(address + done, sized(content[done : run.start()])))
            done = run.end()
            if any(run[1]):
                runs.append((address + run.start(), address + done, run[1]))
        segments.append(segment(address + done, sized(content[done:])))
    module.replace(binary.DATA, vector(segments))
    if runs:
        fill_at_start(module, runs)
