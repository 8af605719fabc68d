# SPDX-License-Identifier: Apache-2.0
"""Builds requests: programs and their input."""

from __future__ import annotations

import json
import os
from base64 import b64encode
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, Union

from ..base.errors import warn
from .arguments import word

Program = Union[str, "os.PathLike[str]", bytes]
Input = Union[None, bytes, str, "os.PathLike[str]", IO[bytes], IO[str]]

Prepared = tuple[dict[str, Any], Input]  # a submission and its separate input

BATCH_BYTES = 8 * 1024 * 1024  # A request ends with the line that reaches this size.
INLINE_BYTES = 64 * 1024  # Larger inputs are uploaded as blobs.
NEW_NODE_ERROR_RATE = 0.05  # The mode `auto` assumes this of a node without a track record.

VERIFY: dict[str, dict[str, Any]] = {
    "none": {"mode": "none"},
    "quorum": {"mode": "quorum"},
    "refereed": {"mode": "quorum", "referee": True},
    "recheck": {"mode": "recheck"},
    "auto": {"mode": "auto"},
}


class _Default(int):
    """A default, which can be told from the same number if the user gives it."""


# In seconds. A task with checkpoints gets the coordinator's default instead, which is far longer.
TIME_LIMIT: int = _Default(3600)


def read_program(program: Program) -> tuple[str, bytes]:
    """Returns a module's media type and bytes."""
    if callable(program):
        raise TypeError(
            "a program is a WebAssembly module; to run a Python function, use "
            "mesh.function(f)(...) or mesh.function(f).map(...)"
        )
    content = program if isinstance(program, bytes) else Path(program).read_bytes()
    return "application/wasm" if content.startswith(b"\0asm") else "text/wat", content


def read_input(given: Input) -> bytes:
    """Returns the bytes for standard input. A string is text, a path is a file."""
    if given is None:
        return b""
    if isinstance(given, (bytes, bytearray)):
        return bytes(given)
    if isinstance(given, str):
        return given.encode()
    if isinstance(given, os.PathLike):
        return Path(given).read_bytes()
    if not hasattr(given, "read"):
        raise TypeError(
            f"input is bytes, text, a path or an open file, not {type(given).__name__}; "
            "for JSON, use json.dumps"
        )
    content = given.read()
    return content.encode() if isinstance(content, str) else content


def submission(
    module: str,
    function: str | None,
    args: Sequence[Any],
    time_limit: int,
    options: Mapping[str, Any],
) -> dict[str, Any]:
    """Builds the body of a submission. `options` can contain any member that the API accepts."""
    arguments: dict[str, Any] = {"module_id": module}
    if function is None:
        arguments["argv"] = [word(arg) for arg in args]
    elif any(isinstance(arg, (bytes, bytearray)) for arg in args):
        raise TypeError(f"the arguments of {function} are numbers; pass bytes as input")
    else:
        arguments.update(function=function, args=list(args))
    for name in arguments.keys() & options.keys():
        if arguments[name] and arguments[name] != options[name]:
            raise TypeError(f"{name}= would replace the program or the arguments that are given")
    requirements = {"min_nodes": 1}
    has_checkpoints = options.get("checkpoints") or options.get("checkpoint_gas") is not None
    if not (has_checkpoints and isinstance(time_limit, _Default)):
        requirements["max_execution_time_sec"] = time_limit
    members = _members(options)
    if has_checkpoints or options.get("segments"):
        _warn_of_costly_auto(members.get("verification"))
    return {
        "task_type": "wasm_execution",
        **arguments,
        **members,
        "requirements": {**requirements, **options.get("requirements", {})},
    }


def refuse_repair(options: Mapping[str, Any]) -> None:
    if options.get("repair"):
        raise TypeError(
            "repair=True is for calls that wait for a set: mesh.sets.wait, table and tasks, and "
            "mesh.models except generate. Other calls only warn of suspect results"
        )


def _warn_of_costly_auto(verification: object) -> None:
    if not isinstance(verification, Mapping) or verification.get("mode") != "auto":
        return
    max_wrong = verification.get("max_wrong", 0)
    if isinstance(max_wrong, (int, float)) and max_wrong < NEW_NODE_ERROR_RATE:
        warn(
            "with auto, the coordinator repeats most or all of a long task unless its nodes have "
            'long track records; verify="refereed" leaves the work to two nodes'
        )


def _members(options: Mapping[str, Any]) -> dict[str, Any]:
    """Translates convenience options into the API's form."""
    refuse_repair(options)
    members = {**options}
    members.pop("repair", None)
    if (mode := members.pop("verify", None)) is not None:
        if "verification" in members:
            raise TypeError("give either verify or verification")
        if not isinstance(mode, str) or mode not in VERIFY:
            raise ValueError(f"verify is one of {', '.join(VERIFY)}, not {mode!r}")
        members["verification"] = VERIFY[mode]
    if type(members.get("salt")) is int:
        members["salt"] = str(members["salt"])
    if (codes := members.get("success_codes")) is not None:
        if isinstance(codes, (str, bytes)) or not isinstance(codes, Collection):
            raise TypeError(f"success_codes is a list of numbers such as [10, 20], not {codes!r}")
        members["success_codes"] = list(codes)
    for name in ("argv", "args"):
        if isinstance(members.get(name), (str, bytes)):
            raise TypeError(f"{name} is a list of arguments, not a string; put it into a list")
    if "input" in members:  # Only calls for many tasks have no parameter of this name.
        if not isinstance(members["input"], str):
            raise TypeError("for many tasks, pass inputs=[...], with an input for each")
        warn("input= of many tasks is read as base64; for text, pass inputs=[...]")
    return members


def with_input(body: dict[str, Any], content: bytes) -> dict[str, Any]:
    """Adds a small standard input to a submission."""
    return {**body, "input": b64encode(content).decode()} if content else body


def encoded(body: dict[str, Any]) -> bytes:
    """Returns a submission as a line of NDJSON."""
    return json.dumps(body).encode() + b"\n"


def batches(bodies: Iterable[dict[str, Any]]) -> Iterator[list[bytes]]:
    """Encodes submissions, and groups them into requests of a bounded size. Every line repeats the
    options, so all of them together can be huge."""
    lines: list[bytes] = []
    size = 0
    for body in bodies:
        lines.append(encoded(body))
        size += len(lines[-1])
        if size >= BATCH_BYTES:
            yield lines
            lines, size = [], 0
    if lines:
        yield lines
