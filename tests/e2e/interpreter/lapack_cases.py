# SPDX-License-Identifier: Apache-2.0
"""Checks the BLAS and LAPACK where SciPy's own tests do not reach, and prints "ok".

The products are large enough for the host, and are compared with einsum, which uses no BLAS.
test_scipy.py runs this in the sandbox.
"""

import itertools

import numpy as np
from scipy import linalg

SIZES = [(3, 2, 4), (53, 61, 19)]
generator = np.random.default_rng(1)


def random(dtype, *shape):
    parts = generator.standard_normal((2, *shape))
    return (parts[0] + 1j * parts[1] if dtype.kind == "c" else parts[0]).astype(dtype)


def product(a, b):
    return np.einsum("ij,j...->i...", a, b)


def turned(a, how):
    """Applies BLAS's option for transposing, which is its own inverse."""
    return [a, a.T, a.conj().T][how]


def call(name, dtype, *arguments, **options):
    return linalg.get_blas_funcs(name, dtype=dtype)(*arguments, **options)


def check(found, expected, *case):
    error = abs(found - expected).max()
    assert error <= 200 * np.finfo(found.dtype).eps * abs(expected).max(), (error, *case)


def start_and_share(dtype, beta, *shape):
    """Returns C and beta C. A beta of 0 must discard even NaNs."""
    c = random(dtype, *shape)
    return (c if beta else c * np.nan), beta * c


def check_general(dtype, m, n, k, alpha, beta):
    a, b = random(dtype, m, k), random(dtype, k, n)
    for left, right in itertools.product(range(3), repeat=2):
        c, share = start_and_share(dtype, beta, m, n)
        found = call("gemm", dtype, alpha, turned(a, left), turned(b, right), beta, c, left, right)
        check(found, alpha * product(a, b) + share, "gemm", left, right)
    a, x = random(dtype, m, n), random(dtype, n)
    for how in range(3):
        y, share = start_and_share(dtype, beta, m)
        found = call("gemv", dtype, alpha, turned(a, how), x[::-1], beta, y, incx=-1, trans=how)
        check(found, alpha * product(a, x) + share, "gemv", how)


def check_symmetric(dtype, n, k, alpha, beta):
    a, b = random(dtype, n, k), random(dtype, n, k)
    cases = [("syrk", 1, alpha, beta, [a], alpha * product(a, a.T)),
             ("syr2k", 1, alpha, beta, [a, b], alpha * (product(a, b.T) + product(b, a.T)))]
    if dtype.kind == "c":
        half = alpha * product(a, b.conj().T)
        cases += [("herk", 2, alpha.real, beta.real, [a], alpha.real * product(a, a.conj().T)),
                  ("her2k", 2, alpha, beta.real, [a, b], half + half.conj().T)]
    for case, lower, transposes in itertools.product(cases, (0, 1), (0, 1)):
        name, how, factor, kept, operands, expected = case
        c = random(dtype, n, n).real.astype(dtype)
        operands = [turned(operand, how * transposes) for operand in operands]
        found = call(name, dtype, factor, *operands, kept, c, how * transposes, lower)
        written = np.tri(n, dtype=bool) if lower else np.tri(n, dtype=bool).T
        check(found, np.where(written, expected + kept * c, c), name, lower, transposes)


def check_triangular(dtype, m, n, alpha):
    for side, lower, how, unit in itertools.product((0, 1), (0, 1), range(3), (0, 1)):
        size = n if side else m
        a, b = random(dtype, size, size) / size + 2 * np.eye(size, dtype=dtype), random(dtype, m, n)
        used = turned(np.tril(a) if lower else np.triu(a), how).copy()
        if unit:
            np.fill_diagonal(used, 1)
        whole, options = product(b, used) if side else product(used, b), (side, lower, how, unit)
        check(call("trmm", dtype, alpha, a, b, *options), alpha * whole, "trmm", options)
        check(call("trsm", dtype, alpha, a, whole, *options), alpha * b, "trsm", options)


def check_extremes(dtype):
    """Uses the routines whose constants come from Fortran 90, where squares overflow or vanish."""
    rotate = linalg.get_lapack_funcs("lartg", dtype=dtype)
    for scale in np.finfo(dtype).max / 8, np.finfo(dtype).tiny * 8:
        pair = np.array([-3, 4], dtype) * scale
        found = [linalg.norm(pair) / scale, linalg.get_lapack_funcs("lange", dtype=dtype)(
            "F", pair[None]) / scale, *rotate(*pair)[:2], rotate(*pair)[2] / scale]
        check(np.array(found, dtype), np.array([5, 5, 0.6, -0.8, -5]), scale)


def check_long_sums(dtype):
    x = np.full(1_000_000, 0.1, dtype)
    found = [linalg.norm(x) ** 2, call("dotc", dtype, x, x),
             call("asum", x.real.dtype, x.real) / 10]
    np.testing.assert_allclose(found, 10_000, rtol=1e-6)


def check_not_a_number(dtype):
    """Passes NaNs to a product with 0, to the search for a pivot, and to iterations."""
    a = np.eye(40, dtype=dtype)
    a[0, 0], a[1, 0] = 0, np.nan
    assert call("gemm", dtype, 0, a, a).max() == 0
    with np.errstate(invalid="ignore"):
        assert np.isnan(np.linalg.det(a))
    a = random(dtype, 40, 40)
    a[1, 0] = np.nan
    np.testing.assert_raises(np.linalg.LinAlgError, np.linalg.svd, a)
    np.testing.assert_raises(np.linalg.LinAlgError, np.linalg.lstsq, a, a[2])


for dtype in map(np.dtype, "fdFD"):
    factors = [(1.5, 0), (-1, 0.5), (0, 2)] + [(1 + 2j, 0.5 - 1j)] * (dtype.kind == "c")
    for (m, n, k), (alpha, beta) in itertools.product(SIZES, factors):
        check_general(dtype, m, n, k, alpha, beta)
        check_symmetric(dtype, n, k, alpha, beta)
        check_triangular(dtype, m, n, alpha)
    check_extremes(dtype)
    check_long_sums(dtype)
    check_not_a_number(dtype)
print("ok")
