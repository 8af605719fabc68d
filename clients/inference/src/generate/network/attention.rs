// SPDX-License-Identifier: Apache-2.0
//! Attention within one sequence, with the keys and values of its earlier tokens.

use anyhow::{Result, ensure};

use super::config::Config;
use crate::layers::matrix::Matrix;

/// Softmax adds up its terms in this many lanes.
pub const LANES: usize = 16;

/// The keys and values that the network remembers of a sequence.
pub struct Cache {
    /// For each layer, a row per token with its keys and then its values.
    layers: Vec<Vec<f32>>,
    row_size: usize,
    prompt_length: usize,
}

impl Cache {
    pub fn new(config: &Config, prompt_length: usize) -> Self {
        let layers = vec![Vec::new(); config.sizes.num_hidden_layers];
        Self { layers, row_size: 2 * config.key_size(), prompt_length }
    }

    pub fn bytes_per_token(config: &Config) -> u64 {
        config.sizes.num_hidden_layers as u64 * 2 * config.key_size() as u64 * 4
    }

    /// Returns the number of tokens that all layers have seen.
    pub fn length(&self) -> usize {
        self.layers.last().map_or(0, Vec::len) / self.row_size
    }

    pub fn capacity(&self) -> usize {
        self.layers.last().map_or(0, Vec::capacity) / self.row_size
    }

    /// Makes room for this many tokens in all, and checks that `spare_mb` remain for other things.
    pub fn reserve(&mut self, tokens: usize, spare_mb: usize) -> Result<()> {
        let count = tokens.saturating_mul(self.row_size);
        let mut spare = Vec::<u8>::new();
        ensure!(
            self.layers.iter_mut().all(|rows| rows.try_reserve_exact(count - rows.len()).is_ok())
                && spare.try_reserve_exact(spare_mb << 20).is_ok(),
            "too little memory for {tokens} tokens; raise --memory-mb"
        );
        std::hint::black_box(spare);
        Ok(())
    }

    /// Takes over the tokens of another cache. Their number must be a multiple of `LANES`, because
    /// only then do their bits not depend on the rest of the prompt.
    pub fn begin_with(&mut self, other: &Self) {
        for (rows, others) in self.layers.iter_mut().zip(&other.layers) {
            rows.extend_from_slice(others);
        }
    }

    /// Adds new tokens to a layer, and writes what their queries find to `output`.
    pub fn attend(
        &mut self,
        config: &Config,
        layer: usize,
        [queries, keys, values]: [&[f32]; 3],
        output: &mut [f32],
    ) {
        let (key_size, head_size) = (config.key_size(), config.head_size);
        let rows = &mut self.layers[layer];
        let known = rows.len() / self.row_size;
        for (keys, values) in keys.chunks_exact(key_size).zip(values.chunks_exact(key_size)) {
            rows.extend_from_slice(keys);
            rows.extend_from_slice(values);
        }
        let length = rows.len() / self.row_size;
        let remembered = Matrix::new(rows, self.row_size);

        // The rows of a product are the new tokens, or a single token's heads with the same keys.
        let heads = config.sizes.num_attention_heads;
        let (new, group) = (length - known, heads / config.key_heads);
        let (count, heads_at_once, stride) =
            if new == 1 { (group, group, head_size) } else { (new, 1, heads * head_size) };
        for head in (0..heads).step_by(heads_at_once) {
            let (row, column) = if new == 1 { (head, 0) } else { (0, head * head_size) };
            let queries =
                Matrix::new(queries, stride).part(row..row + count, column..column + head_size);
            let part = |offset: usize| {
                let start = offset + head / group * head_size;
                remembered.part(0..length, start..start + head_size)
            };
            let mut scores = queries.times(part(0).transposed());
            for (i, scores) in scores.chunks_exact_mut(length).enumerate() {
                let end = if new == 1 { length } else { known + i + 1 };
                let (visible, later) = scores.split_at_mut(end);
                let start = config.windows[layer].map_or(0, |window| end.saturating_sub(window));
                visible[..start].fill(f32::NEG_INFINITY);
                // candle's Llama adds up a row with the zeros for the rest of the prompt.
                let in_lanes = end.min(end.max(self.prompt_length) / LANES * LANES);
                softmax(visible, config.score_factor, in_lanes);
                later.fill(0.0);
            }
            let output = &mut output[head * head_size..];
            Matrix::new(&scores, length).times_into(part(key_size), output, stride);
        }
    }
}

/// Replaces `x` with `softmax(factor * x)`, with the bits of candle's softmax. That adds up the
/// first `in_lanes` terms in lanes, and then the others one by one.
pub fn softmax(values: &mut [f32], factor: f32, in_lanes: usize) {
    values.iter_mut().for_each(|x| *x *= factor);
    let largest = values.iter().fold(f32::NEG_INFINITY, |a, &b| if a < b { b } else { a });
    values.iter_mut().for_each(|x| *x = (*x - largest).exp());
    let mut lanes = [0.0; LANES];
    for chunk in values[..in_lanes].chunks(LANES) {
        lanes.iter_mut().zip(chunk).for_each(|(lane, x)| *lane += x);
    }
    let folded = (0..4).map(|i| (lanes[i] + lanes[i + 4]) + (lanes[i + 8] + lanes[i + 12]));
    let sum: f32 = folded.chain(values[in_lanes..].iter().copied()).sum();
    values.iter_mut().for_each(|x| *x /= sum);
}
