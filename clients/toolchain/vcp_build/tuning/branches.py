# SPDX-License-Identifier: Apache-2.0
"""Rewrites two kinds of branch that LLVM prefers, and that Wasmtime compiles to slow code."""

from ..linking.binary import Reader, i32_const
from ..linking.linked import I32
from .instructions import (
    BRANCH,
    BRANCH_IF,
    BRANCH_TABLE,
    ELSE,
    END,
    GET,
    IF,
    NO_RESULT,
    NOT,
    SET,
    Function,
    encode,
    operand_of,
)

MAX_COMPARISONS = 4
EQUALS = b"\x46"
FLOAT_COMPARISONS = range(0x5B, 0x67)


def without_small_table(table: bytes, local: int) -> list[bytes]:
    """A few comparisons cost less than an indirect jump."""
    reader = Reader(table, 1)
    *labels, default = (reader.number() for _ in range(reader.number() + 1))
    cases = [(value, label) for value, label in enumerate(labels) if label != default]
    if len(cases) > MAX_COMPARISONS:
        return [table]
    code = [encode(SET, local)]
    for value, label in cases:
        code += encode(GET, local), i32_const(value), EQUALS, encode(BRANCH_IF, label)
    return [*code, encode(BRANCH, default)]


def branch_unless(label: int) -> list[bytes]:
    """Wasmtime branches on the flags of a comparison of floats only if that is not negated."""
    return [encode(IF, NO_RESULT), bytes([ELSE]), encode(BRANCH, label + 1), bytes([END])]


def simplify_branches(function: Function) -> None:
    """Relies on LLVM, whose conditional branches carry no values."""
    local = function.add_locals(bytes([I32]))
    code: list[bytes] = []
    for one in function.code:
        if one[0] == BRANCH_TABLE:
            code += without_small_table(one, local)
        elif one[0] == BRANCH_IF and code[-1] == NOT and code[-2][0] in FLOAT_COMPARISONS:
            code[-1:] = branch_unless(operand_of(one))
        else:
            code.append(one)
    function.code = code
