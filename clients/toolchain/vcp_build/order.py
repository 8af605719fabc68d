# SPDX-License-Identifier: Apache-2.0
"""Evaluates the arguments of a call from right to left, as GCC does on x86-64.

The language allows any order, and clang goes from left to right, so point(rand(), rand()) would be
another point. In unoptimised IR, each argument is a run of instructions that ends with its value.
This rule connects the runs with branches in the opposite order, and moves no instruction.
"""

import re
import subprocess
from collections import Counter
from itertools import pairwise

from . import say
from .variadic import split_arguments

FUNCTION = re.compile(r"^(define [^@\n]*@(?!_ZN?K?St)([^(\n]+).*\{\n)((?:.*\n)*?)(?=\})", re.M)
# An invoke, with the label at which it continues, counts as one instruction.
INSTRUCTION = re.compile(r".*\n(?: +to label .*\n\n.*\n)?")
CALL = re.compile(r"  (?:%\S+ = )?(?:call|invoke) [^@\n]*?([@%][^( ]+)\((.*)")
DEFINITION = re.compile(r"  (?:(%(?!this1)\S+) = (?!alloca)|store .*, ptr (%ref\.tmp\d*),)")
VALUE = re.compile(r"%[\w.]+")
LABEL = re.compile(r"^([\w.]+):", re.M)
# The IR does not tell Point(a, b) from Point{a, b}, whose order is fixed.
CONSTRUCTOR = re.compile(r"@_Z.*C[12][EI]")
STATEFUL = re.compile(
    r"@\S*?(?:rand|rng|distribution|uniform|gauss|twister|next|read)\w*(?=\()", re.I
)


class Body:
    """The instructions of one function."""

    def __init__(self, name: str, text: str, is_cxx: bool) -> None:
        self._name, self._is_cxx = name, is_cxx
        self._lines: list[str] = INSTRUCTION.findall(text)
        self._defined: dict[str, int] = {}
        self._first_jumps: dict[str, int] = {}
        self._inserted: dict[int, str] = {}
        self._starts: dict[int, int] = {}  # Where the arguments of each reversed call begin.

    def reversed(self) -> str:
        for index, line in enumerate(self._lines):
            if (call := CALL.match(line)) and not call[1].startswith(("@llvm.", "@__")):
                self._visit(index, call[1], split_arguments(call[2]))
            if line.startswith("  br "):
                for label in VALUE.findall(line):
                    self._first_jumps.setdefault(label, index)
            if found := DEFINITION.match(line):
                self._defined[found[1] or found[2]] = index
        text = "".join(self._inserted.get(i, "") + line for i, line in enumerate(self._lines))
        return _correct_predecessors(text) if self._inserted else text

    def _visit(self, index: int, callee: str, arguments: list[str]) -> None:
        arguments = [one for one in arguments if "sret(" not in one]
        # The object of a method, or the stream of <<, comes first with every compiler.
        if (
            self._is_cxx
            and arguments
            and re.match(r"ptr .*dereferenceable.* %(?!ref\.tmp)", arguments[0])
        ):
            del arguments[0]
        computed = [
            (self._defined[value[1]] + 1, "noundef" in one and "byval" not in one)
            for one in arguments
            if (value := re.search(r" (%[\w.]+)(?:\)|$)", one)) and value[1] in self._defined
        ]
        if len(computed) < 2:
            return
        bounds = [self._start_of(computed[0][0] - 1), *(end for end, _ in computed)]
        runs = ["".join(self._lines[start:end]) for start, end in pairwise(bounds)]
        if not any(" call " in run or " invoke " in run for run in runs):
            return
        are_scalars = all(is_scalar for _, is_scalar in computed)
        splits_phis = any(" = phi " in self._lines[one] for one in bounds)
        if are_scalars and _are_separate(runs) and not (splits_phis or CONSTRUCTOR.match(callee)):
            self._reverse(index, bounds)
            return
        calls = Counter(name for run in runs for name in set(STATEFUL.findall(run)))
        if repeated := sorted(name for name, count in calls.items() if count > 1):
            names = [name.lstrip("@") for name in (self._name, callee, repeated[0])]
            caller, outer, inner = subprocess.check_output(
                ["llvm-cxxfilt-22", "--no-params", *names], text=True
            ).splitlines()
            say(
                f"warning: in {caller}, several arguments of {outer} call {inner}. "
                "They run from left to right; unless they are in braces, GCC does the opposite."
            )

    def _start_of(self, index: int) -> int:
        """Returns the first of the adjoining instructions that compute the one at `index`."""
        needed: set[str] = set()
        while True:
            is_phi = " = phi " in self._lines[index]
            start = self._branch_before(index) if is_phi else self._starts.get(index, index)
            needed.update(VALUE.findall("".join(self._lines[start : index + 1])))
            before = DEFINITION.match(self._lines[start - 1])
            if not before or (before[1] or before[2]) not in needed:
                return start
            index = start - 1

    def _branch_before(self, index: int) -> int:
        """Returns the first branch of the ?:, && or || whose value is the phi at `index`."""
        start = index - 1
        while index > start:
            index -= 1
            if label := LABEL.match(self._lines[index]):
                start = min(start, self._first_jumps.get(f"%{label[1]}", start))
        return start

    def _reverse(self, index: int, bounds: list[int]) -> None:
        self._starts[index] = bounds[0]
        for number, position in enumerate(bounds):
            # Run `number` starts here, and the call has the last number.
            target = (number - 2) % len(bounds)
            branch = f"  br label %order.{index}.{target}\norder.{index}.{number}:\n"
            self._inserted[position] = branch + self._inserted.get(position, "")


def _are_separate(runs: list[str]) -> bool:
    """Returns true if no run depends on an earlier one, not even to destroy its temporaries."""
    earlier: set[str] = set()
    has_temporaries = False
    for run in runs:
        if (
            not run
            or earlier.intersection(VALUE.findall(run))
            or (has_temporaries and " invoke " in run)
        ):
            return False
        earlier.update(re.findall(r"^  (%\S+) = ", run, re.M))
        has_temporaries |= bool(re.search(r"@(?!llvm).*%(ref|agg)\.tmp", run))
    return True


def _correct_predecessors(text: str) -> str:
    """Makes each phi name the last part of a block that was split."""
    last_part, block = {}, ""
    for label in LABEL.findall(text):
        block = block if label.startswith("order.") else label
        last_part[block] = label
    return re.sub(r"(?<=, %)[\w.]+(?= \])", lambda found: last_part[found[0]], text)


def reverse_arguments(module: str) -> str:
    is_cxx = "@_Z" in module
    return FUNCTION.sub(
        lambda found: found[1] + Body(found[2], found[3], is_cxx).reversed(), module
    )
