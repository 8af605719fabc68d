# SPDX-License-Identifier: Apache-2.0
"""Notices when a call asks for something that it cannot have on a node: a process, thread, signal
or system module, the script's arguments, or a standard output of its own. Reports that in the log
if the call returns a result all the same."""

import sys
from typing import Any

REPORT = "ambient_vcp: went on without: "
MISSED_ARGUMENTS = "ambient_vcp: looked for arguments in sys.argv\n"
OPENED_STDOUT = "ambient_vcp: opened the real standard output\n"
MISSING_MODULES = ("ctypes", "fcntl", "grp", "mmap", "pwd", "resource", "ssl", "termios")

refused: set[str] = set()
lines: set[str] = set()


def install() -> None:
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack = guest.pack

    def report_and_pack(result: Any) -> Any:
        if refused:
            lines.add(REPORT + " ".join(sorted(refused)) + "\n")
        for line in sorted(lines):
            print(line, end="", file=sys.__stderr__)
        return pack(result)

    guest.pack = report_and_pack


def watch_arguments() -> None:
    def noting(name: str) -> Any:
        def method(self: list[str], *args: Any) -> Any:
            if args != (0,):  # Every parser reads the program's name.
                lines.add(MISSED_ARGUMENTS)
            return getattr(list, name)(self, *args)

        return method

    names = "__contains__", "__getitem__", "__iter__", "__len__", "copy", "count", "index"
    sys.argv = type("list", (list,), {name: noting(name) for name in names})(sys.argv)


def watch_stdout() -> None:
    def noting(event: str, args: tuple[Any, ...]) -> None:
        if event == "open" and args[0] == 1:
            lines.add(OPENED_STDOUT)

    sys.addaudithook(noting)


def watch_subprocess() -> None:
    _watch_method(__import__("subprocess").Popen, "__init__", OSError)


def watch_threads() -> None:
    _watch_method(__import__("threading").Thread, "start", RuntimeError)


def watch_imports() -> None:
    load = __import__

    def noting(name: str, *args: Any, **options: Any) -> Any:
        try:
            return load(name, *args, **options)
        except ImportError:
            if name.partition(".")[0] in MISSING_MODULES and _is_asked_by_user():
                refused.add(name)
            raise

    vars(sys.modules["builtins"])["__import__"] = noting


def _is_asked_by_user() -> bool:
    """Libraries probe for many names. The modules of the user have no spec here."""
    return sys._getframe(2).f_globals.get("__spec__") is None


def _watch_method(kind: type, method: str, refusal: type[Exception]) -> None:
    start = getattr(kind, method)

    def noting(*args: Any, **options: Any) -> None:
        try:
            start(*args, **options)
        except refusal:
            refused.add(f"{kind.__module__}.{kind.__name__}")
            raise

    setattr(kind, method, noting)


def watch_signal() -> None:
    _watch_missing_names("signal")


def watch_os() -> None:
    _watch_missing_names("os")


def _watch_missing_names(module: str) -> None:
    def missing(name: str) -> None:
        if not name.startswith("_") and _is_asked_by_user():
            refused.add(f"{module}.{name}")
        raise AttributeError(f"module {module!r} has no attribute {name!r}")

    vars(__import__(module))["__getattr__"] = missing
