// SPDX-License-Identifier: Apache-2.0
//! A softmax that the compiler can vectorise. candle's calls the C library for each exponential.

use std::f32::consts::LOG2_E;

use candle_core::{CpuStorage, InplaceOp1, Layout, Result, bail};

/// Replaces each row `x` of a contiguous `f32` tensor with `softmax(factor * x)`.
pub struct ScaledSoftmax {
    pub factor: f32,
}

impl InplaceOp1 for ScaledSoftmax {
    fn name(&self) -> &'static str {
        "scaled-softmax"
    }

    fn cpu_fwd(&self, storage: &mut CpuStorage, layout: &Layout) -> Result<()> {
        let (CpuStorage::F32(values), Some((start, end)), &[.., columns @ (1..)]) =
            (storage, layout.contiguous_offsets(), layout.dims())
        else {
            bail!("softmax needs contiguous rows of f32");
        };
        let factor = self.factor * LOG2_E;
        for row in values[start..end].chunks_exact_mut(columns) {
            let largest = reduce(row, f32::NEG_INFINITY, |a, b| if a < b { b } else { a });
            row.iter_mut().for_each(|x| *x = power_of_two((*x - largest) * factor));
            let share = reduce(row, 0.0, |a, b| a + b).recip();
            row.iter_mut().for_each(|x| *x *= share);
        }
        Ok(())
    }
}

/// Combines all values, in eight independent lanes.
#[inline(always)]
fn reduce(values: &[f32], neutral: f32, combine: impl Fn(f32, f32) -> f32) -> f32 {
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
fn power_of_two(x: f32) -> f32 {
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
