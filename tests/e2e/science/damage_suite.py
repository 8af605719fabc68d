# SPDX-License-Identifier: Apache-2.0
"""Damages each field of real results, as a lying node could, and uses whatever is accepted. Errors
are fine; the process must not crash or hang."""

import base64
import contextlib
import json
import random
import resource
import signal
import warnings

import numpy as np
import pytest
from sklearn.inspection import partial_dependence

from science.cases import COMPILED, METHODS, SCIPY
from science.forked import encoded, in_fork, made_on_node

FAR = 2**31 - 2  # An index so far outside an array that a missing check causes a crash.
SECONDS = 60  # for one damaged result
OF_SCIPY = ["minimize", "RK45", "t-test", "gamma", "kde", "b-spline", "cubic", "bernstein",
            "fitpack", "interp1d", "grid", "bsr_array", "coo_array", "csc_matrix", "csr_array",
            "dia_array", "lil_array", "vector"]
LEFT_OUT = object()


def damaged_arrays(chance, shape, order, element, content):
    values = np.frombuffer(base64.b64decode(content), element).reshape(shape, order=order)
    others = [values[:-1], values[..., :1], values[:0], np.repeat(values, 3, axis=-1), values[None]]
    if values.size and values.dtype.kind in "iuf":
        for number in (FAR, -FAR, 0, 1):
            others.append(values.copy())
            others[-1].flat[chance.randrange(values.size)] = np.array(number).astype(element)
        others += [np.full_like(values, np.array(FAR).astype(element)), values.astype("i1")]
    for each in others:
        text = base64.b64encode(each.tobytes()).decode()
        yield {"__arrays__": ["array", list(each.shape), "C", each.dtype.str, text]}


def replacements(chance, tree):
    match tree:
        case {"__arrays__": ["array", [_, *_] as shape, order, str(element), str(content)]}:
            return [*damaged_arrays(chance, shape, order, element, content), None]
        case {"__arrays__": ["array", shape, order, "fields", [[name, *first], *others]]}:
            parts = (it["__arrays__"][1:] for it in damaged_arrays(chance, *first))
            return [{"__arrays__": ["array", shape, order, "fields", [[name, *it], *others]]}
                    for it in parts]
        case bool():
            return [not tree]
        case int() | {"__arrays__": ["scalar", *_]}:
            return [FAR, -FAR, 0, 1, 2, 200, LEFT_OUT]
        case str():
            return ["precomputed", LEFT_OUT]
        case list():
            return [tree[:-1], tree * 2]
    return [chance.choice([None, FAR, True]), LEFT_OUT]


def places(tree):
    """Yields the containers and keys of all values, but not of the syntax around them."""
    match tree:
        case {"__science__": [_, _, parts]}:
            yield from places(parts)
        case {"__arrays__": [_, _, _, "object", items]}:
            yield from places(items)
        case list() | dict() if "__arrays__" not in tree:
            for key in list(tree) if isinstance(tree, dict) else range(len(tree)):
                yield tree, key
                yield from places(tree[key])


def damages(content, chance):
    """Yields descriptions and documents, each with one change."""
    document = json.loads(content)
    for holder, key in list(places(document)):
        original = holder.copy()
        for replacement in replacements(chance, holder[key]):
            if replacement is LEFT_OUT:
                del holder[key]
            else:
                holder[key] = replacement
            yield f"{key} = {str(replacement)[:200]}", json.dumps(document).encode()
            holder.clear()
            (holder.update if isinstance(holder, dict) else holder.extend)(original)


def check_survives(output, uses):
    content, _, definition = output

    def attack(log):
        warnings.simplefilter("ignore")
        resource.setrlimit(resource.RLIMIT_AS, (4 << 30, 4 << 30))
        for description, document in damages(content, random.Random(0)):
            signal.alarm(SECONDS)
            log.write(f"\n{description}".encode())
            try:
                found = definition.result(document)
            except ValueError as error:
                assert not isinstance(error.__cause__, (MemoryError, SystemError))
                continue
            log.write(b" accepted")
            for use in uses:
                with contextlib.suppress(Exception):
                    use(found)

    status, log = in_fork(attack)
    assert status == 0, log[-1500:].decode()
    assert 0 < log.count(b" accepted") < log.count(b"\n")


@pytest.mark.parametrize("name", COMPILED)
def test_a_damaged_estimator_cannot_crash_the_caller(name):
    model, data, target = COMPILED[name]
    few, few_targets = data[:8], None if target is None else target[:8]
    with warnings.catch_warnings(action="ignore"):
        model.fit(data, target)
    uses = [lambda it, method=method: [*getattr(it, method)(few)]
            for method in METHODS if hasattr(model, method)]
    uses += [lambda it: it.feature_importances_, lambda it: it.dbscan_clustering(9.0),
             lambda it: it.partial_fit(few, few_targets)]
    if name in ("tree of categories", "boosting", "histograms"):
        uses.append(lambda it: partial_dependence(it, few, [0], method="recursion"))
    check_survives(encoded(model), uses)


@pytest.mark.parametrize("name", OF_SCIPY)
def test_a_damaged_object_of_scipy_cannot_crash_the_caller(name):
    check_survives(encoded(name, made_on_node), [SCIPY[name][1], repr])
