# SPDX-License-Identifier: Apache-2.0
"""The plain interpreter of Python 3.13 behaves like a native one.

This belongs to the step `scipy` of `scripts/test`, because the build takes long.
"""

import subprocess

import pytest
from test_snapshot import (  # noqa: F401
    test_a_task_sees_nothing_of_the_snapshot,
    test_files_that_were_left_open_are_complete,
    test_random_numbers_follow_the_seed_of_the_task,
)

from harness.tools.interpreters import python313_interpreter
from harness.tools.packages import from_conda_forge

NESTING = """
import copy, functools, json, pickle, sys

class Link:
    def __init__(self, rest): self.rest = rest

class Countdown:
    def __init__(self, n): n and Countdown(n - 1)
    def __getitem__(self, n): return n and sum(map(self.__getitem__, [n - 1]))

def nested(wrap, n):
    return functools.reduce(lambda inner, _: wrap(inner), range(n), None)

def lists(n): return nested(lambda inner: [inner], n)
def dicts(n): return nested(lambda inner: {"a": inner}, n)
def plain(n): return n and plain(n - 1)
def generated(n): yield from generated(n - 1) if n else ()
def ordered(n): return n and sorted([n - 1], key=ordered)

@functools.cache
def cached(n): return n and cached(n - 1)
"""

# Each of these recurses to the depth n.
RECURSIONS = [
    "plain(n)", "cached(n)", "ordered(n)", "Countdown(n)", "Countdown(0)[n]", "list(generated(n))",
    "repr(lists(n))", "repr(dicts(n))", "lists(n) == lists(n)", "dicts(n) == dicts(n)",
    "json.dumps(dicts(n))", "json.loads('[' * n + ']' * n)", "pickle.dumps(lists(n))",
    "pickle.dumps(nested(Link, n))", "copy.deepcopy(lists(n))", "eval('1' + '+1' * n)",
]


@pytest.fixture(scope="session")
def interpreter():
    return python313_interpreter()


@pytest.fixture(scope="session")
def native_python():
    return from_conda_forge("python3.13", "python=3.13.5") / "python"


def printed(run_python, interpreter, code):
    ran = run_python(interpreter, "-c", code)
    assert ran.returncode == 0, ran.stderr.decode()
    return ran.stdout.decode()


def test_the_standard_library_works(check_standard_library, interpreter):
    check_standard_library(interpreter)


def test_results_are_those_of_a_current_desktop(run_python, interpreter, native_python):
    code = """
import decimal, hashlib, itertools, pydoc, statistics, xml.etree.ElementTree as xml
type Pair[T] = tuple[T, T]
print(sum([0.1] * 10), [*itertools.batched("abc", 2)], Pair.__value__, len.__doc__)
print(decimal.Decimal(2).sqrt(), statistics.stdev([1, 2, 4]), xml.fromstring("<a b='c'/>").attrib)
print(hex(int("7" * 4000) ** 3 // 3**9000)[-20:])
for name in "md5 sha1 sha256 sha512 sha3_256 blake2b".split():
    print(hashlib.new(name, b"text").hexdigest())
"""
    native = subprocess.run([native_python, "-c", code], capture_output=True, text=True, check=True)
    assert printed(run_python, interpreter, code) == native.stdout


@pytest.mark.parametrize("recursion", RECURSIONS)
def test_recursion_works_to_the_usual_depth_and_then_raises(run_python, interpreter, recursion):
    code = f"""{NESTING}
n = 480
{recursion}
n = 100_000
try: {recursion}
except RecursionError: print("raised")
"""
    assert printed(run_python, interpreter, code) == "raised\n"


@pytest.mark.parametrize("recursion", ["cached(n)", "ordered(n)", "Countdown(0)[n]"])
def test_recursion_through_c_raises_even_without_pythons_limit(run_python, interpreter, recursion):
    code = f"""{NESTING}
sys.setrecursionlimit(10**6)
n = 900
{recursion}
n = 100_000
plain(n)
try: {recursion}
except RecursionError: print("raised")
"""
    assert printed(run_python, interpreter, code) == "raised\n"


def test_long_chains_of_objects_can_be_freed(run_python, interpreter):
    code = f"""{NESTING}
def link_with_dict(rest):
    vars(link := Link(rest))
    return link

for wrap in (Link, link_with_dict, lambda a: (a,), lambda a: [a], lambda a: dict(a=a)):
    nested(wrap, 100_000)
print("freed")
"""
    assert printed(run_python, interpreter, code) == "freed\n"


def test_a_methodcaller_can_be_collected(run_python, interpreter):
    code = """
import gc, operator, pathlib, weakref
class Holder: pass
holder = Holder()
holder.call = operator.methodcaller("method", holder)
reference = weakref.ref(holder)
del holder
print(gc.collect() > 0, reference())
"""
    assert printed(run_python, interpreter, code) == "True None\n"


def test_frozen_packages_can_be_explored(run_python, interpreter):
    code = """
import importlib.metadata, importlib.resources, json, pkgutil
print(json.__file__, [module.name for module in pkgutil.iter_modules(json.__path__)])
print(importlib.resources.files(json).joinpath("missing").is_file())
print([*importlib.metadata.distributions()])
"""
    assert printed(run_python, interpreter, code) == (
        "<frozen>/json/__init__.py ['decoder', 'encoder', 'scanner', 'tool']\nFalse\n[]\n")
