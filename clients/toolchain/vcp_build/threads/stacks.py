# SPDX-License-Identifier: Apache-2.0
"""Adds the checks with which linux/threads/stacks.c grows a stack, or names its overflow."""

from dataclasses import dataclass, field

from ..linking.linked import I64, Module, i64_const
from ..tuning.instructions import (
    BLOCK,
    CALL,
    CONTROL,
    ELSE,
    END,
    GET,
    GLOBAL_GET,
    GLOBAL_SET,
    IF,
    LOOP,
    NO_RESULT,
    OPENS_BLOCK,
    SET,
    TEE,
    Function,
    encode,
    operand_of,
)
from .calls import CallGraph
from .effects import Effects

STACK_POINTER = 0
# Each stretch of a stack has a reserve for a checked frame of this size, and for as many bytes of
# unchecked frames below it.
SMALL_FRAME = 4096
ANY_SIZE = 0  # This asks for a large stretch.
CONSTANT, ADD, SUBTRACT, AND, ABOVE = 0x42, 0x7C, 0x7D, 0x83, 0x56
# A value may be unrelated to the stack pointer, be a copy of it, or lie below it. A constant is
# known by its sign.
UNRELATED, POSITIVE, NEGATIVE, POINTER, LOWERED = range(5)


@dataclass
class Frame:
    size: int = 0
    is_variable: bool = False
    allocations: list[int] = field(default_factory=list)  # These instructions move the pointer.


def uses_stack_pointer(instruction: bytes, opcode: int) -> bool:
    return instruction[0] == opcode and operand_of(instruction) == STACK_POINTER


def read_prologue(code: list[bytes]) -> tuple[int, int]:
    """Returns the most bytes that the frame takes, and the place of its subtraction."""
    start = next(at for at, one in enumerate(code) if uses_stack_pointer(one, GLOBAL_GET))
    rest = [at for at in range(start + 1, len(code))[:12] if code[at][0] not in (GET, SET, TEE)]
    opcodes = [code[at][0] for at in rest]
    if opcodes[:2] != [CONSTANT, SUBTRACT]:
        return 0, -1
    size = operand_of(code[rest[0]])
    mask = operand_of(code[rest[2]]) if opcodes[2:4] == [CONSTANT, AND] else 0
    return size + min(mask & -mask, size), rest[1]  # The lowest bit of a mask is its alignment.


class Values:
    """Knows which operands and locals may come from the stack pointer."""

    def __init__(self) -> None:
        self.operands: list[int] = []
        self.locals: dict[int, int] = {}
        self._at_ends: list[tuple[int, dict[int, int]]] = [(BLOCK, {})]

    def branch(self, opcode: int) -> None:
        """Assumes that a branch may lead to the end of any block around it."""
        self.operands.clear()
        if opcode in OPENS_BLOCK:
            self._at_ends.append((opcode, {}))
        opening, at_end = self._at_ends[-1]
        if opcode not in (BLOCK, LOOP, END):
            merge(at_end, self.locals)
        if opcode in (ELSE, END) and opening != LOOP:
            merge(self.locals, at_end)
        if opcode == END and len(self._at_ends) > 1:
            merge(self._at_ends[-2][1], self._at_ends.pop()[1])


def merge(into: dict[int, int], other: dict[int, int]) -> None:
    for local, value in other.items():
        into[local] = max(value, into.get(local, UNRELATED))


def read_frame(code: list[bytes], effects: Effects) -> Frame:
    """Follows the stack pointer through the locals, to find arrays of variable length.

    A function without calls does not store the lowered pointer, so any subtraction counts there.
    """
    if not any(uses_stack_pointer(one, GLOBAL_GET) for one in code):
        return Frame()
    size, prologue = read_prologue(code)
    frame, values, subtracts, stores_pointer = Frame(size), Values(), False, False
    stack = values.operands
    for at, one in enumerate(code):
        opcode = one[0]
        left, right = [UNRELATED, UNRELATED, *stack[-2:]][-2:]
        if opcode in CONTROL:
            values.branch(opcode)
        elif opcode == GET:
            stack.append(values.locals.get(operand_of(one), UNRELATED))
        elif opcode in (SET, TEE):
            values.locals.pop(operand_of(one), None)
            if right >= POINTER:
                values.locals[operand_of(one)] = right
            del stack[len(stack) - (opcode == SET) :]
        else:
            value = UNRELATED
            if opcode == CONSTANT:
                value = NEGATIVE if one[-1] & 0x40 else POSITIVE
            elif at == prologue or uses_stack_pointer(one, GLOBAL_GET):
                value = POINTER
            elif uses_stack_pointer(one, GLOBAL_SET):
                stores_pointer = True
                frame.allocations += [at] if right == LOWERED else []
            elif opcode == AND and left >= POINTER:
                value = left
            elif opcode in (ADD, SUBTRACT) and (opcode, right) != (ADD, POSITIVE):
                value = LOWERED if max(left, right) >= POINTER else UNRELATED
                subtracts |= left >= POINTER and (opcode == SUBTRACT or right == NEGATIVE)
            operands, results = effects[one]
            stack[max(len(stack) - operands, 0) :] = [value] * len(results)
    frame.is_variable = bool(frame.allocations) if stores_pointer else subtracts
    return frame


def find_bounded(graph: CallGraph, frames: dict[int, Frame]) -> set[int]:
    """Returns the functions that fit into the reserve, together with all that they call."""
    needs: dict[int, int] = {}
    unknown = {one: len(graph.callees[one]) for one in frames}
    known = [one for one in frames if unknown[one] == 0]
    for function in known:
        frame = frames[function]
        need = frame.size + max((needs[one] for one in graph.callees[function]), default=0)
        if need <= SMALL_FRAME and not frame.is_variable and function not in graph.indirect:
            needs[function] = need
            for caller in frames.keys() & graph.callers.get(function, ()):
                unknown[caller] -= 1
                known += [caller] if unknown[caller] == 0 else []
    return set(needs)


def add_checks(module: Module, graph: CallGraph) -> None:
    """Works on the module with 64-bit addresses, in which the prologues are still LLVM's."""
    low, room = module.add_global(I64, i64_const(0)), module.add_global(I64, i64_const(1 << 62))
    setter = Function(module.signature(module.named("__vcp_set_stack_room")), b"\0")
    setter.code = [encode(GET, 0), encode(GLOBAL_SET, low), encode(GET, 1)]
    setter.code += [encode(GLOBAL_SET, room), bytes([END])]
    module.bodies[module.named("__vcp_set_stack_room")] = setter.body()
    grow, check = module.named("__vcp_grow_stack"), module.named("__vcp_check_stack")
    pointer = encode(GLOBAL_GET, STACK_POINTER)

    def entry(frame: Frame) -> list[bytes]:
        size = ANY_SIZE if frame.is_variable else frame.size
        moves = [pointer, i64_const(size), encode(CALL, grow), encode(GLOBAL_SET, STACK_POINTER)]
        if frame.is_variable:
            fits = [pointer, i64_const(frame.size), bytes([SUBTRACT]), encode(CALL, check), b"\x1a"]
            return moves + fits
        if size > SMALL_FRAME:
            return moves
        is_outside = [pointer, encode(GLOBAL_GET, low), bytes([SUBTRACT])]
        is_outside += [encode(GLOBAL_GET, room), bytes([ABOVE])]
        return [*is_outside, bytes([IF, NO_RESULT]), *moves, bytes([END])]

    def decoded(index: int) -> Function:
        return Function(module.signature(index), module.bodies[index])

    effects = Effects(module)
    frames = {
        index: read_frame(decoded(index).code, effects) if index in graph.framed else Frame()
        for index in graph.in_threads
    }
    for index in frames.keys() - find_bounded(graph, frames) - {grow, check}:
        frame = frames[index]
        if frame.size or frame.is_variable:
            function = decoded(index)
            for at in frame.allocations:
                function.code[at] = encode(CALL, check) + function.code[at]
            function.code[:0] = entry(frame)
            module.bodies[index] = function.body()
