// SPDX-License-Identifier: Apache-2.0
//! Replaces the crate `libm`, from which candle takes only error functions. Its `erff` has
//! branches, so the compiler cannot vectorise the GELU activation that calls it.

// The C library provides the variants whose speed does not matter.
unsafe extern "C" {
    pub safe fn erf(x: f64) -> f64;
    pub safe fn erfc(x: f64) -> f64;
    pub safe fn erfcf(x: f32) -> f32;
}

/// Returns the error function of `x` with an absolute error below 5e-7, by formula 7.1.28 of
/// Abramowitz and Stegun: erf(x) = 1 - (1 + a1 x + ... + a6 x^6)^-16 for x >= 0.
#[inline(always)]
pub fn erff(x: f32) -> f32 {
    const A6_TO_A1: [f32; 6] =
        [4.30638e-5, 2.765672e-4, 1.520143e-4, 9.270527e-3, 4.228201e-2, 7.052308e-2];
    let magnitude = x.abs();
    let mut excess = A6_TO_A1.iter().fold(0.0, |sum, a| (sum + a) * magnitude);
    // Squaring the excess over 1 keeps the digits that adding 1 first would round away.
    for _ in 0..4 {
        excess *= 2.0 + excess;
    }
    (1.0 - 1.0 / (1.0 + excess)).copysign(x)
}
