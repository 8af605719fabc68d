# SPDX-License-Identifier: Apache-2.0
"""Arranges the results of a set as the rows of a table."""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ..base.errors import warn
from ..tasks.answers import TaskInfo

FIXED = ("index", "status", "failure", "output")


def result_rows(tasks: Sequence[TaskInfo], exit_codes: bool = False) -> list[dict[str, Any]]:
    """Returns a row for each task. All rows have the same keys, in the order of `vcp --csv`."""
    outputs = [_output_of(task) for task in tasks]
    members = [_members_of(output) for output in outputs]
    if any(members) or any(isinstance(it, str) and it.startswith('{"') for it in outputs):
        for task, output, found in zip(tasks, outputs, members, strict=True):
            if found is None and output is not None:
                index = task.data["set_index"]
                warn(f"the output of task {index} is not one JSON object, so it has no columns")
                break
    given = [task.data.get("parameters", {}) for task in tasks]
    fixed = (*FIXED, "exit_code") if exit_codes else FIXED
    parameter_keys = _keys((name for each in given for name in each), fixed, "parameter.")
    names = (name for found in members for name in found or ())
    member_keys = _keys(names, (*fixed, *parameter_keys.values()), "output.")
    return [
        {
            "index": task.data["set_index"],
            **{key: parameters.get(name) for name, key in parameter_keys.items()},
            "status": task.status,
            "failure": task.reason,
            "output": output,
            **({"exit_code": _exit_code_of(task)} if exit_codes else {}),
            **{key: (found or {}).get(name) for name, key in member_keys.items()},
        }
        for task, parameters, output, found in zip(tasks, given, outputs, members, strict=True)
    ]


def warn_of_items(items: Iterable[tuple[str, dict[str, Any]]]) -> None:
    """Repeats each distinct warning of a model. An item is given as its label and its details."""
    said = [(label, str(it["warning"])) for label, it in items if "warning" in it]
    lines: dict[str, str] = {}
    for label, text in said:
        lines.setdefault(text, f"{label}: {text}")
    if lines:
        repeats = len(said) - len(lines)
        rest = f"; {repeats} more items have warnings" if repeats else ""
        warn("\n".join(lines.values()) + rest)


def _keys(names: Iterable[str], taken: Sequence[str], prefix: str) -> dict[str, str]:
    """Maps each name to a unique key, which has the prefix if the name is taken."""
    keys = {name: name for name in names}
    used = {*taken, *keys}
    for name in keys:
        if name and name not in taken:
            continue
        while keys[name] in used:
            keys[name] = prefix + keys[name]
        used.add(keys[name])
    return keys


def _exit_code_of(task: TaskInfo) -> int | None:
    code: int = (task.data.get("result") or {}).get("exit_code", 0)
    return code if task.status == "completed" or (task.reason == "exit_code" and code) else None


def _output_of(task: TaskInfo) -> str | bytes | None:
    if task.status != "completed":
        return None
    output = b64decode(task.data["result"]["output"])
    try:
        return output.decode().rstrip("\r\n")
    except UnicodeDecodeError:
        return output


def _members_of(output: str | bytes | None) -> dict[str, Any] | None:
    """Returns the members of a JSON object, or None if it is none or their names are not unique."""
    if not isinstance(output, str) or not output.lstrip().startswith("{"):
        return None
    try:
        return _unique(list(_flattened(json.loads(output, object_pairs_hook=_unique), "")))
    except (ValueError, RecursionError):
        return None


def _unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) < len(pairs):
        raise ValueError("a name is repeated")
    return members


def _flattened(members: dict[str, Any], prefix: str) -> Iterator[tuple[str, Any]]:
    for name, value in members.items():
        if isinstance(value, dict) and value:
            yield from _flattened(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value
