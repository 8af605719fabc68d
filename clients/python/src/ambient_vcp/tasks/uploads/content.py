# SPDX-License-Identifier: Apache-2.0
"""The bytes of an input or a file. Large ones stay on disk."""

from __future__ import annotations

import asyncio
import io
import os
import tempfile
import weakref
from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import Any

from ...base.errors import MeshError
from ...receipts.checks.basics import Json
from ..submission import Input, read_input

PART_BYTES = 1 << 20  # Content of more than one part is not kept in memory.


class Content:
    """Bytes with a known size and hash, which can be sent repeatedly as the body of a request."""

    def __init__(self, source: bytes | Path, parts: Iterable[bytes]) -> None:
        self._source = source
        hashed, self.size = sha256(), 0
        for part in parts:
            hashed.update(part)
            self.size += len(part)
        self.id = f"sha256:{hashed.hexdigest()}"

    @staticmethod
    def of(given: Input | Content) -> Content:
        """Reads an input. A large regular file is read again when it is sent."""
        if isinstance(given, Content):
            return given
        if isinstance(given, os.PathLike):
            path = Path(given).absolute()
            with path.open("rb") as file:
                if is_large_file(path):
                    return Content(path, _parts_of(file))
                return Content._of_stream(file)
        if isinstance(given, io.IOBase):
            return Content._of_stream(given)
        data = read_input(given)
        return Content(data, [data])

    @staticmethod
    def _of_stream(file: Any) -> Content:
        """Copies a large stream to a temporary file, because it can be read only once."""
        parts, start = _parts_of(file), bytearray()
        for part in parts:
            start += part
            if len(start) > PART_BYTES:
                break
        else:
            return Content.of(bytes(start))
        descriptor, name = tempfile.mkstemp(prefix="ambient-vcp-")
        try:
            with open(descriptor, "w+b") as copy:
                copy.write(start)
                copy.writelines(parts)
                copy.seek(0)
                content = Content(Path(name), _parts_of(copy))
        except BaseException:
            os.unlink(name)
            raise
        weakref.finalize(content, _remove_copy, name, os.getpid())
        return content

    @staticmethod
    async def load(given: Input | Content) -> Content:
        """Like `of`, but does not block the event loop while it hashes a large file."""
        if is_large_file(given):
            return await asyncio.to_thread(Content.of, given)
        return Content.of(given)

    def __str__(self) -> str:
        name = f" from {self._source}" if isinstance(self._source, Path) else ""
        return f"{self.size} bytes{name}"

    def described(self) -> Json:
        """Returns the hash and size, as a receipt has them."""
        return {"sha256": self.id, "size": self.size}

    def read(self) -> bytes:
        return self._source if isinstance(self._source, bytes) else self._source.read_bytes()

    async def __aiter__(self) -> AsyncIterator[bytes]:
        if isinstance(self._source, bytes):
            for start in range(0, self.size, PART_BYTES):
                yield self._source[start : start + PART_BYTES]
            return
        sent = 0
        with self._source.open("rb") as file:
            for part in _parts_of(file):
                if (sent := sent + len(part)) > self.size:
                    break
                yield part
        if sent != self.size:
            raise self.mismatch()

    def mismatch(self, id: str = "") -> MeshError:
        """Returns the error for an upload that does not have the expected size or hash."""
        if isinstance(self._source, Path):
            return MeshError(f"{self._source} changed while it was being sent")
        return MeshError(f"an upload was stored as {id}, which is not its hash")


def file_version(file: Path) -> tuple[object, ...]:
    """Returns a value that changes when a file is written or replaced."""
    status = file.stat()
    return file.absolute(), status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


def is_large_file(given: object) -> bool:
    """Returns whether an input is the path of a regular file that is not read into memory."""
    if not isinstance(given, os.PathLike):
        return False
    return os.path.isfile(given) and os.path.getsize(given) > PART_BYTES


def _parts_of(file: Any) -> Iterator[bytes]:
    while part := file.read(PART_BYTES):
        yield part.encode() if isinstance(part, str) else part


def _remove_copy(name: str, owner: int) -> None:
    if os.getpid() == owner:  # After a fork, the parent may still need the file.
        with suppress(OSError):
            os.unlink(name)
