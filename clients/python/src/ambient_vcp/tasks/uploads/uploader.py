# SPDX-License-Identifier: Apache-2.0
"""Uploads modules and blobs."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection
from typing import Any

from ...base.errors import ApiError
from ...net.transport import Api
from .content import PART_BYTES, Content

UPLOADS = 8  # maximum number of concurrent uploads
LARGE_BYTES = 1 << 20  # Larger content is uploaded only if the coordinator lacks it.
REMEMBERED = 100_000  # blob ids; a forgotten blob is merely uploaded again
KEPT_BYTES = 32 << 20
NO_ROOM = (413, 507)


class Uploader:
    """The uploads of one client."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._uploaded: set[str] = set()
        self._running: dict[str, asyncio.Future[None]] = {}
        self._kept: dict[str, Content] = {}  # small blobs that `restore` can upload again
        self._kept_bytes = 0

    async def file(self, content: Content) -> str:
        """Like `blob`, but assumes that a small file which it has uploaded still exists. This saves
        a request per file and submission. If a submission is refused for it, call `restore`."""
        if content.id not in self._kept:
            await self.blob(content)
        if content.id not in self._kept and content.size < LARGE_BYTES:
            self._kept[content.id] = content
            self._kept_bytes += content.size
        while self._kept_bytes > KEPT_BYTES:
            self._kept_bytes -= self._kept.pop(next(iter(self._kept))).size
        return content.id

    async def restore(self, ids: set[str]) -> bool:
        """Uploads those of these files again that were deleted. Returns False if it knows none."""
        return bool(await for_each([self._kept[id] for id in ids & self._kept.keys()], self.blob))

    async def blob(self, content: Content) -> str:
        """Stores content as a blob unless the coordinator has it, and returns the blob's id."""
        if content.id not in self._running:
            self._running[content.id] = asyncio.ensure_future(self._store(content))
        await asyncio.shield(self._running[content.id])
        return content.id

    async def _store(self, content: Content) -> None:
        try:
            # The blob may have been deleted since this client uploaded it. If it still exists,
            # renewing it keeps it from being deleted as orphaned before the submission arrives.
            is_worth_asking = content.id in self._uploaded or content.size >= LARGE_BYTES
            if is_worth_asking and await self.exists(f"/blobs/{content.id}", renew="true"):
                return
            id = (await self.post("/blobs", content, "application/octet-stream"))["blob_id"]
            if id != content.id:
                raise content.mismatch(id)
            if len(self._uploaded) >= REMEMBERED:
                self._uploaded.clear()
            self._uploaded.add(id)
        finally:
            del self._running[content.id]

    async def post(self, path: str, content: Content, media_type: str) -> Any:
        """Streams content to a collection, and returns the response."""
        headers = {"Content-Type": media_type, "Content-Length": str(content.size)}
        body = content if content.size > PART_BYTES else content.read()
        timeout = 300 + (content.size >> 20)  # The coordinator first validates a module.
        try:
            answer = await self._api.request(
                "POST", path, content=body, headers=headers, timeout=timeout
            )
        except ApiError as error:
            if error.status in NO_ROOM:
                error.args = (f"cannot upload {content}: {error}",)
            raise
        return answer.json()

    async def exists(self, path: str, **query: str) -> bool:
        try:
            await self._api.request("GET", path, params=query)
        except ApiError as error:
            if error.status != 404:
                raise
            return False
        return True


async def for_each[A, T](items: Collection[A], upload: Callable[[A], Awaitable[T]]) -> list[T]:
    """Runs up to UPLOADS calls at a time, and returns their results in order. The first error
    cancels the others."""
    results: dict[int, T] = {}
    rest = enumerate(items)

    async def work() -> None:
        for index, item in rest:
            results[index] = await upload(item)

    workers = [asyncio.ensure_future(work()) for _ in range(min(UPLOADS, len(items)))]
    try:
        await asyncio.gather(*workers)
    finally:
        for worker in workers:
            worker.cancel()
    return [results[index] for index in range(len(results))]
