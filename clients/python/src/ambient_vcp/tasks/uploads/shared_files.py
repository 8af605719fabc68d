# SPDX-License-Identifier: Apache-2.0
"""Replaces small files that many submissions repeat with references to blobs."""

from __future__ import annotations

from base64 import b64decode
from collections import Counter
from collections.abc import Iterator

from ...base.errors import ApiError
from ...receipts.checks.basics import Json
from .content import Content
from .uploader import Uploader, for_each

# An upload costs about as much time as this many bytes inside a submission. A file becomes a blob
# once its repetitions have reached this size, which is at most twice the cost of the best choice.
UPLOAD_COST = 64 * 1024
REFERENCE_BYTES = 80  # the size of a blob's id; shorter files are always sent inline
REMEMBERED_BYTES = 32 << 20

Key = tuple[str, str]  # "base64" or "text", and that member of a file


class SharedFiles:
    """The small files that one client has sent inside submissions."""

    def __init__(self, uploader: Uploader) -> None:
        self._uploader = uploader
        self._uses: Counter[Key] = Counter()
        self._remembered_bytes = 0

    async def shorten(self, bodies: list[Json]) -> list[Json]:
        """Returns equivalent submissions, after uploading the blobs that they refer to."""
        # The tasks of one call have the same list object, which is therefore examined only once.
        lists = {id(body["files"]): body["files"] for body in bodies if body.get("files")}
        tasks = Counter(id(body.get("files")) for body in bodies)
        due = list({key for at, files in lists.items() for key in self._count(files, tasks[at])})
        try:
            blobs = dict(zip(due, await for_each(due, self._upload), strict=True))
        except (ApiError, ValueError):
            # Blobs only save time. The coordinator says if anything is wrong with the files.
            return bodies

        def shortened(file: Json) -> Json:
            key = _key_of(file)
            return {"path": file["path"], "blob_id": blobs[key]} if key and key in blobs else file

        short = {at: {"files": [*map(shortened, files)]} for at, files in lists.items()}
        return [body | short.get(id(body.get("files")), {}) for body in bodies] if due else bodies

    def _count(self, files: list[Json], tasks: int) -> Iterator[Key]:
        """Records that tasks use these files, and yields the files that should be blobs."""
        if self._remembered_bytes > REMEMBERED_BYTES:
            self._uses.clear()
            self._remembered_bytes = 0
        for key in filter(None, map(_key_of, files)):
            if key not in self._uses:
                self._remembered_bytes += len(key[1])
            self._uses[key] += tasks
            if (self._uses[key] - 1) * len(key[1]) >= UPLOAD_COST:
                yield key

    async def _upload(self, key: Key) -> str:
        member, value = key
        data = b64decode(value, validate=True) if member == "base64" else value.encode()
        return await self._uploader.file(Content.of(data))


def _key_of(file: Json) -> Key | None:
    """Returns the content of an inline file, unless a reference would not be shorter."""
    member = "text" if "text" in file else "base64"
    value = file.get(member)
    is_inline = file.keys() == {"path", member} and isinstance(value, str)
    return (member, str(value)) if is_inline and len(str(value)) > REFERENCE_BYTES else None
