// SPDX-License-Identifier: Apache-2.0
//! One layer of the encoder.

use std::ops::Range;

use candle_core::{Result, Tensor};
use candle_nn::VarBuilder;

use super::config::{Config, Family};
use crate::layers::{Activation, Attention, LayerNorm, Linear};

pub struct Layer {
    heads: usize,
    query: Linear,
    key: Linear,
    value: Linear,
    attention_output: Linear,
    attention_norm: LayerNorm,
    intermediate: Linear,
    activation: Activation,
    output: Linear,
    output_norm: LayerNorm,
}

impl Layer {
    pub fn load(weights: &VarBuilder, config: &Config, number: usize) -> Result<Self> {
        let is_distilled = config.family == Family::Distilbert;
        let weights =
            weights.pp(if is_distilled { "transformer" } else { "encoder" }).pp("layer").pp(number);
        let part = |name, distilled| weights.pp(if is_distilled { distilled } else { name });
        let (size, wide) = (config.size, config.wide_size);
        let square = |part| Linear::load(size, size, part);
        let norm = |part| LayerNorm::load(size, config.epsilon, part);
        Ok(Self {
            heads: config.heads,
            query: square(part("attention.self.query", "attention.q_lin"))?,
            key: square(part("attention.self.key", "attention.k_lin"))?,
            value: square(part("attention.self.value", "attention.v_lin"))?,
            attention_output: square(part("attention.output.dense", "attention.out_lin"))?,
            attention_norm: norm(part("attention.output.LayerNorm", "sa_layer_norm"))?,
            intermediate: Linear::load(size, wide, part("intermediate.dense", "ffn.lin1"))?,
            activation: config.activation,
            output: Linear::load(wide, size, part("output.dense", "ffn.lin2"))?,
            output_norm: norm(part("output.LayerNorm", "output_layer_norm"))?,
        })
    }

    /// Returns the next states of the rows `wanted`. Each span has some of those, and the rows of
    /// `states` that belong to the same text.
    pub fn forward(
        &self,
        wanted: &Tensor,
        states: &Tensor,
        spans: impl Iterator<Item = (Range<usize>, Range<usize>)>,
    ) -> Result<Tensor> {
        let attended = Attention {
            queries: &wanted.apply(&self.query)?,
            keys: &states.apply(&self.key)?,
            values: &states.apply(&self.value)?,
            heads: self.heads,
        }
        .over(spans)?;
        let states =
            self.attention_output.added_to(&attended, wanted)?.apply(&self.attention_norm)?;
        let wide = self.intermediate.activated(&states, self.activation)?;
        self.output.added_to(&wide, &states)?.apply(&self.output_norm)
    }
}
