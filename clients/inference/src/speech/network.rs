// SPDX-License-Identifier: Apache-2.0
//! Whisper's encoder and decoder. candle's own would compute all earlier tokens again for each new
//! one, and hold all scores of an attention at once.

use anyhow::{Result, ensure};
use candle_core::{Device, Module, Tensor};
use candle_nn::VarBuilder;
use candle_nn::kv_cache::KvCache;

use super::config::Config;
use crate::layers::matrix::with_values;
use crate::layers::softmax::reduce;
use crate::layers::{Activation, Attention, LayerNorm, Linear};
use crate::model::weights::OVERFLOW;

const EPSILON: f64 = 1e-5;

/// The number of rows that a convolution sees at once.
const KERNEL: usize = 3;

pub struct Network {
    pub encoder: Encoder,
    pub decoder: Decoder,
}

impl Network {
    pub fn load(config: &Config, all: &VarBuilder) -> Result<Self> {
        // A model that was saved without its head has no prefix.
        let is_bare = all.contains_tensor("encoder.conv1.weight");
        let weights = if is_bare { all.clone() } else { all.pp("model") };
        let own_head = !config.tie_word_embeddings || all.contains_tensor("proj_out.weight");
        let head = if own_head { all.pp("proj_out") } else { weights.pp("decoder.embed_tokens") };
        Ok(Self {
            encoder: Encoder::load(config, &weights.pp("encoder"))?,
            decoder: Decoder::load(config, &weights.pp("decoder"), head)?,
        })
    }
}

pub struct Encoder {
    bands: usize,
    convolutions: [Linear; 2],
    positions: Tensor,
    layers: Vec<(AttentionBlock, FeedForward)>,
    norm: LayerNorm,
}

impl Encoder {
    fn load(config: &Config, weights: &VarBuilder) -> Result<Self> {
        let size = config.d_model;
        let convolution = |name: &str, inputs: usize| -> Result<_> {
            let weight = weights.pp(name).get((size, inputs, KERNEL), "weight")?;
            Ok(Linear::new(weight.flatten_from(1)?, Some(weights.pp(name).get(size, "bias")?))?)
        };
        let layer = |index: usize| {
            let weights = weights.pp("layers").pp(index);
            Ok((
                AttentionBlock::load(size, config.encoder_attention_heads, &weights, "self_attn")?,
                FeedForward::load(config, config.encoder_ffn_dim, &weights)?,
            ))
        };
        Ok(Self {
            bands: config.num_mel_bins,
            convolutions: [convolution("conv1", config.num_mel_bins)?, convolution("conv2", size)?],
            positions: weights
                .get((config.max_source_positions, size), "embed_positions.weight")?,
            layers: (0..config.encoder_layers).map(layer).collect::<Result<_>>()?,
            norm: LayerNorm::load(size, EPSILON, weights.pp("layer_norm"))?,
        })
    }

    /// Returns a row for every two frames of a window.
    pub fn encode(&self, features: Vec<f32>) -> Result<Tensor> {
        let mut rows = Tensor::from_vec(features, ((), self.bands), &Device::Cpu)?;
        for (convolution, stride) in self.convolutions.iter().zip([1, 2]) {
            rows = convolution.activated(&neighbourhoods(&rows, stride)?, Activation::Gelu)?;
        }
        rows = (rows + &self.positions)?;
        for (attention, feed_forward) in &self.layers {
            rows = feed_forward.add_to(&attention.add_to(&rows, None)?)?;
        }
        Ok(self.norm.forward(&rows)?)
    }
}

/// Interleaves every `stride`th row with those before and after it, so that a convolution becomes
/// a linear layer.
fn neighbourhoods(rows: &Tensor, stride: usize) -> Result<Tensor> {
    let (count, size) = rows.dims2()?;
    let zeros = vec![0.0; size];
    let mut cells: Vec<[f32; KERNEL]> = Vec::with_capacity(count / stride * size);
    with_values(rows, |values| {
        let row = |index: usize| values.chunks_exact(size).nth(index).unwrap_or(&zeros);
        for index in (0..count).step_by(stride) {
            let before = index.checked_sub(1).map_or(&zeros[..], row);
            let columns = before.iter().zip(row(index)).zip(row(index + 1));
            cells.extend(columns.map(|((&a, &b), &c)| [a, b, c]));
        }
    })?;
    Ok(Tensor::from_vec(cells.into_flattened(), ((), size * KERNEL), &Device::Cpu)?)
}

pub struct Decoder {
    tokens: Tensor,
    positions: Tensor,
    layers: Vec<DecoderLayer>,
    norm: LayerNorm,
    head: Linear,
}

struct DecoderLayer {
    to_text: AttentionBlock,
    to_audio: AttentionBlock,
    feed_forward: FeedForward,
}

impl Decoder {
    fn load(config: &Config, weights: &VarBuilder, head: VarBuilder) -> Result<Self> {
        let (size, heads) = (config.d_model, config.decoder_attention_heads);
        let layer = |index: usize| {
            let weights = weights.pp("layers").pp(index);
            Ok(DecoderLayer {
                to_text: AttentionBlock::load(size, heads, &weights, "self_attn")?,
                to_audio: AttentionBlock::load(size, heads, &weights, "encoder_attn")?,
                feed_forward: FeedForward::load(config, config.decoder_ffn_dim, &weights)?,
            })
        };
        Ok(Self {
            tokens: weights.get((config.vocab_size, size), "embed_tokens.weight")?,
            positions: weights
                .get((config.max_target_positions, size), "embed_positions.weight")?,
            layers: (0..config.decoder_layers).map(layer).collect::<Result<_>>()?,
            norm: LayerNorm::load(size, EPSILON, weights.pp("layer_norm"))?,
            head: Linear::load_without_bias(size, config.vocab_size, head)?,
        })
    }

    /// Begins the text of a window that the encoder has seen.
    pub fn begin(&self, encoded: &Tensor) -> Result<Decoding<'_>> {
        let capacity = self.positions.dim(0)?;
        let audio = self.layers.iter().map(|layer| layer.to_audio.memorize(encoded));
        Ok(Decoding {
            decoder: self,
            audio: audio.collect::<Result<_>>()?,
            text: self.layers.iter().map(|_| KvCache::new(0, capacity)).collect(),
            length: 0,
        })
    }
}

/// The keys and values of each layer, for one window and for the tokens so far.
pub struct Decoding<'a> {
    decoder: &'a Decoder,
    audio: Vec<Memory>,
    text: Vec<KvCache>,
    length: usize,
}

impl Decoding<'_> {
    /// Returns the score of each token that could follow `tokens`, which must continue those of
    /// the previous call.
    pub fn scores_after(&mut self, tokens: &[u32]) -> Result<Vec<f32>> {
        let (&last, earlier) = tokens[self.length..].split_last().expect("there is a new token");
        for &token in earlier {
            self.take(token)?;
        }
        let row = self.decoder.norm.forward(&self.take(last)?)?;
        let scores = self.decoder.head.forward(&row)?.flatten_all()?.to_vec1()?;
        ensure!(reduce(&scores, 0.0, |a, b| a + b).is_finite(), OVERFLOW);
        Ok(scores)
    }

    fn take(&mut self, token: u32) -> Result<Tensor> {
        let Decoder { tokens, positions, layers, .. } = self.decoder;
        let mut row =
            (tokens.narrow(0, token as usize, 1)? + positions.narrow(0, self.length, 1)?)?;
        for ((layer, text), audio) in layers.iter().zip(&mut self.text).zip(&self.audio) {
            row = layer.to_text.add_to(&row, Some(text))?;
            row = layer.to_audio.add_from(audio, &row)?;
            row = layer.feed_forward.add_to(&row)?;
        }
        self.length += 1;
        Ok(row)
    }
}

struct AttentionBlock {
    heads: usize,
    norm: LayerNorm,
    queries: Linear,
    keys: Linear,
    values: Linear,
    output: Linear,
}

/// The keys and values of a window. Every token reads all of them, so they are stored in the order
/// of reading: all rows of one head before those of the next.
struct Memory {
    keys: Tensor,
    values: Tensor,
}

impl AttentionBlock {
    fn load(size: usize, heads: usize, layer: &VarBuilder, name: &str) -> Result<Self> {
        let weights = layer.pp(name);
        Ok(Self {
            heads,
            norm: LayerNorm::load(size, EPSILON, layer.pp(format!("{name}_layer_norm")))?,
            queries: Linear::load(size, size, weights.pp("q_proj"))?,
            keys: Linear::load_without_bias(size, size, weights.pp("k_proj"))?,
            values: Linear::load(size, size, weights.pp("v_proj"))?,
            output: Linear::load(size, size, weights.pp("out_proj"))?,
        })
    }

    /// Lets the rows see each other, and the earlier ones in `cache`, to which they are added.
    fn add_to(&self, rows: &Tensor, cache: Option<&mut KvCache>) -> Result<Tensor> {
        let normal = self.norm.forward(rows)?;
        let queries = self.queries.forward(&normal)?;
        let (mut keys, mut values) = (self.keys.forward(&normal)?, self.values.forward(&normal)?);
        if let Some(cache) = cache {
            (keys, values) = cache.append(&keys, &values)?;
        }
        let attention =
            Attention { queries: &queries, keys: &keys, values: &values, heads: self.heads };
        Ok(self.output.added_to(&attention.over_all()?, rows)?)
    }

    fn memorize(&self, encoded: &Tensor) -> Result<Memory> {
        let by_head = |layer: &Linear| {
            let heads = layer.forward(encoded)?.reshape((encoded.dim(0)?, self.heads, ()))?;
            heads.transpose(0, 1)?.flatten_to(1)
        };
        Ok(Memory { keys: by_head(&self.keys)?, values: by_head(&self.values)? })
    }

    /// Lets one row see a window.
    fn add_from(&self, Memory { keys, values }: &Memory, row: &Tensor) -> Result<Tensor> {
        let queries = self.queries.forward(&self.norm.forward(row)?)?.reshape((self.heads, ()))?;
        let length = keys.dim(0)? / self.heads;
        let spans =
            (0..self.heads).map(|head| (head..head + 1, head * length..(head + 1) * length));
        let seen = Attention { queries: &queries, keys, values, heads: 1 }.over(spans)?;
        Ok(self.output.added_to(&seen.reshape(row.shape())?, row)?)
    }
}

struct FeedForward {
    norm: LayerNorm,
    up: Linear,
    activation: Activation,
    down: Linear,
}

impl FeedForward {
    fn load(config: &Config, inner_size: usize, layer: &VarBuilder) -> Result<Self> {
        Ok(Self {
            norm: LayerNorm::load(config.d_model, EPSILON, layer.pp("final_layer_norm"))?,
            up: Linear::load(config.d_model, inner_size, layer.pp("fc1"))?,
            activation: config.activation_function,
            down: Linear::load(inner_size, config.d_model, layer.pp("fc2"))?,
        })
    }

    fn add_to(&self, rows: &Tensor) -> Result<Tensor> {
        let inner = self.up.activated(&self.norm.forward(rows)?, self.activation)?;
        Ok(self.down.added_to(&inner, rows)?)
    }
}
