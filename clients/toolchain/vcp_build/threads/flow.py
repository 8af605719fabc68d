# SPDX-License-Identifier: Apache-2.0
"""Divides a function at its branches and at the calls that can pause, and finds its live locals.

At such a call, and around the blocks that contain one, all waiting operands are moved to locals.
A set of locals is a number with a bit for each.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import reduce
from operator import or_

from ..linking.binary import Reader, number
from ..linking.linked import CATCH_ALL, I32
from ..tuning.instructions import (
    BLOCK,
    BRANCH,
    BRANCH_IF,
    BRANCH_TABLE,
    CALL_INDIRECT,
    CONTROL,
    ELSE,
    END,
    GET,
    IF,
    LOOP,
    NO_RESULT,
    OPENS_BLOCK,
    SET,
    TEE,
    TRY_TABLE,
    Function,
    encode,
    operand_of,
)
from .effects import SELECT, Effects


@dataclass(eq=False, slots=True)
class Run:
    """Instructions without a branch, and the locals that they read before writing them."""

    code: list[bytes] = field(default_factory=list)
    reads: int = 0
    writes: int = 0

    def get(self, local: int) -> None:
        self.code.append(encode(GET, local))
        self.reads |= 1 << local & ~self.writes

    def set(self, local: int, opcode: int = SET) -> None:
        self.code.append(encode(opcode, local))
        self.writes |= 1 << local


@dataclass(eq=False, slots=True)
class Label:
    """A place to which a branch can lead."""

    kind: bytes = bytes([NO_RESULT])  # This is the encoded type of its block.
    live: int = 0
    is_moved: bool = False  # Whether its block opens at the start of the scope.
    depth: int = 0


@dataclass(eq=False, slots=True)
class Construct:
    """A block, `if`, loop or `try_table`. No branch can enter the last two, so they are scopes."""

    opcode: int
    label: Label
    results: bytes
    floor: int = 0  # The height of the operand stack at its start.
    before: Run = field(default_factory=Run)
    otherwise: Label | None = None
    handlers: list[tuple[bytes, Label]] = field(default_factory=list)
    last_site: int = 0  # This stays 0 if it contains no call that can pause.
    # The rest is for scopes: their labels in the order of their ends, and where they can resume.
    entrance: Label = field(default_factory=Label)
    labels: list[Label] = field(default_factory=list)
    resumed: list[Site | Construct] = field(default_factory=list)


@dataclass(eq=False, slots=True)
class Site:
    """A call that can pause. Its label is behind it."""

    number: int
    call: bytes
    label: Label
    pointer: int | None  # An indirect call keeps its target in this local.


@dataclass(eq=False, slots=True)
class Jump:
    """A branch. A return, a throw or a trap is one without labels."""

    instruction: bytes
    labels: list[Label]


Boundary = tuple[int, Construct]  # It has the opcode that opens, divides or ends the construct.
Step = Run | Site | Jump | Boundary


class Flow:
    def __init__(
        self,
        function: Function,
        effects: Effects,
        can_pause: Callable[[bytes], bool],
        block_type: Callable[[bytes], bytes],
    ) -> None:
        self.function, self._effects = function, effects
        self._can_pause, self._block_type = can_pause, block_type
        self._types = bytearray(function.parameters + function.locals)
        self._stack = bytearray()
        self._spares: dict[tuple[int, int], int] = {}
        self._run = Run()
        self.whole = Construct(BLOCK, Label(block_type(function.results)), function.results)
        self._open, self._scopes = [self.whole], [self.whole]
        self.steps: list[Step] = [(BLOCK, self.whole), self._run]
        self.sites: list[Site] = []
        self._read()
        while self._spread_liveness():
            pass

    def spare(self, kind: int, purpose: int) -> int:
        """Returns an added local. The purpose of an operand's is its height on the stack."""
        if (kind, purpose) not in self._spares:
            self._spares[kind, purpose] = self.function.add_locals(bytes([kind]))
        return self._spares[kind, purpose]

    def _read(self) -> None:
        stack, effects = self._stack, self._effects
        dead_depth = 0  # This counts the open blocks of code that cannot be reached.
        for one in self.function.code:
            opcode = one[0]
            if dead_depth:
                dead_depth += (opcode in OPENS_BLOCK) - (opcode == END)
                if dead_depth > (opcode == ELSE):
                    continue
                dead_depth = 0
            if opcode == GET:
                local = operand_of(one)
                stack.append(self._types[local])
                self._run.get(local)
            elif opcode in (SET, TEE):
                del stack[len(stack) - (opcode == SET) :]
                self._run.set(operand_of(one), opcode)
            elif opcode in OPENS_BLOCK:
                self._begin(one)
            elif opcode == ELSE:
                self._divide()
            elif opcode == END:
                self._end()
            elif opcode in CONTROL:
                self._jump(one)
                dead_depth = opcode != BRANCH_IF
            elif self._can_pause(one):
                self._call(one)
            else:
                operands, results = effects[one]
                stack[len(stack) - operands :] = stack[-2:-1] if opcode == SELECT else results
                self._run.code.append(one)

    def _add(self, *steps: Step) -> None:
        self._run = Run()
        self.steps += [*steps, self._run]

    def _label(self, depth: int) -> Label:
        return self._open[-1 - depth].label

    def _begin(self, opening: bytes) -> None:
        opcode, reader = opening[0], Reader(opening, 1)
        reader.number()
        label = Label(opening[1 : reader.position])
        construct = Construct(opcode, label, self._effects.block_results(opening))
        del self._stack[len(self._stack) - (opcode == IF) :]
        construct.floor = len(self._stack)
        for _ in range(reader.number() if opcode == TRY_TABLE else 0):
            kind = reader.number()
            clause = number(kind) + (number(reader.number()) if kind < CATCH_ALL else b"")
            construct.handlers.append((clause, self._label(reader.number())))
        if opcode in (LOOP, TRY_TABLE):
            self._scopes[-1].labels.append(construct.entrance)
            self._scopes.append(construct)
        self._open.append(construct)
        self._add(construct.before, (opcode, construct))

    def _divide(self) -> None:
        construct = self._open[-1]
        construct.otherwise = Label()
        self._scopes[-1].labels.append(construct.otherwise)
        del self._stack[construct.floor :]
        self._add((ELSE, construct))

    def _end(self) -> None:
        construct = self._open.pop()
        del self._stack[construct.floor :]
        self._add((END, construct))
        if construct is self.whole:
            return
        if construct is self._scopes[-1]:
            self._scopes.pop()
            self._scopes[-1].resumed += [construct] if construct.last_site else []
            moved = [construct.entrance]
        else:
            self._scopes[-1].labels.append(construct.label)
            moved = [construct.label, construct.otherwise or construct.label]
        if construct.last_site:
            for label in moved:
                label.is_moved = True
            self._open[-1].last_site = construct.last_site
            condition = bytes([I32] if construct.opcode == IF else [])
            self._set_aside(construct.before, condition)
            self._bring_back(construct.results)
        self._stack += construct.results

    def _jump(self, instruction: bytes) -> None:
        opcode, reader = instruction[0], Reader(instruction, 1)
        count = reader.number() + 1 if opcode == BRANCH_TABLE else opcode in (BRANCH, BRANCH_IF)
        del self._stack[len(self._stack) - (opcode == BRANCH_IF) :]
        self._add(Jump(instruction, [self._label(reader.number()) for _ in range(count)]))

    def _call(self, call: bytes) -> None:
        operands, results = self._effects[call]
        arguments = bytes(self._stack[len(self._stack) - operands :])
        del self._stack[len(self._stack) - operands :]
        self._set_aside(self._run, arguments)
        pointer = self.spare(I32, -1) if call[0] == CALL_INDIRECT else None
        if pointer is not None:
            self._run.set(pointer, TEE)
        label = Label(self._block_type(results), is_moved=True)
        site = Site(len(self.sites) + 1, call, label, pointer)
        self.sites.append(site)
        self._scopes[-1].labels.append(label)
        self._scopes[-1].resumed.append(site)
        self._open[-1].last_site = site.number
        self._add(site)
        self._bring_back(results)
        self._stack += results

    def _places(self, on_top: bytes) -> tuple[list[int], list[int]]:
        """Returns locals for the innermost block's operands, and for these values above them."""
        floor, height = self._open[-1].floor, len(self._stack)
        if floor == height:
            return [], []
        kinds = enumerate(self._stack[floor:] + on_top, floor)
        places = [self.spare(kind, at) for at, kind in kinds]
        return places[: height - floor], places[height - floor :]

    def _set_aside(self, run: Run, on_top: bytes) -> None:
        waiting, needed = self._places(on_top)
        for local in reversed(waiting + needed):
            run.set(local)
        for local in needed:
            run.get(local)

    def _bring_back(self, on_top: bytes) -> None:
        waiting, results = self._places(on_top)
        for local in reversed(results):
            self._run.set(local)
        for local in waiting + results:
            self._run.get(local)

    def _spread_liveness(self) -> bool:
        """Makes one pass backwards, and returns true if a loop needs another."""
        live, has_grown = 0, False
        if_thrown = [0]  # It has the locals that handlers read, for each open try_table.
        for step in reversed(self.steps):
            live |= if_thrown[-1]
            if isinstance(step, Run):
                live = live & ~step.writes | step.reads
            elif isinstance(step, Jump):
                live = live if step.instruction[0] == BRANCH_IF else 0
                live = reduce(or_, (one.live for one in step.labels), live)
            elif isinstance(step, Site):
                step.label.live = live | (0 if step.pointer is None else 1 << step.pointer)
            else:
                opcode, construct = step
                label, otherwise = construct.label, construct.otherwise or construct.label
                if opcode == END and construct.opcode != LOOP:
                    label.live = live
                if opcode == END and construct.opcode == TRY_TABLE:
                    caught = (one.live for _, one in construct.handlers)
                    if_thrown.append(reduce(or_, caught, if_thrown[-1]))
                elif opcode == TRY_TABLE:
                    live |= if_thrown.pop()
                elif opcode == ELSE:
                    otherwise.live, live = live, label.live
                elif opcode == IF:
                    live |= otherwise.live
                elif opcode == LOOP:
                    has_grown |= live != label.live
                    label.live = live
        return has_grown
