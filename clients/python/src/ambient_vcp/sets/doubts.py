# SPDX-License-Identifier: Apache-2.0
"""Yields warnings about a sweep that runs, but probably not as its author intended."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..tasks.arguments import is_missing
from .parameters import NUMBER, PLACEHOLDER, formatted

Rows = Sequence[Mapping[str, Any]]

BRACES = re.compile(r"\{([^{}]*)\}")
JSON_START = re.compile(r'\s*(\[|\{?\s*")')
JSON_STRING = re.compile(r'"(?:[^"\\]|\\.)*"')
DASH = re.compile("[\u2212\u2013\u2014\u2011\uff0d]")


def about_braces(text: str, names: Collection[str]) -> Iterator[str]:
    """Finds the syntax of other tools, such as `{ day }`, `{day:>3}`, `{day+1}` and `${day}`."""
    near_miss = re.compile(rf" *({'|'.join(map(re.escape, names))})($|[ :!=+*/%\[|,])")
    for braces in BRACES.finditer(text):
        written, (start, end) = braces[0], braces.span()
        if not _placeholders(written, names):
            if near_miss.match(braces[1]):
                yield (
                    f"{written} is passed on as it is: a placeholder is written like {{name}}, "
                    "{name:03d} or {name:.2f}, with a name of letters, digits, spaces and _ - ."
                )
        elif text.endswith("$", 0, start):
            yield f"${written} keeps its $: the placeholder is {written}"
        elif text.endswith("{", 0, start) and text.startswith("}", end):
            yield f"{{{written}}} keeps its outer braces: the placeholder is {written}"


def about_values(text: str, rows: Rows) -> Iterator[str]:
    for found in _placeholders(text, rows[0]):
        if doubt := _about_placeholder(found, [row.get(found[1], 0) for row in rows]):
            yield doubt


def _about_placeholder(found: re.Match[str], values: list[Any]) -> str | None:
    written, name, form = found[0], found[1], found[2]
    value_by_result: dict[str, str] = {}
    for index, value in enumerate(values):
        text = str(value)
        if is_missing(value):
            return f"{name} is missing in task {index}, and is passed on as {text}"
        if _has_typographic_minus(text):
            return f"{name}: {_about_minus(text)}"
        if not form and _is_count_with_exponent(text):
            advice = f"if the program expects an integer, write {{{name}:d}}"
            return f"{name} is passed on as {text}; {advice}"
        if not form or not NUMBER.fullmatch(text):
            continue
        result = formatted(value, form)
        if form.isdigit() and isinstance(value, (str, float)) and float(text).is_integer():
            if result != format(int(float(text)), form):
                return f"{written} turns {value!r} into {result}; write {{{name}:{form}d}}"
        if float(first := value_by_result.setdefault(result, text)) != float(text):
            advice = f"use more digits, or {{{name}}}"
            return f"{written} turns both {first} and {text} into {result}; {advice}"
    return None


def about_json(text: str, rows: Rows) -> Iterator[str]:
    """Finds values that an input in JSON would need escaped, such as a path of Windows."""
    strings = JSON_STRING.findall(text) if JSON_START.match(text) else ()
    for found in _placeholders("".join(strings), rows[0]):
        values = (str(row.get(found[1])) for row in rows)
        if odd := next((it for it in values if json.dumps(it, ensure_ascii=False)[1:-1] != it), ""):
            yield (
                f"input: {odd!r} is not escaped for JSON; apply json.dumps to the values, and "
                f"leave out the quotes around {found[0]}"
            )


def about_argument(text: str, is_only: bool, names: Collection[str]) -> Iterator[str]:
    if _has_typographic_minus(text):
        yield _about_minus(text)
    is_list = "} {" in text and len(_placeholders(text, names)) > 1
    is_command = is_list or " --" in text or re.match(r"[^ ]*\.(py|js) ", text)
    if re.match(r"-[^ ={]+ ", text) or (is_only and is_command):
        yield f"{text!r} is passed on as one argument, including its spaces; pass each separately"


def about_fixed_options(options: Mapping[str, Any], names: Collection[str]) -> Iterator[str]:
    for option, value in options.items():
        if found := _placeholders(str(value), names):
            yield f"{option}: {found[0][0]} is not replaced: this option is the same for all tasks"


def _is_count_with_exponent(text: str) -> bool:
    """Matches numbers such as 1e+05, which is how R writes 100000."""
    number = float(text) if "e+" in text and NUMBER.fullmatch(text) else 0.0
    return 1e5 <= number < 1e15 and number.is_integer()


def _has_typographic_minus(text: str) -> bool:
    return not text.isascii() and NUMBER.fullmatch(DASH.sub("-", text)) is not None


def _about_minus(text: str) -> str:
    return (
        f"{text!r} is passed on with its typographic minus sign, which programs do not read as "
        "one; write -"
    )


def _placeholders(text: str, names: Collection[str]) -> list[re.Match[str]]:
    return [found for found in PLACEHOLDER.finditer(text) if found[1] in names]
