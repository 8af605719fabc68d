# SPDX-License-Identifier: Apache-2.0
"""Chooses the interpreter and the packages with which a call runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ..interpreter import PANDAS, choose
from ..packages.bundle import FOLDER, INSTALLER
from ..packages.resolver import WITH_PANDAS

if TYPE_CHECKING:
    from ..work import Work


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


async def environment(
    work: Work,
    packages: Sequence[str],
    imports: frozenset[str],
    requirements: Mapping[str, Any] | None = None,
) -> Environment:
    """Returns the environment for calls with the option `packages`, whose code and arguments need
    the top-level modules `imports`. The caller reports those that are not provided.
    `requirements` is the calls' option of that name."""
    if not packages:
        interpreter = choose(imports)
        return Environment(await work.interpreter(interpreter), provides=interpreter.provides)
    bundle = await work.packages.resolve(packages)
    interpreter = choose(imports | bundle.linked)
    if interpreter is PANDAS and bundle.versions.keys() & WITH_PANDAS.keys():
        # The interpreter's own version will be imported, so the packages must accept that one.
        bundle = await work.packages.resolve(packages, "pandas")
    module = await work.interpreter(interpreter)
    files = await work.packages.files(bundle, module, requirements or {})
    return Environment(
        module,
        files=[*files.items()],
        path=[f"/{FOLDER}"],
        provides=bundle.modules | interpreter.provides,
        installers=[INSTALLER],
        scratch_bytes=bundle.unpacked_mb << 20,
    )
