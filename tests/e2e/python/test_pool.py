# SPDX-License-Identifier: Apache-2.0
"""The mesh in place of `multiprocessing.Pool`."""

import decimal
import itertools
import multiprocessing
import random
import sys
from concurrent.futures import CancelledError

import pytest

import ambient_vcp
from ambient_vcp import Pool
from harness.tools.interpreters import python_interpreter
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                          python=python_interpreter()) as mesh:
        yield mesh


class Odd(ValueError):
    pass


def set_scale(value):
    global scale
    scale = value


def halve(n, extra=0):
    if n % 2:
        raise Odd(n)
    return n // 2 * scale, {n: extra}


def outcome(function, *args):
    try:
        return function(*args)
    except Exception as error:
        return type(error), error.args


def script(pool):
    yield pool.map(halve, range(0, 8, 2)), pool.map(halve, []), pool.map(halve, iter([2, 4, 6]), 2)
    yield pool.starmap(halve, [(2, 1), [4]]), pool.apply(halve, [2], {"extra": b"x"})
    yield list(pool.imap(halve, [2, 4, 6], 2)), sorted(pool.imap_unordered(halve, [4, 2]))
    yield list(pool.imap(halve, [])), outcome(pool.map, halve, [2, 3]), outcome(pool.join)
    results = pool.imap(halve, (6 // n for n in [3, 2, 1, 0]))
    yield [outcome(results.next) for _ in range(5)]
    good, bad = [], []
    later = [pool.apply_async(halve, [n], {}, good.append, bad.append) for n in (1, 2)]
    later.append(pool.map_async(halve, [4], callback=good.append))
    later.append(pool.starmap_async(halve, [[5]], error_callback=bad.append))
    unread = pool.imap(halve, [2, 4])
    pool.close()
    pool.join()
    yield [(it.ready(), it.successful(), outcome(it.get, 0)) for it in later], list(unread)
    yield sorted(map(repr, good)), sorted(map(repr, bad)), outcome(pool.map, halve, [2])


def test_a_script_gets_what_a_local_pool_gives(mesh):
    with multiprocessing.get_context("spawn").Pool(1, set_scale, [3]) as pool:
        expected = list(script(pool))
    with Pool(1, set_scale, [3], mesh=mesh) as pool:
        assert list(script(pool)) == expected


def test_an_empty_map_calls_its_callback_as_in_release_0_5_0(mesh: ambient_vcp.Mesh) -> None:
    seen = []
    with Pool(mesh=mesh) as pool:
        assert pool.map_async(halve, [], callback=seen.append).get() == []
    assert seen == [[]]


def test_short_calls_share_tasks_on_nodes(mesh):
    with Pool(mesh=mesh, name="short") as pool:
        found = pool.map(lambda n: (n, sys.platform), range(300))
    assert found == [(n, "wasi") for n in range(300)]
    assert len(mesh.tasks(None, name="short")) < 300


def test_leaving_the_pool_cancels_its_calls(mesh):
    def spin(_):
        while True:
            pass

    with Pool(mesh=mesh, name="spinning") as pool:
        one, endless = pool.apply_async(spin, [0]), pool.imap(spin, itertools.count())
        for wait in (one.get, endless.next):
            with pytest.raises(multiprocessing.TimeoutError):
                wait(0.05)
    for wait in (one.get, endless.next):
        with pytest.raises(CancelledError, match="before the pool's `with` ends"):
            wait()
    eventually(lambda: all(task.ended for task in mesh.tasks(None, name="spinning")), "the end")


def create_generator(seed):
    global generator
    generator = random.Random(seed)


@pytest.mark.parametrize("initializer, draw", [
    (random.seed, lambda _: random.random()), (create_generator, lambda _: generator.random())])
def test_equal_draws_after_an_initializer_are_reported(mesh, initializer, draw):
    with Pool(2, initializer, [None], mesh=mesh) as pool:
        assert len(set(pool.map(draw, range(3)))) == 3
    with Pool(2, initializer, [7], mesh=mesh) as pool:
        assert pool.map(abs, [1, 2]) == [1, 2]
        assert len(set(pool.map(lambda n: random.seed(n) or random.random(), [1, 2]))) == 2
        with pytest.warns(ambient_vcp.MeshWarning, match="draw the same random numbers"):
            pool.map(draw, range(2))


@pytest.mark.parametrize("method", [Pool.map, Pool.imap])
def test_a_lost_setting_of_the_callers_thread_is_reported(mesh, method):
    with Pool(mesh=mesh) as pool, decimal.localcontext(decimal.Context(prec=6)):
        with pytest.warns(ambient_vcp.MeshWarning, match="default decimal context"):
            list(method(pool, lambda n: decimal.Decimal(1) / n, [3]))


def test_mistakes_are_named(mesh):
    with pytest.raises(TypeError, match="initargs must be a tuple, not int"):
        Pool(1, set_scale, 3, mesh=mesh)
    with pytest.warns(ambient_vcp.MeshWarning, match="out must be a folder"):
        mesh.function(out=__file__)(abs)
    with Pool(1, halve, [1], mesh=mesh) as pool, pytest.raises(Odd):
        pool.apply(abs, [1])
    with Pool(mesh=mesh) as pool:
        with pytest.raises(TypeError, match="Lock cannot be copied"):
            pool.map(str, [multiprocessing.Lock()])
        with pytest.raises(TypeError, match="give the options of mesh.function to the pool"):
            pool.map(mesh.function(verify="recheck")(halve), [2])
