# SPDX-License-Identifier: Apache-2.0
"""Passes variadic arguments as x86-64 does. This rule also applies to the libraries."""

import itertools
import re

VARIADIC_CALL = re.compile(
    r"^(  (?:%\S+ = )?(?:call|invoke) [^@\n]*\(([^()\n]*), \.\.\.\) [@%][^(\n]+\()(.*)", re.M
)
INT_ARGUMENT = re.compile(r"i32 (?:noundef )?([^\s)]+)(\).*)?")


def split_arguments(text: str) -> list[str]:
    """Splits at the commas outside brackets. The last part keeps what follows the arguments."""
    parts, depth, start = [], 0, 0
    for mark in re.finditer(r"[][(){}<>,]", text):
        depth += (mark[0] in "([{<") - (mark[0] in ")]}>")
        if depth < 0:
            break
        if depth == 0 and mark[0] == ",":
            parts.append(text[start : mark.start()])
            start = mark.end() + 1
    return [*parts, text[start:]]


def widen_variadic_arguments(module: str) -> str:
    """Gives each variadic int eight bytes, which is also what our va_arg expects.

    Otherwise printf("%d %d", strlen(a), strlen(b)) would print both halves of the first length.
    """
    names = (f"%slot.{number}" for number in itertools.count())

    def widen(call: re.Match[str]) -> str:
        arguments, before = split_arguments(call[3]), ""
        for index in range(call[2].count(",") + 1, len(arguments)):
            if found := INT_ARGUMENT.fullmatch(arguments[index]):
                name = next(names)
                before += f"  {name} = zext i32 {found[1]} to i64\n"
                arguments[index] = f"i64 {name}{found[2] or ''}"
        return before + call[1] + ", ".join(arguments)

    return VARIADIC_CALL.sub(widen, module)
