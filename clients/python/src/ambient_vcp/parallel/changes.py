# SPDX-License-Identifier: Apache-2.0
"""Notices values that change after a pool has got them, but before it has sent them.

Copies would be no remedy. An item that is part of a global variable must stay the same object, and
a large map would need twice the memory.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path
from types import FunctionType
from typing import Any

from ..calls.encoding import PLAIN
from ..functions.origins import is_ours
from ..functions.reducing import CACHED_FUNCTION
from ..functions.riders.worker import Checksum
from ..functions.sent_paths import SentPath
from ..tasks.files import listed
from ..tasks.uploads.content import file_version, is_large_file

IMMUTABLE = {*PLAIN, int, bytes}

Code = dict[int, Any]  # classes and functions, by their ids


class State:
    """A value's checksum, with the code and the marked files that it contains."""

    def __init__(self, value: Any) -> None:
        self.value = value
        self.code: Code = {}
        self.paths: set[Path] = set()
        self.sum: int | None = None
        with suppress(Exception):  # Sending the value reports what is wrong with it.
            self.sum = _Survey(self).sum

    def has_changed(self) -> bool:
        return State(self.value).sum != self.sum


class _Survey(Checksum):
    def __init__(self, state: State) -> None:
        self._state = state
        super().__init__(state.value)

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, (type, FunctionType)):
            self._state.code[id(value)] = value
        elif isinstance(value, SentPath):
            self._state.paths.add(value._source)
            return str, (str(value),)
        elif is_ours(value) or type(value) is CACHED_FUNCTION:
            return str, (getattr(value, "__wrapped__", None),)
        return super().reducer_override(value)


class Changes:
    """Compares the arguments of a map's calls with what they were at its start."""

    def __init__(self, rows: Iterable[Iterable[Any]]) -> None:
        self._states: dict[int, State] = {}
        common: Code | None = None
        for row in rows:
            code: Code = {}
            for value in row:
                if type(value) not in IMMUTABLE:
                    if id(value) not in self._states:
                        self._states[id(value)] = State(value)
                    code |= self._states[id(value)].code
            common = code if common is None else {it: code[it] for it in common if it in code}
        self.common_code = common or {}  # what every row contains

    def watch(self, shared_paths: Iterable[Path], checksum_of_code: Callable[[Any], int]) -> None:
        """Adds the files, and the code that is in no snapshot. This must precede `find`."""
        self._shared_paths, self._checksum_of_code = set(shared_paths), checksum_of_code
        self._versions = self._versions_of(list(self._states.values()))

    def find(self, values: Iterable[Any]) -> str | None:
        """Describes a change that affects a batch with these arguments, if there is one."""
        states = [self._states[it] for it in set(map(id, values)) if it in self._states]
        if any(it.has_changed() for it in states):
            return "an item"
        versions = self._versions_of(states).items()
        return next((key[0] for key, version in versions if version != self._versions[key]), None)

    def _versions_of(self, states: list[State]) -> dict[tuple[str, int], int]:
        paths = self._shared_paths.union(*(it.paths for it in states))
        versions = {(str(path), 0): _checksum_of_files(path) for path in paths}
        for key, code in {key: it for state in states for key, it in state.code.items()}.items():
            if key not in self.common_code:
                versions[f"a variable of {code.__name__}", key] = self._checksum_of_code(code)
        return versions


def _checksum_of_files(source: Path) -> int:
    """Reads small files, because they can be rewritten within one tick of the system's clock."""
    try:
        files: list[Any] = list(listed({"sent": source}))
        paths = (path for _, path in files if path.is_file())
        parts = (file_version(it) if is_large_file(it) else it.read_bytes() for it in paths)
        return hash(tuple(map(hash, parts)))
    except (OSError, ValueError):  # Sending them reports that.
        return 0
