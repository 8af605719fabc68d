# SPDX-License-Identifier: Apache-2.0
"""Packs the bytecode of modules, and the data files of packages, into OUT/frozen.bin for startup.h.

    python3.13 pack.py OUT STANDARD_LIBRARY TZDATA_WHEEL [FOLDER...]

The modules of later folders replace those of earlier ones. Nothing is cached, because a module's
bytes can depend on the strings that Python interned while it compiled the modules before it.
"""

import marshal
import struct
import sys
from collections.abc import Iterator
from pathlib import Path

import freeze

ROOT = "<frozen>"  # as in startup.h
DATA_SUFFIXES = {".css", ".csv", ".gz", ".jpg", ".js", ".json", ".npy", ".npz", ".rst", ".txt"}

# A module's name or a data file's path, whether it is a package, and its marshalled value.
Entry = tuple[str, bool, bytes]


def wanted_files(folder: Path) -> Iterator[Path]:
    """Yields the modules and data files in a folder, without the tests of its packages."""
    for path in sorted(folder.rglob("*")):
        is_wanted = path.suffix in (".py", *DATA_SUFFIXES) or path.name == "METADATA"
        if is_wanted and not {"test", "tests"} & {*path.relative_to(folder).parts[1:]}:
            yield path


def standard_entries(library: Path, tzdata: Path) -> Iterator[Entry]:
    for name, code, is_package in freeze.all_modules(library, tzdata):
        yield name, is_package, marshal.dumps(code)


def folder_entries(folder: Path) -> Iterator[Entry]:
    """Compiles packages with their assertions and docstrings, as on a desktop."""
    for path in wanted_files(folder):
        place, content = path.relative_to(folder), path.read_bytes()
        if path.suffix != ".py":
            yield f"{ROOT}/{place}", False, marshal.dumps(content)
            continue
        is_package = path.stem == "__init__"
        name = ".".join((place.parent if is_package else place.with_suffix("")).parts)
        code = compile(content, f"{ROOT}/{place}", "exec", dont_inherit=True, optimize=0)
        yield name, is_package, marshal.dumps(code)


def main(out: Path, library: Path, tzdata: Path, *folders: Path) -> None:
    entries = [*standard_entries(library, tzdata)]
    for folder in folders:
        entries += folder_entries(folder)
    records = {
        name: name.encode() + struct.pack("<x?I", is_package, len(value)) + value
        for name, is_package, value in entries
    }
    content = b"".join(records.values())
    (out / "frozen.bin").write_bytes(struct.pack("<II", len(records), len(content)) + content)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
