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
import random
import sys
import warnings
from importlib.machinery import BuiltinImporter, ModuleSpec
from types import ModuleType

# These take no time to import in a task. The first ones are needed to call a function.
PRELOADED = """
    base64 dataclasses datetime decimal json linecache pickle traceback typing zlib
    numpy.ctypeslib numpy.fft numpy.linalg numpy.ma numpy.polynomial numpy.random numpy.rec
    """.split()


class ExtensionFinder:
    """Finds built-in modules inside packages, which Python 3.11 does not look for."""

    @staticmethod
    def find_spec(name: str, *_: object) -> ModuleSpec | None:
        return BuiltinImporter.find_spec(name)


def prepare() -> object:
    """Imports the modules of the snapshot. Returns the capsule of numpy's global generator."""
    sys.meta_path.insert(0, ExtensionFinder)
    # numpy works without ctypes, but would try to use our stand-in.
    sys.modules["ctypes"] = None  # type: ignore[assignment]
    for name in PRELOADED:
        importlib.import_module(name)
    sys.modules["numpy"].__file__ = "<frozen>/numpy/__init__.py"  # numpy.testing needs a name.
    del sys.modules["ctypes"], sys.modules["__main__"]
    sys.modules[__name__] = sys.modules.pop(__name__)  # The task's modules follow this one.
    sys.modules["numpy.random"].seed(0)  # This drops the seed sequence, which tasks would share.
    # A collection that visited these objects would make each task copy all their pages.
    gc.collect()
    gc.freeze()
    return sys.modules["numpy.random"].get_bit_generator().capsule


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


def resume(environment: list[bytes], buffered: int, encoding: str, errors: str) -> None:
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
    main = sys.modules["__main__"] = ModuleType("__main__")
    vars(main).update(__builtins__=builtins, __loader__=BuiltinImporter, __annotations__={})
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
