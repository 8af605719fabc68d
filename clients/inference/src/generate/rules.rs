// SPDX-License-Identifier: Apache-2.0
//! The members of transformers' `GenerationConfig`, and its logits processors.

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::model::settings::Settings;

/// The members that cannot change which tokens are chosen here.
const HARMLESS: &[&str] = &[
    // These describe the file, or what else a call in Python returns.
    "_*",
    "output_*",
    "return_dict_in_generate",
    "transformers_version",
    // Nothing is padded, and there is always a prompt.
    "bos_token_id",
    "decoder_start_token_id",
    "pad_token_id",
    // The task says whether to draw, and at which temperature.
    "do_sample",
    "temperature",
    // These are ways to compute the same text faster.
    "*_lookbehind",
    "*compile*",
    "assistant_*",
    "cache_config",
    "continuous_batching_config",
    "max_cache_len",
    "max_matching_ngram_size",
    "num_assistant_tokens*",
    "prefill_chunk_size",
    "prompt_lookup_num_tokens",
    "speculation_type",
    "use_cache",
    "use_mtp",
    // These apply only to several beams.
    "diversity_penalty",
    "early_stopping",
    "length_penalty",
    "low_memory",
    "num_beam_groups",
    // Shifting all scores changes no probability, and scores that are not finite are an error.
    "remove_invalid_values",
    "renormalize_logits",
];

/// The members that matter only if tokens are drawn. A command that draws must read them.
const FOR_DRAWS: &[&str] = &["top_k", "top_p", "top_h", "min_p", "typical_p", "*_cutoff"];

/// Returns the members that are not followed, each with the values that switch it off.
fn refused() -> [(&'static str, Value); 16] {
    [
        ("assistant_ensemble_weight", json!([])),
        ("cache_implementation", json!(["dynamic", "static", "hybrid", "sliding_window"])),
        ("constraints", json!([])),
        ("dola_layers", json!([])),
        ("encoder_no_repeat_ngram_size", json!([0])),
        ("encoder_repetition_penalty", json!([1])),
        ("force_bos_token_to_be_generated", json!([false])),
        ("force_words_ids", json!([])),
        ("guidance_scale", json!([1])),
        ("is_assistant", json!([false])),
        ("max_time", json!([])),
        ("num_beams", json!([1])),
        ("num_return_sequences", json!([1])),
        ("penalty_alpha", json!([0])),
        ("token_healing", json!([false])),
        ("watermarking_config", json!([])),
    ]
}

#[derive(Clone, Deserialize)]
#[serde(untagged, expecting = "a value of the right type, or a list of them")]
pub enum OneOrMany<T> {
    One(T),
    Many(Vec<T>),
}

impl<T> OneOrMany<T> {
    pub fn list(values: Option<Self>) -> Vec<T> {
        match values {
            Some(Self::One(value)) => vec![value],
            Some(Self::Many(values)) => values,
            None => Vec::new(),
        }
    }
}

/// How a model wants its tokens to be chosen.
pub struct Rules {
    /// generation_config.json, or config.json if the model has no such file.
    pub settings: Settings,
    /// The tokens that end a text.
    pub ends: Vec<u32>,
    pub max_length: Option<usize>,
    pub max_new_tokens: Option<usize>,
    /// The bias for the score of a sequence's last token if the text ends with the others.
    biases: Vec<(Vec<u32>, f32)>,
    repetition_penalty: f32,
    no_repeat_ngram_size: usize,
    min_length: usize,
    min_new_tokens: Option<usize>,
    forced_first: Option<u32>,
    forced_last: Vec<u32>,
    /// The number of new tokens after which an end gets more probable, and the factor per token.
    decay: Option<(usize, f64)>,
    suppressed: Vec<i64>,
    suppressed_at_first: Vec<i64>,
}

impl Rules {
    pub fn read(config: &Settings, vocab_size: usize) -> Result<Self> {
        let mut settings = Settings::optional("generation_config.json")?;
        // Old models have these members in config.json. They count only without the newer file.
        if !settings.exists() {
            settings = Settings::config()?;
        }
        let member = |name: &str| {
            config.harmless("", &[name]);
            format!("/{name}")
        };
        for file in [config, &settings] {
            file.harmless("", HARMLESS);
            file.harmless("", FOR_DRAWS);
        }
        for (name, neutral) in refused() {
            settings.allow_only(&member(name), neutral.as_array().expect("it is a list"))?;
        }
        macro_rules! get {
            ($name:literal) => {
                settings.get::<Option<_>>(&member($name))?
            };
        }

        let ends: Option<OneOrMany<u32>> = get!("eos_token_id");
        let ends =
            OneOrMany::list(if ends.is_some() { ends } else { config.get("/eos_token_id")? });
        let mut biases: Vec<(Vec<u32>, f32)> = get!("sequence_bias").unwrap_or_default();
        let mut bad_words: Vec<Vec<u32>> = get!("bad_words_ids").unwrap_or_default();
        bad_words.retain(|word| !matches!(word[..], [token] if ends.contains(&token)));
        biases.extend(bad_words.into_iter().map(|word| (word, f32::NEG_INFINITY)));
        let rules = Self {
            ends,
            max_length: get!("max_length"),
            max_new_tokens: get!("max_new_tokens"),
            biases,
            repetition_penalty: get!("repetition_penalty").unwrap_or(1.0),
            no_repeat_ngram_size: get!("no_repeat_ngram_size").unwrap_or(0),
            min_length: get!("min_length").unwrap_or(0),
            min_new_tokens: get!("min_new_tokens"),
            forced_first: get!("forced_bos_token_id"),
            forced_last: OneOrMany::list(get!("forced_eos_token_id")),
            decay: get!("exponential_decay_length_penalty"),
            suppressed: get!("suppress_tokens").unwrap_or_default(),
            suppressed_at_first: get!("begin_suppress_tokens").unwrap_or_default(),
            settings,
        };
        rules.check(vocab_size)?;
        Ok(rules)
    }

    fn check(&self, vocab_size: usize) -> Result<()> {
        let exists = |token: &u32| (*token as usize) < vocab_size;
        ensure!(
            self.repetition_penalty > 0.0,
            "unsupported model: repetition_penalty must be above 0"
        );
        ensure!(
            self.biases.iter().all(|(word, _)| !word.is_empty() && word.iter().all(exists)),
            "unsupported model: bad_words_ids or sequence_bias has an empty list or unknown token"
        );
        ensure!(
            self.forced_first.iter().chain(&self.forced_last).all(exists),
            "unsupported model: forced_bos_token_id or forced_eos_token_id is an unknown token"
        );
        Ok(())
    }

    /// Changes the scores of the token that follows `tokens`, in the order that transformers has.
    /// `tokens` begins with the prompt, and will have at most `max_length` tokens.
    pub fn apply(
        &self,
        scores: &mut [f32],
        tokens: &[u32],
        prompt_length: usize,
        max_length: usize,
    ) {
        let new_tokens = tokens.len() - prompt_length;
        for (word, bias) in &self.biases {
            if let Some((&last, _)) = word.split_last().filter(|(_, rest)| tokens.ends_with(rest)) {
                change(scores, [last], |score| score + bias);
            }
        }
        if self.repetition_penalty != 1.0 {
            let (mut seen, penalty) = (tokens.to_vec(), self.repetition_penalty);
            seen.sort_unstable();
            seen.dedup();
            change(
                scores,
                seen,
                |score| if score < 0.0 { score * penalty } else { score / penalty },
            );
        }
        if let Some(context) = self.no_repeat_ngram_size.checked_sub(1) {
            let earlier = tokens.windows(context + 1).filter(|it| tokens.ends_with(&it[..context]));
            forbid(scores, earlier.map(|ngram| ngram[context]));
        }
        if self.min_new_tokens.map_or(tokens.len() < self.min_length, |least| new_tokens < least) {
            forbid(scores, self.ends.iter().copied());
        }
        if tokens.len() == 1 {
            force(scores, self.forced_first.as_slice());
        }
        if tokens.len() + 1 == max_length {
            force(scores, &self.forced_last);
        }
        if let Some((start, factor)) = self.decay.filter(|&(start, _)| new_tokens > start) {
            let share = (factor.powf((new_tokens - start) as f64) - 1.0) as f32;
            let raised = |x: f32| if x.is_finite() { x + x.abs() * share } else { x };
            change(scores, self.ends.iter().copied(), raised);
        }
        forbid(scores, self.suppressed.iter().copied());
        if new_tokens == usize::from(prompt_length == 1 && self.forced_first.is_some()) {
            forbid(scores, self.suppressed_at_first.iter().copied());
        }
    }
}

/// Returns the first token that has the highest score.
pub fn most_likely(scores: &[f32]) -> u32 {
    let mut best = (0, f32::NEG_INFINITY);
    for (token, &score) in (0..).zip(scores) {
        if score > best.1 {
            best = (token, score);
        }
    }
    best.0
}

/// Changes the scores of those of `tokens` that the model has.
fn change<T: TryInto<usize>>(
    scores: &mut [f32],
    tokens: impl IntoIterator<Item = T>,
    changed: impl Fn(f32) -> f32,
) {
    for token in tokens {
        if let Some(score) = token.try_into().ok().and_then(|index: usize| scores.get_mut(index)) {
            *score = changed(*score);
        }
    }
}

fn forbid<T: TryInto<usize>>(scores: &mut [f32], tokens: impl IntoIterator<Item = T>) {
    change(scores, tokens, |_| f32::NEG_INFINITY);
}

/// Leaves only `tokens` to choose from, unless there are none.
fn force(scores: &mut [f32], tokens: &[u32]) {
    if !tokens.is_empty() {
        scores.fill(f32::NEG_INFINITY);
        change(scores, tokens.iter().copied(), |_| 0.0);
    }
}
