# SPDX-License-Identifier: Apache-2.0
"""Installs the packages of a task. This file is sent with them, and runs in the sandbox.

As a program, it then acts like Python itself: its arguments are a script, -c CODE or -m MODULE.
"""

from __future__ import annotations

import json
import os
import sys
import types

FOLDER = os.path.dirname(os.path.abspath(__file__))
SITE = f"{FOLDER}/site-packages"


def install() -> None:
    """Unpacks the packages into scratch space. Their files are real ones, so every way in which a
    package can read its data, its metadata or its own source works."""
    os.mkdir(SITE)
    folders = {""}
    with open(f"{FOLDER}/sources", "rb") as archive:
        sizes = json.loads(archive.readline())
        for path, size in sizes.items():
            if (folder := path.rpartition("/")[0]) not in folders:
                os.makedirs(f"{SITE}/{folder}", exist_ok=True)
                folders.add(folder)
            _write(path, archive.read(size))
    sys.meta_path.insert(0, BytecodeUnpacker())
    sys.path.append(SITE)
    if any(path.endswith(".pth") and "/" not in path for path in sizes):
        import site

        site.addsitedir(SITE)


def _write(path: str, content: bytes) -> None:
    with open(f"{SITE}/{path}", "wb", buffering=0) as file:
        file.write(content)


class BytecodeUnpacker:
    """An import hook that unpacks a module's bytecode just before Python looks for the module.
    A task imports only a part of its packages."""

    def __init__(self) -> None:
        self._places: dict[str, tuple[int, int]] = {}
        with open(f"{FOLDER}/bytecode", "rb") as archive:
            sizes = json.loads(archive.readline())
            offset = archive.tell()
        for path, size in sizes.items():
            self._places[path] = offset, size
            offset += size

    def find_spec(self, name: str, path: object, target: object = None) -> None:
        *parents, last = name.split(".")
        for folders, stem in (([*parents, last], "__init__"), (parents, last)):
            file = f"{stem}.{sys.implementation.cache_tag}.pyc"
            if (place := self._places.pop("/".join([*folders, "__pycache__", file]), None)) is None:
                continue
            cache = "/".join([*folders, "__pycache__"])
            os.makedirs(f"{SITE}/{cache}", exist_ok=True)
            with open(f"{FOLDER}/bytecode", "rb") as archive:
                archive.seek(place[0])
                _write(f"{cache}/{file}", archive.read(place[1]))


def run(first: str, *arguments: str) -> None:
    """Runs a program as `python` would with these arguments."""
    import runpy

    main = sys.modules["__main__"] = types.ModuleType("__main__")
    if first == "-c":
        sys.path[0], sys.argv = "", ["-c", *arguments[1:]]
        exec(compile(arguments[0], "<string>", "exec", dont_inherit=True), vars(main))
    elif first == "-m":
        sys.path[0], sys.argv = os.getcwd(), ["-m", *arguments[1:]]
        runpy.run_module(arguments[0], run_name="__main__", alter_sys=True)
    else:
        sys.path[0], sys.argv = os.path.dirname(os.path.abspath(first)), [first, *arguments]
        runpy.run_path(first, run_name="__main__")


if __name__ == "__main__":
    install()
    run(*sys.argv[1:])
