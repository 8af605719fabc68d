# SPDX-License-Identifier: Apache-2.0
"""The decoder of results, which must be safe with whatever a node sends."""

import dataclasses
import datetime
import enum
import json
import random
import sys
import uuid
from collections import Counter, OrderedDict, deque
from decimal import Decimal
from fractions import Fraction
from typing import NamedTuple

import pytest

from ambient_vcp.functions.results import decode_result
from harness.calls.values import decode_damaged, encode

RAN = []


@dataclasses.dataclass(frozen=True, slots=True)
class Point:
    x: object


class Pair(NamedTuple):
    left: object
    right: object


class Mode(enum.Flag):
    READ = 1
    WRITE = 2


class Unit(enum.Enum):
    METRE = "m"


class Watched:
    """Records every method of its own that runs."""

    def __new__(cls):
        RAN.append("__new__")
        return super().__new__(cls)

    field = property(None, lambda self, value: RAN.append("field"))


for name in "init setattr setstate call iter len index int float str getitem bool".split():
    setattr(Watched, f"__{name}__", lambda *_, name=name: RAN.append(name))


class Finalised:
    def __del__(self):
        RAN.append("__del__")


SENT = {kind.__name__: kind for kind in (Point, Pair, Mode, Unit, Watched, Finalised)}
ZONE = datetime.timezone(datetime.timedelta(hours=-3), "west")
LEAVES = [None, True, 0, -7, 2**70, 10**5000, -0.0, 1.5, float("inf"), "", "é\ud800", "__set__",
          b"\0\xff", 2j, range(1, 9, 2), Decimal("1.10"), Fraction(1, 3), uuid.UUID(int=5),
          datetime.date(1, 2, 3), datetime.time(1, 2, fold=1), datetime.timedelta(-1, 2, 3),
          datetime.datetime(2026, 1, 2, tzinfo=ZONE), Unit.METRE, Mode.READ | Mode.WRITE]


def some_key(chance, depth):
    if depth == 0 or chance.random() < 0.5:
        return chance.choice(LEAVES)
    parts = [some_key(chance, depth - 1) for _ in range(2)]
    return chance.choice([tuple(parts), frozenset(parts), Pair(*parts), Point(parts[0])])


def some_value(chance, depth=3):
    if depth == 0 or chance.random() < 0.2:
        return some_key(chance, 2)
    items = [some_value(chance, depth - 1) for _ in range(chance.randrange(3))]
    pairs = [(some_key(chance, 1), item) for item in items]
    return chance.choice([items, items * 2, tuple(items), dict(pairs), OrderedDict(pairs),
                          Point(items), set(dict(pairs)), Counter(dict(pairs)), deque(items, 5),
                          bytearray(2)])


def test_values_come_back_equal_and_encode_to_the_same_bytes_again():
    chance = random.Random(1)
    for _ in range(500):
        value = some_value(chance)
        content = encode(value, SENT)
        decoded = decode_result(content, SENT)
        assert decoded == value and type(decoded) is type(value)
        assert encode(decoded, SENT) == content


def test_plain_values_are_plain_json():
    value = {"a": [1, 2.5, None], "b": {"c": "d"}}
    assert json.loads(encode(value, SENT)) == value


def test_the_encoding_of_a_set_does_not_depend_on_its_history():
    chance = random.Random(2)
    members = [*range(16, 400, 16), *map(Point, "abcdef"), ("a", 1), frozenset("xyz"), 0.5, None]
    encodings = {encode(set(chance.sample(members, len(members))), SENT) for _ in range(20)}
    assert len(encodings) == 1


def test_damaged_results_are_refused_or_decoded_without_running_code():
    chance = random.Random(3)
    encodings = [encode(some_value(chance, 2), SENT) for _ in range(100)]
    encodings += [b'{"__instances__": ["Watched", null, {"field": 1}]}'] * 20
    encodings += [b'{"__instances__": ["Finalised", null, {}]}', b'{"__reduce__": [1, []]}']
    accepted = sum(1 for _ in decode_damaged(chance, encodings, SENT, 4000))
    assert 400 < accepted < 3600
    assert RAN == []


def test_an_instance_gets_its_attributes_without_running_its_methods():
    value = decode_result(b'{"__instances__": ["Watched", null, {"field": 1}]}', SENT)
    assert (type(value), vars(value), RAN) == (Watched, {"field": 1}, [])


def doubling(levels):
    """Returns a set whose only member takes 2 ** levels steps to hash."""
    shared = [{"__tuple__": [{"__same__": level + 1}] * 2} for level in range(levels)]
    return {"__shared__": [[*shared, 0], {"__set__": [{"__same__": 0}]}]}


HUGE = {"__int__": "f" * 400_000}
REFUSED = {
    "tag __reduce__ is unknown": {"__reduce__": [{"__import__": ["builtins", "print"]}, []]},
    "tag __import__ is unknown": {"__import__": ["this"]},
    "tag __evaluate__ is unknown": {"__evaluate__": [None, "1"]},
    "tag __sent__ is unknown": {"__sent__": "Watched"},
    "KeyError: 'Popen'": {"__standard__": ["Popen", "true"]},
    "nor its arguments have the class Path": {"__instances__": ["Path", None, {}]},
    "Finalised cannot be created safely": {"__instances__": ["Finalised", None, {}]},
    "wrong number of fields": {"__instances__": ["Pair", {"__tuple__": [1]}, {}]},
    "time zone has an invalid name": {"__standard__": ["ZoneInfo", "../zone"]},
    "expected list": {"__tuple__": {"__standard__": ["range", [0, 10**18, 1]]}},
    "contains itself": {"__shared__": [[{"__tuple__": [{"__same__": 0}]}], {"__same__": 0}]},
    "keys and set members": doubling(60),
    "too long to compare": {"__set__": [i * sys.hash_info.modulus for i in range(5000)]},
    "would take too long": {"__standard__": ["Fraction", HUGE, HUGE]},
}


@pytest.mark.parametrize("why", REFUSED)
def test_a_dangerous_or_costly_result_is_refused(why):
    with pytest.raises(ValueError, match=f"the result cannot be decoded: .*{why}"):
        decode_result(json.dumps(REFUSED[why]).encode(), SENT)


def test_a_result_that_is_nested_too_deeply_is_refused():
    with pytest.raises(ValueError, match="RecursionError"):
        decode_result(b"[" * 100_000 + b"]" * 100_000, SENT)


def test_large_honest_sets_fit_the_budget():
    value = {(i, -i) for i in range(20_000)}
    assert decode_result(encode(value, SENT), SENT) == value
