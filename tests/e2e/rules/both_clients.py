# SPDX-License-Identifier: Apache-2.0
"""Runs a case with `vcp` or with the Python package, for the tables of this folder."""

import warnings
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any, NamedTuple

from ambient_vcp import Mesh, MeshError


class ByClient(NamedTuple):
    """An expectation that differs, because each client keeps the behaviour of its releases."""

    vcp: object
    python: object


@dataclass
class Client:
    name: str
    vcp: Callable[..., CompletedProcess[bytes]]
    mesh: Mesh
    said: str = ""  # the warnings and the error of the last run
    has_failed: bool = False

    def run(self, command: Sequence[object], call: Callable[[], object]) -> list[dict[str, Any]]:
        """Runs this client's form of a case. Returns the rows of the set that it made, if any."""
        before = [it.id for it in self.mesh.sets.list(1)]
        with warnings.catch_warnings(record=True) as warned:
            warnings.simplefilter("always")
            if self.name == "vcp":
                ran = self.vcp(*command, cwd=Path.cwd())
                self.said, self.has_failed = ran.stderr.decode(), ran.returncode != 0
            else:
                errors = _errors_of(call)
                self.said = "\n".join(map(str, [*(it.message for it in warned), *errors]))
                self.has_failed = bool(errors)
            made = [it.id for it in self.mesh.sets.list(1)]
            return self.mesh.sets.table(made[0]) if made != before else []

    def check(self, found: object, expected: object, message: str | ByClient) -> None:
        """Compares a result, and looks for a message. An empty message demands silence."""
        expected, words = (getattr(it, self.name, it) for it in (expected, message))
        assert found == expected, f"{found!r} is not {expected!r}: {self.said}"
        assert words in self.said if words else not self.said, self.said


def _errors_of(call: Callable[[], object]) -> list[Exception]:
    try:
        results = call()
    except (MeshError, OSError, ValueError) as error:
        return [error]
    return [it for it in results if isinstance(it, Exception)] if isinstance(results, list) else []


def write(files: Mapping[str, str | bytes], folder: str = ".") -> None:
    for name, content in files.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_bytes(content.encode() if isinstance(content, str) else content)
