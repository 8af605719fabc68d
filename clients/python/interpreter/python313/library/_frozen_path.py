# SPDX-License-Identifier: Apache-2.0
"""The data files of frozen packages, which pack.py stores as modules named by their paths."""

import _imp
import errno
import io
import marshal
import os
from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import IO, Any, Self

from _frozen_packages import frozen_names


class FrozenPath(PurePosixPath):
    """A file or folder, with the methods that `importlib.resources` promises."""

    def iterdir(self) -> Iterator[Self]:
        start = f"{self}/"
        below = (name.removeprefix(start) for name in frozen_names() if name.startswith(start))
        return (self / name for name in sorted({path.partition("/")[0] for path in below}))

    def is_dir(self) -> bool:
        return any(self.iterdir())

    def is_file(self) -> bool:
        return _imp.is_frozen(str(self))

    def exists(self) -> bool:
        return self.is_file() or self.is_dir()

    def read_bytes(self) -> bytes:
        if not self.is_file():
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(self))
        stored = _imp.find_frozen(str(self), withdata=True)[0]  # type: ignore[index]
        content: bytes = marshal.loads(stored)  # type: ignore[arg-type]
        return content

    def read_text(self, encoding: str | None = None, errors: str | None = None) -> str:
        text: str = self.open("r", encoding=encoding, errors=errors).read()
        return text

    def open(self, mode: str = "r", **options: Any) -> IO[Any]:
        if mode not in ("r", "rt", "rb"):
            raise OSError(errno.EROFS, os.strerror(errno.EROFS), str(self))
        stream = io.BytesIO(self.read_bytes())
        return stream if mode == "rb" else io.TextIOWrapper(stream, **options)
