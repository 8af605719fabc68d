// SPDX-License-Identifier: Apache-2.0
//! `infer rerank`: scores how well a text answers a query, as a `CrossEncoder` of
//! sentence-transformers does.

use anyhow::{Context, Result, bail, ensure};
use lexopt::Parser;
use serde::{Deserialize, Serialize};

use super::network::{Blueprint, Head, check_head};
use super::sentences::{MODEL_FILE, Purpose, Sentences, activation_at};
use super::tokenizer::Tokenizer;
use crate::classes::Classes;
use crate::job::{Item, Job, Output};
use crate::layers::Activation;
use crate::model::settings::Settings;
use crate::model::weights::OVERFLOW;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Pair {
    query: String,
    text: String,
}

#[derive(Serialize)]
struct Score {
    score: f32,
    tokens: usize,
    truncated: bool,
}

pub fn rerank(mut arguments: Parser) -> Result<Job> {
    if let Some(argument) = arguments.next()? {
        bail!(argument.unexpected());
    }
    let config = Settings::config()?;
    check_head(&config, "rerank", "ForSequenceClassification")?;
    let classes = Classes::read(&config)?.count();
    ensure!(
        classes == 1,
        "unsupported model: it has {classes} classes, but rerank needs one score"
    );
    let sentences = Sentences::read(Purpose::Rerank)?;
    if let Some(module) = sentences.modules.first() {
        return Err(module.refusal());
    }
    let activation = activation(&config)?;
    let blueprint = Blueprint::read(&config, Head::Text(1), false)?;
    let tokenizer = Tokenizer::load(&config)?;
    let limit = blueprint.max_length.min(sentences.max_length.unwrap_or(tokenizer.max_length));
    tokenizer.room(limit, true)?;
    let encode = move |item: &Item| {
        item.refuse_options()?;
        let Pair { query, text } = serde_json::from_str(item.text()?)
            .context("the input is not a JSON object with a query and a text")?;
        let query = sentences.prepare(&sentences.prompt, &query);
        tokenizer.encode_pair(&query, &sentences.prepare("", &text), limit)
    };
    Ok(blueprint.job(limit, move |network| {
        Ok(Box::new(move |items| {
            network.run(items.iter().map(&encode).collect(), |pair, logits| {
                let mut score = [logits.reshape(())?.to_scalar::<f32>()?];
                ensure!(score[0].is_finite(), OVERFLOW);
                activation.apply(&mut score, &[0.0]);
                Output::line_of_json(&Score {
                    score: score[0],
                    tokens: pair.ids.len(),
                    truncated: pair.truncated,
                })
            })
        }))
    }))
}

/// Returns the function that turns a logit into a score. Its place has changed twice.
fn activation(config: &Settings) -> Result<Activation> {
    let newest = activation_at(&Settings::optional(MODEL_FILE)?, "/activation_fn")?;
    let older = activation_at(config, "/sentence_transformers/activation_fn")?;
    let oldest = activation_at(config, "/sbert_ce_default_activation_function")?;
    Ok(newest.or(older).or(oldest).unwrap_or(Activation::Sigmoid))
}
