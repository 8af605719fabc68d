// SPDX-License-Identifier: Apache-2.0
//! A softmax that the compiler can vectorise. candle's calls the C library for each exponential.

use std::f32::consts::LOG2_E;

/// Replaces the values `x` with `softmax(factor * x)`.
pub fn softmax(row: &mut [f32], factor: f32) {
    let factor = factor * LOG2_E;
    let largest = reduce(row, f32::NEG_INFINITY, |a, b| if a < b { b } else { a });
    row.iter_mut().for_each(|x| *x = power_of_two((*x - largest) * factor));
    let share = reduce(row, 0.0, |a, b| a + b).recip();
    row.iter_mut().for_each(|x| *x *= share);
}

/// Combines all values, in eight independent lanes.
#[inline(always)]
pub fn reduce(values: &[f32], neutral: f32, combine: impl Fn(f32, f32) -> f32) -> f32 {
    let (chunks, rest) = values.as_chunks::<8>();
    let mut lanes = [neutral; 8];
    for chunk in chunks {
        lanes = std::array::from_fn(|i| combine(lanes[i], chunk[i]));
    }
    lanes.iter().chain(rest).fold(neutral, |a, &b| combine(a, b))
}

/// Returns 2^x for x <= 0, with a relative error below 3e-7. Returns 2^-100 for smaller results,
/// which no sum with 1 can notice, and NaN for NaN.
#[inline(always)]
pub fn power_of_two(x: f32) -> f32 {
    // Taylor's series of 2^f, from the sixth power down.
    const SERIES: [f32; 7] =
        [1.540353e-4, 1.3333558e-3, 9.618129e-3, 5.550411e-2, 2.402265e-1, 6.931472e-1, 1.0];
    // Adding this rounds to a whole number n, and leaves n + 127 in the lowest bits.
    const ROUNDER: f32 = 12_582_912.0 + 127.0;
    let x = if x < -100.0 { -100.0 } else { x };
    let rounded = x + ROUNDER;
    let fraction = x - (rounded - ROUNDER);
    let series = SERIES[1..].iter().fold(SERIES[0], |sum, term| sum * fraction + term);
    series * f32::from_bits(rounded.to_bits() << 23)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn powers_of_two_have_the_stated_accuracy() {
        for x in (0..10_000).map(|step| step as f32 / -100.0) {
            assert!((f64::from(power_of_two(x)) / f64::from(x).exp2() - 1.0).abs() < 3e-7, "{x}");
        }
    }

    #[test]
    fn large_scores_do_not_overflow() {
        let mut row = [1e30; 10];
        softmax(&mut row, 1.0);
        assert_eq!(row, [0.1; 10]);
    }
}
