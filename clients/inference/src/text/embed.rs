// SPDX-License-Identifier: Apache-2.0
//! `infer embed`: turns texts into vectors, as sentence-transformers does with a BERT model.

use anyhow::{Context, Error, Result, bail, ensure};
use candle_core::{IndexOp, Tensor};
use lexopt::{Arg, Parser, ValueExt};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokenizers::{Tokenizer, TruncationParams};

use crate::bert::{Bert, Config};
use crate::model::{self, Settings};
use crate::{read_text, weights};

/// Prints a line of JSON for the input or, with `--lines`, for the JSON string on each of its lines.
pub fn run(mut arguments: Parser) -> Result<()> {
    let mut has_lines = false;
    let mut prefix = String::new();
    while let Some(argument) = arguments.next()? {
        match argument {
            Arg::Long("lines") => has_lines = true,
            Arg::Long("prefix") => prefix = arguments.value()?.string()?,
            _ => bail!(argument.unexpected()),
        }
    }
    let input = read_text()?;
    let texts = if has_lines { parse_lines(&input)? } else { vec![input] };
    let embedder = Embedder::load()?;
    // Texts are not padded into a batch, so a vector's bits do not depend on the other texts.
    for text in texts {
        println!("{}", serde_json::to_string(&embedder.embed(&format!("{prefix}{text}"))?)?);
    }
    Ok(())
}

fn parse_lines(input: &str) -> Result<Vec<String>> {
    let parse = |(line, number)| {
        serde_json::from_str(line).with_context(|| format!("line {number} is not a JSON string"))
    };
    input.lines().zip(1..).map(parse).collect()
}

#[derive(Serialize)]
struct Embedding {
    tokens: usize,
    truncated: bool,
    vector: Vec<f32>,
}

struct Embedder {
    network: Bert,
    tokenizer: Tokenizer,
    pooling: Pooling,
    lowers_case: bool,
}

impl Embedder {
    fn load() -> Result<Self> {
        let settings = Settings::required("config.json")?;
        if settings.architecture() != "bert" {
            return Err(settings.unsupported("embed", "bert"));
        }
        settings.allow_only("/hidden_act", &[json!("gelu"), json!("relu")])?;
        settings.allow_only("/position_embedding_type", &[json!("absolute")])?;
        settings.allow_only("/is_decoder", &[json!(false)])?;
        Settings::optional("config_sentence_transformers.json")?
            .allow_only("/default_prompt_name", &[])?;
        let config: Config = settings.get("")?;
        let pooling = Pooling::read()?;
        let head = settings.json["architectures"][0].as_str().unwrap_or_default();
        ensure!(
            pooling.is_listed || !head.ends_with("ForSequenceClassification"),
            "unsupported model: it scores texts or pairs of texts ({head}), and has no embeddings"
        );

        let sentences = Settings::optional("sentence_bert_config.json")?.json;
        let tokens = Settings::optional("tokenizer_config.json")?.json;
        let length = sentences["max_seq_length"].as_f64().or(tokens["model_max_length"].as_f64());
        let max_length = config.max_position_embeddings.min(length.unwrap_or(f64::MAX) as usize);
        let mut tokenizer = model::tokenizer()?;
        tokenizer
            .with_truncation(Some(TruncationParams { max_length, ..Default::default() }))
            .map_err(Error::from_boxed)?;

        let network = Bert::load(weights::load()?, &config).context(weights::MISMATCH)?;
        Ok(Self { network, tokenizer, pooling, lowers_case: sentences["do_lower_case"] == true })
    }

    fn embed(&self, text: &str) -> Result<Embedding> {
        let text = if self.lowers_case { &text.to_lowercase() } else { text };
        let encoding = self.tokenizer.encode_fast(text.trim(), true).map_err(Error::from_boxed)?;
        let states = self.network.states(encoding.get_ids())?;
        let vector: Vec<f32> = self.pooling.apply(&states)?.to_vec1()?;
        ensure!(vector.iter().all(|value| value.is_finite()), weights::OVERFLOW);
        let truncated = !encoding.get_overflowing().is_empty();
        Ok(Embedding { tokens: encoding.len(), truncated, vector })
    }
}

/// The steps that reduce the states of a text's tokens to one vector. A plain BERT model lists no
/// steps, and gets the mean.
#[derive(Default)]
struct Pooling {
    is_listed: bool,
    takes_first_token: bool,
    normalizes: bool,
}

impl Pooling {
    fn read() -> Result<Self> {
        #[derive(Deserialize)]
        struct Module {
            r#type: String,
            path: String,
        }
        let modules: Option<Vec<Module>> = Settings::optional("modules.json")?.get("")?;
        let mut pooling = Self::default();
        for module in modules.unwrap_or_default() {
            match module.r#type.rsplit('.').next() {
                Some("Transformer") => {}
                Some("Pooling") => {
                    pooling.is_listed = true;
                    pooling.takes_first_token = takes_first_token(&module.path)?;
                }
                Some("Normalize") => pooling.normalizes = true,
                _ => bail!("unsupported operator: modules.json lists {}", module.r#type),
            }
        }
        Ok(pooling)
    }

    fn apply(&self, states: &Tensor) -> candle_core::Result<Tensor> {
        let vector = if self.takes_first_token { states.i(0)? } else { states.mean(0)? };
        if !self.normalizes {
            return Ok(vector);
        }
        vector.broadcast_div(&vector.sqr()?.sum_all()?.sqrt()?)
    }
}

/// Returns whether the pooling module in `folder` takes the first token rather than the mean.
fn takes_first_token(folder: &str) -> Result<bool> {
    let name = format!("{folder}/config.json");
    let settings: serde_json::Map<_, _> = Settings::required(&name)?.get("")?;
    // Older models have a flag for each mode, and newer ones name the mode.
    let modes: Vec<_> = settings
        .iter()
        .filter_map(|(key, value)| match key.strip_prefix("pooling_mode")? {
            "" => value.as_str(),
            flag => (value == true).then(|| flag.trim_start_matches('_')),
        })
        .collect();
    match modes[..] {
        ["cls" | "cls_token"] => Ok(true),
        ["mean" | "mean_tokens"] => Ok(false),
        _ => bail!("unsupported operator: {name} asks for pooling by {modes:?}"),
    }
}
