# SPDX-License-Identifier: Apache-2.0
"""Lets clang read copies of source files, in which lines that only GCC accepts are rewritten."""

import re
from collections import defaultdict
from pathlib import Path

from .order.effects import MATHEMATICS


def options_for(errors: str, folder: Path) -> list[str]:
    """Writes the copies for clang's errors into the folder, and returns options that use them."""
    edits = {"variable-sized object may not be initialized": clear_with_memset}
    if re.search(rf"note: .*'(__builtin_)?(f?abs|{MATHEMATICS})[fl]?['<(]", errors):
        edits["constexpr variable '.*' must be initialized by a constant"] = compute_at_start
        edits["in-class initializer for static data member"] = define_in_class
    files: dict[str, list[bytes]] = defaultdict(list)
    for message, edit in edits.items():
        places = re.findall(rf"^(.+):(\d+):\d+: \w+: {message}", errors, re.M)
        for name, number in sorted(set(places)):
            lines, index = files[name], int(number) - 1
            if not lines and Path(name).is_file():
                lines += Path(name).read_bytes().splitlines(keepends=True)
            if index < len(lines):  # After #line, the place may not exist.
                lines[index] = edit(lines[index])
    options = []
    for index, name in enumerate(filter(files.get, files)):
        (folder / str(index)).write_bytes(b"".join(files[name]))
        options += ["-Xclang", "-remap-file", "-Xclang", f"{name};{folder}/{index}"]
    return options


def clear_with_memset(line: bytes) -> bytes:
    """Rewrites `int a[n] = {0}`."""
    zero = rb"\{[{ ]*(?:0\.?0*[fFuUlL]*|false|NULL|nullptr)?[, ]*\}[} ]*(?=[,;])"
    zeroed = rb"\b((\w+)(?:\s*\[[^][]+\])+)\s*=?\s*" + zero
    # A second variable lets the call stand in the middle of a declaration.
    cleared = rb"\1, *vcp_unused_\2 = (__builtin_memset(\2, 0, sizeof \2), __nullptr)"
    # Other types may have constructors.
    plain = rb"^\s*(bool|char|short|int|long|unsigned|float|double|size_t|u?int\d+_t)\b[^;]*;"
    return re.sub(plain, lambda found: re.sub(zeroed, cleared, found[0]), line)


def compute_at_start(line: bytes) -> bytes:
    """Rewrites `constexpr double root = sqrt(2.0)`."""
    return re.sub(rb"(?<!if )\bconstexpr\b(\s+const\b)?", b"const", line)


def define_in_class(line: bytes) -> bytes:
    return re.sub(rb"\bstatic\b", b"static inline", line)
