# SPDX-License-Identifier: Apache-2.0
"""Rewrites a function so that it can return in the middle of a call, and later continue there.

A global is 0 while a thread runs. If it is set after a call, the thread is pausing, so the function
saves its live locals and returns. If it is set at the function's start, the thread is resuming. The
function then restores those locals, repeats the call and branches behind it.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import reduce
from operator import or_

from ..linking.binary import i32_const, number, vector
from ..linking.linked import (
    DROP,
    F32,
    F64,
    I32,
    I64,
    LOADS,
    STORES,
    V128,
    ZEROS,
    Module,
    Signature,
    i64_const,
)
from ..tuning.instructions import (
    BLOCK,
    BRANCH,
    BRANCH_IF,
    BRANCH_TABLE,
    CALL,
    CALL_INDIRECT,
    ELSE,
    END,
    GET,
    GLOBAL_GET,
    GLOBAL_SET,
    IF,
    LOOP,
    NO_RESULT,
    NOT,
    RETURN,
    SET,
    TEE,
    TRY_TABLE,
    WRAP,
    Function,
    encode,
    operand_of,
)
from .effects import EXCEPTION, NULL, Effects
from .flow import Construct, Flow, Jump, Label, Run, Site

AT_MOST, ADD = b"\x4d", b"\x6a"
SIZES = {I32: 4, I64: 8, F32: 4, F64: 8, V128: 16}
FILLERS = ZEROS | {EXCEPTION: bytes([NULL, EXCEPTION])}
# These are the purposes of spare locals. Those from the last one down hold packed exceptions.
FRAME, SITE, PACKED = -2, -3, -4
MAX_DEPTH = 10_000  # The sandbox allows no more nested blocks.


@dataclass
class Runtime:
    """The numbers of the global and the functions that rewritten code uses."""

    module: Module
    effects: Effects
    copies: Mapping[int, int]  # It maps each function that can pause to its rewritten form.
    table_offset: int  # This is the distance from a pointer to that of the rewritten form.
    switching: int
    push_frame: int
    pop_frame: int
    refuse_pause: int
    pack_exception: int
    unpack_exception: int

    def can_pause(self, instruction: bytes) -> bool:
        opcode = instruction[0]
        return opcode == CALL_INDIRECT or (
            opcode == CALL and operand_of(instruction) in self.copies
        )

    def redirect(self, call: bytes) -> bytes:
        if call[0] == CALL:
            return encode(CALL, self.copies[operand_of(call)])
        return (i32_const(self.table_offset) + ADD if self.table_offset else b"") + call

    def block_type(self, results: bytes) -> bytes:
        if len(results) > 1:
            return number(self.module.type_index(Signature(b"", results)), last_below=0x40)
        return results or bytes([NO_RESULT])


class TooDeep(Exception):
    """The rewritten function would nest more blocks than the sandbox allows."""


def members(locals_: int) -> list[int]:
    return [local for local, bit in enumerate(reversed(f"{locals_:b}")) if bit == "1"]


def rewrite(index: int, runtime: Runtime) -> bytes:
    function = Function(runtime.module.signature(index), runtime.module.bodies[index])
    flow = Flow(function, runtime.effects, runtime.can_pause, runtime.block_type)
    try:
        function.code = Writer(flow, runtime).code
    except TooDeep:
        refusal = encode(GLOBAL_GET, runtime.switching) + bytes([IF, NO_RESULT])
        refusal += encode(CALL, runtime.refuse_pause) + bytes([END])
        function.code = [
            runtime.redirect(one) + refusal if runtime.can_pause(one) else one
            for one in function.code
        ]
    return function.body()


class Writer:
    def __init__(self, flow: Flow, runtime: Runtime) -> None:
        self._flow, self._runtime, self._depth = flow, runtime, 0
        self._is_switching = encode(GLOBAL_GET, runtime.switching)
        self._saving = Label(bytes([I32]))
        function = flow.function
        types = function.parameters + function.locals
        live = members(reduce(or_, (site.label.live for site in flow.sites), 0))
        self._packed = {
            local: flow.spare(I64, PACKED - local) for local in live if types[local] == EXCEPTION
        }
        self._saved = [
            (self._packed[local], I64) if local in self._packed else (local, types[local])
            for local in live
        ]
        self._frame = flow.spare(I32, FRAME)
        self.code: list[bytes] = []

        self._open(BLOCK, self._saving)
        self._restore()
        for step in flow.steps:
            if isinstance(step, Run):
                self.code += step.code
            elif isinstance(step, Jump):
                self._jump(step)
            elif isinstance(step, Site):
                self._call(step)
            else:
                self._boundary(*step)
        self.code.append(bytes([RETURN]))
        self._close()
        self._save()
        self.code += [*(FILLERS[kind] for kind in function.results), bytes([END])]

    def _open(self, opcode: int, label: Label, handlers: bytes = b"") -> None:
        self._depth = label.depth = self._depth + 1
        if self._depth >= MAX_DEPTH:
            raise TooDeep
        self.code.append(bytes([opcode]) + label.kind + handlers)

    def _close(self) -> None:
        self._depth -= 1
        self.code.append(bytes([END]))

    def _distance(self, label: Label) -> bytes:
        return number(self._depth - label.depth)

    def _branch(self, opcode: int, label: Label) -> None:
        self.code.append(bytes([opcode]) + self._distance(label))

    def _jump(self, jump: Jump) -> None:
        opcode = jump.instruction[0]
        if opcode == BRANCH_TABLE:
            *cases, default = map(self._distance, jump.labels)
            self.code.append(bytes([opcode]) + vector(cases) + default)
        elif jump.labels:
            self._branch(opcode, jump.labels[0])
        else:
            self.code.append(jump.instruction)

    def _boundary(self, opcode: int, construct: Construct) -> None:
        label = construct.label
        if opcode == END:
            self._close()
        elif opcode == ELSE and label.is_moved:
            self._branch(BRANCH, label)
            self._close()
        elif opcode == ELSE:
            self.code.append(bytes([ELSE]))
        elif opcode == IF and label.is_moved:
            self.code.append(NOT)
            self._branch(BRANCH_IF, construct.otherwise or label)
        elif not label.is_moved:
            if construct.entrance.is_moved:
                self._close()
            clauses = (clause + self._distance(target) for clause, target in construct.handlers)
            self._open(opcode, label, vector(clauses) if opcode == TRY_TABLE else b"")
            if construct.last_site and (
                opcode in (LOOP, TRY_TABLE) or construct is self._flow.whole
            ):
                self._enter_scope(construct)

    def _enter_scope(self, scope: Construct) -> None:
        """While the thread resumes, the global has the number of the call at which it paused."""
        for label in reversed(scope.labels):
            if label.is_moved:
                self._open(BLOCK, label)
        self.code.append(self._is_switching)
        self._open(IF, Label())
        *others, last = scope.resumed
        for target in others:
            highest = target.number if isinstance(target, Site) else target.last_site
            self.code += self._is_switching, i32_const(highest), AT_MOST
            self._open(IF, Label())
            self._resume(target)
            self._close()
        self._resume(last)
        self._close()

    def _resume(self, target: Site | Construct) -> None:
        if isinstance(target, Construct):
            self._branch(BRANCH, target.entrance)
            return
        runtime, call = self._runtime, target.call
        for local in self._exceptions_at(target):
            self.code += encode(GET, self._packed[local]), encode(CALL, runtime.unpack_exception)
            self.code.append(encode(SET, local))
        if target.pointer is None:
            signature, pointer = runtime.module.signature(operand_of(call)), b""
        else:
            signature, pointer = runtime.module.types[operand_of(call)], encode(GET, target.pointer)
        self.code += *(FILLERS[kind] for kind in signature.parameters), pointer
        self.code.append(runtime.redirect(call))
        self._branch(BRANCH, target.label)

    def _call(self, site: Site) -> None:
        self.code.append(self._runtime.redirect(site.call))
        self._close()
        # Only the calls that need an exception keep it alive, since it delays checkpoints.
        if exceptions := self._exceptions_at(site):
            self.code.append(self._is_switching)
            self._open(IF, Label())
            for local in exceptions:
                self.code += encode(GET, local), encode(CALL, self._runtime.pack_exception)
                self.code.append(encode(SET, self._packed[local]))
            self._close()
        self.code += i32_const(site.number), self._is_switching
        self._branch(BRANCH_IF, self._saving)
        self.code.append(DROP)

    def _exceptions_at(self, site: Site) -> list[int]:
        return [local for local in self._packed if site.label.live >> local & 1]

    def _find_frame(self, function: int, opcode: int) -> list[tuple[int, int, bytes]]:
        """Gets the frame's address. Returns each local, its type and the operands of its access."""
        places, offset = [], SIZES[I32]  # The call's number comes first.
        for local, kind in self._saved:
            places.append((local, kind, b"\0" + number(offset)))
            offset += SIZES[kind]
        self.code += i64_const(offset), encode(CALL, function), WRAP, encode(opcode, self._frame)
        return places

    def _restore(self) -> None:
        self.code.append(self._is_switching)
        self._open(IF, Label())
        places = self._find_frame(self._runtime.pop_frame, TEE)
        self.code += LOADS[I32] + b"\0\0", encode(GLOBAL_SET, self._runtime.switching)
        for local, kind, operands in places:
            self.code += encode(GET, self._frame), LOADS[kind] + operands, encode(SET, local)
        self._close()

    def _save(self) -> None:
        site = self._flow.spare(I32, SITE)
        self.code.append(encode(SET, site))
        places = [*self._find_frame(self._runtime.push_frame, SET), (site, I32, b"\0\0")]
        for local, kind, operands in places:
            self.code += encode(GET, self._frame), encode(GET, local), STORES[kind] + operands
