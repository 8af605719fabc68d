// SPDX-License-Identifier: Apache-2.0
//! One prompt and its answer, while that grows token by token.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};

use super::Writer;
use super::request::Request;
use super::sampler::Sampler;
use crate::job::Output;
use crate::model::weights;

pub struct Sequence {
    /// The prompt, and the answer so far.
    pub tokens: Vec<u32>,
    pub prompt_length: usize,
    pub max_length: usize,
    pub sampler: Sampler,
    pub request: Request,
    pub warnings: Vec<String>,
}

impl Sequence {
    /// Adds the token that its scores suggest. Returns the result if the answer is then complete.
    pub fn extend(&mut self, writer: &Writer, scores: &mut [f32]) -> Result<Option<Output>> {
        // This has no early exit, so that it is vectorised.
        let largest = scores.iter().fold(0, |largest, score| score.abs().to_bits().max(largest));
        ensure!(largest < f32::INFINITY.to_bits(), weights::OVERFLOW);
        self.apply_request(scores);
        writer.rules.apply(scores, &self.tokens, self.prompt_length, self.max_length);
        let token = self.sampler.choose(scores)?;
        self.tokens.push(token);

        let answer = &self.tokens[self.prompt_length..];
        if writer.rules.ends.contains(&token) {
            let text = writer.tokenizer.decode(&answer[..answer.len() - 1], true)?;
            return Ok(Some(self.output(text, "stop")));
        }
        let has_stopped = self.completes_stop_string(writer)?;
        let is_full = self.tokens.len() == self.max_length;
        if !has_stopped && !is_full && self.request.stops.is_empty() {
            return Ok(None);
        }
        let mut text = writer.tokenizer.decode(answer, true)?;
        let stop = self.request.stops.iter().filter_map(|stop| text.find(stop)).min();
        if has_stopped || stop.is_some() {
            text.truncate(stop.unwrap_or(text.len()));
            return Ok(Some(self.output(text, "stop")));
        }
        if is_full {
            self.warnings.push(format!("the text was cut off after {} tokens", answer.len()));
        }
        Ok(is_full.then(|| self.output(text, "length")))
    }

    /// Changes the scores as OpenAI's API defines it. Its penalties count only the answer.
    fn apply_request(&self, scores: &mut [f32]) {
        let Request { biases, frequency_penalty, presence_penalty, .. } = &self.request;
        biases.iter().for_each(|(&token, bias)| scores[token] += bias);
        if *frequency_penalty != 0.0 || *presence_penalty != 0.0 {
            let mut counts = BTreeMap::<u32, f32>::new();
            for &token in &self.tokens[self.prompt_length..] {
                *counts.entry(token).or_default() += 1.0;
            }
            for (token, count) in counts {
                scores[token as usize] -= count * frequency_penalty + presence_penalty;
            }
        }
    }

    /// Returns whether one of the model's `stop_strings` ends in the last token. In transformers,
    /// it may begin in the prompt and consist of special tokens, and it stays in the text.
    fn completes_stop_string(&self, writer: &Writer) -> Result<bool> {
        for stop in &writer.stop_strings {
            let recent = &self.tokens[self.tokens.len().saturating_sub(stop.len() + 1)..];
            let count = |tokens: &[u32]| -> Result<usize> {
                Ok(writer.tokenizer.decode(tokens, false)?.matches(stop).count())
            };
            if count(recent)? > count(&recent[..recent.len() - 1])? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn output(&self, text: String, finish_reason: &str) -> Output {
        let details = [
            ("prompt_tokens".into(), self.prompt_length.into()),
            ("completion_tokens".into(), (self.tokens.len() - self.prompt_length).into()),
            ("finish_reason".into(), finish_reason.into()),
        ];
        Output {
            content: (text + "\n").into_bytes(),
            warning: (!self.warnings.is_empty()).then(|| self.warnings.join("; ")),
            details: details.into_iter().collect(),
        }
    }
}
