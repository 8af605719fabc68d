// SPDX-License-Identifier: Apache-2.0
//! `infer generate`: answers prompts, or chats in the form of OpenAI's API, with a language model.

mod chat;
mod network;
mod request;
pub mod rules;
mod sampler;
mod schedule;
mod sequence;

use std::num::NonZeroUsize;

use anyhow::{Context, Result, anyhow, bail, ensure};
use chrono::NaiveDate;
use lexopt::{Arg, Parser, ValueExt};
use serde_json::json;

use self::chat::Chat;
use self::network::{Config, Family, Network};
use self::request::Request;
use self::rules::{OneOrMany, Rules};
use self::sampler::{Cutoffs, Sampler};
use self::sequence::Sequence;
use crate::job::{Item, Items, Job, value_of};
use crate::model::settings::{Settings, Unknown};
use crate::model::weights::{self, Weights};
use crate::text::tokenizer::Tokenizer;

/// No task has the memory for the tokens of a longer prompt.
const MAX_PROMPT_BYTES: usize = 2 << 20;

/// The defaults for an item without options of its own.
#[derive(Default)]
struct Options {
    max_tokens: usize,
    temperature: f64,
    system: Option<String>,
    date: Option<NaiveDate>,
    is_raw: bool,
    /// Whether each item draws a seed, as it would in a task of its own that has none.
    has_own_seeds: bool,
}

impl Options {
    fn parse(mut arguments: Parser) -> Result<Self> {
        let mut options = Self { max_tokens: 256, ..Self::default() };
        while let Some(argument) = arguments.next()? {
            match argument {
                Arg::Long("max-tokens") => {
                    let count: NonZeroUsize =
                        value_of("--max-tokens", &mut arguments, "1 or more")?;
                    options.max_tokens = count.get();
                }
                Arg::Long("temperature") => {
                    options.temperature = value_of("--temperature", &mut arguments, "a number")?;
                }
                Arg::Long("system") => options.system = Some(arguments.value()?.string()?),
                Arg::Long("date") => {
                    options.date = Some(value_of("--date", &mut arguments, "YYYY-MM-DD")?);
                }
                Arg::Long("raw") => options.is_raw = true,
                Arg::Long("own-seeds") => options.has_own_seeds = true,
                _ => bail!(argument.unexpected()),
            }
        }
        ensure!(
            (0.0..f64::INFINITY).contains(&options.temperature),
            "--temperature must be 0 or more"
        );
        Ok(options)
    }
}

fn draw_seed() -> Result<u64> {
    getrandom::u64().map_err(|error| anyhow!("cannot draw a seed: {error}"))
}

pub fn generate(arguments: Parser) -> Result<Job> {
    // These are the task's first random bytes, so they depend only on its seed.
    let seed = draw_seed()?;
    let options = Options::parse(arguments)?;
    let settings = Settings::config()?;
    let config = Config::read(&settings)?;
    let writer = Writer::new(options, seed, &settings, &config)?;
    let weights = Weights::inspect()?;
    let is_llama = config.family == Family::Llama;
    Ok(Job {
        weights: weights.footprint(),
        working_mb: 320,
        items: Items::Texts,
        per_task: schedule::MAX_RUNNING as u32,
        unknown_settings: if is_llama { Unknown::Warn } else { Unknown::Refuse },
        load: Box::new(move || {
            let network = Network::load(config, &weights.load()?).context(weights::MISMATCH)?;
            Ok(Box::new(move |items| {
                let sequences = items.into_iter().map(|item| writer.begin(item)).collect();
                schedule::complete(&network, &writer, sequences)
            }))
        }),
    })
}

/// All that turns a network's scores into answers.
struct Writer {
    options: Options,
    seed: u64,
    tokenizer: Tokenizer,
    chat: Option<Chat>,
    rules: Rules,
    stop_strings: Vec<String>,
    vocab_size: usize,
    max_length: usize,
}

impl Writer {
    fn new(options: Options, seed: u64, settings: &Settings, config: &Config) -> Result<Self> {
        let vocab_size = config.sizes.vocab_size;
        let rules = Rules::read(settings, vocab_size)?;
        // A model whose draws cannot be followed is refused now, if the task asks for draws.
        Sampler::new(options.temperature, seed, || Cutoffs::read(&rules.settings))?;
        let tokenizer = Tokenizer::load(settings)?;
        let chat = Chat::read(&options, &tokenizer.named_tokens)?;
        ensure!(
            chat.is_some() || options.system.is_none(),
            "--system needs a chat model, and no --raw"
        );
        let stop_strings = OneOrMany::list(rules.settings.get("/stop_strings")?);
        let max_length = config.sizes.max_position_embeddings;
        Ok(Self { options, seed, tokenizer, chat, rules, stop_strings, vocab_size, max_length })
    }

    fn begin(&self, mut item: Item) -> Result<Sequence> {
        let mut request =
            Request::parse(std::mem::take(&mut item.options)).context("unsupported request")?;
        ensure!(
            request.biases.keys().all(|&token| token < self.vocab_size),
            "unsupported request: logit_bias names a token that the model does not have"
        );
        // A chat that sets no limit may fill the context, as with OpenAI.
        let takes_what_is_left = request.messages.is_some() && request.max_tokens.is_none();
        let (tokens, warnings) = self.prompt(item.text()?, &mut request)?;
        let (prompt_length, limit) = (tokens.len(), self.max_length);
        let mut new = request.max_tokens.map_or(self.options.max_tokens, NonZeroUsize::get);
        if takes_what_is_left {
            new = new.min(limit.saturating_sub(prompt_length)).max(1);
        }
        let max_length = prompt_length.saturating_add(new);
        ensure!(
            max_length <= limit,
            "the prompt's {prompt_length} tokens and {new} new ones exceed the model's limit of \
             {limit}"
        );
        let temperature = request.temperature.unwrap_or(self.options.temperature);
        let seed = if self.options.has_own_seeds { draw_seed()? } else { self.seed };
        let sampler = Sampler::new(temperature, request.seed.unwrap_or(seed), || {
            let own = Cutoffs::read(&self.rules.settings)?;
            Ok(Cutoffs {
                top_k: request.top_k.unwrap_or(own.top_k),
                top_p: request.top_p.unwrap_or(own.top_p),
                min_p: request.min_p.unwrap_or(own.min_p),
            })
        })?;
        Ok(Sequence { tokens, prompt_length, max_length, sampler, request, warnings })
    }

    /// Returns the tokens of an item's prompt, and any warnings about it.
    fn prompt(&self, text: &str, request: &mut Request) -> Result<(Vec<u32>, Vec<String>)> {
        let check_size = |text: &str| {
            let (size, limit) = (text.len(), MAX_PROMPT_BYTES);
            ensure!(size <= limit, "the prompt's {size} bytes exceed the limit of {limit}");
            Ok(())
        };
        check_size(text)?;
        let messages = request.messages.take();
        ensure!(messages.is_some() || !text.is_empty(), "the prompt is empty");
        ensure!(messages.is_none() || text.is_empty(), "an item has both a prompt and messages");
        let (tokens, warnings) = if let Some(chat) = &self.chat {
            let messages =
                messages.unwrap_or_else(|| vec![json!({"role": "user", "content": text})]);
            let (text, warnings) =
                chat.render(messages, request.tools.take(), &request.variables)?;
            check_size(&text)?;
            // A chat template adds the special tokens itself.
            let tokens = self.tokenizer.tokens(&text).map(|token| Ok(token?.id));
            (tokens.collect::<Result<Vec<_>>>()?, warnings)
        } else {
            ensure!(
                messages.is_none() && request.tools.is_none() && request.variables.is_empty(),
                "messages, tools and chat_template_kwargs need a chat template, and no --raw"
            );
            let encoded = self.tokenizer.encode(text, self.max_length)?;
            ensure!(
                !encoded.truncated,
                "the prompt's tokens exceed the model's limit of {}",
                self.max_length
            );
            (encoded.ids, Vec::new())
        };
        ensure!(!tokens.is_empty(), "the prompt has no tokens");
        ensure!(
            tokens.iter().all(|&token| (token as usize) < self.vocab_size),
            "the prompt has a token that the tokenizer knows, but the model does not"
        );
        Ok((tokens, warnings))
    }
}
