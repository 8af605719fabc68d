// SPDX-License-Identifier: Apache-2.0
//! `infer embed`: turns texts into vectors, as sentence-transformers does.

use std::borrow::Cow;
use std::num::NonZeroUsize;

use anyhow::{Context, Result, bail, ensure};
use candle_core::Tensor;
use lexopt::{Arg, Parser, ValueExt};
use serde::{Deserialize, Serialize};

use super::network::{Blueprint, Head, Network};
use super::pooling::{LoadedStep, Pooling, Step, length_of, normalized};
use super::sentences::{MODEL_FILE, Purpose, Sentences};
use super::tokenizer::{Encoded, Tokenizer};
use crate::job::{Item, Job, Output, value_of};
use crate::model::settings::Settings;
use crate::model::weights::OVERFLOW;

#[derive(Default)]
struct Arguments {
    /// Whether an item has a JSON string on each line, rather than one text.
    has_lines: bool,
    prefix: Option<String>,
    dimensions: Option<NonZeroUsize>,
}

impl Arguments {
    fn parse(mut parser: Parser) -> Result<Self> {
        let mut arguments = Self::default();
        while let Some(argument) = parser.next()? {
            match argument {
                Arg::Long("lines") => arguments.has_lines = true,
                Arg::Long("prefix") => arguments.prefix = Some(parser.value()?.string()?),
                Arg::Long("dimensions") => {
                    arguments.dimensions =
                        Some(value_of("--dimensions", &mut parser, "1 or more")?);
                }
                _ => bail!(argument.unexpected()),
            }
        }
        Ok(arguments)
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Options {
    dimensions: Option<NonZeroUsize>,
}

#[derive(Serialize)]
struct Embedding {
    tokens: usize,
    truncated: bool,
    vector: Vec<f32>,
}

pub fn embed(parser: Parser) -> Result<Job> {
    let mut arguments = Arguments::parse(parser)?;
    let config = Settings::config()?;
    let mut sentences = Sentences::read(Purpose::Embed)?;
    let mut modules = sentences.modules.iter().peekable();
    let listed = modules.next_if(|module| module.class() == "Pooling");
    let class = config.peek("/architectures/0").as_str().unwrap_or_default();
    ensure!(
        listed.is_some() || !class.ends_with("ForSequenceClassification"),
        "unsupported model: it scores texts or pairs of texts ({class}), and has no embeddings"
    );
    let is_causal = class.ends_with("ForCausalLM") && config.peek("/is_causal") != false;
    let pooling = Pooling::read(listed, is_causal)?;
    let steps: Vec<_> = modules.map(Step::read).collect::<Result<_>>()?;
    // Without a list of modules, a graph may have its own, so only its result tells the size.
    let state_size = config.peek("/hidden_size").as_u64().or(config.peek("/dim").as_u64());
    if let (Some(wanted), Some(size), Some(_)) = (arguments.dimensions, state_size, listed) {
        check_dimensions(wanted.get(), pooling.final_size(size as usize, &steps))?;
    }
    let blueprint = Blueprint::read(&config, Head::None, sentences.modules.is_empty())?;
    let tokenizer = Tokenizer::load(&config)?;
    let limit = blueprint.max_length.min(sentences.max_length.unwrap_or(tokenizer.max_length));
    tokenizer.room(limit, false)?;
    let kept_size: Option<NonZeroUsize> = Settings::optional(MODEL_FILE)?.get("/truncate_dim")?;
    // Until its sixth version, sentence-transformers did this for all models. BERT keeps its bits.
    let trims = config.architecture() == "bert";
    if let Some(prefix) = arguments.prefix.take() {
        sentences.prompt = prefix;
    }

    let footprints: Vec<_> = steps.iter().filter_map(Step::footprint).collect();
    let mut job = blueprint.job(limit, move |network| {
        let steps = steps.iter().map(Step::load).collect::<Result<_>>()?;
        let embedder = Embedder {
            arguments,
            sentences,
            trims,
            tokenizer,
            limit,
            network,
            pooling,
            steps,
            kept_size,
        };
        let skipped = embedder.skipped_tokens()?;
        Ok(Box::new(move |items| embedder.run(&items, skipped)))
    });
    for footprint in footprints {
        job.weights.files.extend(footprint.files);
        job.weights.loaded_mb += footprint.loaded_mb;
    }
    Ok(job)
}

struct Embedder {
    arguments: Arguments,
    sentences: Sentences,
    trims: bool,
    tokenizer: Tokenizer,
    limit: usize,
    network: Network,
    pooling: Pooling,
    steps: Vec<LoadedStep>,
    /// The model's `truncate_dim`.
    kept_size: Option<NonZeroUsize>,
}

impl Embedder {
    fn encode(&self, text: &str) -> Result<Encoded> {
        let text = self.sentences.prepare(&self.sentences.prompt, text);
        self.tokenizer.encode(if self.trims { text.trim() } else { &text }, self.limit)
    }

    /// Returns the number of tokens at the start of each text that the pooling leaves out.
    fn skipped_tokens(&self) -> Result<usize> {
        if self.pooling.includes_prompt || self.sentences.prompt.is_empty() {
            return Ok(0);
        }
        let ids = self.encode("")?.ids;
        let mut special =
            self.tokenizer.named_tokens.values().filter_map(|it| self.tokenizer.token_to_id(it));
        let is_closed = special.any(|id| ids.last() == Some(&id));
        Ok(ids.len() - usize::from(is_closed))
    }

    fn run(&self, items: &[Item], skipped: usize) -> Vec<Result<Output>> {
        let requests: Vec<_> = items.iter().map(|item| self.texts_of(item)).collect();
        let texts = requests.iter().flatten().flatten().map(|text| self.encode(text)).collect();
        let vectors = self.network.run(texts, |text, states| {
            let pooled = if self.network.is_pooled() {
                states.get(0)?
            } else {
                self.pooling.apply(&states, skipped)?
            };
            let vector = self.steps.iter().try_fold(pooled, |vector, step| step(&vector))?;
            Ok(Embedding {
                tokens: text.ids.len(),
                truncated: text.truncated,
                vector: vector.to_vec1()?,
            })
        });
        let mut vectors = vectors.into_iter();
        let answer = |(item, texts): (&Item, Result<Vec<_>>)| {
            let embeddings: Vec<_> = vectors.by_ref().take(texts?.len()).collect();
            self.output(embeddings, item.options()?)
        };
        items.iter().zip(requests).map(answer).collect()
    }

    fn texts_of<'a>(&self, item: &'a Item) -> Result<Vec<Cow<'a, str>>> {
        if !self.arguments.has_lines {
            return Ok(vec![item.text()?.into()]);
        }
        let parse = |(line, number)| {
            serde_json::from_str(line)
                .with_context(|| format!("line {number} is not a JSON string"))
        };
        item.text()?.lines().zip(1..).map(parse).collect()
    }

    fn output(&self, embeddings: Vec<Result<Embedding>>, options: Options) -> Result<Output> {
        let (mut output, mut tokens) = (Output::default(), 0);
        for embedding in embeddings {
            let mut embedding = embedding?;
            ensure!(embedding.vector.iter().all(|value| value.is_finite()), OVERFLOW);
            if let Some(size) = options.dimensions.or(self.arguments.dimensions) {
                embedding.vector = shortened(embedding.vector, size.get())?;
            } else if let Some(size) = self.kept_size {
                embedding.vector.truncate(size.get());
            }
            tokens += embedding.tokens;
            output.content.extend(Output::line_of_json(&embedding)?.content);
        }
        output.details.insert("prompt_tokens".into(), tokens.into());
        Ok(output)
    }
}

fn check_dimensions(size: usize, full: usize) -> Result<()> {
    ensure!(size <= full, "dimensions is {size}, but the model's vectors have only {full}");
    Ok(())
}

/// Returns the first numbers of a vector. If it had length 1, so have they, as in OpenAI's API.
fn shortened(vector: Vec<f32>, size: usize) -> Result<Vec<f32>> {
    let full = vector.len();
    check_dimensions(size, full)?;
    let vector = Tensor::new(vector, &candle_core::Device::Cpu)?;
    let is_unit = (length_of(&vector)?.to_scalar::<f32>()? - 1.0).abs() < 1e-5;
    let start = vector.narrow(0, 0, size)?;
    Ok(if is_unit && size < full { normalized(&start)? } else { start }.to_vec1()?)
}
