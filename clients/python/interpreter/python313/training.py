# SPDX-License-Identifier: Apache-2.0
"""Runs CPython's tests in an instrumented interpreter, and prints the profile. See training.c."""

import _imp
import contextlib
import gc
import hashlib
import importlib
import io
import random
import re
import unittest
from collections.abc import Callable, Iterator

WORK_FOR_A_MODULE = 150_000_000  # It is counted, because the clock stands still.
# These take very long, or need a deeper stack than Wasmtime has by default.
LEFT_OUT = re.compile(
    "(?i)big|blowup|deep|denial|huge|kde|large|nest|overflow|permutations|range_iterators|recurs"
    "|repr_as_str|segfault|stress|sumprod|track_|trash|unicode_decode"
)


def cases(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for test in suite:
        if isinstance(test, unittest.TestSuite):
            yield from cases(test)
        elif not LEFT_OUT.search(test.id()):
            yield test


def run_sample(name: str, work_done: Callable[[], int]) -> None:
    """Runs a module's tests in a random order until they have done their share of the work."""
    loader, found = unittest.defaultTestLoader, []  # type: ignore[var-annotated]
    for kind in vars(importlib.import_module(name)).values():
        if isinstance(kind, type) and issubclass(kind, unittest.TestCase):
            found += cases(loader.loadTestsFromTestCase(kind))
    gc.freeze()  # Otherwise the tests' many collections would outweigh all else.
    random.Random(0).shuffle(found)
    end = work_done() + WORK_FOR_A_MODULE
    while found and work_done() < end:
        unittest.TestSuite([found.pop()]).run(unittest.TestResult())  # Tests that need files fail.


def train(work_done: Callable[[], int]) -> None:
    with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
        for name in _imp._frozen_module_names():  # type: ignore[attr-defined]
            if name.startswith("test.test_") and not name.endswith("__main__"):
                run_sample(name, work_done)


def split_names(section: bytes) -> Iterator[bytes]:
    """Yields the functions' names. Each file's list follows its size in LEB128, and a zero."""
    stream = io.BytesIO(section)
    while digits := b"".join(iter(lambda: stream.read(1).strip(b"\0"), b"")):
        size = sum((digit & 0x7F) << 7 * place for place, digit in enumerate(digits))
        yield from stream.read(size).split(b"\1")


def print_profile(functions: list[tuple[int, int, bytes]], names: bytes) -> None:
    """Prints the counts in LLVM's text format. Functions that never ran are left out, so that they
    are optimised as usual instead of for size."""
    by_hash = {hashlib.md5(name).digest()[:8]: name.decode() for name in split_names(names)}
    lines = []
    for name_hash, structure_hash, counters in functions:
        if any(counts := memoryview(counters).cast("Q")):
            name = by_hash[name_hash.to_bytes(8, "little")]
            lines += [name, structure_hash, len(counts), *counts, ""]
    print(*lines, sep="\n", flush=True)
