// SPDX-License-Identifier: Apache-2.0
//! The network of a model for texts, on either engine.

use anyhow::{Context, Result, anyhow, ensure};
use candle_core::Tensor;

use super::encoder::Encoder;
use super::encoder::config::{Config, Family, padding_before_positions};
use super::exported::{Exported, Wish};
use super::tokenizer::Encoded;
use crate::job::{Items, Job, Worker};
use crate::model::Engine;
use crate::model::settings::{Settings, Unknown};
use crate::model::weights::{MISMATCH, Weights};
use crate::onnx::Graph;

/// The number of tokens that are computed together. The host rearranges a layer's weights once for
/// up to this many rows, so more would only fill the caches.
const GROUP_TOKENS: usize = 768;

/// The memory for the largest tokenizers, and for a batch's inputs and outputs.
const BASIC_MB: u64 = 270;

/// The layers that follow the final states. A head has a number of classes.
#[derive(Clone, Copy, PartialEq)]
pub enum Head {
    None,
    Text(usize),
    Tokens(usize),
}

impl Head {
    /// Returns Optimum's name for what the model does.
    pub fn task(self) -> &'static str {
        match self {
            Self::None => "feature-extraction",
            Self::Text(_) => "text-classification",
            Self::Tokens(_) => "token-classification",
        }
    }
}

/// A network whose settings are accepted, and which is not loaded yet.
pub struct Blueprint {
    source: Source,
    /// The most tokens for which the model has positions.
    pub max_length: usize,
}

enum Source {
    Candle(Weights, Config, Head),
    Onnx(Graph, Wish, usize),
}

impl Blueprint {
    pub fn read(settings: &Settings, head: Head, prefers_pooled: bool) -> Result<Self> {
        // The commands that these concern read them.
        let of_heads =
            ["id2label", "num_labels", "problem_type", "sbert_ce_*", "sentence_transformers"];
        settings.harmless("", &of_heads);
        let family = Family::of(settings);
        let engine = Engine::choose(settings, family.is_some(), head.task())?;
        let loaded_mb = engine.footprint().loaded_mb;
        let source = match engine {
            Engine::Candle(weights) => {
                let family = family.expect("candle was chosen for it");
                Source::Candle(weights, Config::read(settings, family)?, head)
            }
            Engine::Onnx(graph) => {
                // The graph has all settings of the network built in.
                settings.harmless("", &["*"]);
                // It keeps up to three matrices of scores for each head at a time.
                let heads =
                    ["/num_attention_heads", "/n_heads"].map(|name| settings.peek(name).as_u64());
                let score_bytes =
                    3 * 4 * heads[0].or(heads[1]).unwrap_or(16).clamp(1, 1 << 10) as usize;
                let most_tokens = ((loaded_mb.max(64) << 20) / score_bytes as u64).isqrt() as usize;
                let wish = Wish { head, prefers_pooled, most_tokens };
                wish.output_of(&graph)?;
                Source::Onnx(graph, wish, score_bytes)
            }
        };
        // Some architectures have no table of positions, and write a negative number.
        let positions = settings.peek("/max_position_embeddings").as_u64();
        let unused = padding_before_positions(settings)?.map_or(0, |id| u64::from(id) + 1);
        let max_length = positions.unwrap_or(u64::MAX).saturating_sub(unused).min(1 << 16) as usize;
        Ok(Self { source, max_length })
    }

    /// Returns the job whose worker `start` makes, for texts of up to `limit` tokens.
    pub fn job(self, limit: usize, start: impl FnOnce(Network) -> Result<Worker> + 'static) -> Job {
        let (weights, bytes, is_old) = match &self.source {
            Source::Candle(weights, config, head) => {
                let token_bytes = 4 * (config.wide_size as u64 + 8 * config.size as u64);
                let is_old = config.family == Family::Bert && *head == Head::None;
                (weights.footprint(), token_bytes * limit.max(GROUP_TOKENS) as u64, is_old)
            }
            Source::Onnx(graph, wish, score_bytes) => {
                let tokens = limit.min(wish.most_tokens) as u64;
                (graph.footprint(), *score_bytes as u64 * tokens * tokens, false)
            }
        };
        Job {
            weights,
            working_mb: BASIC_MB + (bytes >> 20),
            items: Items::Texts,
            per_task: 128,
            unknown_settings: if is_old { Unknown::Warn } else { Unknown::Refuse },
            load: Box::new(move || start(self.load()?)),
        }
    }

    fn load(self) -> Result<Network> {
        Ok(match self.source {
            Source::Candle(weights, config, head) => {
                Network::Candle(Encoder::load(&weights.load()?, &config, head).context(MISMATCH)?)
            }
            Source::Onnx(graph, wish, _) => Network::Onnx(Exported::load(&graph, wish)?),
        })
    }
}

pub enum Network {
    Candle(Encoder),
    Onnx(Exported),
}

impl Network {
    /// Returns whether the network has pooled the states of a text's tokens already.
    pub fn is_pooled(&self) -> bool {
        matches!(self, Self::Onnx(graph) if graph.is_pooled())
    }

    /// Computes a matrix for each text, with a row for each token or with one for the whole text,
    /// and returns what `finish` makes of it. Only one group's matrices exist at a time.
    pub fn run<T>(
        &self,
        texts: Vec<Result<Encoded>>,
        finish: impl Fn(&Encoded, Tensor) -> Result<T>,
    ) -> Vec<Result<T>> {
        let (mut results, mut waiting) = (Vec::new(), Vec::new());
        for (number, text) in texts.into_iter().enumerate() {
            match text {
                Ok(text) if text.ids.is_empty() => {
                    results.push((number, Err(anyhow!("the text has no tokens"))))
                }
                Ok(text) => waiting.push((number, text)),
                Err(error) => results.push((number, Err(error))),
            }
        }
        waiting.sort_by_key(|(_, text)| text.ids.len());
        let mut rest = &waiting[..];
        while let Some((_, first)) = rest.first() {
            let mut tokens = 0;
            let group = rest.iter().map(|(_, text)| text).take_while(|text| {
                tokens += text.ids.len();
                tokens <= GROUP_TOKENS && self.can_stack(first, text)
            });
            let group = rest.split_off(..group.count().max(1)).expect("the group is part of it");
            let matrices = self.run_group(&group.iter().map(|(_, text)| text).collect::<Vec<_>>());
            for ((number, text), matrix) in group.iter().zip(matrices) {
                results.push((*number, matrix.and_then(|matrix| finish(text, matrix))));
            }
        }
        results.sort_by_key(|(number, _)| *number);
        results.into_iter().map(|(_, result)| result).collect()
    }

    fn can_stack(&self, first: &Encoded, second: &Encoded) -> bool {
        match self {
            Self::Candle(_) => true,
            Self::Onnx(graph) => graph.can_stack(first, second),
        }
    }

    fn run_group(&self, texts: &[&Encoded]) -> Vec<Result<Tensor>> {
        let matrices = match self {
            Self::Candle(encoder) => encoder.run(texts).map_err(Into::into),
            Self::Onnx(graph) => graph.run(texts),
        };
        match matrices {
            Ok(matrices) => matrices.into_iter().map(Ok).collect(),
            Err(error) if texts.len() == 1 => vec![Err(error)],
            // Only the text that is at fault may fail.
            Err(_) => texts.iter().flat_map(|&text| self.run_group(&[text])).collect(),
        }
    }
}

/// Fails if the model was saved with another head than the one whose name ends in `wanted`.
pub fn check_head(settings: &Settings, command: &str, wanted: &str) -> Result<()> {
    let found = settings.peek("/architectures/0").as_str().unwrap_or(wanted);
    ensure!(
        found.ends_with(wanted),
        "unsupported model: it is a {found}, but {command} needs a model whose class ends in {wanted}"
    );
    Ok(())
}
