// SPDX-License-Identifier: Apache-2.0
//! Scaled dot-product attention. The host's product takes strides, so the heads are never copied
//! apart or together.

use std::ops::Range;

use candle_core::{D, Device, Result, Tensor, bail};

use super::matrix::{Matrix, with_values};
use super::softmax::softmax;

/// The number of queries whose scores are computed together, and then still are in the cache.
const BLOCK: usize = 256;

/// Each tensor has a row for each token, in which the heads lie side by side. The result has the
/// shape of the queries.
pub struct Attention<'a> {
    pub queries: &'a Tensor,
    pub keys: &'a Tensor,
    pub values: &'a Tensor,
    pub heads: usize,
}

/// Some rows of the queries, and the rows of the keys and values that they see.
type Span = (Range<usize>, Range<usize>);

impl Attention<'_> {
    /// Lets every query see every key.
    pub fn over_all(&self) -> Result<Tensor> {
        self.over([(0..rows_of(self.queries), 0..rows_of(self.keys))])
    }

    /// Lets each token see its own sequence. The rows hold sequences of these lengths.
    pub fn within(&self, lengths: &[usize]) -> Result<Tensor> {
        self.over(lengths.iter().scan(0, |end, length| {
            *end += length;
            Some((*end - length..*end, *end - length..*end))
        }))
    }

    /// Lets the queries of each span see its keys. Other queries get zeros.
    pub fn over(&self, spans: impl IntoIterator<Item = Span>) -> Result<Tensor> {
        let Self { queries, keys, values, heads } = *self;
        let size = queries.dim(D::Minus1)?;
        if size == 0 || !size.is_multiple_of(heads) {
            bail!("{heads} attention heads cannot share a hidden size of {size}");
        }
        if keys.dim(D::Minus1)? != size || keys.dims() != values.dims() {
            bail!("the queries, keys and values of an attention differ in size");
        }
        let output = with_values(queries, |queries| {
            with_values(keys, |keys| {
                with_values(values, |values| attend([queries, keys, values], size, heads, spans))
            })
        })???;
        Tensor::from_vec(output, queries.shape(), &Device::Cpu)
    }
}

fn rows_of(tensor: &Tensor) -> usize {
    tensor.dims().iter().rev().skip(1).product()
}

fn attend(
    inputs: [&[f32]; 3],
    size: usize,
    heads: usize,
    spans: impl IntoIterator<Item = Span>,
) -> Vec<f32> {
    let mut output = vec![0.0; inputs[0].len()];
    let [queries, keys, values] = inputs.map(|input| Matrix::new(input, size));
    let head_size = size / heads;
    let factor = (head_size as f32).sqrt().recip();
    for (asking, seen) in spans.into_iter().filter(|(_, seen)| !seen.is_empty()) {
        for column in (0..size).step_by(head_size) {
            let head = |matrix, rows| Matrix::part(matrix, rows, column..column + head_size);
            let (keys, values) = (head(keys, seen.clone()), head(values, seen.clone()));
            for row in asking.clone().step_by(BLOCK) {
                let queries = head(queries, row..asking.end.min(row + BLOCK));
                let mut scores = queries.times(keys.transposed());
                scores.chunks_exact_mut(seen.len()).for_each(|scores| softmax(scores, factor));
                let output = &mut output[row * size + column..];
                Matrix::new(&scores, seen.len()).times_into(values, output, size);
            }
        }
    }
    output
}
