# SPDX-License-Identifier: Apache-2.0
"""Recovers a function's expressions from its instructions.

An instruction joins everything from the first value that it needs into one run, as an operator
does in postfix notation. So the runs that precede a call are its arguments.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import takewhile

from .effects import READS, READS_LOCAL, WRITES, WRITES_LOCAL, Effects, interfere
from .ir import Function, Instruction, value_of

TEMPORARY = re.compile(r"%(ref\.tmp|agg\.tmp|\.compoundliteral|byval-temp|indirect-arg-temp)")
CLEANUP = re.compile(r"^@llvm\.lifetime|D[12]Ev$")
# A string that is made from a literal is the same in any order.
WITHOUT_EFFECT = re.compile(
    r"@(llvm\.|_ZNSaIcEC|_ZNSt7__cxx1112basic_stringI\w*C[12]\w*PKc.* @\.str)"
)
# These note whether a destructor must run, and belong to the code before them.
CLEANUP_STATE = re.compile(r"%(cleanup\.(cond|isactive)|cond-cleanup\.save)")
# These follow the last argument. They unpack small structures and find a virtual method.
PASSING = re.compile(
    r"  %(coerce\.(dive|val)|vtable|vfn)\S* = |  %\d+ = load .* %(coerce\.dive|vfn)"
    r"|  (store |%\S+ = getelementptr |call void @llvm\.(memcpy|lifetime\.start))"
    r".* %(byval|indirect-arg)-temp"
)


class Run:
    """Adjoining instructions that need no value from before them."""

    __slots__ = ("effect", "last_jump", "last_use", "start", "stop")

    def __init__(self, start: int, stop: int, effect: int, last_jump: int, last_use: int) -> None:
        self.start, self.stop, self.effect = start, stop, effect
        self.last_jump = last_jump  # The last index to or from which one of its branches leads.
        self.last_use = last_use  # The last index that uses one of its values, handlers apart.

    def joined(self, later: "Run") -> "Run":
        # This runs for each instruction, and max() would take twice as long.
        last_jump = self.last_jump if self.last_jump > later.last_jump else later.last_jump
        last_use = self.last_use if self.last_use > later.last_use else later.last_use
        return Run(self.start, later.stop, self.effect | later.effect, last_jump, last_use)

    @property
    def span(self) -> range:
        return range(self.start, self.stop)


class Change:
    """Says that GCC executes the operands of the instruction at `index` in the order of `spans`.

    Without spans, that order is unknown or out of reach.
    """

    def __init__(self, index: int, runs: Sequence[Run], spans: Sequence[range] = ()) -> None:
        self.index = index
        self.deserves_warning = interfere([run.effect for run in runs], visibly=True)
        self.spans = list(spans) if all(run.last_jump < run.stop for run in runs) else []
        start = min((span.start for span in self.spans), default=index)
        self.region = range(start, start + sum(map(len, self.spans)))

    @classmethod
    def warning(cls, index: int) -> "Change":
        change = cls(index, [])
        change.deserves_warning = True
        return change


class Expressions:
    """The runs of one function, which add() extends by one instruction at a time."""

    def __init__(self, function: Function, effects: Effects) -> None:
        self.function, self.effects = function, effects
        self.origin: dict[str, int] = {}  # Where each value is computed, or temporary first used.
        self._ending_at: list[Run] = []
        variables = {one.result for one in function.code if one.opcode == "alloca"}
        self.temporaries = set(filter(TEMPORARY.match, variables))
        self.locals = variables - self.temporaries
        self._shared = set(self._values_that_statements_share())
        self._jumps: dict[str, list[int]] = {}
        self._last_uses: dict[tuple[str, int], int] = {}
        self.last_call_at: dict[str, int] = {}  # For each place in the source.
        self._survey()

    def _survey(self) -> None:
        path = self.function.path
        for index, one in enumerate(self.function.code):
            for value in one.values:
                self._last_uses[value, path[index]] = index
            if one.callee and not CLEANUP.search(one.callee):
                self.last_call_at[one.location] = index
            for label in one.targets:
                self._jumps.setdefault(label, []).append(index)
            if one.opcode != "load" and not one.callee.startswith("@llvm.lifetime"):
                taken = one.values
                if one.opcode == "store" and taken and taken[-1] == one.address:
                    taken = taken[:-1]
                self.locals.difference_update(taken)

    def _values_that_statements_share(self) -> Iterator[str]:
        """Yields `this`, variables, the lengths of arrays, and what OpenMP's regions capture."""
        prologue = takewhile(lambda one: not one.location, self.function.code)
        yield from (one.result for one in prologue)
        parameter = ".addr" if "omp_outlined" in self.function.header else "%this.addr"
        for one in self.function.code:
            is_unnamed = one.result[1:2].isdigit()
            if one.opcode == "alloca":
                if not is_unnamed or ", i64 " not in one.text:  # Otherwise it is alloca(size).
                    yield from (one.result, *one.values)
            elif one.result.startswith("%vla.") or (is_unnamed and one.opcode == "mul"):
                yield from one.values if "mul nuw" in one.text else one.values[-1:]
            elif one.opcode == "load" and parameter in one.address:
                yield one.result

    def add(self, index: int, change: Change | None) -> None:
        one, origin = self.function.code[index], self.origin
        first = change.region.start if change else index
        last_jump = last_use = 0
        if one.opcode == "label" and one.is_dead:
            first -= 1
        elif one.opcode == "label":
            jumps = self._jumps.get(one.result, [index, len(self.function.code)])
            first, last_jump = jumps[0], jumps[-1]
        elif one.callee.startswith("@llvm.lifetime"):
            first -= one.callee.startswith("@llvm.lifetime.end")
        else:
            for value in one.values:
                if value in origin:
                    first = origin[value] if origin[value] < first else first
                elif value in self.temporaries:
                    origin[value] = index
            for label in one.targets:
                if label != "%unreachable":
                    target = self.function.defined[label]
                    first, last_jump = min(first, target), max(last_jump, target)
            if one.opcode == "phi" or (CLEANUP_STATE.match(one.address) and not _prepares(one)):
                first = min(first, index - 1)
            last_use = self._last_uses.get((one.result, self.function.path[index]), 0)
            if one.result and one.result not in self._shared and not one.opcode.endswith("pad"):
                origin[one.result] = index
        if one.callee.startswith(("@__kmpc", "@llvm.coro", "@llvm.stack")):
            last_jump = len(self.function.code)  # Nothing may move across these.
        run = Run(index, index + 1, self._effect(one), last_jump, last_use)
        while run.start > first:
            run = self._ending_at[run.start - 1].joined(run)
        self._ending_at.append(run)

    def _effect(self, one: Instruction) -> int:
        if one.opcode == "load":
            return self._access(one.address) & (READS | READS_LOCAL)
        if one.opcode == "store":
            return self._access(one.address)
        if one.callee.startswith("@llvm.mem"):
            return READS | self._access(value_of(one.arguments[0]))
        if one.callee:
            return 0 if WITHOUT_EFFECT.search(one.text) else self.effects.of(one.callee)
        return READS | WRITES if one.opcode in ("atomicrmw", "cmpxchg", "va_arg") else 0

    def _access(self, pointer: str) -> int:
        """Returns the effect of a store through `pointer`."""
        if pointer in self.locals:
            return 0 if CLEANUP_STATE.match(pointer) else READS_LOCAL | WRITES_LOCAL
        return 0 if self.function.base(pointer) in self.temporaries else READS | WRITES

    def follows_side_effect(self, index: int) -> bool:
        return index > 0 and bool(self._ending_at[index - 1].effect & WRITES)

    def before(self, index: int) -> Iterator[Run]:
        """Yields the runs that precede an instruction, from the last to the first."""
        while index:
            yield (run := self._ending_at[index - 1])
            index = run.start

    def between(self, first: int, stop: int) -> list[Run]:
        """Returns the runs from the one that includes `first` to the one that ends at `stop`."""
        runs = []
        for run in self.before(stop):
            if run.stop <= first:
                break
            runs.append(run)
        return runs[::-1]

    def end_of_arguments(self, call: int) -> int:
        code = self.function.code
        while PASSING.match(code[call - 1].text) or _prepares(code[call - 1]):
            call -= 1
        return call


def _prepares(one: Instruction) -> bool:
    """Recognises what clang inserts ahead of a ?:, && or || for the temporaries in its branches."""
    if one.text.startswith("  store i1 false"):
        return not one.location
    return one.callee.startswith("@llvm.lifetime.start")
