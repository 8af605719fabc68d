// SPDX-License-Identifier: Apache-2.0
//! Finds the tokens of a recording as transformers' `generate` does: greedily, and one window after
//! the other, each of which starts where the last complete segment has ended.

use anyhow::{Context, Result, ensure};

use super::config::Config;
use super::features::Features;
use super::network::{Decoding, Network};
use super::prompt::{self, Members, Prompt, Request};
use super::silence::{Silence, hears_no_speech};
use super::timestamps::{Segment, Timestamps};
use crate::generate::rules::{Rules, most_likely};
use crate::model::settings::Settings;

/// The value that transformers takes for `max_length` if the model does not say.
const DEFAULT_MAX_LENGTH: usize = 20;

pub struct Search {
    config: Config,
    rules: Rules,
    members: Members,
    prompt: Prompt,
    timestamps: Timestamps,
}

#[derive(Default)]
pub struct Found {
    pub language: Option<String>,
    pub segments: Vec<Segment>,
    /// The start of the first window that was left before its text had ended.
    pub unfinished: Option<usize>,
    pub silence: Silence,
}

impl Search {
    pub fn read(request: Request, file: &Settings, config: &Config) -> Result<Self> {
        let rules = Rules::read(file, config.vocab_size)?;
        rules.settings.allow_only("/stop_strings", &[])?;
        let members = Members::read(config)?;
        if members.condition_on_prev_tokens == Some(true) {
            members.prev_sot_token_id.with_context(|| prompt::lacks("prev_sot_token_id"))?;
        }
        let prompt = Prompt::new(request, &members, file, config)?;
        let timestamps = Timestamps {
            first: members.no_timestamps_token_id.map_or(u32::MAX, |token| token + 1),
            end_of_text: *rules
                .ends
                .first()
                .context("unsupported model: it has no eos_token_id")?,
            latest_start: members.max_initial_timestamp_index,
        };
        Ok(Self { config: *config, rules, members, prompt, timestamps })
    }

    pub fn run(
        &self,
        network: &Network,
        features: &mut Features,
        no_speech_token: Option<u32>,
    ) -> Result<Found> {
        let Self { config, rules, members, .. } = self;
        let is_timed = features.frames > config.window() || members.return_timestamps == Some(true);
        ensure!(
            !is_timed || members.no_timestamps_token_id.is_some(),
            "this audio needs timestamps, but {}",
            prompt::lacks("no_timestamps_token_id")
        );
        let mut found = Found::default();
        let (mut start, mut opening) = (0, Vec::new());
        let mut max_length = rules.max_length.unwrap_or(DEFAULT_MAX_LENGTH);
        while start < features.frames {
            let encoded = network.encoder.encode(features.window(start, config.window())?)?;
            let mut decoding = network.decoder.begin(&encoded)?;
            let context = self.context(&found.segments);
            let mut scores =
                decoding.scores_after(&[&context[..], &[self.prompt.start]].concat())?;
            // A fine-tuned model may have lost the use of its token, so the level counts too.
            let is_silent = features.is_silent()
                || no_speech_token.is_some_and(|token| hears_no_speech(&scores, token));
            if start == 0 {
                let language = self.language(&scores);
                opening = self.prompt.tokens(language, is_timed, members);
                found.language = prompt::language_of(&opening, members);
                found.silence.decided_language = is_silent && language.is_some();
            }
            let prompt = [context, opening.clone()].concat();
            max_length = self.next_max_length(max_length, prompt.len())?;
            if opening.len() > 1 {
                scores = decoding.scores_after(&prompt)?;
            }
            let mut text = self.text(&mut decoding, prompt, scores, max_length, is_timed)?;
            let has_ended = text.pop_if(|last| rules.ends.contains(last)).is_some();
            let end = features.frames.min(start + config.window());
            let (segments, next) = self.timestamps.split(&text, start..end);
            if !has_ended && next == end {
                found.unfinished.get_or_insert(start);
            }
            if is_silent && (start == 0 || text.iter().any(|&it| !self.timestamps.is_one(it))) {
                found.silence.add(start..next);
            }
            found.segments.extend(segments);
            start = next;
        }
        Ok(found)
    }

    /// Returns the token of the language that the model hears, unless the prompt has one.
    fn language(&self, scores: &[f32]) -> Option<u32> {
        let candidates = &self.prompt.candidates;
        let scores: Vec<_> = candidates.iter().map(|&token| scores[token as usize]).collect();
        candidates.get(most_likely(&scores) as usize).copied()
    }

    /// Returns the end of the text so far, if the model wants to see it.
    fn context(&self, segments: &[Segment]) -> Vec<u32> {
        if segments.is_empty() || self.members.condition_on_prev_tokens != Some(true) {
            return Vec::new();
        }
        let backwards = segments.iter().rev().flat_map(|segment| segment.tokens.iter().rev());
        let mut context: Vec<_> = backwards.take(self.max_context()).copied().collect();
        context.extend(self.members.prev_sot_token_id);
        context.reverse();
        context
    }

    fn max_context(&self) -> usize {
        (self.config.max_target_positions / 2).saturating_sub(1)
    }

    /// Returns the most tokens that a window may have with its prompt. In transformers,
    /// `max_length` grows by the prompt of every window.
    fn next_max_length(&self, previous: usize, prompt_length: usize) -> Result<usize> {
        let wanted = match self.rules.max_new_tokens {
            Some(count) => count.saturating_add(prompt_length),
            None => previous.saturating_add(prompt_length.min(self.max_context())),
        };
        let max_length = wanted.min(self.config.max_target_positions);
        ensure!(prompt_length < max_length, "the model's limits leave no room for a text");
        Ok(max_length)
    }

    /// Returns the tokens that follow the prompt `tokens`. `scores` are those for the first.
    fn text(
        &self,
        decoding: &mut Decoding,
        mut tokens: Vec<u32>,
        mut scores: Vec<f32>,
        max_length: usize,
        is_timed: bool,
    ) -> Result<Vec<u32>> {
        let prompt_length = tokens.len();
        loop {
            self.rules.apply(&mut scores, &tokens, prompt_length, max_length);
            if is_timed {
                self.timestamps.restrict(&mut scores, &tokens[prompt_length..]);
            }
            let token = most_likely(&scores);
            tokens.push(token);
            if self.rules.ends.contains(&token) || tokens.len() >= max_length {
                return Ok(tokens.split_off(prompt_length));
            }
            scores = decoding.scores_after(&tokens)?;
        }
    }
}
