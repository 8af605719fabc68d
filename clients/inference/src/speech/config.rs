// SPDX-License-Identifier: Apache-2.0
//! The members of a Whisper's config.json.

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::json;

use crate::layers::Activation;
use crate::model::settings::Settings;

/// The encoder makes one position of this number of frames, and a timestamp counts positions.
pub const FRAMES_PER_POSITION: usize = 2;

const HARMLESS: &[&str] = &[
    // These apply only to training.
    "apply_spec_augment",
    "mask_feature_*",
    "mask_time_*",
    // These apply only to classifying audio, and to the times of single words.
    "classifier_proj_size",
    "id2label",
    "median_filter_width",
    "use_weighted_layer_sum",
    // transformers computes a factor from this, and never uses it.
    "scale_embedding",
];

#[derive(Clone, Copy, Deserialize)]
#[serde(default)]
pub struct Config {
    pub vocab_size: usize,
    pub num_mel_bins: usize,
    pub d_model: usize,
    pub encoder_layers: usize,
    pub encoder_attention_heads: usize,
    pub encoder_ffn_dim: usize,
    pub decoder_layers: usize,
    pub decoder_attention_heads: usize,
    pub decoder_ffn_dim: usize,
    pub max_source_positions: usize,
    pub max_target_positions: usize,
    pub activation_function: Activation,
    pub tie_word_embeddings: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            vocab_size: 51865,
            num_mel_bins: 80,
            d_model: 384,
            encoder_layers: 4,
            encoder_attention_heads: 6,
            encoder_ffn_dim: 1536,
            decoder_layers: 4,
            decoder_attention_heads: 6,
            decoder_ffn_dim: 1536,
            max_source_positions: 1500,
            max_target_positions: 448,
            activation_function: Activation::Gelu,
            tie_word_embeddings: true,
        }
    }
}

impl Config {
    pub fn read(file: &Settings) -> Result<Self> {
        if file.architecture() != "whisper" {
            return Err(file.unsupported("transcribe", "whisper"));
        }
        let class = file.peek("/architectures/0").as_str().unwrap_or_default();
        ensure!(
            !matches!(class, "WhisperForAudioClassification" | "WhisperForCausalLM"),
            "unsupported model: {class} is only half of a Whisper, and cannot transcribe"
        );
        let config: Self = file.get("")?;
        file.harmless("", HARMLESS);
        file.allow_only("/is_encoder_decoder", &[json!(true)])?;
        file.allow_only("/num_hidden_layers", &[json!(config.encoder_layers)])?;
        for heads in [config.encoder_attention_heads, config.decoder_attention_heads] {
            ensure!(
                config.d_model > 0 && config.d_model.is_multiple_of(heads),
                "unsupported model: {heads} attention heads cannot share a d_model of {}",
                config.d_model
            );
        }
        ensure!(
            config.num_mel_bins > 0 && config.max_source_positions > 0,
            "unsupported model: num_mel_bins and max_source_positions must be above 0"
        );
        Ok(config)
    }

    /// Returns the number of frames that the encoder sees at once.
    pub fn window(&self) -> usize {
        self.max_source_positions * FRAMES_PER_POSITION
    }

    /// Returns the memory for the encoder's intermediate results and the decoder's caches.
    pub fn working_mb(&self) -> u64 {
        let (source, target) = (self.max_source_positions as f64, self.max_target_positions as f64);
        let size = self.d_model as f64;
        let encoder = source * (12.0 * size + self.encoder_ffn_dim as f64);
        let caches = 2.0 * self.decoder_layers as f64 * (source + target) * size;
        u64::from((4.0 * (encoder + caches) / f64::from(1 << 20)).ceil() as u32)
    }
}
