// SPDX-License-Identifier: Apache-2.0
//! Layer normalisation, with the same bits as candle's.

use std::array::from_fn;

use candle_core::{Device, Module, Result, Tensor, bail};
use candle_nn::VarBuilder;

use super::matrix::with_values;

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

    /// Appends the result for up to `LANES` rows to `output`.
    fn normalize(&self, rows: &[f32], output: &mut Vec<f32>) {
        let size = self.weight.len();
        let [a, b, c, d]: [_; LANES] = from_fn(|lane| &rows[(lane * size) % rows.len()..][..size]);
        let (mut sums, mut squares) = ([0.0f32; LANES], [0.0f32; LANES]);
        for i in 0..size {
            let column = [a[i], b[i], c[i], d[i]];
            sums = from_fn(|lane| sums[lane] + column[lane]);
            squares = from_fn(|lane| squares[lane] + column[lane] * column[lane]);
        }
        for ((row, sum), square) in rows.chunks_exact(size).zip(sums).zip(squares) {
            let mean = sum / size as f32;
            let scale = (square / size as f32 - mean * mean + self.epsilon).sqrt().recip();
            let terms = row.iter().zip(&self.weight).zip(&self.bias);
            output.extend(terms.map(|((x, weight), bias)| (x - mean) * scale * weight + bias));
        }
    }
}

impl Module for LayerNorm {
    fn forward(&self, input: &Tensor) -> Result<Tensor> {
        let size = self.weight.len();
        if size == 0 || input.dims().last() != Some(&size) {
            bail!("a norm of size {size} cannot take the shape {:?}", input.dims());
        }
        let mut output = Vec::with_capacity(input.elem_count());
        with_values(input, |values| {
            values.chunks(LANES * size).for_each(|rows| self.normalize(rows, &mut output));
        })?;
        Tensor::from_vec(output, input.shape(), &Device::Cpu)
    }
}
