# SPDX-License-Identifier: Apache-2.0
"""Matrix products that are hard to round, their exact results, and a program that computes them.

The reference works with fractions, so it shares no arithmetic with the sandbox.
"""

import itertools
import math
import random
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from fractions import Fraction

# Reads products as Product.encode writes them, and prints each C.
PROGRAM = """(module
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "vcp" "matrix_product" (func $product
    (param i32 i32 i32 i32 f64 i32 i32 i32 i32 i32 i32 f64 i32 i32 i32)))
  (memory (export "memory") 1)
  (func $take (param $to i32) (param $size i32) (result i32)
    (i32.store (i32.const 0) (local.get $to)) (i32.store (i32.const 4) (local.get $size))
    (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8)))
    (i32.load (i32.const 8)))
  (func (export "_start") (local $size i32) (local $n i32) (local $k i32)
    (loop $again
      (if (i32.eqz (call $take (i32.const 64) (i32.const 28))) (then (return)))
      (local.set $size (i32.load (i32.const 80)))
      (local.set $n (i32.load (i32.const 84)))
      (local.set $k (i32.load (i32.const 88)))
      (drop (call $take (i32.const 1024) (i32.mul (local.get $size) (local.get $k))))
      (drop (call $take (i32.const 2048)
                        (i32.mul (local.get $size) (i32.mul (local.get $k) (local.get $n)))))
      (drop (call $take (i32.const 32768) (i32.mul (local.get $size) (local.get $n))))
      (call $product (i32.mul (local.get $size) (i32.const 8))
        (i32.const 1) (local.get $n) (local.get $k) (f64.load (i32.const 64))
        (i32.const 1024) (local.get $k) (i32.const 1)
        (i32.const 2048) (local.get $n) (i32.const 1) (f64.load (i32.const 72))
        (i32.const 32768) (local.get $n) (i32.const 1))
      (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
      (br $again))))"""


@dataclass(frozen=True)
class Format:
    """A binary format of IEEE 754. Its numbers are held as Python's floats."""

    code: str  # the letter of the module `struct`
    digits: int
    lowest: int  # the exponent of the smallest subnormal number
    top: int  # the exponent of the first power of two that overflows

    def pack(self, numbers: list[float]) -> bytes:
        return struct.pack(f"<{len(numbers)}{self.code}", *numbers)

    def nearest(self, exact: Fraction) -> float:
        """Rounds a fraction whose denominator is a power of two, with ties to even."""
        width = exact.numerator.bit_length() - exact.denominator.bit_length() + 1
        last_place = max(width - self.digits, self.lowest)
        units = abs(round(exact / Fraction(2) ** last_place))
        overflows = units > 0 and units.bit_length() + last_place > self.top
        magnitude = math.inf if overflows else math.ldexp(units, last_place)
        return -magnitude if exact < 0 else magnitude

    def fma(self, a: float, b: float, c: float) -> float:
        sign = math.copysign(1, a) * math.copysign(1, b)
        if math.isnan(a) or math.isnan(b) or math.isnan(c):
            return math.nan
        if math.isinf(a) or math.isinf(b):
            return math.nan if a == 0 or b == 0 or c == -sign * math.inf else sign * math.inf
        if math.isinf(c):
            return c
        exact = Fraction(a) * Fraction(b) + Fraction(c)
        if exact == 0:
            return -0.0 if sign < 0 and math.copysign(1, c) < 0 else 0.0
        return self.nearest(exact)

    def times(self, a: float, b: float) -> float:
        return self.fma(a, b, -0.0)

    def edges(self) -> list[float]:
        least, step = 2.0**self.lowest, 2.0 ** (1 - self.digits)
        normal, tiny = least / step, 2.0 ** (self.lowest // 2 - 1)
        small = [0.0, least, 3 * least, normal - least, normal, tiny, 3 * tiny, 0.5, 1 - step / 2]
        large = [1.0, 1 + step, 2.0, 2.0 ** (self.top // 2), (2 - step) * 2.0 ** (self.top - 1)]
        return [each for x in [*small, *large, math.inf, math.nan] for each in (x, -x)]


FORMATS = {32: Format("f", 24, -149, 128), 64: Format("d", 53, -1074, 1024)}


@dataclass(frozen=True)
class Product:
    """C = alpha A B + beta C, where A and C are single rows."""

    form: Format
    alpha: float
    a: list[float]
    b: list[list[float]]
    beta: float
    c: list[float]

    def encode(self) -> bytes:
        sizes = struct.calcsize(self.form.code), len(self.c), len(self.a)
        elements = [*self.a, *itertools.chain(*self.b), *self.c]
        return struct.pack("<2d3i", self.alpha, self.beta, *sizes) + self.form.pack(elements)

    def exact(self) -> bytes:
        """Returns the bytes of C, computed in the order that the reference of the sandbox gives."""
        form = self.form
        alpha, beta = form.times(self.alpha, 1), form.times(self.beta, 1)
        results = []
        for j, old in enumerate(self.c):
            total = 0.0
            for factor, row in zip(self.a, self.b, strict=True):
                total = form.fma(factor, row[j], total) if alpha != 0 else total
            results.append(form.fma(alpha, total, form.times(beta, old) if beta != 0 else -0.0))
        return form.pack(results)


def multiply_adds(form: Format, a: float, b: list[float], c: list[float]) -> list[Product]:
    """Returns products with a * b[j] + c[j] as a step of the sum, and as the step with alpha."""
    return [Product(form, 1, [1, a], [c, b], 0, c), Product(form, a, [1], [b], 1, c)]


def edge_products(form: Format) -> Iterator[Product]:
    """Yields every triple of edge values, and every pair of them as alpha and beta."""
    edges = form.edges()
    for a, c in itertools.product(edges, edges):
        yield from multiply_adds(form, a, edges, [c] * len(edges))
    draw = random.Random(1)
    # In single precision, the added factors themselves overflow, underflow or lie near a tie.
    factors = [*edges, 1e300, -1e-300, 1 + 2**-24, 1 + 2**-24 + 2**-52]
    for alpha, beta in itertools.product(factors, factors):
        yield Product(form, alpha, [0.25], [edges], beta, draw.sample(edges, len(edges)))


def near_ties(form: Format) -> Iterator[Product]:
    """Yields products of every size, with addends that cancel them or decide their rounding."""
    draw = random.Random(2)

    def near(exponent: int) -> float:
        first, second = (Fraction(1, 2 ** draw.randrange(form.digits)) for _ in range(2))
        digits = draw.choice([1 + first - second / 2] * 3 + [Fraction(draw.uniform(1, 2))])
        return form.nearest(draw.choice([1, -1]) * digits * Fraction(2) ** exponent)

    def addend(product: float, exponent: int) -> float:
        close = exponent + draw.randint(-2 * form.digits - 24, form.digits + 2)
        return draw.choice([-product, near(close), near(draw.randrange(form.lowest, form.top))])

    for low, high in 100 * [
        (form.lowest - form.digits, form.lowest + 2 * form.digits),
        (form.lowest - 4, form.lowest + 4),
        (form.lowest + form.digits - 3, form.lowest + form.digits),
        (form.top - 3, form.top + 1),
        (form.lowest, form.top),
    ]:
        exponent = draw.randint(low, high)
        of_a = draw.randint(
            max(form.lowest, exponent - form.top + 1), min(form.top - 1, exponent - form.lowest)
        )
        a, b = near(of_a), [near(exponent - of_a) for _ in range(19)]
        yield from multiply_adds(form, a, b, [addend(form.times(a, x), exponent) for x in b])


def just_below_ties(form: Format) -> Iterator[Product]:
    """Yields sums that would become ties if they were first rounded to a wider format."""
    last_places = [form.lowest, form.lowest + 1, -form.digits, form.top - form.digits]
    gaps = range(form.digits // 2, form.digits)
    for last_place, gap, sign in itertools.product(last_places, gaps, [1, -1]):
        a = math.ldexp(sign * (1 + 2**-gap), last_place // 2)
        b = math.ldexp(1 - 2**-gap, last_place - last_place // 2 - 1)
        c = [math.ldexp(2**width - 1, last_place) for width in range(1, form.digits + 1)]
        yield from multiply_adds(form, a, [b] * len(c), c)
