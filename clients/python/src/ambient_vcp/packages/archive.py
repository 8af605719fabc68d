# SPDX-License-Identifier: Apache-2.0
"""The archives in which packages travel. As a program, compiles one archive into another:

    python3 archive.py SOURCES BYTECODE

An archive is one line of JSON that maps sorted paths to sizes, followed by the files' contents. It
has no times and no compression, so equal files give equal bytes, and the sandbox reads it quickly.
"""

from __future__ import annotations

import json
import marshal
import sys
import warnings
from collections.abc import Mapping
from importlib.util import MAGIC_NUMBER, cache_from_source, source_hash

# The folder in which tasks find the packages' files.
SITE = "/.packages/site-packages"

# The magic numbers of the bytecode of Python 3.11 and 3.13, and the flag of a file that is valid
# whatever the time of its source (PEP 552).
MAGICS = (b"\xa7\r\r\n", b"\xf3\r\r\n")
UNCHECKED_HASH = (1).to_bytes(4, "little")


def pack(files: Mapping[str, bytes]) -> bytes:
    """Returns the archive of the files."""
    sizes = {path: len(files[path]) for path in sorted(files)}
    index = json.dumps(sizes, separators=(",", ":")).encode()
    return b"".join([index, b"\n", *(files[path] for path in sizes)])


def unpack(archive: str) -> dict[str, bytes]:
    """Reads the files of an archive."""
    with open(archive, "rb") as file:
        return {path: file.read(size) for path, size in json.loads(file.readline()).items()}


def compiled(sources: Mapping[str, bytes]) -> dict[str, bytes]:
    """Returns the files that belong in `__pycache__` folders. A module that is left out is compiled
    when it is imported, and reports its error then."""
    bytecode = {}
    for path, source in sources.items():
        # Tests are half of some packages, and are rarely imported.
        if not path.endswith(".py") or "/tests/" in path:
            continue
        try:
            code = compile(source, f"{SITE}/{path}", "exec", dont_inherit=True, optimize=0)
        except (SyntaxError, ValueError, RecursionError):
            continue
        header = MAGIC_NUMBER + UNCHECKED_HASH + source_hash(source)
        bytecode[cache_from_source(path).replace("\\", "/")] = header + marshal.dumps(code)
    return bytecode


def main(sources: str, bytecode: str) -> None:
    if MAGIC_NUMBER not in MAGICS:
        sys.exit(f"packages are compiled by Python 3.11 or 3.13, but this is {sys.version}")
    warnings.simplefilter("ignore")
    with open(bytecode, "wb") as file:
        file.write(pack(compiled(unpack(sources))))


if __name__ == "__main__":
    main(*sys.argv[1:])
