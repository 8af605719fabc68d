// SPDX-License-Identifier: Apache-2.0
//! BERT and its kin. The tokens of many texts are stacked without padding, so that the products are
//! large, and only attention keeps the texts apart. candle's own versions pad, mask and copy.

pub mod config;
mod layer;

use std::ops::Range;

use candle_core::{Device, Result, Tensor, bail};
use candle_nn::VarBuilder;

use self::config::{Config, Family};
use self::layer::Layer;
use super::network::Head;
use super::tokenizer::Encoded;
use crate::layers::{Activation, LayerNorm, Linear};

pub struct Encoder {
    embeddings: Embeddings,
    layers: Vec<Layer>,
    head: Head,
    /// The layers of the head, which follow the final states.
    head_layers: Vec<(Linear, Activation)>,
}

impl Encoder {
    pub fn load(all: &VarBuilder, config: &Config, head: Head) -> Result<Self> {
        // A model that was saved with the head for a task has a prefix.
        let prefixed = all.pp(match config.family {
            Family::Bert => "bert",
            Family::Distilbert => "distilbert",
            Family::Electra => "electra",
            Family::Roberta => "roberta",
        });
        let has_prefix = prefixed.contains_tensor("embeddings.word_embeddings.weight");
        let body = if has_prefix { &prefixed } else { all };
        let layer = |outputs, weights, activation| {
            Linear::load(config.size, outputs, weights).map(|layer| (layer, activation))
        };
        let head_layers = match head {
            Head::None => vec![],
            Head::Tokens(classes) => {
                vec![layer(classes, all.pp("classifier"), Activation::Identity)?]
            }
            Head::Text(classes) => {
                let (first, activation, last) = match config.family {
                    Family::Bert => (body.pp("pooler.dense"), Activation::Tanh, "classifier"),
                    Family::Distilbert => {
                        (all.pp("pre_classifier"), Activation::Relu, "classifier")
                    }
                    Family::Electra => {
                        (all.pp("classifier.dense"), Activation::Gelu, "classifier.out_proj")
                    }
                    Family::Roberta => {
                        (all.pp("classifier.dense"), Activation::Tanh, "classifier.out_proj")
                    }
                };
                vec![
                    layer(config.size, first, activation)?,
                    layer(classes, all.pp(last), Activation::Identity)?,
                ]
            }
        };
        Ok(Self {
            embeddings: Embeddings::load(body, config)?,
            layers: (0..config.layers)
                .map(|i| Layer::load(body, config, i))
                .collect::<Result<_>>()?,
            head,
            head_layers,
        })
    }

    /// Returns a matrix for each text, with a row for each token or with one for the whole text.
    pub fn run(&self, texts: &[&Encoded]) -> Result<Vec<Tensor>> {
        let mut rows: Vec<Range<usize>> = Vec::new();
        for text in texts {
            let start = rows.last().map_or(0, |last| last.end);
            rows.push(start..start + text.ids.len());
        }
        let mut states = self.embeddings.of(texts)?;
        // A head for the whole text reads only the first token, so the last layer skips the others.
        let wants_first = matches!(self.head, Head::Text(_));
        let (whole, last) =
            self.layers.split_at(self.layers.len().saturating_sub(wants_first.into()));
        for layer in whole {
            states = layer.forward(&states, &states, rows.iter().cloned().zip(rows.clone()))?;
        }
        if wants_first {
            let firsts = rows_at(&states, rows.iter().map(|rows| rows.start as u32))?;
            let all_rows =
                std::mem::replace(&mut rows, (0..texts.len()).map(|i| i..i + 1).collect());
            states = match last.first() {
                Some(layer) => {
                    layer.forward(&firsts, &states, rows.iter().cloned().zip(all_rows))?
                }
                None => firsts,
            };
        }
        for (layer, activation) in &self.head_layers {
            states = layer.activated(&states, *activation)?;
        }
        rows.iter().map(|rows| states.narrow(0, rows.start, rows.len())).collect()
    }
}

struct Embeddings {
    words: Tensor,
    positions: Tensor,
    types: Option<Tensor>,
    padding: Option<u32>,
    norm: LayerNorm,
    projection: Option<Linear>,
}

impl Embeddings {
    fn load(body: &VarBuilder, config: &Config) -> Result<Self> {
        let (weights, size) = (body.pp("embeddings"), config.embedding_size);
        let table = |name: &str, rows| weights.pp(name).get((rows, size), "weight");
        let has_types = config.family != Family::Distilbert;
        let projection = || Linear::load(size, config.size, body.pp("embeddings_project"));
        Ok(Self {
            words: table("word_embeddings", config.words)?,
            positions: table("position_embeddings", config.positions)?,
            types: has_types.then(|| table("token_type_embeddings", config.types)).transpose()?,
            padding: config.padding,
            norm: LayerNorm::load(size, config.epsilon, weights.pp("LayerNorm"))?,
            projection: (size != config.size).then(projection).transpose()?,
        })
    }

    fn of(&self, texts: &[&Encoded]) -> Result<Tensor> {
        let ids = || texts.iter().flat_map(|text| text.ids.iter().copied());
        let words = self.words.dim(0)?;
        if let Some(id) = ids().find(|&id| id as usize >= words) {
            bail!("the text has the token {id}, but the model knows only {words} tokens");
        }
        let positions = texts.iter().flat_map(|text| self.positions_of(&text.ids));
        let mut sum = rows_at(&self.positions, positions)?;
        if let Some(types) = &self.types {
            sum =
                (sum + rows_at(types, texts.iter().flat_map(|text| text.types.iter().copied()))?)?;
        }
        let states = (rows_at(&self.words, ids())? + sum)?.apply(&self.norm)?;
        self.projection.iter().try_fold(states, |states, layer| states.apply(layer))
    }

    fn positions_of<'a>(&self, ids: &'a [u32]) -> impl Iterator<Item = u32> + use<'a> {
        let padding = self.padding;
        // RoBERTa does not count a padding token, even if it is written in the text.
        ids.iter().scan(padding.map_or(0, |id| id + 1), move |next, &id| {
            if padding == Some(id) {
                return Some(id);
            }
            *next += 1;
            Some(*next - 1)
        })
    }
}

fn rows_at(table: &Tensor, rows: impl Iterator<Item = u32>) -> Result<Tensor> {
    table.index_select(&Tensor::from_iter(rows, &Device::Cpu)?, 0)
}
