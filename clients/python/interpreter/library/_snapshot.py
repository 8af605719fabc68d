# SPDX-License-Identifier: Apache-2.0
"""Prepares the interpreter for its snapshot, and adapts the snapshot to each task."""

import _io
import atexit
import builtins
import contextlib
import gc
import importlib
import io
import os
import sys
import warnings
from importlib.machinery import BuiltinImporter
from types import ModuleType

# These take no time to import in a task. `random` is missing, because it would have to be seeded
# for every task.
PRELOADED = """
    __future__ _json base64 bisect collections dataclasses datetime functools hashlib heapq
    itertools json linecache math pickle re traceback typing zlib
    """.split()


def preload() -> None:
    for name in PRELOADED:
        importlib.import_module(name)
    # The compiler creates the types of syntax trees when it is first used.
    compile("", "", "exec")


def seal() -> None:
    """Ends the preparation. Whatever is created from now on belongs to a task."""
    importlib.import_module("_ambient_vcp").preload()  # It uses the packages, if there are any.
    del sys.modules["__main__"]
    sys.modules[__name__] = sys.modules.pop(__name__)  # The task's modules follow this one.
    # A collection that visited these objects would make each task copy all their pages.
    gc.collect()
    gc.freeze()


def text_stream(
    file: int, mode: str, buffered: bool, encoding: str, errors: str
) -> io.TextIOWrapper:
    """Opens a standard stream as Python does when it starts."""
    raw = io.FileIO(file, mode, closefd=False)
    raw.name = ("<stdin>", "<stdout>", "<stderr>")[file]
    binary = io.BufferedReader(raw) if mode == "r" else io.BufferedWriter(raw) if buffered else raw
    stream = io.TextIOWrapper(binary, encoding, errors, "\n", buffered and file == 2, not buffered)
    stream.mode = mode  # type: ignore[misc]
    return stream


def resume(
    environment: list[bytes], buffered: int, encoding: str, errors: str, traced_frames: int
) -> None:
    """Gives the interpreter the task's environment, streams, options and random numbers."""
    for entry in environment:
        name, _, value = entry.partition(b"=")
        os.environb._data.setdefault(name, value)  # type: ignore[attr-defined]
    for file, name_of_stream in enumerate(("stdin", "stdout", "stderr")):
        on_error = "backslashreplace" if file == 2 else errors
        stream = text_stream(file, "w" if file else "r", bool(buffered), encoding, on_error)
        setattr(sys, name_of_stream, stream)
        setattr(sys, f"__{name_of_stream}__", stream)
    warnings._processoptions(sys.warnoptions)  # type: ignore[attr-defined]
    if sys.flags.int_max_str_digits >= 0:
        sys.set_int_max_str_digits(sys.flags.int_max_str_digits)
    if traced_frames:
        importlib.import_module("tracemalloc").start(traced_frames)
    main = sys.modules["__main__"] = ModuleType("__main__")
    vars(main).update(__builtins__=builtins, __loader__=BuiltinImporter, __annotations__={})
    if random := sys.modules.get("random"):  # A package has imported it.
        random.seed()


def flush_files() -> None:
    for item in gc.get_objects():
        if issubclass(type(item), _io._IOBase):
            with contextlib.suppress(Exception):  # Python ignores these too when it exits.
                item.flush()


def finish() -> None:
    """Does what a program can observe of Python's exit, for the task's own objects only."""
    if threading := sys.modules.get("threading"):
        threading._shutdown()
    atexit._run_exitfuncs()
    flush_files()
    sys.last_type = sys.last_value = sys.last_traceback = None
    while next(reversed(sys.modules), __name__) != __name__:
        sys.modules.popitem()
    gc.collect()
    for stream in (sys.stdout, sys.stderr):
        if stream is not None and not getattr(stream, "closed", False):
            stream.flush()
    flush_files()
