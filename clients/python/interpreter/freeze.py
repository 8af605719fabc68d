# SPDX-License-Identifier: Apache-2.0
"""Compiles Python modules into two files that main.c includes.

    python3.11 freeze.py OUT STANDARD_LIBRARY TZDATA_WHEEL [FOLDER...]

Run by `build`, with a Python of the same version: marshalled code is good for that one alone.
"""

import marshal
import sys
from collections.abc import Iterator
from pathlib import Path
from types import CodeType

# Modules for terminals, windows, mail, servers and installing packages, and those that C replaces.
LEFT_OUT = set(
    """
    __phello__ _aix_support _bootsubprocess _osx_support _pydecimal _pyio antigravity asynchat
    asyncore crypt ctypes curses dbm distutils ensurepip ftplib idlelib imaplib lib2to3 mailbox
    msilib nntplib poplib pty pydoc_data site-packages smtpd smtplib ssl telnetlib test this tkinter
    tty turtle turtledemo venv wsgiref xmlrpc
    """.split()
)

# A module's name, its code and whether it is a package.
Module = tuple[str, CodeType, bool]


def compiled(name: str, source: str | bytes, optimize: int) -> CodeType:
    return compile(source, f"<frozen {name}>", "exec", dont_inherit=True, optimize=optimize)


def modules(folder: Path, left_out: set[str], optimize: int) -> Iterator[Module]:
    """Compiles the modules in a folder, without their tests."""
    for path in sorted(folder.rglob("*.py")):
        parts = path.relative_to(folder).with_suffix("").parts
        if parts[0] in left_out or "test" in parts or "tests" in parts:
            continue
        package = parts[-1] == "__init__"
        name = ".".join(parts[:-1] if package else parts)
        yield name, compiled(name, path.read_bytes(), optimize), package


def generated(name: str, source: str) -> Module:
    return name, compiled(name, source, optimize=0), False


def all_modules(standard_library: Path, tzdata: Path, *folders: Path) -> Iterator[Module]:
    yield from modules(standard_library, LEFT_OUT, optimize=2)
    yield generated("tzdata._wheel", f"BYTES = {tzdata.read_bytes()!r}")
    for target in ("wasm32", "wasm64"):  # sysconfig, and so zoneinfo, cannot work without this.
        yield generated(f"_sysconfigdata__wasi_{target}-wasi", "build_time_vars = {'TZPATH': ''}")
    for folder in folders:  # Packages keep their assertions and docstrings, as on a desktop.
        yield from modules(folder, set(), optimize=0)


def main(out: Path, *sources: Path) -> None:
    content, table = bytearray(), []
    for name, code, package in all_modules(*sources):
        marshalled = marshal.dumps(code)
        table.append(
            f'{{"{name}", CODE + {len(content)}, {len(marshalled)}, {int(package)}, 0}},\n'
        )
        content += marshalled
    (out / "frozen.bin").write_bytes(content)
    (out / "frozen.inc").write_text("".join(table), encoding="ascii")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
