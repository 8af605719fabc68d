// SPDX-License-Identifier: Apache-2.0
//! A convolution with its batch normalisation, and the pooling between them. These have the bits of
//! candle's, which spend most of their time on copying.
//!
//! Each result is one sum over the kernel's rows, then its columns, then the channels. With the
//! channels last, the terms of one row of the kernel lie together in the input.

use std::borrow::Cow;

use anyhow::{Result, ensure};
use candle_nn::VarBuilder;

use super::preparation::Maps;
use crate::layers::matrix::Matrix;
use crate::model::weights::floats;

/// The pixels in one product. Fewer would not repay the host's packing of the weights, and more
/// would not stay in the cache.
const TILE: usize = 392;

/// The channels that go in and come out, the side of the kernel, and the step between its places.
#[derive(Clone, Copy)]
pub struct Shape {
    pub inputs: usize,
    pub outputs: usize,
    pub side: usize,
    pub stride: usize,
}

pub struct Convolution {
    shape: Shape,
    /// Has the dimensions output, row, column and input.
    kernels: Cow<'static, [f32]>,
    mean: Vec<f32>,
    deviation: Vec<f32>,
    scale: Vec<f32>,
    bias: Vec<f32>,
}

/// The step that follows the normalisation.
#[derive(Clone, Copy)]
pub enum Then<'a> {
    Nothing,
    Relu,
    AddAndRelu(&'a Maps),
}

impl Convolution {
    pub fn load(shape: Shape, convolution: &VarBuilder, norm: &VarBuilder) -> Result<Self> {
        let Shape { inputs, outputs, side, .. } = shape;
        ensure!(inputs > 0 && outputs > 0, "a convolution has no channels");
        let stored = convolution.get((outputs, inputs, side, side), "weight")?;
        let kernels = channels_last(floats(&stored)?, inputs, side * side);
        let vector = |name| norm.get(outputs, name)?.to_vec1::<f32>();
        Ok(Self {
            shape,
            kernels,
            mean: vector("running_mean")?,
            deviation: vector("running_var")?.iter().map(|x| (x + 1e-5).sqrt()).collect(),
            scale: vector("weight")?,
            bias: vector("bias")?,
        })
    }

    pub fn apply(&self, input: &Maps, then: Then) -> Maps {
        let Shape { inputs, outputs, side, stride } = self.shape;
        let (width, height) = (input.width.div_ceil(stride), input.height.div_ceil(stride));
        let pixels = input.count() * height * width;
        let terms = side * side * inputs;
        let kernels = Matrix::new(&self.kernels, terms).transposed();
        let mut values = Vec::with_capacity(pixels * outputs);
        let mut patches = Vec::with_capacity(TILE.min(pixels) * terms);
        for first in (0..pixels).step_by(TILE) {
            let end = pixels.min(first + TILE);
            let patches = if side == 1 && stride == 1 {
                &input.values[first * inputs..end * inputs]
            } else {
                patches.clear();
                for pixel in first..end {
                    let (x, row) = (pixel % width, pixel / width);
                    self.append_patch(input, row / height, [x, row % height], &mut patches);
                }
                &patches
            };
            self.finish(&Matrix::new(patches, terms).times(kernels), then, &mut values);
        }
        Maps { values, width, height, channels: outputs }
    }

    /// Appends the values under the kernel for one pixel of the output, with zeros beyond the edges.
    fn append_patch(&self, input: &Maps, image: usize, [x, y]: [usize; 2], patches: &mut Vec<f32>) {
        let Shape { inputs, side, stride, .. } = self.shape;
        let (x, y, reach) = (x * stride, y * stride, side / 2);
        let (left, right) = (x.saturating_sub(reach), input.width.min(x + reach + 1));
        let (top, bottom) = (y.saturating_sub(reach), input.height.min(y + reach + 1));
        let (start, line) = (patches.len(), side * inputs);
        let mut to = start + (top + reach - y) * line + (left + reach - x) * inputs;
        let mut from = ((image * input.height + top) * input.width + left) * inputs;
        for _ in top..bottom {
            pad_to(to, patches);
            patches.extend_from_slice(&input.values[from..from + (right - left) * inputs]);
            (from, to) = (from + input.width * inputs, to + line);
        }
        pad_to(start + side * line, patches);
    }

    /// Normalises the sums, and appends them to `output`.
    fn finish(&self, sums: &[f32], then: Then, output: &mut Vec<f32>) {
        for sums in sums.chunks_exact(self.shape.outputs) {
            // Folding these four steps into the weights would change the bits.
            let standard = sums.iter().zip(&self.mean).zip(&self.deviation);
            let normal = (standard.zip(&self.scale).zip(&self.bias)).map(
                |((((x, mean), deviation), scale), bias)| (x - mean) / deviation * scale + bias,
            );
            match then {
                Then::Nothing => output.extend(normal),
                Then::Relu => output.extend(normal.map(|x| larger(0.0, x))),
                Then::AddAndRelu(other) => {
                    let pairs = normal.zip(&other.values[output.len()..]);
                    output.extend(pairs.map(|(x, other)| larger(0.0, x + other)));
                }
            }
        }
    }
}

/// Appends zeros up to this length. Most patches need none, so that is kept out of their loop.
fn pad_to(length: usize, values: &mut Vec<f32>) {
    #[inline(never)]
    fn pad(length: usize, values: &mut Vec<f32>) {
        values.resize(length, 0.0);
    }
    if values.len() < length {
        pad(length, values);
    }
}

/// Reorders kernels that have all places of one channel together.
fn channels_last(kernels: &[f32], channels: usize, places: usize) -> Cow<'_, [f32]> {
    if places == 1 {
        return kernels.into();
    }
    let mut reordered = Vec::with_capacity(kernels.len());
    for kernel in kernels.chunks_exact(channels * places) {
        for place in 0..places {
            reordered.extend(kernel.chunks_exact(places).map(|channel| channel[place]));
        }
    }
    reordered.into()
}

/// Takes the largest of each 3 x 3 pixels, at every second row and column.
pub fn max_pool(input: &Maps) -> Maps {
    let (width, height, n) = (input.width.div_ceil(2), input.height.div_ceil(2), input.channels);
    let around =
        |i: usize, length: usize| [(2 * i).saturating_sub(1), 2 * i, (2 * i + 1).min(length - 1)];
    let mut values = Vec::with_capacity(input.count() * height * width * n);
    let length = input.width * n;
    let mut merged = Vec::with_capacity(length);
    for image in input.values.chunks_exact(input.height * length) {
        for y in 0..height {
            merged.clear();
            append_largest(
                around(y, input.height).map(|y| &image[y * length..][..length]),
                &mut merged,
            );
            for x in 0..width {
                append_largest(around(x, input.width).map(|x| &merged[x * n..][..n]), &mut values);
            }
        }
    }
    Maps { values, width, height, channels: n }
}

fn append_largest([a, b, c]: [&[f32]; 3], result: &mut Vec<f32>) {
    result.extend(a.iter().zip(b).zip(c).map(|((&a, &b), &c)| larger(larger(a, b), c)));
}

/// Unlike `f32::max`, this is one instruction for four values.
fn larger(a: f32, b: f32) -> f32 {
    if a < b { b } else { a }
}
