// SPDX-License-Identifier: Apache-2.0
//! A decoder like Llama that advances many sequences at once. Their tokens are stacked as rows, so
//! that each weight is read once for all of them. Every sequence gets the bits that candle's own
//! Llama gives it alone, on which the texts of earlier releases depend.

mod attention;
mod config;
mod rotation;

use candle_core::{Device, Module, Result, Tensor};
use candle_nn::{RmsNorm, VarBuilder};

pub use self::attention::{Cache, LANES, softmax};
pub use self::config::{Config, Family};
use self::rotation::Turn;
use crate::layers::{Activation, Linear};

/// The next tokens of one sequence.
pub struct Step<'a> {
    pub tokens: &'a [u32],
    pub cache: &'a mut Cache,
    pub wants_scores: bool,
}

pub struct Network {
    pub config: Config,
    embeddings: Tensor,
    layers: Vec<Layer>,
    norm: RmsNorm,
    head: Linear,
}

struct Layer {
    before_attention: RmsNorm,
    query: Linear,
    key: Linear,
    value: Linear,
    query_norm: Option<RmsNorm>,
    key_norm: Option<RmsNorm>,
    output: Linear,
    after_attention: Option<RmsNorm>,
    before_mlp: RmsNorm,
    gate: Linear,
    up: Linear,
    down: Linear,
    after_mlp: Option<RmsNorm>,
}

impl Network {
    pub fn load(config: Config, weights: &VarBuilder) -> Result<Self> {
        let shape = (config.sizes.vocab_size, config.sizes.hidden_size);
        let embeddings = weights.get(shape, "model.embed_tokens.weight")?;
        // transformers does not tie weights that the file has separately.
        let head = match config.ties_embeddings && !weights.contains_tensor("lm_head.weight") {
            true => embeddings.clone(),
            false => weights.get(shape, "lm_head.weight")?,
        };
        let layers = (0..config.sizes.num_hidden_layers)
            .map(|i| Layer::load(&config, &weights.pp(format!("model.layers.{i}"))))
            .collect::<Result<_>>()?;
        let norm = load_norm(&config, shape.1, &weights.pp("model.norm"))?;
        Ok(Self { config, embeddings, layers, norm, head: Linear::new(head, None)? })
    }

    /// Returns a row with the next token's scores for each step that wants them, if any does.
    pub fn advance(&self, steps: &mut [Step]) -> Result<Option<Tensor>> {
        let config = &self.config;
        let (mut tokens, mut positions, mut last_rows) = (Vec::new(), Vec::new(), Vec::new());
        for step in steps.iter() {
            tokens.extend_from_slice(step.tokens);
            positions.extend((step.cache.length()..).take(step.tokens.len()));
            last_rows.extend(step.wants_scores.then_some(tokens.len() as u32 - 1));
        }
        let mut turns = [None, None];
        let mut states = self.embeddings.embedding(&Tensor::new(tokens, &Device::Cpu)?)?;
        if config.family == Family::Gemma3 {
            states = (states * (config.sizes.hidden_size as f64).sqrt())?;
        }
        for (index, layer) in self.layers.iter().enumerate() {
            let kind = usize::from(config.windows[index].is_some());
            let turns: &Vec<_> = turns[kind].get_or_insert_with(|| {
                positions.iter().map(|&position| config.rotations[kind].at(position)).collect()
            });
            states = layer.attend(config, index, &states, turns, steps)?;
            states = layer.transform(config, &states)?;
        }
        if last_rows.is_empty() {
            return Ok(None);
        }
        let last = states.embedding(&Tensor::new(last_rows, &Device::Cpu)?)?;
        self.head.forward(&self.norm.forward(&last)?).map(Some)
    }
}

impl Layer {
    fn load(config: &Config, weights: &VarBuilder) -> Result<Self> {
        let (size, inner_size) = (config.sizes.hidden_size, config.sizes.intermediate_size);
        let query_size = config.sizes.num_attention_heads * config.head_size;
        let is_gemma = config.family == Family::Gemma3;
        let plain =
            |inputs, outputs, name| Linear::load_without_bias(inputs, outputs, weights.pp(name));
        let projection = |outputs, name| match config.family {
            Family::Qwen2 => Linear::load(size, outputs, weights.pp(name)),
            _ => plain(size, outputs, name),
        };
        let norm = |size, name| load_norm(config, size, &weights.pp(name));
        let has_head_norms = is_gemma || config.family == Family::Qwen3;
        let head_norm = |name| has_head_norms.then(|| norm(config.head_size, name)).transpose();
        let gemma_norm = |name| is_gemma.then(|| norm(size, name)).transpose();
        let before_mlp =
            if is_gemma { "pre_feedforward_layernorm" } else { "post_attention_layernorm" };
        Ok(Self {
            query: projection(query_size, "self_attn.q_proj")?,
            key: projection(config.key_size(), "self_attn.k_proj")?,
            value: projection(config.key_size(), "self_attn.v_proj")?,
            output: plain(query_size, size, "self_attn.o_proj")?,
            gate: plain(size, inner_size, "mlp.gate_proj")?,
            up: plain(size, inner_size, "mlp.up_proj")?,
            down: plain(inner_size, size, "mlp.down_proj")?,
            before_attention: norm(size, "input_layernorm")?,
            query_norm: head_norm("self_attn.q_norm")?,
            key_norm: head_norm("self_attn.k_norm")?,
            after_attention: gemma_norm("post_attention_layernorm")?,
            before_mlp: norm(size, before_mlp)?,
            after_mlp: gemma_norm("post_feedforward_layernorm")?,
        })
    }

    fn attend(
        &self,
        config: &Config,
        index: usize,
        states: &Tensor,
        turns: &[Turn],
        steps: &mut [Step],
    ) -> Result<Tensor> {
        let input = self.before_attention.forward(states)?;
        let turned = |projection: &Linear, norm: &Option<RmsNorm>| -> Result<Vec<f32>> {
            let mut heads = projection.forward(&input)?;
            let size = heads.dim(1)?;
            if let Some(norm) = norm {
                heads = norm.forward(&heads.reshape(((), config.head_size))?)?;
            }
            let mut heads = heads.flatten_all()?.to_vec1()?;
            heads.chunks_exact_mut(size).zip(turns).for_each(|(row, turn)| turn.apply(row));
            Ok(heads)
        };
        let queries = turned(&self.query, &self.query_norm)?;
        let keys = turned(&self.key, &self.key_norm)?;
        let values = self.value.forward(&input)?.flatten_all()?.to_vec1()?;

        let (query_size, key_size) = (queries.len() / turns.len(), config.key_size());
        let mut found = vec![0.0; queries.len()];
        let mut start = 0;
        for step in steps {
            let end = start + step.tokens.len();
            let rows = |size: usize| start * size..end * size;
            let new = [&queries[rows(query_size)], &keys[rows(key_size)], &values[rows(key_size)]];
            step.cache.attend(config, index, new, &mut found[rows(query_size)]);
            start = end;
        }
        let found = Tensor::from_vec(found, (turns.len(), query_size), &Device::Cpu)?;
        add(states, &found, &self.output, &self.after_attention)
    }

    fn transform(&self, config: &Config, states: &Tensor) -> Result<Tensor> {
        let input = self.before_mlp.forward(states)?;
        let gate = match config.family {
            Family::Gemma3 => self.gate.activated(&input, Activation::GeluNew)?,
            // `Activation::Silu` is faster, but has other bits.
            _ => self.gate.forward(&input)?.silu()?,
        };
        add(states, &(gate * self.up.forward(&input)?)?, &self.down, &self.after_mlp)
    }
}

/// Returns `states + norm(projection(input))`.
fn add(
    states: &Tensor,
    input: &Tensor,
    projection: &Linear,
    norm: &Option<RmsNorm>,
) -> Result<Tensor> {
    match norm {
        Some(norm) => norm.forward(&projection.forward(input)?)? + states,
        None => projection.added_to(input, states),
    }
}

fn load_norm(config: &Config, size: usize, weights: &VarBuilder) -> Result<RmsNorm> {
    let mut factors = weights.get(size, "weight")?;
    if config.family == Family::Gemma3 {
        factors = (factors + 1.0)?;
    }
    Ok(RmsNorm::new(factors, config.norm_epsilon))
}
