# SPDX-License-Identifier: Apache-2.0
"""Stands in for mmap, which cannot work in the sandbox. A read-only map is a copy of the file.

That is enough for `mmap_mode="r"`, which scikit-learn's checks of estimators use.
"""

import errno
import io
import os

ACCESS_DEFAULT, ACCESS_READ, ACCESS_WRITE, ACCESS_COPY = range(4)
ALLOCATIONGRANULARITY = PAGESIZE = 4096


class mmap(io.BufferedReader):  # noqa: N801
    def __init__(
        self, fileno: int, length: int, *_: int, access: int = 0, offset: int = 0, **__: int
    ) -> None:
        if access != ACCESS_READ:
            cause = "files can be mapped into memory in the sandbox only for reading"
            raise OSError(errno.ENOTSUP, f"{cause}: use mode 'r' or access=ACCESS_READ")
        rest = os.fstat(fileno).st_size - offset
        if rest <= 0 or not 0 <= length <= rest:
            raise ValueError("the range to map is not within the file")
        position = os.lseek(fileno, 0, os.SEEK_CUR)
        with open(fileno, "rb", closefd=False) as file:
            file.seek(offset)
            self._content = file.read(length or rest)
        os.lseek(fileno, position, os.SEEK_SET)
        super().__init__(io.BytesIO(self._content))

    def __buffer__(self, flags: int) -> memoryview:
        return memoryview(self._content)

    def __len__(self) -> int:
        return len(self._content)

    def __getitem__(self, index: int | slice) -> int | bytes:
        return self._content[index]
