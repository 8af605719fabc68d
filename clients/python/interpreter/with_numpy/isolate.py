# SPDX-License-Identifier: Apache-2.0
"""Hides the symbols of an object file, as those of a shared library are hidden.

Extension modules define the same names, often with different meanings. In one program the linker
would refuse these, or silently choose one definition. The format is that of Linking.md among
WebAssembly's tool conventions.
"""

from collections.abc import Iterator

import binary
from binary import Reader, number, sized, vector

LINKING = sized(b"linking") + number(2)  # The section's name and version.
COMDATS, SYMBOLS = 7, 8
DATA, SECTION = 1, 3
WEAK, LOCAL, UNDEFINED, EXPORTED, EXPLICIT_NAME = 0x01, 0x02, 0x10, 0x20, 0x40


def isolated_symbols(table: bytes, entry: bytes, new_name: bytes) -> Iterator[bytes]:
    reader, has_entry = Reader(table), False
    for _ in range(reader.number()):
        kind, flags = reader.number(), reader.number()
        is_defined = not flags & UNDEFINED
        index = b"" if kind == DATA else number(reader.number())
        has_name = kind == DATA or (kind != SECTION and (is_defined or flags & EXPLICIT_NAME))
        name = reader.sized() if has_name else b""
        place = [reader.number() for _ in range(3)] if kind == DATA and is_defined else []
        if is_defined and name == entry:
            name, has_entry = new_name, True
        elif is_defined:
            flags = flags & ~(WEAK | EXPORTED) | LOCAL
        start = number(kind) + number(flags) + index
        yield start + (sized(name) if has_name else b"") + b"".join(map(number, place))
    if not has_entry:
        raise ValueError(f"the object does not define {entry.decode()}")


def isolated_linking(section: bytes, entry: bytes, new_name: bytes) -> bytes:
    reader, result = Reader(section, len(LINKING)), LINKING
    while reader.position < len(section):
        kind, content = reader.number(), reader.sized()
        if kind == SYMBOLS:
            content = vector(isolated_symbols(content, entry, new_name))
        if kind != COMDATS:  # The linker would keep only one module's copy of each.
            result += number(kind) + sized(content)
    return result


def isolated(module: bytes, entry: str, new_name: str) -> bytes:
    """Makes all that an object defines local, except for the function `entry`, which is renamed."""
    sections = binary.read_sections(module)
    for at, (kind, content) in enumerate(sections):
        if kind == binary.CUSTOM and content.startswith(LINKING):
            sections[at] = kind, isolated_linking(content, entry.encode(), new_name.encode())
            return binary.write_sections(sections)
    raise ValueError("the file is not an object in version 2 of the linker's format")
