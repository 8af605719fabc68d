// SPDX-License-Identifier: Apache-2.0
//! The settings of BERT and its kin, which differ in little more than names.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::layers::Activation;
use crate::model::settings::Settings;

/// The members of config.json that cannot change what an encoder computes.
#[rustfmt::skip]
const HARMLESS: &[&str] = &[
    // Google's converter wrote these, and transformers has never read them.
    "directionality", "pooler_fc_size", "pooler_num_attention_heads", "pooler_num_fc_layers",
    "pooler_size_per_head", "pooler_type",
    // These concern training, other heads, or tables that the weights contain anyway.
    "*_token_id", "eos_token_ids", "sinusoidal_pos_embds", "summary_*", "tie_*",
    // Old versions of transformers wrote their defaults for generating text into every file.
    "bad_words_ids", "do_sample", "early_stopping", "length_penalty", "max_length", "min_length",
    "no_repeat_ngram_size", "num_beams", "num_return_sequences", "repetition_penalty",
    "temperature", "top_k", "top_p",
];

#[derive(Clone, Copy, PartialEq)]
pub enum Family {
    Bert,
    Distilbert,
    Electra,
    Roberta,
}

impl Family {
    pub fn of(settings: &Settings) -> Option<Self> {
        match settings.architecture() {
            "bert" => Some(Self::Bert),
            "distilbert" => Some(Self::Distilbert),
            "electra" => Some(Self::Electra),
            "camembert" | "roberta" | "xlm-roberta" => Some(Self::Roberta),
            _ => None,
        }
    }
}

pub struct Config {
    pub family: Family,
    pub words: usize,
    pub types: usize,
    pub positions: usize,
    /// The id of the padding token, if positions are counted from the number after it.
    pub padding: Option<u32>,
    pub embedding_size: usize,
    pub size: usize,
    pub wide_size: usize,
    pub layers: usize,
    pub heads: usize,
    pub activation: Activation,
    pub epsilon: f64,
}

impl Config {
    pub fn read(settings: &Settings, family: Family) -> Result<Self> {
        settings.harmless("", HARMLESS);
        settings.allow_only("/position_embedding_type", &[json!("absolute")])?;
        settings.allow_only("/pruned_heads", &[json!({})])?;
        for flag in ["/add_cross_attention", "/is_causal", "/is_decoder", "/is_encoder_decoder"] {
            settings.allow_only(flag, &[json!(false)])?;
        }
        let [size, wide_size, layers, heads, activation] = if family == Family::Distilbert {
            settings.allow_only("/hidden_size", &[settings.peek("/dim").clone()])?;
            settings.allow_only("/layer_norm_eps", &[json!(1e-12)])?;
            settings.harmless("", &["hidden_act"]);
            ["/dim", "/hidden_dim", "/n_layers", "/n_heads", "/activation"]
        } else {
            [
                "/hidden_size",
                "/intermediate_size",
                "/num_hidden_layers",
                "/num_attention_heads",
                "/hidden_act",
            ]
        };
        let (size, heads): (usize, usize) = (settings.get(size)?, settings.get(heads)?);
        ensure!(
            size > 0 && size.is_multiple_of(heads),
            "unsupported model: {heads} attention heads cannot share a hidden size of {size}"
        );
        let known_activation = settings.get::<Option<Activation>>(activation);
        if known_activation.is_err() {
            settings.allow_only(activation, &[])?;
        }
        let embedding_size = settings.get::<Option<usize>>("/embedding_size")?.unwrap_or(128);
        Ok(Self {
            family,
            words: settings.get("/vocab_size")?,
            types: settings.get::<Option<_>>("/type_vocab_size")?.unwrap_or(2),
            positions: settings.get("/max_position_embeddings")?,
            padding: padding_before_positions(settings)?,
            embedding_size: if family == Family::Electra { embedding_size } else { size },
            size,
            wide_size: settings.get(wide_size)?,
            layers: settings.get(layers)?,
            heads,
            activation: known_activation?.unwrap_or(Activation::Gelu),
            epsilon: settings.get::<Option<_>>("/layer_norm_eps")?.unwrap_or(1e-12),
        })
    }
}

/// Returns the id of the padding token if the model counts positions from the number after it.
pub fn padding_before_positions(settings: &Settings) -> Result<Option<u32>> {
    let counts_so = Family::of(settings) == Some(Family::Roberta)
        || matches!(
            settings.architecture(),
            "data2vec-text" | "longformer" | "mpnet" | "xlm-roberta-xl"
        );
    if !counts_so {
        return Ok(None);
    }
    Ok(settings.get::<Option<u32>>("/pad_token_id")?.or(Some(1)))
}
