// SPDX-License-Identifier: Apache-2.0
//! GELU, whose error function has an absolute error below 5e-7. It follows formula 7.1.28 of
//! Abramowitz and Stegun: erf(x) = 1 - (1 + a1 x + ... + a6 x^6)^-16 for x >= 0.

use std::arch::wasm32::{
    f32x4_abs, f32x4_add as add, f32x4_div, f32x4_lt, f32x4_mul as mul, f32x4_splat as splat,
    f32x4_sub, v128, v128_bitselect,
};
use std::f32::consts::FRAC_1_SQRT_2;

use super::vectors::{lanes_of, vector_of};

/// Replaces each value with the GELU of its sum with the bias.
pub fn gelu(values: &mut [f32], bias: &[f32]) {
    let (biases, other_biases) = bias[..values.len()].as_chunks();
    let (vectors, others) = values.as_chunks_mut();
    let sum = |values: [f32; 4], i: usize| add(vector_of(values), vector_of(biases[i]));
    let count = vectors.len();
    if count > 0 {
        // Each operation waits for the one before it, so three vectors are at different stages.
        let (mut first, mut second) = (sum(vectors[0], 0), sum(vectors[1 % count], 1 % count));
        let (mut power, mut excess) = (power_of(excess_of(first)), excess_of(second));
        for i in 2..count {
            vectors[i - 2] = finish(first, power);
            (first, power) = (second, power_of(excess));
            second = sum(vectors[i], i);
            excess = excess_of(second);
        }
        vectors[count.saturating_sub(2)] = finish(first, power);
        vectors[count - 1] = finish(second, power_of(excess));
    }
    for (value, bias) in others.iter_mut().zip(other_biases) {
        let x = splat(*value + bias);
        *value = finish(x, power_of(excess_of(x)))[0];
    }
}

/// Returns by how much the formula's polynomial exceeds 1.
#[inline(always)]
fn excess_of(x: v128) -> v128 {
    const A6: f32 = 4.30638e-5;
    const A5_TO_A1: [f32; 5] = [2.765672e-4, 1.520143e-4, 9.270527e-3, 4.228201e-2, 7.052308e-2];
    let magnitude = f32x4_abs(mul(x, splat(FRAC_1_SQRT_2)));
    A5_TO_A1.iter().fold(mul(splat(A6), magnitude), |sum, &a| mul(add(sum, splat(a)), magnitude))
}

/// Returns (1 + excess)^16. Squaring the excess keeps digits that adding 1 first would round away.
#[inline(always)]
fn power_of(excess: v128) -> v128 {
    add(splat(1.0), (0..4).fold(excess, |excess, _| mul(excess, add(splat(2.0), excess))))
}

#[inline(always)]
fn finish(x: v128, power: v128) -> [f32; 4] {
    let erf = f32x4_sub(splat(1.0), f32x4_div(splat(1.0), power));
    // Copying the sign bit instead would make the sandbox look for NaNs twice more.
    let half = v128_bitselect(splat(-0.5), splat(0.5), f32x4_lt(x, splat(0.0)));
    lanes_of(mul(add(mul(erf, half), splat(0.5)), x))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_are_those_of_the_normal_distribution() {
        let mut values = [-3.0, -2.0, -1.0, 0.0, 1.0];
        gelu(&mut values, &[1.0; 5]);
        for (found, exact) in values.iter().zip([-0.0455003, -0.1586553, 0.0, 0.8413447, 1.9544997])
        {
            assert!((found - exact).abs() < 1e-6, "{found}");
        }
    }

    #[test]
    fn a_value_does_not_depend_on_its_position() {
        for length in 0..24 {
            let mut together = Vec::from_iter((0..length).map(|i| i as f32 / 4.0 - 3.0));
            let mut singly = together.clone();
            gelu(&mut together, &[0.5; 24]);
            singly.chunks_mut(1).for_each(|value| gelu(value, &[0.5]));
            assert_eq!(together, singly);
        }
    }
}
