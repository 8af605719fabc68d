// SPDX-License-Identifier: Apache-2.0
//! Helps to write loops over vectors of four numbers.

use std::arch::wasm32::v128;
use std::array::from_fn;
use std::mem::transmute;

/// The numbers in one step of a loop. Each step counts gas, which costs as much as a few additions.
const STEP: usize = 16;

/// Replaces each value with a function of itself and of the terms that have its index.
#[inline(always)]
pub fn update<const N: usize>(
    values: &mut [f32],
    terms: [&[f32]; N],
    function: impl Fn(f32, [f32; N]) -> f32,
) {
    let terms: [_; N] = from_fn(|n| terms[n][..values.len()].as_chunks::<STEP>());
    let (steps, rest) = values.as_chunks_mut::<STEP>();
    for (step, values) in steps.iter_mut().enumerate() {
        *values = from_fn(|i| function(values[i], from_fn(|n| terms[n].0[step][i])));
    }
    for (i, value) in rest.iter_mut().enumerate() {
        *value = function(*value, from_fn(|n| terms[n].1[i]));
    }
}

#[inline(always)]
pub fn vector_of(lanes: [f32; 4]) -> v128 {
    // SAFETY: Any bits are valid for both types.
    unsafe { transmute(lanes) }
}

#[inline(always)]
pub fn lanes_of(vector: v128) -> [f32; 4] {
    // SAFETY: Any bits are valid for both types.
    unsafe { transmute(vector) }
}
