// SPDX-License-Identifier: Apache-2.0
//! Reads config.json of the architectures that differ from Llama only in details.

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use serde_json::json;

use super::rotation::Rotation;
use crate::model::settings::Settings;

#[derive(Clone, Copy, PartialEq)]
pub enum Family {
    Llama,
    Mistral,
    Qwen2,
    Qwen3,
    Gemma3,
}

/// The members that have the same meaning in all families.
#[derive(Deserialize)]
pub struct Sizes {
    pub vocab_size: usize,
    pub hidden_size: usize,
    pub intermediate_size: usize,
    pub num_hidden_layers: usize,
    pub num_attention_heads: usize,
    pub max_position_embeddings: usize,
}

pub struct Config {
    pub family: Family,
    pub sizes: Sizes,
    pub key_heads: usize,
    pub head_size: usize,
    pub norm_epsilon: f64,
    /// The factor of attention's scores.
    pub score_factor: f32,
    pub ties_embeddings: bool,
    /// For each layer that does not see all earlier tokens, how many it sees.
    pub windows: Vec<Option<usize>>,
    /// The rotation in layers without a window, and in those with one.
    pub rotations: [Rotation; 2],
}

/// No size is larger in any model that fits into a task.
const MAX_SIZE: usize = 1 << 20;
const MAX_LAYERS: usize = 1 << 10;

impl Config {
    pub fn read(settings: &Settings) -> Result<Self> {
        let family = match settings.architecture() {
            "llama" => Family::Llama,
            "mistral" => Family::Mistral,
            "qwen2" => Family::Qwen2,
            "qwen3" => Family::Qwen3,
            "gemma3_text" => Family::Gemma3,
            _ => bail!(
                settings.unsupported("generate", "llama, mistral, qwen2, qwen3 or gemma3_text")
            ),
        };
        refuse_variants(settings, family)?;
        let sizes: Sizes = settings.get("")?;
        let heads = sizes.num_attention_heads;
        let key_heads = settings.get::<Option<usize>>("/num_key_value_heads")?.unwrap_or(heads);
        ensure!(
            heads > 0 && heads.is_multiple_of(key_heads),
            "unsupported model: {heads} attention heads cannot share {key_heads} heads of keys"
        );
        let head_size = settings.get::<Option<usize>>("/head_dim")?.unwrap_or(match family {
            Family::Qwen3 => 128,
            Family::Gemma3 => 256,
            _ => sizes.hidden_size / heads,
        });
        let Sizes { vocab_size, hidden_size, intermediate_size, .. } = sizes;
        ensure!(
            [vocab_size, hidden_size, intermediate_size, heads.saturating_mul(head_size)]
                .iter()
                .all(|size| (1..=MAX_SIZE).contains(size))
                && (1..=MAX_LAYERS).contains(&sizes.num_hidden_layers)
                && head_size.is_multiple_of(2),
            "unsupported model: config.json has a size that is 0 or too large, or an odd head_dim"
        );

        let is_gemma = family == Family::Gemma3;
        let score_divisor = match is_gemma {
            true => settings.get::<Option<f64>>("/query_pre_attn_scalar")?.unwrap_or(256.0),
            false => head_size as f64,
        };
        Ok(Self {
            family,
            key_heads,
            head_size,
            norm_epsilon: settings.get::<Option<_>>("/rms_norm_eps")?.unwrap_or(1e-6),
            score_factor: score_divisor.sqrt().recip() as f32,
            ties_embeddings: settings.get::<Option<_>>("/tie_word_embeddings")?.unwrap_or(is_gemma),
            windows: read_windows(settings, family, sizes.num_hidden_layers)?,
            rotations: read_rotations(settings, family, head_size)?,
            sizes,
        })
    }

    /// Returns how many numbers a token's keys have in one layer. Its values have as many.
    pub fn key_size(&self) -> usize {
        self.key_heads * self.head_size
    }
}

fn refuse_variants(settings: &Settings, family: Family) -> Result<()> {
    // transformers reads these only for other jobs, or not at all.
    let unused =
        ["id2label", "is_decoder", "is_llama_config", "pretraining_tp", "rope_interleaved"];
    settings.harmless("", &unused);
    settings.harmless("", &["*_token_id"]);
    for flag in [
        "/add_cross_attention",
        "/attention_bias",
        "/is_encoder_decoder",
        "/mlp_bias",
        "/use_bidirectional_attention",
        "/use_mrope",
    ] {
        settings.allow_only(flag, &[json!(false)])?;
    }
    settings.allow_only("/is_causal", &[json!(true)])?;
    settings.allow_only("/partial_rotary_factor", &[json!(1)])?;
    settings.allow_only("/quantization_config", &[])?;
    if family != Family::Gemma3 {
        return settings.allow_only("/hidden_act", &[json!("silu"), json!("swish")]);
    }
    settings.allow_only("/attn_logit_softcapping", &[])?;
    settings.allow_only("/final_logit_softcapping", &[])?;
    settings.allow_only("/hidden_activation", &[json!("gelu_pytorch_tanh")])
}

fn read_windows(settings: &Settings, family: Family, layers: usize) -> Result<Vec<Option<usize>>> {
    #[derive(Deserialize, PartialEq)]
    enum Kind {
        #[serde(rename = "full_attention")]
        Full,
        #[serde(rename = "sliding_attention")]
        Sliding,
    }
    if family == Family::Llama {
        return Ok(vec![None; layers]);
    }
    // Here `null` is not the same as leaving the member out.
    let mut window = match settings.peek("").get("sliding_window") {
        Some(_) => settings.get("/sliding_window")?,
        None => Some(4096),
    };
    ensure!(window != Some(0), "unsupported model: config.json sets sliding_window to 0");
    let number = |pointer: &str| settings.get::<Option<usize>>(pointer);
    let mut slides: Vec<bool> = match family {
        Family::Llama | Family::Mistral => return Ok(vec![window; layers]),
        Family::Qwen2 | Family::Qwen3 => {
            let is_used = settings.get::<Option<bool>>("/use_sliding_window")? == Some(true);
            window = window.filter(|_| is_used);
            let first = number("/max_window_layers")?.unwrap_or(28);
            (0..layers).map(|layer| layer >= first).collect()
        }
        Family::Gemma3 => {
            window.context("unsupported model: config.json sets sliding_window to null")?;
            let period = number("/sliding_window_pattern")?.unwrap_or(6);
            (1..=layers).map(|layer| !layer.is_multiple_of(period)).collect()
        }
    };
    if let Some(kinds) = settings.get::<Option<Vec<Kind>>>("/layer_types")? {
        ensure!(kinds.len() == layers, "unsupported model: layer_types must list {layers} layers");
        slides = kinds.into_iter().map(|kind| kind == Kind::Sliding).collect();
    }
    Ok(slides.into_iter().map(|slides| window.filter(|_| slides)).collect())
}

/// Version 5 of transformers has moved `rope_theta` and `rope_scaling` into `rope_parameters`.
fn read_rotations(settings: &Settings, family: Family, head_size: usize) -> Result<[Rotation; 2]> {
    let base = |pointer: &str| settings.get::<Option<f32>>(pointer);
    let is_older = settings.peek("/rope_scaling").as_object().is_some_and(|it| !it.is_empty());
    let read = |pointer, base| Rotation::read(settings, pointer, base, head_size);
    if family != Family::Gemma3 {
        let pointer = if is_older { "/rope_scaling" } else { "/rope_parameters" };
        let rotation = read(pointer, base("/rope_theta")?.unwrap_or(1e4))?;
        return Ok([rotation.clone(), rotation]);
    }
    let pointer = if is_older { "/rope_scaling" } else { "/rope_parameters/full_attention" };
    Ok([
        read(pointer, base("/rope_theta")?.unwrap_or(1e6))?,
        read("/rope_parameters/sliding_attention", base("/rope_local_base_freq")?.unwrap_or(1e4))?,
    ])
}
