# SPDX-License-Identifier: Apache-2.0
"""Packs the bytecode of modules, and the data files of packages, into OUT/frozen.bin for startup.h.

    python3.13 pack.py CACHE OUT STANDARD_LIBRARY TZDATA_WHEEL [FOLDER...]

The modules of later folders replace those of earlier ones. A folder is compiled again only if it
has changed since it was stored in CACHE.
"""

import marshal
import os
import struct
import sys
from collections.abc import Callable, Iterator
from functools import partial
from importlib.util import source_hash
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


def cached(
    cache: Path, folder: Path, inputs: list[Path], make: Callable[[], Iterator[Entry]]
) -> list[Entry]:
    """Returns a folder's entries, and makes them only if the inputs or scripts have changed."""
    inputs = [*inputs, Path(__file__), Path(freeze.__file__)]
    version = source_hash(b"".join(bytes(one) + source_hash(one.read_bytes()) for one in inputs))
    file = cache / source_hash(bytes(folder)).hex()
    if not (file.exists() and file.read_bytes().startswith(version)):
        part = file.with_suffix(f".{os.getpid()}")  # Another build may be reading the file.
        part.write_bytes(version + marshal.dumps(list(make())))
        part.replace(file)
    entries: list[Entry] = marshal.loads(file.read_bytes()[len(version) :])
    return entries


def main(cache: Path, out: Path, library: Path, tzdata: Path, *folders: Path) -> None:
    cache.mkdir(exist_ok=True)
    # The standard library is pinned, so it need not be read.
    entries = cached(cache, library, [tzdata], partial(standard_entries, library, tzdata))
    for folder in folders:
        entries += cached(cache, folder, [*wanted_files(folder)], partial(folder_entries, folder))
    records = {
        name: name.encode() + struct.pack("<x?I", is_package, len(value)) + value
        for name, is_package, value in entries
    }
    content = b"".join(records.values())
    (out / "frozen.bin").write_bytes(struct.pack("<II", len(records), len(content)) + content)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
