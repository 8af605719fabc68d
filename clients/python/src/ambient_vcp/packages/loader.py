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
    with open(f"{SITE}/{path}", "wb") as file:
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
            cache = "/".join([*folders, "__pycache__"])
            file = f"{cache}/{stem}.{sys.implementation.cache_tag}.pyc"
            if file in self._places:
                offset, size = self._places.pop(file)
                os.makedirs(f"{SITE}/{cache}", exist_ok=True)
                with open(f"{FOLDER}/bytecode", "rb") as archive:
                    archive.seek(offset)
                    _write(file, archive.read(size))


def run(first: str, *arguments: str) -> None:
    """Runs a program as `python` would with these arguments."""
    # runpy's public functions use a temporary module, whose open files may not be flushed at exit.
    main = sys.modules["__main__"] = types.ModuleType("__main__")
    if first == "-c":
        sys.path[0], sys.argv = "", ["-c", *arguments[1:]]
        exec(compile(arguments[0], "<string>", "exec", dont_inherit=True), vars(main))
    elif first == "-m":
        import runpy

        sys.path[0], sys.argv = os.getcwd(), ["-m", *arguments[1:]]
        runpy._run_module_as_main(arguments[0])  # type: ignore[attr-defined]
    else:
        main.__file__ = script = os.path.abspath(first)
        sys.path[0], sys.argv = os.path.dirname(script), [first, *arguments]
        with open(script, "rb") as file:
            code = compile(file.read(), script, "exec", dont_inherit=True)
        exec(code, vars(main))


if __name__ == "__main__":
    install()
    run(*sys.argv[1:])
