# SPDX-License-Identifier: Apache-2.0
"""Modules as users write them. Each has a function `f` that a test sends to a node."""

import sys

# These return the same on a node as they do in the caller.
SAME_MEANING = {
    "an import hides a built-in": "from math import pow\ndef f(): return repr(pow(2, 3))",
    "an import with another name": "from cmath import sqrt as abs\ndef f(): return repr(abs(4))",
    "a submodule": "import urllib.parse\ndef f(): return urllib.parse.quote('a b')",
    "a built-in with two names": "def f(): return [IOError.__name__, repr(Ellipsis)]",
    "lines of text": """
def make():
    def f():
        return '''a
        b
   \x20
c\x0c\u2028'''
# a comment at the margin
    return f
f = make()""",
    "a decorator with def in its text": """
def note(text): return lambda function: function
@note('''
def f(): return 1
''')
def f(): return 2""",
    "defaults": """
import itertools, math
ticket = itertools.count(5)
def make(max):
    def f(a=next(ticket), b=max, /, c=(1, {2: 3}), *, d=math.sqrt, e=frozenset, g={7}):
        return repr([a, b, c, d(4), e(g)])
    return f
f = make(3)""",
    "recursion": "def f(n=5): return n and n + f(n - 1)",
    "a method named like a built-in": """
class Tools:
    @staticmethod
    def max(items=[1, 2]): return max(items)
f = Tools.max""",
    "the module's name": "def f(): return __name__",
    "a dataclass": """
import dataclasses
from typing import ClassVar
import pytest
def f(unused: pytest.Item = None):
    @dataclasses.dataclass
    class Point:
        count: ClassVar[int] = 0
        x: float = 1.0
    return repr([(field.name, field.type) for field in dataclasses.fields(Point)])""",
    "a class that reads a global": """
from math import pow
def f():
    class Tools:
        pow = pow
    return repr(Tools.pow(2, 3))""",
    "a helper that hides a built-in": """
def round(x): return int(x + 0.5)
def f(): return round(2.5)""",
    "a constant that hides a built-in": "def f(): return max == 5\nmax = 5",
    "the module's text": "'Text.'\ndef f(): return __doc__",
    "a wrapper with another function's name": """
import functools
def g(): return 1
@functools.wraps(g)
def f(): return [2, f.__name__, f.__wrapped__()]""",
    "a name that was given to another function": """
def g(n=1): return n and g(0)
f = g
def g(n): return 7""",
    "helpers that call each other": """
def even(n): return n == 0 or odd(n - 1)
def odd(n): return n != 0 and even(n - 1)
def numbers(): yield from range(4)
def f(): return [even(n) for n in numbers()]""",
    "an undefined name": """
def f():
    try: return nowhere
    except NameError as error: return str(error)""",
    "closures that share a variable": """
def make():
    count = 10
    def add():
        nonlocal count
        count += 1
    def f(n=2):
        before = count
        add()
        return count - before + (n and f(n - 1))
    return f
f = make()""",
    "lambdas": """
steps = [(lambda x, k=k: x * k) for k in (2, 3)]
late = (
    lambda x: '''a
  b''' * x)
f = lambda: [step(5) for step in steps] + [late(1)]""",
    "lambdas on one line": """
import math
a, b, c = (lambda: 1), (lambda: 2), lambda x: lambda: x
d, up, down = c(3), (lambda x: x and math.fabs(x + 1)), (lambda x: x and math.fabs(x - 1))
def f(): return [a(), b(), c(4)(), d(), up(5), down(5)]""",
    "decorated helpers": """
import contextlib, functools
def doubled(function):
    @functools.wraps(function)
    def wrapper(*args): return 2 * function(*args)
    return wrapper
@functools.lru_cache(maxsize=None)
def fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)
@contextlib.contextmanager
def five(): yield 5
@doubled
def f():
    with five() as n: return fib(80) + n""",
    "constants of many types": """
import collections, functools, operator, pathlib, re
from math import pi
from os.path import join
WORD = re.compile("[a-z]+", re.I)
GROUPS = collections.defaultdict(lambda: [0], a=[1])
SECOND = functools.partial(operator.itemgetter(1), "xyz")
PLACE = pathlib.PurePosixPath("a/b")
def f():
    return repr([WORD.findall("A b"), GROUPS["b"], SECOND(), PLACE.name, pi, join("a", "b")])""",
    "one object with several names": """
MISSING = object()
ROWS = []
TABLE = {"rows": ROWS}
ROWS.append(TABLE)
def f(given=MISSING, rows=ROWS):
    return [given is MISSING, TABLE["rows"] is ROWS is rows, ROWS[0] is TABLE]""",
    "classes as they are now": """
import abc, functools, itertools
tickets = itertools.count(1)
class Shape(abc.ABC):
    kinds = []
    ticket = next(tickets)
    def __init_subclass__(cls): Shape.kinds.append(cls.__name__)
    def __init__(self, size): self.__size = size
    @property
    def size(self): return self.__size
    @abc.abstractmethod
    def area(self): ...
@functools.total_ordering
class Square(Shape):
    def __init__(self, size): super().__init__(size + 1)
    def area(self): return self.size ** 2
    def __lt__(self, other): return self.size < other.size
    @functools.cached_property
    def edge(self): return 4 * self.size
    @classmethod
    def unit(cls): return cls(0)
Square.added = "later"
BIG = Square(4)
def f():
    return repr([Shape.kinds, Shape.ticket, Square.added, BIG.area(), BIG.edge, vars(Square.unit()),
                 BIG >= Square(1), Shape.__abstractmethods__])""",
    "a class in a function": """
def make(scale):
    class Base:
        __slots__ = ("__value",)
        def __init__(self): self.__value = scale
        def get(self): return self.__value * scale
    class Derived(Base):
        def get(self): return super().get() + scale + isinstance(self, Derived)
    return Derived().get
f = make(3)""",
    "a metaclass": """
class Counting(type):
    made = 0
    def __init__(cls, *args): Counting.made += 1
    def __len__(cls): return 7
class A(metaclass=Counting): pass
def f(): return [Counting.made, len(A)]""",
    "dataclasses": """
from dataclasses import InitVar, asdict, dataclass, field, fields, replace
from typing import ClassVar, Generic, Optional, TypeVar
import pytest
T = TypeVar("T")
@dataclass(frozen=True, order=True, slots=True)
class Point:
    x: float
    y: float = 0.0
@dataclass
class Base(Generic[T]):
    count: ClassVar[int] = 3
    start: Point = Point(1)
    tags: list[str] = field(default_factory=lambda: ["new"], metadata={"unit": "m"})
@dataclass(kw_only=True)
class Trip(Base[int]):
    speed: InitVar[int] = 1
    item: Optional[pytest.Item] = field(default=None, repr=False)
    def __post_init__(self, speed): self.tags.append(speed * self.count)
NAMES = {Point(1): "one"}
def f():
    trip = Trip(speed=2)
    return repr([trip, asdict(trip), NAMES[trip.start], replace(trip.start, y=2) > Point(1),
                 [(it.type, dict(it.metadata)) for it in fields(Base)], Trip.__match_args__])""",
    "a dataclass inside, with annotations as text": """
from __future__ import annotations
import dataclasses
from typing import ClassVar
def f():
    @dataclasses.dataclass
    class Point:
        count: ClassVar[int] = 0
        x: float = 1.0
    return dataclasses.asdict(Point())""",
    "named tuples and typed dictionaries": """
import collections, typing
Pair = collections.namedtuple("Pair", "a b", defaults=[2])
class Row(typing.NamedTuple):
    name: str
    size: int = 1
    def twice(self): return 2 * self.size
class Options(typing.TypedDict, total=False):
    depth: int
class Sized(typing.Protocol):
    def size(self): ...
class Box(Sized):
    def __init__(self): self.n = 1
def f(): return repr([Pair(1), Row("a")._replace(size=4).twice(), Options(depth=1), Box().n])""",
    "enumerations": """
import enum
class Planet(enum.Enum):
    EARTH = (6, 1)
    HOME = (6, 1)
    def __init__(self, mass, moons): self.mass = mass
    @property
    def heavy(self): return self.mass > 5
class Mode(enum.IntFlag):
    READ = enum.auto()
    WRITE = enum.auto()
class Unit(str, enum.Enum):
    METRE = "m"
BOTH = Mode.READ | Mode.WRITE
def f():
    return repr([Planet.HOME is Planet((6, 1)), Planet.EARTH.heavy, len(Planet), int(BOTH),
                 Mode.READ in BOTH, Unit("m").name, Unit.METRE == "m"])""",
    "an exception class": """
class Diverged(ArithmeticError):
    def __init__(self, step): super().__init__(f"at {step}")
def f():
    try: raise Diverged(3)
    except ArithmeticError as error: return repr(error)""",
    "annotations that are read": """
import typing
def g(x: list[int]) -> float: pass
def f(): return repr(typing.get_type_hints(g))""",
    "a virtual subclass": """
import abc
class Number(abc.ABC): pass
Number.register(int)
def f(): return [isinstance(1, Number), isinstance("1", Number)]""",
    "the names of nested definitions": """
def make():
    def f():
        class Point:
            def move(self): pass
        return [f.__qualname__, Point.__qualname__, Point.move.__qualname__]
    return f
f = make()""",
    "dotted imports": """
import os.path, xml.dom.minidom
import xml.etree.ElementTree as tree
def f():
    import email.utils
    return [os.path.basename("a/b"), xml.dom.minidom.parseString("<a/>").firstChild.tagName,
            tree.fromstring("<b/>").tag, email.utils.unquote("<c>")]""",
    "generic functions": """
from functools import singledispatch, singledispatchmethod
@singledispatch
def size(value): return 1
@size.register
def _(value: list): return sum(map(size, value))
class Shape:
    @singledispatchmethod
    def scale(self, by): return "any"
    @scale.register
    def _(self, by: int): return "int"
def f(): return [size([1, [2, 3]]), Shape().scale(1), Shape().scale("")]""",
    "a typed dictionary of a newer Python": """
import threading, typing
class Options(typing.TypedDict):
    depth: int
Options.__extra_items__ = threading.Lock()  # Like the sentinel of Python 3.15, it cannot travel.
def f(): return [Options(depth=1), list(Options.__required_keys__)]""",
    "a path from Windows": """
import pathlib
PLACE = object.__new__(pathlib.WindowsPath)  # Only Windows can create one.
PLACE.__init__("data", "a.csv")
def f(): return list(PLACE.parts)""",
    "C code that imports a module": """
from time import strptime
def f(): return strptime("1970", "%Y").tm_year""",
    "fields beside an undefined type": """
import dataclasses
@dataclasses.dataclass
class Row:
    count: int
    price: Undefined | None = None
def f(): return dataclasses.fields(Row)[0].type("3")""",
}
if sys.version_info >= (3, 15):
    SAME_MEANING["a lazy import"] = "lazy import json\ndef f(): return json.dumps([1])"

# These are refused. Each key is a pattern for the reason.
OTHER_MEANING = {
    "it uses abs, which needs (_)?pytest; name the package that provides it in .*packages=": """
from pytest import approx as abs
@mesh.function
def f(): return abs(1)""",
    "it uses g, which uses httpx, which needs httpx": """
def g(): import httpx
@mesh.function
def f(): return g()""",
    "it uses Log, which uses Log.file: a _io.TextIOWrapper cannot be copied": """
class Log:
    with open(__file__) as file: pass
@mesh.function
def f(): return Log""",
    "it uses g: its source cannot be read": """
g = eval("lambda: 1")
@mesh.function
def f(): return g()""",
    "it uses mesh: a Mesh belongs to the caller": "@mesh.function\ndef f(): return mesh.nodes()",
    "it uses __file__, .* mark data with send": "@mesh.function\ndef f(): return __file__",
    "is a generator or a coroutine": "@mesh.function\nasync def f(): yield 1",
}
