// SPDX-License-Identifier: Apache-2.0
//! The command `transcribe`, which turns speech into text with Whisper.

mod clock;
mod config;
mod damage;
mod edits;
mod features;
mod format;
mod joins;
mod languages;
mod matroska;
mod mp4;
#[cfg(test)]
mod mutants;
mod network;
mod prompt;
#[cfg(test)]
mod properties;
mod recording;
mod resample;
mod search;
mod silence;
mod timestamps;

use std::ops::Range;

use anyhow::{Context, Result, bail, ensure};
use lexopt::{Arg, Parser, ValueExt};
use serde_json::json;

use self::config::Config;
use self::features::{Extractor, FRAMES_PER_SECOND};
use self::network::Network;
use self::prompt::Request;
use self::search::Search;
use crate::job::{Item, Items, Job, Output, one_by_one};
use crate::model::files;
use crate::model::settings::{Settings, Unknown};
use crate::model::weights::{MISMATCH, Weights};
use crate::text::tokenizer::Tokenizer;

/// The memory for the tokenizer, a batch of files, and resampling.
const BESIDE_NETWORK_MB: u64 = 200;

struct Transcriber {
    extractor: Extractor,
    search: Search,
    tokenizer: Tokenizer,
}

pub fn transcribe(arguments: Parser) -> Result<Job> {
    let request = parse(arguments)?;
    let file = Settings::config()?;
    let config = Config::read(&file)?;
    let wants_onnx = files::chosen_weights().is_some_and(|name| name.ends_with(".onnx"));
    ensure!(
        Weights::exist() && !wants_onnx,
        "unsupported model: Whisper runs only from model.safetensors; if this one was exported or \
         converted, name the original, such as openai/whisper-tiny"
    );
    let weights = Weights::inspect()?;
    let transcriber = Transcriber {
        extractor: Extractor::read(config.num_mel_bins)?,
        search: Search::read(request, &file, &config)?,
        tokenizer: Tokenizer::load(&file)?,
    };
    Ok(Job {
        weights: weights.footprint(),
        working_mb: BESIDE_NETWORK_MB + config.working_mb(),
        items: Items::Files,
        per_task: 4,
        unknown_settings: Unknown::Refuse,
        load: Box::new(move || {
            let network = Network::load(&config, &weights.load()?).context(MISMATCH)?;
            Ok(one_by_one(move |item| transcriber.transcribe(&network, &item)))
        }),
    })
}

fn parse(mut arguments: Parser) -> Result<Request> {
    let mut request = Request::default();
    while let Some(argument) = arguments.next()? {
        match argument {
            Arg::Long("language") => request.language = Some(arguments.value()?.string()?),
            Arg::Long("translate") => request.translates = true,
            other => bail!(other.unexpected()),
        }
    }
    Ok(request)
}

impl Transcriber {
    fn transcribe(&self, network: &Network, item: &Item) -> Result<Output> {
        item.refuse_options()?;
        let mut features = self.extractor.open(&item.content)?;
        let found =
            self.search.run(network, &mut features, silence::no_speech_token(&self.tokenizer))?;

        let rounded = |seconds: f64| (seconds * 1000.0).round() / 1000.0;
        // The model cannot tell the end of the audio from the silence that fills its window.
        let heard = |frame: usize| features.seconds.min(frame as f64 / FRAMES_PER_SECOND as f64);
        let time = |frame: usize| rounded(features.timeline.start(heard(frame)));
        let (mut segments, mut tokens) = (Vec::new(), Vec::new());
        for segment in found.segments {
            let text = self.text_of(&segment.tokens)?;
            let Range { start, end } = segment.frames;
            let before_pause = rounded(features.timeline.end(heard(end)));
            let (start, end) = (time(start), if start < end { before_pause } else { time(end) });
            if !text.is_empty() {
                segments.push(json!({"start": start, "end": end, "text": text}));
            }
            tokens.extend(segment.tokens);
        }
        let unfinished = found.unfinished.map(|frame| {
            format!("text may be missing after {} s, as the model ran out of tokens", time(frame))
        });
        let silence = found.silence.warning(time);
        let warnings: Vec<_> = [features.flaw, silence, unfinished].into_iter().flatten().collect();
        let result = json!({
            "text": self.text_of(&tokens)?,
            "language": found.language,
            "seconds": rounded(features.timeline.end(features.seconds)),
            "segments": segments,
        });
        let warning = (!warnings.is_empty()).then(|| warnings.join("; "));
        Ok(Output { warning, ..Output::line_of_json(&result)? })
    }

    fn text_of(&self, tokens: &[u32]) -> Result<String> {
        Ok(timestamps::remove_from(&self.tokenizer.decode(tokens, true)?).trim().into())
    }
}
