// SPDX-License-Identifier: Apache-2.0
//! BERT for a single text, put together from candle's layers. candle's own version masks and copies
//! for the sake of batches, and its softmax cannot be vectorised, which together cost a quarter of
//! the time.

use candle_core::{Device, IndexOp, Module, Result, Tensor, bail};
use candle_nn::{Activation, LayerNorm, Linear, VarBuilder, layer_norm, linear};
use serde::Deserialize;

use crate::softmax::ScaledSoftmax;

#[derive(Deserialize)]
pub struct Config {
    vocab_size: usize,
    type_vocab_size: usize,
    pub max_position_embeddings: usize,
    hidden_size: usize,
    intermediate_size: usize,
    num_hidden_layers: usize,
    num_attention_heads: usize,
    hidden_act: Activation,
    layer_norm_eps: f64,
}

pub struct Bert {
    words: Tensor,
    /// The embedding of each position, plus that of the first token type.
    positions: Tensor,
    norm: LayerNorm,
    layers: Vec<Layer>,
}

impl Bert {
    pub fn load(weights: VarBuilder, config: &Config) -> Result<Self> {
        let (size, heads) = (config.hidden_size, config.num_attention_heads);
        if size == 0 || !size.is_multiple_of(heads) {
            bail!("{heads} attention heads cannot share a hidden size of {size}");
        }
        // A model that was saved with the head for a task has a prefix.
        let has_prefix = weights.contains_tensor("bert.embeddings.word_embeddings.weight");
        let weights = if has_prefix { weights.pp("bert") } else { weights };
        let embeddings = weights.pp("embeddings");
        let table = |name: &str, rows| embeddings.pp(name).get((rows, size), "weight");
        let types = table("token_type_embeddings", config.type_vocab_size)?;
        let positions = table("position_embeddings", config.max_position_embeddings)?;
        let layer = |number| Layer::load(weights.pp("encoder.layer").pp(number), config);
        Ok(Self {
            words: table("word_embeddings", config.vocab_size)?,
            positions: positions.broadcast_add(&types.i(0)?)?,
            norm: layer_norm(size, config.layer_norm_eps, embeddings.pp("LayerNorm"))?,
            layers: (0..config.num_hidden_layers).map(layer).collect::<Result<_>>()?,
        })
    }

    /// Returns the final states, with one row for each token.
    pub fn states(&self, tokens: &[u32]) -> Result<Tensor> {
        let words = self.words.embedding(&Tensor::new(tokens, &Device::Cpu)?)?;
        let input = self.norm.forward(&(words + self.positions.i(..tokens.len())?)?)?;
        self.layers.iter().try_fold(input, |states, layer| layer.forward(&states))
    }
}

struct Layer {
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
    fn load(weights: VarBuilder, config: &Config) -> Result<Self> {
        let (size, wide) = (config.hidden_size, config.intermediate_size);
        let square = |name| linear(size, size, weights.pp(name));
        let norm = |name| layer_norm(size, config.layer_norm_eps, weights.pp(name));
        Ok(Self {
            heads: config.num_attention_heads,
            query: square("attention.self.query")?,
            key: square("attention.self.key")?,
            value: square("attention.self.value")?,
            attention_output: square("attention.output.dense")?,
            attention_norm: norm("attention.output.LayerNorm")?,
            intermediate: linear(size, wide, weights.pp("intermediate.dense"))?,
            activation: config.hidden_act,
            output: linear(wide, size, weights.pp("output.dense"))?,
            output_norm: norm("output.LayerNorm")?,
        })
    }

    fn attend(&self, states: &Tensor) -> Result<Tensor> {
        let (tokens, size) = states.dims2()?;
        let head_size = size / self.heads;
        // The host's product takes strides, so the heads need not be copied apart.
        let by_head = |projection| {
            states.apply(projection)?.reshape((tokens, self.heads, head_size))?.transpose(0, 1)
        };
        let scores = by_head(&self.query)?.matmul(&by_head(&self.key)?.t()?)?;
        scores.inplace_op1(&ScaledSoftmax { factor: (head_size as f32).sqrt().recip() })?;
        scores.matmul(&by_head(&self.value)?)?.transpose(0, 1)?.reshape((tokens, size))
    }
}

impl Module for Layer {
    fn forward(&self, states: &Tensor) -> Result<Tensor> {
        let attended = self.attend(states)?.apply(&self.attention_output)?;
        let states = (attended + states)?.apply(&self.attention_norm)?;
        let wide = states.apply(&self.intermediate)?.apply(&self.activation)?;
        (wide.apply(&self.output)? + states)?.apply(&self.output_norm)
    }
}
