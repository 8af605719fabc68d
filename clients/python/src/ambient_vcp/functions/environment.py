# SPDX-License-Identifier: Apache-2.0
"""Chooses the interpreter and the packages with which a call runs."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..base.errors import ApiError, MeshError, warn
from ..interpreter import PANDAS, PLAIN, Interpreter, Unavailable, choose
from ..packages.bundle import FOLDER, INSTALLER
from ..packages.remote import Packages
from ..packages.resolver import WITH_PANDAS
from ..tasks.submission import Program
from ..tasks.work import Work
from .delivery import Delivery
from .random_generators import SentGenerators

DOWNLOADS = 8  # calls whose files are fetched at the same time


@dataclass(frozen=True)
class Environment:
    """Everything that a call finds on a node, apart from its own code and values."""

    module: str  # the interpreter's id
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

    def __init__(self, work: Work, python: Program | None) -> None:
        self.work = work
        self.delivery = Delivery(work.api)
        self.downloads = asyncio.Semaphore(DOWNLOADS)
        self.generators = SentGenerators()
        self._packages = Packages(work)
        self._python = python

    async def prepare(
        self, packages: Sequence[str], imports: frozenset[str], requirements: Mapping[str, Any]
    ) -> Environment:
        """Returns the environment for calls with the option `packages`, whose code and arguments
        need the top-level modules `imports`. The caller reports those that are not provided.
        `requirements` is the calls' option of that name."""
        if not packages:
            interpreter = choose(imports)
            return Environment(await self._interpreter(interpreter), provides=interpreter.provides)
        bundle = await self._packages.resolve(packages)
        interpreter = choose(imports | bundle.linked)
        if interpreter is PANDAS and bundle.versions.keys() & WITH_PANDAS.keys():
            # The interpreter's own version will be imported, so the packages must accept that one.
            bundle = await self._packages.resolve(packages, "pandas")
        module = await self._interpreter(interpreter)
        files = await self._packages.files(bundle, module, requirements)
        return Environment(
            module,
            files=[*files.items()],
            path=[f"/{FOLDER}"],
            provides=bundle.modules | interpreter.provides,
            installers=[INSTALLER],
            scratch_bytes=bundle.unpacked_mb << 20,
        )

    async def _interpreter(self, wanted: Interpreter) -> str:
        """Returns the module that runs functions. Uploads it if the coordinator does not have
        it. An installation without a copy uses the module that the mesh has under its name."""
        if self._python is not None:
            return await self.work.upload(self._python)
        if wanted is not PLAIN and await self.delivery.has_only_old_nodes():
            # No node could take these tasks, even those that never execute the import.
            missing = ", ".join(sorted(wanted.provides))
            warn(f"functions run without {missing} until a node is upgraded from release 0.2.0")
            wanted = PLAIN
        id = f"sha256:{wanted.sha256}"

        async def upload() -> str:
            # An administrator also sees the modules of other owners, but cannot run them.
            if await self.work.uploader.exists(f"/modules/{id}", own="true"):
                return id
            try:
                content = await asyncio.to_thread(wanted.read)
            except Unavailable as error:
                return await self._published_interpreter(wanted, error)
            try:
                return await self.work.upload(content)
            except ApiError as error:
                if error.status == 413:
                    needed = f"max_module_mb of at least {(len(content) >> 20) + 1}"
                    error.args = (f"{error}; for {wanted.name}, the coordinator needs a {needed}",)
                raise

        return await self.work.upload_once(wanted.name.encode(), upload)

    async def _published_interpreter(self, wanted: Interpreter, error: Unavailable) -> str:
        try:
            return await self.work.find(wanted.name)
        except FileNotFoundError:
            build = " ".join(["clients/python/interpreter/build", *wanted.build_options])
            raise MeshError(
                f"{error}\nThe mesh has no module called {wanted.name} either. Its operator can "
                f"run `{build}` and then `vcp modules publish "
                f"clients/python/src/ambient_vcp/{wanted.file.name} --name {wanted.name}`"
            ) from None
