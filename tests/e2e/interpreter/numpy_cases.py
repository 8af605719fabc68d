# SPDX-License-Identifier: Apache-2.0
# ruff: noqa: E501
"""Evaluates expressions with numpy, and prints their types, values, warnings and errors as JSON.

test_numpy.py runs this natively and in the sandbox, and compares the two.
"""

import copy  # noqa: F401
import json
import pickle  # noqa: F401
import warnings

import numpy as np
from numpy import inf, linalg, nan  # noqa: F401

INTEGERS = """
np.arange(100000).sum()
np.arange(1, 21).prod(), np.arange(70000).cumsum()[-1], np.ones(9, np.int8).sum(), np.ones(9, bool).sum()
np.array([2**31, 1]), np.array([3]) ** 30, np.array([1]) << 40, np.array(2**63), np.zeros(1, int)
np.dtype(int).name, np.dtype("long").name, np.dtype(np.intp).name, np.dtype("uint").name
np.argmax(np.arange(100000)) ** 2, np.argsort([3, 1, 2]) * 2**31, np.nonzero([0, 1])[0] * 2**40
np.searchsorted([1, 2], [2]), np.bincount([1, 1]), np.unique([1, 1], return_counts=True)
np.ravel_multi_index(([99999], [99999]), (100000, 100000)), np.indices((2,)), np.histogram([1, 2])[0]
np.take([1, 2], np.array([1])), np.repeat([1, 2], np.array([2, 1])), np.count_nonzero([[1]], axis=0)
np.arange(3)[np.array([2**32 + 1])]
np.broadcast_to(1, (2**20, 2**20)).size, hash((1, 2**40)), list({(1, 2), (3, 4), (5, 6), (7, 8)})
np.int64(2**62) * 2, np.array([2**62]) * 2, np.array([1]) // 0, np.int8(1) % 0
np.array([1], np.int8) + 300
copy.copy(np.int64(1)), copy.deepcopy(np.arange(2)), pickle.loads(pickle.dumps(np.arange(2)))
np.array(["2024-03-01"], "M8[ns]") - np.datetime64("1970-01-01"), np.strings.str_len(["abc"])
"""

RANDOM = """
rng.integers(2**40, size=3), rng.integers(10, size=3), rng.choice(2**35, 3), rng.permutation(5)
rng.random(3), rng.normal(size=3), rng.poisson(1e12), rng.binomial(2**40, 0.5), rng.zipf(1.1, 3)
legacy.randint(2**40, size=3), legacy.randint(10, size=3), legacy.choice(9, 3), legacy.tomaxint(2)
legacy.permutation(5), legacy.poisson(1e12, 2), legacy.multinomial(2**33, [0.5, 0.5]), legacy.randn(3)
"""

FLAGS = """
np.array([1.0, -1.0]) / 0
np.zeros(5000) / 0
np.array([nan, inf]) / 0, np.array([nan]) + 1, np.array([inf]) * 2, np.sqrt([nan]), np.log([inf])
np.arange(3) / 0
np.float64(1) / 0, np.float32(0) / 0, np.int64(1) / 0, np.float64(1e308) * 10, np.float64(-8) ** 0.5
np.float64(1) // 0, np.float64(1) % 0, np.float64(0) ** -1, np.float16(6e4) + np.float16(6e4)
np.log([0.0]), np.log([-1.0]), np.log1p([-1.0]), np.sqrt([-1.0]), np.arccos([2.0]), np.arctanh([1.0])
np.exp([1000.0]), np.exp(np.float32([100])), np.cosh([1000.0]), np.sin([inf]), np.square([1e200])
np.array([0.0]) ** -2, np.array([10.0]) ** 400, np.array([-1.0]) ** 0.3, np.ldexp([1.0], 2000)
np.array([1.0]) // 0, np.array([1.0]) % 0, np.divmod([1.0], 0), np.reciprocal([0.0])
np.array([inf]) - inf, np.array([inf]) * 0, np.array([1 + 1j]) / 0, np.log([0j])
np.sum([1e308, 1e308]), np.sum([inf, -inf]), np.sum([nan, inf]), np.prod(np.full(400, 10.0))
np.cumsum([1e308, 1e308, 1]), np.cumprod([inf, 0, 1]), np.cumsum([nan, 1, 2])
np.mean([]), np.std([1.0], ddof=1), np.corrcoef([1, 1], [1, 2])
in_place(np.divide, [1.0] * 3000 + [0.0], 0), in_place(np.add, [nan, inf], 1), in_place(np.log, [-1.0])
1 / np.arange(-2000.0, 70), np.float32(3e38) + np.arange(99, dtype="f4") * 1e36, np.full(99, 1e308) * 1
a - a[::-1], 2 - a, a / 3, np.float32(whole) * np.float32(whole), np.add(a[0, 1:], 1, out=a[0, :-1])
np.cumsum(a[1]), np.subtract(b, b[0, :1], out=b), np.multiply(square, square, out=square)
np.divide([1.0, 2.0], [0.0, 1.0], out=np.zeros(2), where=[False, True])
np.full((2, 2), 1e200) @ np.full((2, 2), 1e200), np.dot([inf, 1], [0, 1]), np.dot([nan, 1], [0, 1])
np.array([1e300]).astype(np.float32), np.array([-1.0, 300.5]).astype(np.uint8)
under(dict(divide="raise"), lambda: np.ones(1) / 0)
under(dict(invalid="raise"), lambda: np.array([nan]).astype(int))
under(dict(all="raise"), lambda: np.exp([-1000.0]))
under(dict(all="raise"), lambda: np.float64(1e-200) * 1e-200)
under(dict(all="raise"), lambda: (np.zeros(2) * 3, np.zeros(2) / 3, np.exp([-inf])))
under(dict(all="ignore"), lambda: np.zeros(1) / 0)
"""

ERRORS = """
linalg.inv([[1.0, 2.0], [2.0, 4.0]])
linalg.solve(np.diag(np.arange(40.0)[::-1]), np.ones(40))
linalg.cholesky(-np.eye(2))
linalg.eigvals([[nan]])
linalg.svd([[nan, 1], [1, 1]])
linalg.svdvals(np.full((5, 5), nan + 0j))
linalg.lstsq(np.full((5, 2), nan), np.ones(5))[0]
np.isnan(linalg.inv(with_nan(5))).any(), np.isnan(linalg.inv(with_nan(40) + 0j)).any()
under(dict(all="ignore"), lambda: linalg.det(with_nan(5)))
linalg.det(np.zeros((30, 30))), linalg.slogdet(np.zeros((2, 2)))
np.concatenate([np.ones((1, 2)), np.ones((1, 3))])
np.empty([1] * 65)
np.empty(2**50, np.uint8)
"""

# The sizes exceed the blocks and the recursion limits of our BLAS and LAPACK routines.
ALGEBRA = """
a @ b, b.T @ a.T, a @ a.T, a.T @ a, a[::2, ::3] @ b[::3], a @ b[:, 0], b[:, 0] @ b, a[0] @ a[1]
np.dot(a, b), np.dot(a, a.T), np.dot(a[0], 2.5), np.inner(a, a), np.dot(a[:, :0], b[:0]), np.stack([a, a]) @ b
z @ z, z @ z.T, z.conj().T @ z, z @ z[0], np.vdot(z, z.T), z[0] @ z[1], np.vecdot(z, z), np.vecmat(z[0], z)
np.float32(whole) @ np.float32(whole.T), np.complex64(whole * (1 + 2j)) @ np.complex64(whole.T)
rng.normal(size=(3, 5000)) @ rng.normal(size=(5000, 2)), np.dot(*np.ones((2, 17_000_000), np.float32))
linalg.solve(square, a), linalg.inv(square), linalg.slogdet(square), linalg.solve(z, z[0]), linalg.inv(z)
linalg.cholesky(positive), linalg.cholesky(positive, upper=True), linalg.eigvalsh(positive)
np.sort(abs(linalg.eigvals(square))), linalg.svdvals(a), linalg.pinv(a), abs(linalg.qr(a)[1])
linalg.lstsq(a, a[:, 0] + 1)[0], linalg.eigvalsh(z + z.conj().T), linalg.svdvals(z), linalg.norm(a)
np.fft.fft(a[0]), np.fft.irfft2(np.fft.rfft2(a)), np.convolve(a[0], a[1]), np.polyfit(a[0], a[1], 3)
np.median(a), np.sort(a[0]), np.exp(a), np.unique(whole), np.einsum("ij,jk", a, b), str(a[0, :3])
"""


def in_place(ufunc, first, *others):
    array = np.array(first)
    return ufunc(array, *others, out=array)[-2:]


def with_nan(size):
    matrix = 9 * np.eye(size) + 1 / size
    matrix[0, 1] = matrix[1, 0] = nan
    return matrix


def under(settings, function):
    with np.errstate(**settings):
        return function()


def described(value):
    if isinstance(value, (tuple, list)):
        return [described(item) for item in value]
    array = np.asarray(value)
    if array.dtype.kind in "fc":
        items = np.stack([array.real, array.imag]).ravel().tolist()
    else:
        items = list(map(str, array.ravel()))
    return {"type": f"{type(value).__name__} {array.dtype} {array.shape}", "items": items}


def outcome(expression):
    rng = np.random.default_rng(1)
    a, b, square = (rng.normal(size=shape) for shape in [(150, 90), (90, 70), (150, 150)])
    names = {"rng": rng, "legacy": np.random.RandomState(1), "a": a, "b": b, "square": square,
             "positive": a @ a.T + np.eye(150), "whole": rng.integers(9, size=(20, 30)),
             "z": square[:70, :70] + 1j * b[:70]}
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            value = eval(expression, globals() | names)
        except Exception as error:
            return {"error": repr(error)}
    return {"value": described(value), "warnings": [str(one.message) for one in caught]}


if __name__ == "__main__":
    lines = (INTEGERS + RANDOM + FLAGS + ERRORS + ALGEBRA).splitlines()
    print(json.dumps({line: outcome(line) for line in lines if line}))
