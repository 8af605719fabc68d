# SPDX-License-Identifier: Apache-2.0
"""Blob management, and helpers shared by the delete calls."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import quote

from .base.tables import Row, Table
from .net.transport import Api

TIMEOUT = 3600  # seconds; deleting a million tasks takes several minutes


def before(name: str, age: timedelta | None) -> dict[str, str]:
    """Returns the query parameter that selects items older than `age`."""
    if age is None:
        return {}
    if age < timedelta():
        raise ValueError("older_than must not be negative")
    return {name: (datetime.now(UTC) - age).isoformat(timespec="milliseconds")}


async def delete_one(api: Api, collection: str, id: str, **query: str) -> None:
    path = f"/{collection}/{quote(id, safe=':')}"
    await api.request("DELETE", path, params=query, timeout=TIMEOUT)


async def delete_many(api: Api, collection: str, query: Mapping[str, Any]) -> dict[str, int]:
    answer = await api.request("POST", f"/{collection}/delete", params=query, timeout=TIMEOUT)
    return dict(answer.json())


@dataclass(frozen=True)
class BlobInfo(Row):
    """A snapshot of a blob. `data` has the API's complete response."""

    id: str
    size: int
    in_use: bool
    orphaned: bool
    data: dict[str, Any] = field(repr=False)

    @staticmethod
    def read(data: dict[str, Any]) -> BlobInfo:
        return BlobInfo(data["blob_id"], data["size"], data["in_use"], data["orphaned"], data)

    def cells(self) -> dict[str, object]:
        return {
            "blob": self.id,
            "bytes": self.size,
            "uploaded": self.data["created_at"],
            "last used": self.data["used_at"],
            "status": "in use" if self.in_use else "orphaned" if self.orphaned else "unused",
        }


class AsyncBlobs:
    """The files and large inputs that were uploaded for tasks, as `mesh.blobs`."""

    def __init__(self, api: Api) -> None:
        self._api = api

    async def list(self, /, limit: int | None = None) -> Table[BlobInfo]:
        """Returns this owner's blobs, up to `limit` if given."""
        return Table([BlobInfo.read(item) async for item in self._api.items("/blobs", {}, limit)])

    async def delete(self, /, id: str, *, owner: str | None = None) -> None:
        """Deletes a blob of this owner; an administrator may name another. Raises ApiError while
        unfinished tasks need it."""
        if owner is None:
            owner = (await self._api.request("GET", "/whoami")).json()["owner"]
        await delete_one(self._api, "blobs", id, owner=str(owner))

    async def delete_orphaned(self, /, *, older_than: timedelta | None = None) -> dict[str, int]:
        """Deletes the blobs whose tasks have all been deleted. Returns how many were `deleted`, and
        their `bytes`. `older_than` is the minimum time since their last upload or use."""
        query = {"which": "orphaned", **before("used_before", older_than)}
        return await delete_many(self._api, "blobs", query)

    async def delete_unused(self, /, *, older_than: timedelta | None = None) -> dict[str, int]:
        """Like `delete_orphaned`, but also deletes blobs that no task has used since their upload.
        A submission that is about to use one of those then fails."""
        query = {"which": "unused", **before("used_before", older_than)}
        return await delete_many(self._api, "blobs", query)
