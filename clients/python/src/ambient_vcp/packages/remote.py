# SPDX-License-Identifier: Apache-2.0
"""Prepares the packages of functions for one client, with the help of its mesh if necessary."""

from __future__ import annotations

import asyncio
import contextlib
import os
from collections.abc import Iterable, Mapping
from typing import Any

from ..base.errors import MeshError
from ..interpreter import NEWEST_VERSION
from ..tasks.submission import submission
from ..tasks.uploads.content import Content
from ..tasks.work import Work
from . import bundle
from .bundle import Bundle
from .resolver import PROJECTS_WITH_SCIPY, PackageError, without_extras

Requirement = str | os.PathLike[str]

# The requirements of a task that rule out nodes. Private packages must not reach those either.
PLACEMENT = ("labels", "regions", "node_type")


class Packages:
    """The packages that one client's functions have asked for."""

    def __init__(self, work: Work) -> None:
        self._work = work
        self._lock = asyncio.Lock()  # Concurrent calls must not all resolve and compile.
        self._bundles: dict[tuple[object, ...], Bundle] = {}
        self._files: dict[str, dict[str, Content]] = {}

    async def resolve(
        self, packages: Requirement | Iterable[Requirement], python: str, *more: str
    ) -> Bundle:
        """Returns the bundle for one requirement or several, and any more. It is for this version
        of Python, unless the packages require SciPy and exist only for the newest."""
        each = [packages] if isinstance(packages, (str, os.PathLike)) else packages
        requirements = tuple(os.fspath(requirement) for requirement in (*each, *more))
        # A notebook may outlast several builds of the user's own wheel.
        wheels = filter(os.path.isfile, map(without_extras, requirements))
        key = (python, *requirements, *(os.stat(at).st_mtime_ns for at in wheels))
        if key not in self._bundles:
            async with self._lock:
                if key not in self._bundles:
                    self._bundles[key] = await asyncio.to_thread(_prepare, requirements, python)
        return self._bundles[key]

    async def files(
        self, packages: Bundle, interpreter: str, requirements: Mapping[str, Any]
    ) -> dict[str, Content]:
        """Returns the files of a task that imports the packages, and has these requirements."""
        key = packages.folder.name
        if key not in self._files:
            async with self._lock:
                if key not in self._files:
                    self._files[key] = await self._load(packages, interpreter, requirements)
        return self._files[key]

    async def _load(
        self, packages: Bundle, interpreter: str, requirements: Mapping[str, Any]
    ) -> dict[str, Content]:
        files = {name: await Content.load(path) for name, path in packages.files().items()}
        if not packages.is_compiled:
            bytecode = await self._compile(packages, interpreter, requirements)
            files[bundle.BYTECODE] = Content.of(bytecode)
        return files

    async def _compile(
        self, packages: Bundle, interpreter: str, requirements: Mapping[str, Any]
    ) -> bytes:
        """Compiles packages in a task. The coordinator rechecks it, because forged bytecode would
        deceive all replicas of later tasks alike."""
        options = {
            "files": packages.compilation_files(),
            "verify": "recheck",
            "reuse": True,
            "limits": {"files_bytes": packages.unpacked_mb << 20},
            "requirements": {key: requirements[key] for key in PLACEMENT if key in requirements},
        }
        terms = await self._work.with_files(options)
        argv, seconds = bundle.COMPILATION_ARGV, bundle.COMPILATION_SECONDS
        body = submission(interpreter, None, argv, seconds, terms)
        [task] = await self._work.submit([(body, None)], lambda completed: completed.id)
        path = f"/tasks/{await self._work.answer(task)}/files/{bundle.COMPILATION_OUTPUT}"
        return (await self._work.api.request("GET", path)).content


def _prepare(requirements: tuple[str, ...], python: str) -> Bundle:
    try:
        return bundle.prepare(requirements, python)
    except PackageError as error:
        problem = str(error)
    if python != NEWEST_VERSION:
        with contextlib.suppress(PackageError):
            newer = bundle.prepare(requirements, NEWEST_VERSION)
            if newer.versions.keys() & PROJECTS_WITH_SCIPY:
                return newer
            problem += f'\nThey can run with python_version="{NEWEST_VERSION}".'
    raise MeshError(problem)
