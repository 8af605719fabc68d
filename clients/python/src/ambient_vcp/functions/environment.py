# SPDX-License-Identifier: Apache-2.0
"""Chooses the interpreter and the packages with which a call runs."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..base.errors import MeshError, warn
from ..interpreter import (
    ALL,
    DEFAULT_VERSION,
    MODULES_WITH_SCIPY,
    NUMPY,
    PANDAS,
    PLAIN,
    Interpreter,
    Unavailable,
    checked_version,
    choose,
)
from ..packages.bundle import FOLDER, INSTALLER
from ..packages.remote import Packages
from ..packages.resolver import WITH_PANDAS
from ..tasks.submission import Program
from ..tasks.uploads.content import file_version, is_large_file
from ..tasks.work import Work
from .comparing.comparer import Comparer
from .delivery import Delivery
from .habits.random_generators import SentGenerators

DOWNLOADS = 8  # calls whose files are fetched at the same time


@dataclass(frozen=True)
class Environment:
    """Everything that a call finds on a node, apart from its own code and values."""

    module: str  # the interpreter's id
    version: str  # of Python
    files: list[Any] = field(default_factory=list)  # more items for the option `files`
    path: list[str] = field(default_factory=list)  # entries for sys.path
    provides: frozenset[str] = frozenset()  # top-level modules beyond the standard library
    installers: list[str] = field(default_factory=list)  # modules whose install() must run first
    scratch_bytes: int = 0  # the space that the installers need

    def added_to(self, options: Mapping[str, Any]) -> dict[str, Any]:
        """Returns a task's options with the files and the scratch space of this environment."""
        added = {**options, "files": [*(options.get("files") or ()), *self.files] or None}
        if self.scratch_bytes:
            limits = options.get("limits") or {}
            scratch_bytes = limits.get("scratch_bytes", 0) + self.scratch_bytes
            added["limits"] = {**limits, "scratch_bytes": scratch_bytes}
        return added


class Environments:
    """The state that one client's functions share."""

    def __init__(
        self, work: Work, python: Program | None, version: str | None, comparer: Comparer
    ) -> None:
        self.work = work
        self.comparer = comparer
        self.delivery = Delivery(work.api)
        self.downloads = asyncio.Semaphore(DOWNLOADS)
        self.generators = SentGenerators()
        self._packages = Packages(work)
        self._python = python
        self._python_ids: dict[object, str] = {}  # by the version of its file
        self._version = checked_version(version)
        self._substitutes: dict[tuple[Interpreter, str | None], Interpreter] = {}

    async def prepare(
        self,
        packages: Sequence[str],
        imports: frozenset[str],
        requirements: Mapping[str, Any],
        version: str | None,
    ) -> Environment:
        """Returns the environment for calls with the option `packages`, whose code and arguments
        need the top-level modules `imports`. The caller reports those that are not provided.
        `requirements` and `version` are the calls' options `requirements` and `python_version`."""
        named = None if self._python is None else await self._upload_named(self._python)
        known = self.work.modules.interpreters.get(named or "")
        version = version or self._version

        async def obtain(imports: frozenset[str]) -> tuple[Interpreter, str]:
            wanted = _select(imports, version, known)
            return (wanted, named) if named else await self._available(wanted, version)

        if not packages:
            interpreter, module = await obtain(imports)
            return Environment(module, interpreter.version, provides=interpreter.provides)
        bundle = await self._packages.resolve(packages, _select(imports, version, known).version)
        interpreter, module = await obtain(imports | bundle.linked)
        # The interpreter's own pure packages will be imported, so the others must accept those.
        clashes = bundle.versions.keys() & WITH_PANDAS[interpreter.version].keys()
        more = ["pandas"] if "pandas" in interpreter.provides and clashes else []
        if more or bundle.python != interpreter.version:
            bundle = await self._packages.resolve(packages, interpreter.version, *more)
        files = await self._packages.files(bundle, module, requirements)
        return Environment(
            module,
            interpreter.version,
            files=[*files.items()],
            path=[f"/{FOLDER}"],
            provides=bundle.modules | interpreter.provides,
            installers=[INSTALLER],
            scratch_bytes=bundle.unpacked_mb << 20,
        )

    async def _upload_named(self, python: Program) -> str:
        """Returns the module of the user's interpreter. Its file is read only if it has changed,
        because hashing it takes many times as long as a small call."""
        if isinstance(python, bytes) or not is_large_file(Path(python)):
            return await self.work.upload(python)
        version = file_version(Path(python))
        if version not in self._python_ids:
            self._python_ids[version] = await self.work.upload(python)
        return self._python_ids[version]

    async def _available(self, wanted: Interpreter, version: str | None) -> tuple[Interpreter, str]:
        """Returns an interpreter and its module. A larger one on the mesh serves only if the wanted
        one cannot be had, so that other calls keep their tasks and results."""
        chosen = self._substitutes.get((wanted, version), wanted)
        try:
            return chosen, await self._module(chosen)
        except Unavailable:
            for other in ALL[ALL.index(wanted) + 1 :]:
                fits = wanted.provides <= other.provides and version in (None, other.version)
                if fits and await self.work.modules.is_on_mesh(other):
                    self._substitutes[wanted, version] = other
                    return other, await self.work.modules.interpreter(other)
            raise

    async def _module(self, wanted: Interpreter) -> str:
        if wanted in (NUMPY, PANDAS) and await self.delivery.has_only_old_nodes():
            # No node could take these tasks, even those that never execute the import.
            missing = ", ".join(sorted(wanted.provides))
            warn(f"functions run without {missing} until a node is upgraded from release 0.2.0")
            wanted = PLAIN
        return await self.work.modules.interpreter(wanted)


def _select(imports: frozenset[str], version: str | None, named: Interpreter | None) -> Interpreter:
    """Returns the interpreter for these modules. One of the default version that the user has
    `named` is assumed to have numpy and pandas, because a call may never execute their import."""
    chosen = choose(imports, version)
    needs = " and ".join(sorted(imports & MODULES_WITH_SCIPY)) or f"Python {version}"
    if version not in (None, chosen.version):
        raise MeshError(f"{needs} cannot run with python_version={version!r}; leave that out")
    if named is None or named.version == chosen.version == DEFAULT_VERSION:
        return chosen
    if named.version == DEFAULT_VERSION or version not in (None, named.version):
        raise MeshError(f"python= or VCP_PYTHON names {named.name}, which does not have {needs}")
    return named
