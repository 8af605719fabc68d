# SPDX-License-Identifier: Apache-2.0
"""Stands in for mmap, which cannot work in the sandbox, so that pandas can import it."""

import errno

ACCESS_DEFAULT, ACCESS_READ, ACCESS_WRITE, ACCESS_COPY = range(4)


class mmap:  # noqa: N801
    def __init__(self, *_: object, **__: object) -> None:
        raise OSError(errno.ENOTSUP, "files cannot be mapped into memory in the sandbox")
