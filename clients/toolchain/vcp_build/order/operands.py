# SPDX-License-Identifier: Apache-2.0
"""GCC's order for the operands of built-in operators.

Both compilers go from left to right, but GCC simplifies an expression first: -a + b becomes b - a.
Many such steps depend on whether integers are signed, which the IR omits, so they get a warning.
"""

import re
from functools import reduce

from .effects import DRAWS
from .expressions import Change, Expressions, Run
from .ir import Instruction, value_of
from .source import Source

COMMUTATIVE = {"add", "fadd", "mul", "fmul", "and", "or", "xor", "icmp", "fcmp"}
OPCODES = COMMUTATIVE | {"sub", "fsub", "store"}
NEGATION = re.compile(r"= (fneg |sub (nsw )?i\d+ 0, )")
CHANGES_SIGN = re.compile(r"= (fneg |(xor|f?mul|[fs]div) .* -1(\.0+e\+00)?(,|$))")
WITH_CONSTANT = re.compile(r"= (add|sub|mul) .* -?\d+(,|$)")


def plan(expressions: Expressions, source: Source, index: int) -> Change | None:
    """Returns the change that the instruction at `index` needs, if any."""
    code = expressions.function.code
    one = code[index]
    if one.callee.startswith("@llvm.memcpy"):
        return _structure_assignment(expressions, source, index)
    if one.result.startswith(("%idx.ext", "%add.ptr")) and one.values:
        # In `f() + pointer()`, GCC begins with the pointer.
        offset = (
            index if re.search(r" -?\d+$", one.text) else expressions.origin.get(one.values[-1])
        )
        return _doubt(index, expressions.between(offset or index, index))
    if one.opcode not in OPCODES:
        return None
    origins, runs = _operands(expressions, index)
    if one.opcode == "sub" and origins and _is_difference_of_draws(expressions, origins[-1]):
        is_subtracted = one.text.endswith(code[origins[-1]].result)
        if is_subtracted:
            return Change.warning(index)
    if not runs:
        return None
    left, right = (code[origin] for origin in origins)
    if one.opcode == "store":
        return None if source.is_cxx17 else _assignment(expressions, index, origins, runs)
    if origins[0] > origins[1]:
        return None  # In `a += b`, both compilers begin on the right.
    if one.opcode in COMMUTATIVE and _changes_variable(expressions, runs[1], left):
        return Change.warning(index)
    if not runs[0].effect & runs[1].effect & DRAWS:
        return None
    if one.opcode in ("add", "fadd") and NEGATION.search(left.text) and right.callee:
        if one.opcode == "fadd" or left.text.count(" i32 "):
            return Change(index, runs, [runs[1].span, runs[0].span])
    return Change.warning(index) if _may_be_swapped(expressions, one, origins) else None


def _operands(expressions: Expressions, index: int) -> tuple[list[int], list[Run]]:
    """Returns where the operands are computed, and their runs if there are two."""
    values = expressions.function.code[index].values
    origins = [expressions.origin[one] for one in values if one in expressions.origin]
    if len(origins) != 2:
        return origins, []
    first, *others = expressions.between(min(origins), index)
    return origins, [first, reduce(Run.joined, others)] if first.stop <= max(origins) else []


def _assignment(
    expressions: Expressions, index: int, origins: list[int], runs: list[Run]
) -> Change | None:
    """Plans `a[f()] = g(h())`, where GCC calls g last unless it has to convert the result."""
    code = expressions.function.code
    value, address = (code[origin] for origin in origins)
    if origins[0] > origins[1] or not value.callee:
        return None
    # `numbers[key] = numbers.size()` is a common way to number keys.
    if re.match(r"@_ZNKSt\w*map.*4sizeEv", value.callee) and "map" in address.callee:
        return Change.warning(index)
    if not expressions.effects.of(value.callee) & runs[1].effect & DRAWS:
        return None
    is_whole_value = all(
        one.opcode == "label" or one.callee.startswith("@llvm.lifetime")
        for one in code[origins[0] + 1 : runs[0].stop]
    )
    if is_whole_value and re.match(r"  store (float|double|ptr) ", code[index].text):
        return Change(index, runs, [runs[1].span, range(origins[0], runs[0].stop)])
    return Change.warning(index)


def _structure_assignment(expressions: Expressions, source: Source, index: int) -> Change | None:
    """Warns of `a[f()] = g()` for structures, whose order is only fixed since C++17."""
    copy = expressions.function.code[index]
    origins = [expressions.origin[one] for one in copy.values if one in expressions.origin]
    if source.is_cxx17 or not origins:
        return None
    target = expressions.function.base(value_of(copy.arguments[0]))
    if target in expressions.temporaries:
        return None
    return _doubt(index, expressions.between(min(origins), index))


def _doubt(index: int, runs: list[Run]) -> Change | None:
    return Change(index, runs) if len(runs) > 1 else None


def _changes_variable(expressions: Expressions, run: Run, read: Instruction) -> bool:
    """Recognises `total + f()` where f assigns to total, which GCC may read after the call."""
    if read.opcode != "load" or not run.effect & DRAWS or not read.address.startswith("@"):
        return False
    code, assigned = expressions.function.code, expressions.effects.assigned
    return any(read.address in assigned.get(code[index].callee, ()) for index in run.span)


def _is_difference_of_draws(expressions: Expressions, index: int) -> bool:
    if expressions.function.code[index].opcode != "sub":
        return False
    _, runs = _operands(expressions, index)
    return bool(runs and runs[0].effect & runs[1].effect & DRAWS)


def _is_negated(expressions: Expressions, index: int) -> bool:
    """Recognises -f(), and for integers also x - f(), -f() * x and the like."""
    while True:
        one = expressions.function.code[index]
        if CHANGES_SIGN.search(one.text):
            return True
        if one.opcode not in ("add", "sub", "mul", "trunc", "fpext"):
            return False
        origins, runs = _operands(expressions, index)
        if runs:
            origins = [i for i, run in zip(origins, runs, strict=True) if run.effect & DRAWS]
        if len(origins) != 1:
            return False
        index = origins[0]
        if one.opcode == "sub" and one.text.endswith(expressions.function.code[index].result):
            return True


def _may_be_swapped(expressions: Expressions, one: Instruction, origins: list[int]) -> bool:
    left, right = (expressions.function.code[origin] for origin in origins)
    if one.opcode == "mul":
        return right.opcode == "mul" and bool(WITH_CONSTANT.search(right.text))
    if one.opcode == "icmp" and any(WITH_CONSTANT.search(own.text) for own in (left, right)):
        return True
    return one.opcode != "fmul" and _is_negated(expressions, origins[0])
