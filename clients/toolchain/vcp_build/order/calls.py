# SPDX-License-Identifier: Apache-2.0
"""GCC's order for the arguments of functions, methods, constructors and overloaded operators."""

import re
from bisect import bisect
from functools import reduce
from itertools import islice, pairwise

from .effects import DRAWS, WRITES, WRITES_LOCAL, interfere
from .expressions import Change, Expressions, Run
from .ir import Instruction, value_of
from .source import Source

GENERATED = re.compile(
    r"@(llvm\.(?!m(ax|in)|copysign|fma\.|pow|mem)|__(cxa|kmpc|atomic|mul|div)|.*\.omp_)"
)
# The language fixes their order. Assignments need no entry, as clang begins on their right.
LEFT_TO_RIGHT = {"<<", ">>", "&&", "||", ",", "->*"}
INFIX = r"[-+*/%^&|<>=!,]"
# All statements of a macro have one place, so the search among them needs a limit.
MAX_RUNS_BEFORE_ARGUMENTS = 8


def plan(expressions: Expressions, source: Source, index: int) -> Change | None:
    """Returns the change that the call at `index` needs, if any."""
    call = expressions.function.code[index]
    if GENERATED.match(call.callee) or expressions.function.module.is_destructor(call.callee):
        return None
    if call.callee.startswith(("@_ZStls", "@_ZNSols")):
        return None  # The << of streams is common enough to deserve a shortcut.
    # clang also copies structures with memcpy.
    if call.callee.startswith("@llvm.mem") and not source.match(r"(std::)?mem\w+ ?\(", call):
        return None
    return Call(expressions, source, index).plan()


class Call:
    def __init__(self, expressions: Expressions, source: Source, index: int) -> None:
        self._expressions, self._source, self._index = expressions, source, index
        self._function = expressions.function
        self._call = self._function.code[index]
        self._stop = expressions.end_of_arguments(index)
        self._arguments = [one for one in self._call.arguments if " sret(" not in one]

    def plan(self) -> Change | None:
        origins = self._origins()
        first = min((own[0] for own in origins if own), default=self._stop)
        if self._function.path[first] != self._function.path[self._index]:
            return None  # It cleans up after an exception.
        runs = self._expressions.between(first, self._stop)
        leading = self._leading_runs(runs)
        if not any(run.effect & (WRITES | WRITES_LOCAL) for run in runs + leading):
            return None
        if len(runs + leading) < 2 and sum(map(bool, origins)) < 2:
            return None
        is_constructor = self._function.module.is_constructor(self._call.callee)
        is_method = bool(origins) and "dereferenceable_or_null" in self._arguments[0]
        operator = "" if is_constructor else self._operator()
        if operator in LEFT_TO_RIGHT or (operator == "[]" and self._source.is_cxx17):
            return None
        if is_method and self._call.callee[0] == "%" and self._source.match(INFIX, self._call):
            return None  # A virtual operator begins with its object.
        # The object of a method comes first, but that of an operator is an argument like others.
        origins = [own for own in origins[is_method and not operator :] if own]
        if any(earlier[-1] > later[0] for earlier, later in pairwise(origins)):
            return None
        runs = self._expressions.between(origins[0][0], self._stop) if origins else []
        starts = [run.start for run in runs]
        ends = [runs[bisect(starts, own[-1]) - 1] for own in origins]
        if len(set(ends)) < len(ends):
            return Change(self._index, ends)
        if not operator:
            return self._plan_list(runs, ends, is_constructor)
        return self._reverse(_join(runs, {run.stop for run in ends}))

    def _origins(self) -> list[list[int]]:
        """Returns the indices at which the parts of each argument's value are computed."""
        passed: dict[str, list[int]] = {}

        def origins(value: str) -> list[int]:
            index = self._expressions.origin.get(value, self._stop)
            return [index] if index < self._stop else passed.get(value, [])

        for one in self._function.code[self._stop : self._index]:
            target = one.result or self._function.base(
                value_of(one.arguments[0]) if one.callee else one.address
            )
            passed[target] = sorted({i for own in (target, *one.values) for i in origins(own)})
        return [origins(value_of(one)) for one in self._arguments]

    def _operator(self) -> str:
        """Returns the overloaded operator, unless GCC treats it like any function or method.

        It does so with operator(), with a virtual call, and with a call by name.
        """
        symbol = self._function.module.operator(self._call.callee)
        by_name = self._source.match(rf"(\w*::)*operator\s*{re.escape(symbol)}", self._call)
        return "" if by_name or symbol == "()" else symbol

    def _plan_list(self, runs: list[Run], ends: list[Run], is_constructor: bool) -> Change | None:
        """Plans for arguments in brackets, of which `ends` has the runs that yield a value.

        Other runs yield none. They may be whole arguments, as in by_reference(x = f(), g()), or
        parts, as in call((f(), 1), g()). Only the commas in the source can tell.
        """
        leading, stops = self._leading_runs(runs), {run.stop for run in ends}
        if not interfere([run.effect for run in leading + runs]):
            return None
        first = self._function.code[runs[0].start] if runs else self._call
        if first.opcode == "load" and self._source.is_in_earlier_statement(first, self._call):
            return Change(self._index, runs)  # It is the length in a type such as char(*)[n].
        has_strays = any(
            run.effect & (WRITES | WRITES_LOCAL) and run.stop not in stops for run in leading + runs
        )
        if not (has_strays or is_constructor):
            return self._reverse(_join(runs, stops))
        brackets = self._source.brackets(self._call, [self._anchor(run) for run in ends])
        if not brackets or self._is_in_default_argument(ends):
            joined = _join(runs, stops)
            return Change(self._index, joined) if is_constructor else self._reverse(joined)
        if brackets.opening == "{":
            return None
        if has_strays:
            return self._reverse_at_commas(brackets.marks, runs, stops)
        return self._reverse(_join(runs, stops))

    def _is_in_default_argument(self, ends: list[Run]) -> bool:
        """Recognises a call that has only the place of the later call whose default it is."""
        location = self._call.location
        return self._expressions.last_call_at.get(location, 0) > self._index and all(
            self._anchor(run).location == location for run in ends
        )

    def _leading_runs(self, runs: list[Run]) -> list[Run]:
        """Returns the runs before `runs` whose places suggest that they are arguments too."""
        leading: list[Run] = []
        place = self._source.place(self._call)
        earlier = self._expressions.before(runs[0].start if runs else self._stop)
        for run in islice(earlier, MAX_RUNS_BEFORE_ARGUMENTS):
            if run.last_jump >= run.stop:
                break
            if run.effect:
                own = self._source.place(self._anchor(run))
                if not (place and own and own.file == place.file and own >= place):
                    break
                # Most runs in the same macro are statements, and to make sure takes time.
                if own == place and not any(one.effect & DRAWS for one in runs):
                    break
                leading.append(run)
        matters = any(run.effect & DRAWS for run in leading) or any(
            run.effect & WRITES for run in runs
        )
        return leading if matters else []

    def _reverse_at_commas(
        self, marks: list[int], runs: list[Run], stops: set[int]
    ) -> Change | None:
        """Assigns the runs to arguments, given the offsets of the brackets and commas."""
        text, start = self._source.find(self._call)

        def number(run: Run) -> int:
            own, offset = self._source.find(self._anchor(run))
            # A default argument has the place of the call.
            return len(marks) if offset == start else bisect(marks, offset) * (own is text)

        leading: list[Run] = []
        count = 0
        for run in self._expressions.before(runs[0].start if runs else self._stop):
            if run.last_jump >= run.stop or (run.effect and not 0 < number(run) < len(marks)):
                break
            leading.append(run)
            count = len(leading) if run.effect else count
        runs = leading[:count][::-1] + runs
        active = [run for run in runs if run.effect or run.stop in stops]
        if any(run.stop not in stops and not number(run) for run in active):
            return Change(self._index, active)  # An earlier statement is among them.
        cuts = {run.stop for run in active[-1:]}
        for run, following in pairwise(active):
            if run.stop in stops or number(run) < number(following):
                cuts.add(run.stop)
        return self._reverse(_join(runs, cuts))

    def _anchor(self, run: Run) -> Instruction:
        """Returns an instruction whose place is within the run's expression."""
        code = self._function.code
        for index in reversed(run.span):
            one = code[index]
            if one.opcode == "load" or (one.callee and "@llvm.lifetime" not in one.callee):
                return one
        return code[run.stop - 1]

    def _reverse(self, runs: list[Run]) -> Change | None:
        if not interfere([run.effect for run in runs]):
            return None
        if not self._are_only_arguments(runs):
            return Change(self._index, runs)
        spans, late = [], []
        values = {value_of(one) for one in self._arguments}
        for run in reversed(runs):
            stop = run.stop - self._is_read_late(self._function.code[run.stop - 1], values)
            spans.append(range(run.start, stop))
            late.append(range(stop, run.stop))
        return Change(self._index, runs, spans + late)

    def _are_only_arguments(self, runs: list[Run]) -> bool:
        """Returns false if a run includes earlier code, as when it reads a half-built structure."""
        first = "".join(self._call.arguments[:1])
        if " sret(" in first or self._function.module.is_constructor(self._call.callee):
            if self._expressions.origin.get(value_of(first), 0) >= runs[0].start:
                return False
        return all(run.last_use <= self._index for run in runs)

    def _is_read_late(self, last: Instruction, values: set[str]) -> bool:
        """Recognises local variables and plain structures, which GCC reads only at the call."""
        if last.opcode == "load":
            return last.result in values and last.address in self._expressions.locals
        if not last.callee.startswith("@llvm.memcpy"):
            return False
        copy = value_of(last.arguments[0])
        is_plain = all("byval(" in one for one in self._arguments if value_of(one) == copy)
        return copy.startswith("%agg.tmp") and is_plain


def _join(runs: list[Run], stops: set[int]) -> list[Run]:
    """Joins the runs into longer ones that end at `stops`."""
    ends = [count for count, run in enumerate(runs, 1) if run.stop in stops]
    return [reduce(Run.joined, runs[start:end]) for start, end in pairwise([0, *ends])]
