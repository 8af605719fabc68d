# SPDX-License-Identifier: Apache-2.0
"""Installs the packages of a task. This file is sent with them, and runs in the sandbox.

As a program, it then acts like Python itself: its arguments are a script, -c CODE or -m MODULE.
"""

from __future__ import annotations

import json
import os
import sys
import types
from importlib.machinery import ModuleSpec

FOLDER = os.path.dirname(os.path.abspath(__file__))
SITE = f"{FOLDER}/site-packages"

# The modules of Unix that the sandbox lacks, each with the error that its functions raise.
STAND_INS: dict[str, type[Exception]] = {
    **dict.fromkeys(("mmap", "fcntl", "resource", "termios"), OSError),
    **dict.fromkeys(("pwd", "grp"), KeyError),  # This means that there is no such user.
}
USER_ID = 1000  # Programs that run as root try to change the owners of files.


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
    sys.meta_path.append(StandIns())
    for name in ("getuid", "geteuid", "getgid", "getegid"):
        vars(os).setdefault(name, lambda: USER_ID)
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


class StandIns:
    """An import hook for packages that import a module of Unix which they seldom use. Code that is
    prepared for the module's absence still gets its ImportError, and so takes its other way."""

    def find_spec(self, name: str, path: object, target: object = None) -> ModuleSpec | None:
        if name not in STAND_INS:
            return None
        frame: types.FrameType | None = sys._getframe(2)
        if frame is None or frame.f_code.co_name != "_find_and_load_unlocked":
            return None  # Somebody only asks whether it exists.
        is_importer = True
        while frame := frame.f_back:
            file = frame.f_code.co_filename
            if not file.startswith("<frozen importlib"):
                if (is_importer or file.startswith(SITE)) and _is_in_try(frame):
                    return None
                is_importer = False
        return ModuleSpec(name, self)  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: types.ModuleType) -> None:
        def member(name: str) -> object:
            def refuse(*_: object, **__: object) -> None:
                raise error(f"{module.__name__}.{name} cannot work in the sandbox")

            if name.startswith("_"):
                raise AttributeError(name)
            if name.isupper():
                return 4096 if name in ("PAGESIZE", "ALLOCATIONGRANULARITY") else 0
            # A class also serves in annotations, as a base class, and for isinstance.
            return vars(module).setdefault(name, type(name, (), {"__new__": refuse}))

        error = STAND_INS[module.__name__]
        vars(module).update(__getattr__=member, error=OSError)


def _is_in_try(frame: types.FrameType) -> bool:
    import dis

    entries = dis.Bytecode(frame.f_code).exception_entries  # type: ignore[attr-defined]
    return any(entry.start <= frame.f_lasti < entry.end for entry in entries)


def list_files(has_out: bool) -> dict[str, int]:
    """Returns the sizes of the files that would be discarded. Functions use this too."""
    skipped = {"/.packages", "/.ambient_vcp", "/dev", "/state", "/out" if has_out else ""}
    sizes, folders = {}, ["/"]
    while folders:
        for entry in os.scandir(folders.pop()):
            if entry.is_file(follow_symlinks=False):
                sizes[entry.path] = entry.stat().st_size
            elif entry.is_dir(follow_symlinks=False) and entry.path not in skipped:
                folders.append(entry.path)
    return sizes


def run_and_warn(arguments: list[str]) -> None:
    """Runs a program. If it succeeds, warns of the files that it leaves in the scratch space, which
    it has only because of its packages."""
    has_out = os.path.isdir("/out")
    before = list_files(has_out)
    try:
        run(*arguments)
    except SystemExit as end:
        if end.code:
            raise
    lost = [path[1:] for path, size in list_files(has_out).items() if before.get(path) != size]
    if lost := [path for path in lost if not path.startswith(("tmp/", ".", "~/"))]:
        advice = "write results under /out and use --out, and temporary files under /tmp"
        print(
            f"warning: {', '.join(sorted(lost)[:3])} will be discarded; {advice}", file=sys.stderr
        )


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
    run_and_warn(sys.argv[1:])
