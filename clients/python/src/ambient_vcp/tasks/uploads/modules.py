# SPDX-License-Identifier: Apache-2.0
"""Finds the modules that tasks run, and uploads those that the coordinator lacks."""

from __future__ import annotations

import asyncio
import os
import re
from collections.abc import Awaitable, Callable
from hashlib import sha256
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ... import interpreter
from ...base.errors import ApiError
from ...interpreter import Interpreter, Unavailable
from ...net.transport import Api
from ..submission import Program, read_program
from .content import Content
from .uploader import Uploader

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")  # a module name


class IdFromServer(str):
    """The id of a module that was given by name or as text, so that only the server vouches for it.
    Another call may give the same id as the user's own, so the id's value cannot tell."""


class Modules:
    """The modules that one client has used."""

    def __init__(self, api: Api, uploader: Uploader) -> None:
        self._api = api
        self._uploader = uploader
        self._uploads: dict[bytes, asyncio.Future[str]] = {}
        self._passed_on: set[str] = set()  # ids that the user got from the server through `upload`
        self.interpreters: dict[str, Interpreter] = {}  # the interpreters among them, by id

    async def upload_for_user(self, program: Program) -> str:
        """Like `upload`, but returns a plain string, and remembers if only the server vouches for
        it."""
        id = await self.upload(program)
        if isinstance(id, IdFromServer):
            self._passed_on.add(id)
        return str(id)

    async def upload(self, program: Program) -> str:
        """Returns the id of a module given by id, name or content. Uploads it once per client."""
        known = interpreter.named(program) if isinstance(program, (str, os.PathLike)) else None
        if isinstance(program, str) and program.startswith("sha256:"):
            id = IdFromServer(program) if program in self._passed_on else program
        elif isinstance(program, str) and NAME.fullmatch(program) and not Path(program).is_file():
            id = await self._find(program) or await self._without_name(program, known)
        else:
            id = await self._upload(program, known)
        if known := interpreter.named(id) or known:
            self.interpreters[id] = known
        return id

    async def interpreter(self, wanted: Interpreter) -> str:
        """Returns the module that runs functions. The pinned one is preferred to the one that the
        mesh has under its name, because only the server vouches for that. A build comes last."""

        async def obtain() -> str:
            if pinned := await self._pinned_on_mesh(wanted):
                return pinned
            content = await asyncio.to_thread(wanted.pinned_copy)
            if content is None and (published := await self._find(wanted.name)):
                return published
            try:
                return await self._upload(content or await asyncio.to_thread(wanted.read), wanted)
            except Unavailable as error:
                missing = f"The mesh has no module called {wanted.name} either."
                raise Unavailable(f"{error}\n{missing} {wanted.advice}") from None

        id = await self._once(wanted.name.encode(), obtain)
        self.interpreters[id] = wanted
        return id

    async def is_on_mesh(self, wanted: Interpreter) -> bool:
        return bool(await self._pinned_on_mesh(wanted) or await self._find(wanted.name))

    def with_memory(self, body: dict[str, Any]) -> dict[str, Any]:
        """Gives a submission the memory that its interpreter needs, unless it has a limit."""
        known = self.interpreters.get(body["module_id"])
        if known is None or known.memory_mb is None:
            return body
        return {**body, "limits": {"memory_mb": known.memory_mb, **body.get("limits", {})}}

    async def _find(self, name: str) -> str | None:
        try:
            module = await self._api.request("GET", f"/modules/{name}")
        except ApiError as error:
            if error.kind != "not_found":  # A proxy's 404 says nothing about the module.
                raise
            return None
        return IdFromServer(module.json()["module_id"])

    async def _has(self, id: str) -> bool:
        # An administrator also sees the modules of other owners, but cannot run them.
        return await self._uploader.exists(f"/modules/{id}", own="true")

    async def _pinned_on_mesh(self, wanted: Interpreter) -> str | None:
        for id in wanted.accepted_ids:
            if await self._has(id):
                return id
        return None

    async def _without_name(self, name: str, known: Interpreter | None) -> str:
        """Returns the module for a name that the mesh lacks. Functions upload the package's
        interpreters without their names."""
        missing = f"there is neither a file nor a module called {name!r}"
        if known is None or known.name != name:
            raise FileNotFoundError(missing)
        if pinned := await self._pinned_on_mesh(known):
            return pinned
        if (file := interpreter.installed(name)) is None:
            raise FileNotFoundError(f"{missing}. {known.advice}")
        return await self._upload(file, known)

    async def _upload(self, program: Program, known: Interpreter | None) -> str:
        media_type, content = read_program(program)
        name = b"" if isinstance(program, bytes) else Path(program).name.encode(errors="replace")

        async def upload() -> str:
            module = Content.of(content)
            if known is not None and await self._has(module.id):
                return module.id
            try:
                id = str((await self._post(module, media_type, name))["module_id"])
            except ApiError as error:
                if known is not None and error.status == 413:
                    needed = f"max_module_mb of at least {(module.size >> 20) + 1}"
                    error.args = (f"{error}; for {known.name}, the coordinator needs a {needed}",)
                raise
            if media_type != "application/wasm":
                return IdFromServer(id)
            if id != module.id:
                raise module.mismatch(id)
            return id

        return await self._once(sha256(content).digest() + name, upload)

    async def _post(self, module: Content, media_type: str, file_name: bytes) -> Any:
        if file_name:
            try:
                path = f"/modules?file_name={quote(file_name)}"
                return await self._uploader.post(path, module, media_type)
            except ApiError as error:
                # The name is only for display, and servers up to release 0.3.0 refuse it.
                if "?file_name" not in error.fields:
                    raise
        return await self._uploader.post("/modules", module, media_type)

    async def _once(self, key: bytes, upload: Callable[[], Awaitable[str]]) -> str:
        """Runs an upload once. Concurrent and later callers get the same id."""
        known = self._uploads.get(key)
        if known is None or (known.done() and (known.cancelled() or known.exception())):
            known = self._uploads[key] = asyncio.ensure_future(upload())
        return await asyncio.shield(known)
