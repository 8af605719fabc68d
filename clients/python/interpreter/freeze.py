# SPDX-License-Identifier: Apache-2.0
"""Puts Python's standard library into two files that main.c includes.

    python3.11 freeze.py Python-3.11.2/Lib OUT

Run by `build`, with a Python of the same version: marshalled code is good for that one alone.
"""

import marshal
import sys
from collections.abc import Iterator
from pathlib import Path

# What a task has no use for: there are no sockets, processes, threads, terminals or installed
# packages; and modules that C has better.
LEFT_OUT = set(
    """
    __phello__ _aix_support _bootsubprocess _osx_support _pydecimal _pyio antigravity asynchat
    asyncio asyncore bz2 crypt ctypes curses dbm distutils doctest ensurepip ftplib idlelib imaplib
    lib2to3 lzma mailbox msilib multiprocessing nntplib pdb poplib pty pydoc pydoc_data
    site-packages smtpd smtplib socketserver sqlite3 ssl subprocess telnetlib test this tkinter tty
    turtle turtledemo venv webbrowser wsgiref xmlrpc zoneinfo
    """.split()
)


def modules(library: Path) -> Iterator[tuple[str, Path, bool]]:
    """Name, file and whether it is a package."""
    for path in sorted(library.rglob("*.py")):
        parts = path.relative_to(library).with_suffix("").parts
        if parts[0] in LEFT_OUT or "test" in parts or "tests" in parts:
            continue
        package = parts[-1] == "__init__"
        yield ".".join(parts[:-1] if package else parts), path, package


def main(library: str, out: str) -> None:
    content, table = bytearray(), []
    for name, path, package in modules(Path(library)):
        code = compile(path.read_bytes(), f"<frozen {name}>", "exec", dont_inherit=True, optimize=2)
        marshalled = marshal.dumps(code)
        table.append(
            f'{{"{name}", CODE + {len(content)}, {len(marshalled)}, {int(package)}, 0}},\n'
        )
        content += marshalled
    Path(out, "modules.bin").write_bytes(content)
    Path(out, "modules.inc").write_text("".join(table), encoding="ascii")


if __name__ == "__main__":
    main(*sys.argv[1:])
