# SPDX-License-Identifier: Apache-2.0
"""Inlines functions across files, since each call checks the stack, the gas and the depth.

That matters for two kinds: small leaves, and functions without a loop that a loop calls.
"""

from collections import Counter
from collections.abc import Callable
from functools import lru_cache

from ..linking.binary import vector
from ..linking.linked import ZEROS, Module, find_operands
from .instructions import (
    BLOCK,
    BRANCH,
    CALL,
    CALL_INDIRECT,
    END,
    GET,
    GLOBAL_GET,
    LOOP,
    NO_RESULT,
    OPENS_BLOCK,
    RETHROW,
    RETURN,
    SET,
    TEE,
    THROW,
    TRAP,
    TRY_TABLE,
    Function,
    encode,
    operand_of,
)

# These count instructions. The last limits what one caller gains, and what one callee adds in all.
MAX_LEAF, MAX_LEAF_IN_LOOP, MAX_GROWTH = 40, 160, 4000
MAX_BYTES, MAX_BYTES_IN_LOOP = 300, 8000  # Longer callees are not worth decoding.
MAX_LOCALS = 1000  # The sandbox refuses a function with ten times as many.
TAIL_CALL, TAIL_CALL_INDIRECT = 0x12, 0x13
OBSTACLES = {THROW, RETHROW, TRY_TABLE, TAIL_CALL, TAIL_CALL_INDIRECT}


def is_worth_inlining(function: Function, calls: int, in_loop: bool) -> bool:
    opcodes, size = {one[0] for one in function.code}, len(function.code)
    if opcodes & OBSTACLES or any(kind not in ZEROS for kind in function.locals):
        return False
    is_leaf = opcodes.isdisjoint({TRAP, CALL, CALL_INDIRECT, GLOBAL_GET})
    if is_leaf and size <= (MAX_LEAF_IN_LOOP if in_loop else MAX_LEAF):
        return True
    # These two kinds stay, so that a trap's backtrace can name them.
    is_unoptimised = TEE not in opcodes
    never_returns = RETURN not in opcodes and function.code[-2][0] == TRAP
    if is_unoptimised or never_returns:
        return False
    return in_loop and LOOP not in opcodes and size * calls <= MAX_GROWTH


def copy_of(callee: Function, first_local: int) -> list[bytes]:
    code = [encode(SET, first_local + one) for one in reversed(range(len(callee.parameters)))]
    for local, kind in enumerate(callee.locals, first_local + len(callee.parameters)):
        code += ZEROS[kind], encode(SET, local)
    code.append(bytes([BLOCK, *(callee.results or [NO_RESULT])]))
    depth = 0
    for one in callee.code:
        depth += (one[0] in OPENS_BLOCK) - (one[0] == END)
        if one[0] in (GET, SET, TEE):
            code.append(encode(one[0], first_local + operand_of(one)))
        else:
            code.append(encode(BRANCH, depth) if one[0] == RETURN else one)
    return code


def count_calls(module: Module) -> Counter[int]:
    return Counter(
        callee
        for body in module.bodies.values()
        for opcode in (CALL, TAIL_CALL)
        for callee in find_operands(body, bytes([opcode]))
    )


class Inliner:
    """`decode` must return a fresh copy of a function, as it was before any inlining."""

    def __init__(self, module: Module, decode: Callable[[int], Function]) -> None:
        self._module, self._decode = module, decode
        self._calls = count_calls(module)
        self._sizes = {index: len(body) for index, body in module.bodies.items()}
        # Decoded code takes much memory, so only the recent callees are kept in that form.
        self._callee = lru_cache(maxsize=4096)(self._prepare)

    def inline_calls(self, caller: Function) -> None:
        code: list[bytes] = []
        in_loop, room = [False], MAX_GROWTH  # The list has an entry for each open block.
        for one in caller.code:
            if one[0] in OPENS_BLOCK:
                in_loop.append(in_loop[-1] or one[0] == LOOP)
            elif one[0] == END:
                in_loop.pop()
            callee = self._callee(operand_of(one), in_loop[-1]) if one[0] == CALL else None
            if callee and len(callee.code) <= room and len(caller.locals) <= MAX_LOCALS:
                room -= len(callee.code)
                code += copy_of(callee, caller.add_locals(callee.parameters + callee.locals))
            else:
                code.append(one)
        caller.code = code

    def empty_unused_functions(self) -> None:
        """Saves compiling those that were inlined everywhere. Their numbers must stay."""
        module = self._module
        used = {*count_calls(module), *module.table.values(), *module.exports.values()}
        for index in (self._calls.keys() & module.bodies) - used:
            module.bodies[index] = vector([]) + bytes([TRAP, END])

    def _prepare(self, index: int, in_loop: bool) -> Function | None:
        if not 0 < self._sizes.get(index, 0) <= (MAX_BYTES_IN_LOOP if in_loop else MAX_BYTES):
            return None
        function = self._decode(index)
        if not is_worth_inlining(function, self._calls[index], in_loop):
            return None
        self.inline_calls(function)  # None of its calls is in a loop, so this takes only leaves.
        return function
