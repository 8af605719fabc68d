// SPDX-License-Identifier: Apache-2.0
//! Layer normalisation, with the same bits as candle's.

use std::arch::wasm32::{f32x4_add, f32x4_mul, f32x4_splat, i32x4_shuffle, v128};
use std::array::from_fn;

use candle_core::{Device, Module, Result, Tensor, bail};
use candle_nn::VarBuilder;

use super::matrix::with_values;
use super::vectors::{lanes_of, update, vector_of};

/// A row's sums must be formed in order, so the lanes of a vector work on different rows.
const LANES: usize = 4;

pub struct LayerNorm {
    weight: Vec<f32>,
    bias: Vec<f32>,
    epsilon: f32,
}

impl LayerNorm {
    pub fn load(size: usize, epsilon: f64, weights: VarBuilder) -> Result<Self> {
        // Models that came from TensorFlow have other names.
        let [weight, bias] =
            if weights.contains_tensor("gamma") { ["gamma", "beta"] } else { ["weight", "bias"] };
        let vector = |name| weights.get(size, name)?.to_vec1();
        Ok(Self { weight: vector(weight)?, bias: vector(bias)?, epsilon: epsilon as f32 })
    }

    /// Normalises up to `LANES` rows.
    fn normalize(&self, rows: &mut [f32]) {
        let size = self.weight.len();
        let [sums, squares] = sums_of(from_fn(|lane| &rows[(lane * size) % rows.len()..][..size]));
        for ((row, sum), square) in rows.chunks_exact_mut(size).zip(sums).zip(squares) {
            let mean = sum / size as f32;
            let scale = (square / size as f32 - mean * mean + self.epsilon).sqrt().recip();
            update(row, [&self.weight, &self.bias], |x, [weight, bias]| {
                (x - mean) * scale * weight + bias
            });
        }
    }
}

/// Returns the sum of each row, and the sum of its squares.
#[inline(never)] // The caller's variables would crowd the sums out of the registers.
fn sums_of(rows: [&[f32]; LANES]) -> [[f32; LANES]; 2] {
    let size = rows[0].len();
    let [a, b, c, d]: [_; LANES] = from_fn(|lane| rows[lane][..size].as_chunks().0);
    let (mut sums, mut squares) = (f32x4_splat(0.0), f32x4_splat(0.0));
    let mut add = |column| {
        sums = f32x4_add(sums, column);
        squares = f32x4_add(squares, f32x4_mul(column, column));
    };
    for i in 0..a.len() {
        let [first, second] = interleave(vector_of(a[i]), vector_of(c[i]));
        let [third, fourth] = interleave(vector_of(b[i]), vector_of(d[i]));
        let ([p, q], [r, s]) = (interleave(first, third), interleave(second, fourth));
        [p, q, r, s].iter().for_each(|&column| add(column));
    }
    (LANES * a.len()..size).for_each(|i| add(vector_of(from_fn(|lane| rows[lane][i]))));
    [lanes_of(sums), lanes_of(squares)]
}

#[inline(always)]
fn interleave(a: v128, b: v128) -> [v128; 2] {
    [i32x4_shuffle::<0, 4, 1, 5>(a, b), i32x4_shuffle::<2, 6, 3, 7>(a, b)]
}

impl Module for LayerNorm {
    fn forward(&self, input: &Tensor) -> Result<Tensor> {
        let size = self.weight.len();
        if size == 0 || input.dims().last() != Some(&size) {
            bail!("a norm of size {size} cannot take the shape {:?}", input.dims());
        }
        let mut output = Vec::with_capacity(input.elem_count());
        with_values(input, |values| {
            for rows in values.chunks(LANES * size) {
                let start = output.len();
                output.extend_from_slice(rows);
                self.normalize(&mut output[start..]);
            }
        })?;
        Tensor::from_vec(output, input.shape(), &Device::Cpu)
    }
}
