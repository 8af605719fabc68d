// SPDX-License-Identifier: Apache-2.0
//! `infer generate`: answers a prompt with a Llama model.

use std::num::NonZeroUsize;

use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use candle_core::{DType, Device, Tensor};
use candle_transformers::generation::LogitsProcessor;
use candle_transformers::models::llama::{Cache, Config, Llama, LlamaConfig, LlamaEosToks};
use lexopt::{Arg, Parser, ValueExt};
use minijinja::Environment;
use serde_json::json;

use crate::model::{self, Settings};
use crate::{read_text, value_of, weights};

/// The number of the prompt's tokens that are processed together. It bounds attention's memory.
const PROMPT_CHUNK: usize = 128;

struct Options {
    max_tokens: usize,
    temperature: f64,
    system: Option<String>,
    is_raw: bool,
}

impl Options {
    fn parse(mut arguments: Parser) -> Result<Self> {
        let mut options = Self { max_tokens: 256, temperature: 0.0, system: None, is_raw: false };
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
                Arg::Long("raw") => options.is_raw = true,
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

/// Prints the model's answer to the input, followed by a line break.
pub fn run(arguments: Parser) -> Result<()> {
    // These are the task's first random bytes, so they depend only on its seed.
    let seed = getrandom::u64().map_err(|error| anyhow!("cannot draw a seed: {error}"))?;
    let options = Options::parse(arguments)?;
    let config = read_config()?;
    let tokenizer = model::tokenizer()?;

    let prompt = read_text()?;
    ensure!(!prompt.is_empty(), "the prompt is empty");
    let chat = if options.is_raw { None } else { as_chat(&prompt, options.system.as_deref())? };
    ensure!(
        chat.is_some() || options.system.is_none(),
        "--system needs a chat model, and no --raw"
    );
    // A chat template adds the special tokens itself.
    let encoding = tokenizer
        .encode_fast(chat.as_deref().unwrap_or(&prompt), chat.is_none())
        .map_err(Error::from_boxed)?;
    let (length, limit) = (encoding.len(), config.max_position_embeddings);
    ensure!(
        length.saturating_add(options.max_tokens) <= limit,
        "the prompt's {length} tokens and {} new ones exceed the model's limit of {limit}",
        options.max_tokens
    );

    let sampler = LogitsProcessor::new(seed, Some(options.temperature), None);
    let answer = complete(&config, encoding.get_ids(), sampler, options.max_tokens)?;
    println!("{}", tokenizer.decode(&answer, true).map_err(Error::from_boxed)?);
    if answer.len() == options.max_tokens {
        eprintln!("infer: the text was cut off after {} tokens", answer.len());
    }
    Ok(())
}

fn read_config() -> Result<Config> {
    let mut settings = Settings::required("config.json")?;
    if settings.architecture() != "llama" {
        return Err(settings.unsupported("generate", "llama"));
    }
    settings.allow_only("/hidden_act", &[json!("silu")])?;
    settings.allow_only("/attention_bias", &[json!(false)])?;
    settings.allow_only("/mlp_bias", &[json!(false)])?;
    settings.allow_only("/rope_scaling", &[])?;
    settings.allow_only("/rope_parameters/rope_type", &[json!("default")])?;
    // Version 5 of transformers moved this setting, and candle would silently use its default.
    if let Some(theta) = settings.json.pointer("/rope_parameters/rope_theta").cloned() {
        settings.json["rope_theta"] = theta;
    }
    let mut config = settings.get::<LlamaConfig>("")?.into_config(false);
    let ends: Option<_> = Settings::optional("generation_config.json")?.get("/eos_token_id")?;
    config.eos_token_id = ends.or(config.eos_token_id);
    Ok(config)
}

/// Formats the prompt with the model's chat template. Returns `None` if the model has none.
fn as_chat(prompt: &str, system: Option<&str>) -> Result<Option<String>> {
    let settings = Settings::optional("tokenizer_config.json")?;
    let template = model::optional_text("chat_template.jinja")?;
    let Some(template) = template.or(settings.get("/chat_template")?) else { return Ok(None) };
    let messages: Vec<_> = [("system", system), ("user", Some(prompt))]
        .into_iter()
        .filter_map(|(role, content)| Some(json!({"role": role, "content": content?})))
        .collect();
    let token = |name: &str| settings.json[name].get("content").unwrap_or(&settings.json[name]);
    let variables = json!({
        "messages": messages,
        "add_generation_prompt": true,
        "bos_token": token("bos_token"),
        "eos_token": token("eos_token"),
    });
    let mut jinja = Environment::new();
    jinja.set_trim_blocks(true);
    jinja.set_lstrip_blocks(true);
    let text = jinja.render_str(&template, variables);
    Ok(Some(text.context("unsupported model: its chat template fails; --raw skips it")?))
}

/// Returns the tokens that follow the prompt, without the one that ends the text.
fn complete(
    config: &Config,
    prompt: &[u32],
    mut sampler: LogitsProcessor,
    max_tokens: usize,
) -> Result<Vec<u32>> {
    let network = Llama::load(weights::load()?, config).context(weights::MISMATCH)?;
    let mut cache = Cache::new(true, DType::F32, config, &Device::Cpu)?;
    let ends = match &config.eos_token_id {
        Some(LlamaEosToks::Single(token)) => std::slice::from_ref(token),
        Some(LlamaEosToks::Multiple(tokens)) => tokens,
        None => &[],
    };
    let mut tokens = prompt.to_vec();
    let mut position = 0;
    while tokens.len() < prompt.len() + max_tokens {
        let chunk = &tokens[position..tokens.len().min(position + PROMPT_CHUNK)];
        let input = Tensor::new(chunk, &Device::Cpu)?.unsqueeze(0)?;
        let logits = network.forward(&input, position, &mut cache)?.squeeze(0)?;
        position += chunk.len();
        if position < tokens.len() {
            continue;
        }
        ensure!(logits.sum_all()?.to_scalar::<f32>()?.is_finite(), weights::OVERFLOW);
        match sampler.sample(&logits)? {
            token if ends.contains(&token) => break,
            token => tokens.push(token),
        }
    }
    Ok(tokens.split_off(prompt.len()))
}
