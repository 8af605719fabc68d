// SPDX-License-Identifier: Apache-2.0
//! Whisper's own members of generation_config.json, and the tokens that begin a text.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use serde_json::json;

use super::config::Config;
use super::languages::code_of;
use crate::model::settings::Settings;

const HARMLESS: &[&str] = &[
    // These apply only to the times of single words.
    "alignment_heads",
    "num_frames",
    "return_token_timestamps",
    // These apply only with a prompt or with further temperatures, which are arguments in Python.
    "compression_ratio_threshold",
    "prompt_condition_type",
];

/// Each is a position after the first, and the token there. A language can be left open.
type ForcedTokens = Vec<(usize, Option<u32>)>;

#[derive(Default, Deserialize)]
pub struct Members {
    is_multilingual: Option<bool>,
    lang_to_id: Option<BTreeMap<String, u32>>,
    task_to_id: Option<BTreeMap<String, u32>>,
    language: Option<String>,
    task: Option<String>,
    forced_decoder_ids: Option<ForcedTokens>,
    pub no_timestamps_token_id: Option<u32>,
    pub return_timestamps: Option<bool>,
    pub max_initial_timestamp_index: Option<usize>,
    pub condition_on_prev_tokens: Option<bool>,
    pub prev_sot_token_id: Option<u32>,
}

impl Members {
    pub fn read(config: &Config) -> Result<Self> {
        let file = Settings::optional("generation_config.json")?;
        file.harmless("", HARMLESS);
        file.allow_only("/logprob_threshold", &[])?;
        file.allow_only("/no_speech_threshold", &[])?;
        file.allow_only("/force_unique_generate_call", &[json!(false)])?;
        file.allow_only("/_detect_timestamp_from_logprob", &[json!(true)])?;
        let members: Option<Self> = file.get("")?;
        // transformers drops all of these members from a file that has this mark.
        let members = members.filter(|_| file.peek("/_from_model_config") != true);
        let members = members.unwrap_or_default();
        let tables = members.lang_to_id.iter().chain(&members.task_to_id);
        let tokens = tables.flat_map(BTreeMap::values).chain(&members.no_timestamps_token_id);
        check_tokens(tokens.chain(&members.prev_sot_token_id), config)?;
        Ok(members)
    }

    fn token_of_language(&self, language: &str) -> Result<u32> {
        let table = self.lang_to_id.as_ref().with_context(|| lacks("lang_to_id"))?;
        table.get(&format!("<|{}|>", code_of(language))).copied().with_context(|| {
            let codes: Vec<_> = table.keys().map(|token| code_of(token)).collect();
            format!("the model has no language '{language}'; it has {}", codes.join(", "))
        })
    }

    fn token_of_task(&self, task: &str) -> Result<u32> {
        let table = self.task_to_id.as_ref().with_context(|| lacks("task_to_id"))?;
        let token = table.get(task).copied();
        token.with_context(|| format!("unsupported model: its task_to_id has no task '{task}'"))
    }
}

/// The user's options.
#[derive(Default)]
pub struct Request {
    pub language: Option<String>,
    pub translates: bool,
}

pub struct Prompt {
    /// The first token, which is all that the model needs to tell the language.
    pub start: u32,
    /// The tokens from which the model chooses the second, if it has to tell the language.
    pub candidates: Vec<u32>,
    rest: Vec<u32>,
}

impl Prompt {
    /// Chooses the tokens that transformers does in `_retrieve_init_tokens`.
    pub fn new(
        request: Request,
        members: &Members,
        file: &Settings,
        config: &Config,
    ) -> Result<Self> {
        let generation = Settings::optional("generation_config.json")?;
        let start: Option<u32> = generation.get("/decoder_start_token_id")?;
        let start = start.or(file.get("/decoder_start_token_id")?);
        let start = start.context("unsupported model: it has no decoder_start_token_id")?;
        let older_forced: Option<ForcedTokens> = file.get("/forced_decoder_ids")?;

        let (language, task) = language_and_task(request, members)?;
        let mut rest = match (&language, task) {
            (None, None) => forced(members.forced_decoder_ids.as_ref().or(older_forced.as_ref()))?,
            (None, Some(_)) => Vec::new(),
            (Some(language), _) => vec![Some(members.token_of_language(language)?)],
        };
        let is_open = rest.first().is_none_or(Option::is_none);
        let languages = members.lang_to_id.iter().flat_map(BTreeMap::values);
        let mut candidates: Vec<_> = languages.filter(|_| is_open).copied().collect();
        candidates.sort_unstable();
        if task.is_some() || (language.is_some() && members.task_to_id.is_some()) {
            rest.push(Some(members.token_of_task(task.unwrap_or("transcribe"))?));
        }
        let rest: Vec<_> = rest.into_iter().flatten().collect();
        check_tokens(rest.iter().chain([&start]), config)?;
        Ok(Self { start, candidates, rest })
    }

    /// Returns the tokens, with the candidate that the model has chosen.
    pub fn tokens(&self, chosen: Option<u32>, has_timestamps: bool, members: &Members) -> Vec<u32> {
        let mut tokens = [&[self.start], chosen.as_slice(), &self.rest].concat();
        tokens.pop_if(|last| Some(*last) == members.no_timestamps_token_id);
        tokens.extend(members.no_timestamps_token_id.filter(|_| !has_timestamps));
        tokens
    }
}

/// Returns the code of the language that a prompt names, if there is one.
pub fn language_of(tokens: &[u32], members: &Members) -> Option<String> {
    let mut languages = members.lang_to_id.iter().flatten();
    let named = languages.find(|(_, token)| tokens.contains(token)).map(|(name, _)| code_of(name));
    named.or((members.is_multilingual == Some(false)).then(|| "en".into()))
}

/// Returns the message for a member that is needed and missing.
pub fn lacks(member: &str) -> String {
    format!(
        "the model's generation_config.json has no {member}, or sets _from_model_config; take that \
         file from the Whisper that the model was made from"
    )
}

fn language_and_task(
    request: Request,
    members: &Members,
) -> Result<(Option<String>, Option<&str>)> {
    let Request { mut language, translates } = request;
    if members.is_multilingual == Some(false) {
        ensure!(!translates, "the model knows only English, so it cannot translate");
        if let Some(other) = language.take().filter(|language| code_of(language) != "en") {
            bail!("the model knows only English, so the language cannot be '{other}'");
        }
    }
    let task = if translates { Some("translate") } else { members.task.as_deref() };
    Ok((language.or(members.language.clone()), task))
}

fn forced(tokens: Option<&ForcedTokens>) -> Result<Vec<Option<u32>>> {
    let tokens = tokens.map_or(&[][..], Vec::as_slice);
    ensure!(
        tokens.iter().map(|token| token.0).eq(1..=tokens.len()),
        "unsupported model: the positions in forced_decoder_ids must count up from 1"
    );
    Ok(tokens.iter().map(|token| token.1).collect())
}

fn check_tokens<'a>(mut tokens: impl Iterator<Item = &'a u32>, config: &Config) -> Result<()> {
    let size = config.vocab_size;
    if let Some(token) = tokens.find(|&&token| token as usize >= size) {
        bail!("unsupported model: its settings name the token {token}, but vocab_size is {size}");
    }
    Ok(())
}
