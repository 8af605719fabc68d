# SPDX-License-Identifier: Apache-2.0
"""Notices when a call asks for something that it cannot have on a node: a process, thread, signal
or system module, the script's arguments, a standard output of its own, words of 64 bits, a date
format, a locale or the files that "**" matches. Reports that in the log if the call returns a
result all the same.

A call gets only the statements that its watchers name. So each statement at the top level must be
an import, an undecorated function or an assignment to one name."""

import os
import sys
from typing import Any

REPORT = "ambient_vcp: went on without: "
MISSED_ARGUMENTS = "ambient_vcp: looked for arguments in sys.argv\n"
OPENED_STDOUT = "ambient_vcp: opened the real standard output\n"
LACKED = "ambient_vcp: lacked: "  # A kind and a detail follow.
HASH_MODULUS = 2**31 - 1  # Smaller whole numbers are their own hashes on every machine.
FILES_MATCH_SINCE = (3, 13)  # In earlier Pythons, a final "**" of `Path.glob` finds only folders.
MAX_CALLS = 10_000  # Watching makes `hash` and `struct` ten times slower.
MAX_LAYOUTS = 100  # `datetime` writes the microseconds into a layout, so there can be millions.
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
    methods = {name: noting(name) for name in names}
    methods["__reduce_ex__"] = lambda self, _: (list, (self[:],))  # No pickle can name this class.
    sys.argv = type("list", (list,), methods)(sys.argv)


def watch_stdout() -> None:
    def noting(event: str, args: tuple[Any, ...]) -> None:
        if event == "open" and args[0] == 1:
            lines.add(OPENED_STDOUT)

    sys.addaudithook(noting)


def divert_stdout() -> None:
    """Keeps the text of modules whose source the caller has not seen out of the result."""

    def check(descriptor: Any = None, *_: Any) -> None:
        if descriptor == 1:
            lines.add(OPENED_STDOUT)

    # The real stream must stay alive, or it would close the output.
    vars(sys.modules["ambient_vcp.guest"])["_diverted"] = sys.__stdout__
    vars(sys)["__stdout__"] = sys.stdout
    _watch_function(os, "write", check)


def complete_stdout() -> None:
    """Gives the stream of the rider `printing` a name, a mode and a descriptor."""
    guest: Any = sys.modules["ambient_vcp.guest"]
    stream: Any = sys.stdout
    buffer, pack = stream.buffer, guest.pack
    keep = buffer.write

    def pass_on(content: Any) -> None:
        with open(1, "wb", closefd=False) as real:
            real.write(content)

    def write(content: Any) -> Any:
        pass_on(content)
        return keep(content)  # The log shows this copy if the call fails.

    def pack_without_copy(result: Any) -> Any:
        if buffer.write is write:
            buffer.getvalue = bytes
        return pack(result)

    def fileno() -> int:
        # From now on all text goes to the descriptor at once, so that it stays in order.
        if buffer.write is not write:
            pass_on(buffer.getvalue())
            buffer.write = write
        return 1

    vars(buffer).update(name="<stdout>", mode="wb", raw=buffer, fileno=fileno)
    stream.mode, guest.pack = "w", pack_without_copy


def watch_structs() -> None:
    def check(layout: Any = "", *_: Any) -> None:
        text = layout.decode("latin-1") if isinstance(layout, bytes) else layout
        if isinstance(text, str) and text[:1] not in "<>=!" and _is_asked_by_user(3):
            lines.update(f"{LACKED}size {code}\n" for code in "lLnNP" if code in text)

    if sys.maxsize > HASH_MODULUS:
        return
    struct: Any = __import__("struct")
    original = struct.Struct

    def initialise(self: Any, format: Any) -> None:
        original.__init__(self, format)
        check(format)

    struct.Struct = type("Struct", (original,), {"__init__": initialise, "__module__": "struct"})
    for name in ("calcsize", "iter_unpack", "pack", "pack_into", "unpack", "unpack_from"):
        _watch_function(struct, name, check, MAX_CALLS)
    vars(sys.modules["_struct"]).update((name, vars(struct)[name]) for name in struct.__all__)


def watch_arrays(uses_bytes: bool) -> None:
    """The size of an array's items shows only if they come from bytes or become bytes."""

    def noting(event: str, args: tuple[Any, ...]) -> None:
        if event == "array.__new__" and args[0] in "lL":
            if (uses_bytes or isinstance(args[1], (bytes, bytearray))) and _is_asked_by_user():
                lines.add(f"{LACKED}size {args[0]}\n")

    if sys.maxsize == HASH_MODULUS:
        sys.addaudithook(noting)


def note_cast() -> None:
    """Nothing can observe a memoryview, so the caller has found its cast in the source."""
    if sys.maxsize == HASH_MODULUS:
        lines.add(f"{LACKED}size l\n")


def watch_hashes() -> None:
    def check(value: Any = None, *_: Any) -> None:
        if type(value) is not str and _has_wide_hash(value) and _is_asked_by_user(3):
            if sys._getframe(2).f_code.co_name != "__hash__":  # That serves sets and dictionaries.
                lines.add(f"{LACKED}hash \n")

    if sys.maxsize == HASH_MODULUS:
        _watch_function(sys.modules["builtins"], "hash", check, MAX_CALLS)


def watch_seeds() -> None:
    def seed(self: Any, a: Any = None, version: int = 2) -> None:
        # Integers of any size are used as they are, and a float through its unsigned hash.
        if isinstance(a, float) and (a < 0 or _has_wide_hash(a)):
            lines.add(f"{LACKED}seed \n")
        original(self, a, version)

    if sys.maxsize == HASH_MODULUS:
        random: Any = __import__("random")
        original, random.Random.seed = random.Random.seed, seed
        random.seed = random._inst.seed


def _has_wide_hash(value: Any) -> bool:
    """Returns whether a value has one hash in every run with 64 bits, and another here."""
    if isinstance(value, (tuple, frozenset)):
        return all(isinstance(it, (int, float)) or _has_wide_hash(it) for it in value)
    if isinstance(value, (int, float)) or type(value).__name__ in ("Decimal", "Fraction"):
        is_finite = value == value and value not in (float("inf"), float("-inf"))
        return is_finite and not (-HASH_MODULUS < value < HASH_MODULUS and value == int(value))
    return False


def watch_dates() -> None:
    time = __import__("time")
    strftime = time.strftime
    seen: set[str] = set()

    def check(layout: Any = None, *moment: Any) -> None:
        if not isinstance(layout, str) or layout in seen:
            return
        if len(seen) < MAX_LAYOUTS:
            seen.add(layout)
        if sys._getframe(2).f_globals.get("__name__") == "logging":
            return
        example = moment or [time.gmtime(0)]  # Reading the clock would advance it.
        for code, width in __import__("re").findall(r"(%[-_0^#+:]*(\d*)[EO]?[!-~]?)", layout):
            # An unknown code empties the whole text, and a width is mostly ignored.
            if len(strftime("." + code, *example)) <= int(width or 0):
                lines.add(f"{LACKED}format {code}\n")

    _watch_function(time, "strftime", check)


def watch_locales() -> None:
    locale = __import__("locale")

    def check(category: Any, name: Any = None) -> None:
        # The sandbox accepts every name, and stays with "C".
        if isinstance(name, str) and category != locale.LC_CTYPE:
            if any(it.partition(".")[0] not in ("C", "POSIX") for it in name.split(";")):
                lines.add(f"{LACKED}locale {name}\n")

    _watch_function(locale, "_setlocale", check)


def watch_patterns() -> None:
    def noting(event: str, args: tuple[Any, ...]) -> None:
        if event in ("pathlib.Path.glob", "pathlib.Path.rglob") and str(args[1]).endswith("**"):
            lines.add(f"{LACKED}pattern \n")

    if sys.version_info < FILES_MATCH_SINCE:
        sys.addaudithook(noting)


def _watch_function(module: Any, name: str, check: Any, calls: float = float("inf")) -> None:
    """Lets `check` see the arguments of a function's first `calls` that succeed."""
    function = getattr(module, name)

    class Watched:
        """Like a built-in function, this is pickled by its name, and is no method in a class."""

        def __call__(self, *args: Any, **options: Any) -> Any:
            nonlocal calls
            result = function(*args, **options)
            if calls:
                check(*args)
                calls -= 1
            elif getattr(module, name) is self:
                setattr(module, name, function)
            return result

        def __getattr__(self, attribute: str) -> Any:
            return getattr(function, attribute)

        def __reduce__(self) -> str:
            return name

    Watched.__module__ = module.__name__
    setattr(module, name, Watched())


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


def _is_asked_by_user(depth: int = 2) -> bool:
    """Libraries probe for many names. The modules of the user have no spec here."""
    return sys._getframe(depth).f_globals.get("__spec__") is None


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
