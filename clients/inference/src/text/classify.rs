// SPDX-License-Identifier: Apache-2.0
//! `infer classify` for texts, as the pipeline `text-classification` of transformers does it.

use anyhow::Result;
use lexopt::Parser;

use super::network::{Blueprint, Head, check_head};
use super::tokenizer::Tokenizer;
use crate::classes::{Classes, top_option};
use crate::job::{Item, Job};
use crate::model::settings::Settings;

pub fn classify(arguments: Parser) -> Result<Job> {
    let top = top_option(arguments)?;
    let config = Settings::config()?;
    check_head(&config, "classify", "ForSequenceClassification")?;
    let classes = Classes::read(&config)?;
    let blueprint = Blueprint::read(&config, Head::Text(classes.count()), false)?;
    let tokenizer = Tokenizer::load(&config)?;
    let limit = blueprint.max_length.min(tokenizer.max_length);
    tokenizer.room(limit, false)?;
    Ok(blueprint.job(limit, move |network| {
        Ok(Box::new(move |items| {
            let encode = |item: &Item| {
                item.refuse_options()?;
                tokenizer.encode(item.text()?, limit)
            };
            network.run(items.iter().map(encode).collect(), |text, logits| {
                let mut output = classes.ranked(logits.get(0)?.to_vec1()?, top)?;
                let end = if tokenizer.cuts_start { "last" } else { "first" };
                output.warning = text.truncated.then(|| {
                    format!("the text is too long, so only its {end} {limit} tokens count")
                });
                Ok(output)
            })
        }))
    }))
}
