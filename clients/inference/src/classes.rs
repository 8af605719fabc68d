// SPDX-License-Identifier: Apache-2.0
//! The classes of a model for texts or images, and the result of `classify`.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;

use anyhow::{Result, bail, ensure};
use candle_core::{Device, Tensor};
use candle_nn::ops::{sigmoid, softmax_last_dim};
use lexopt::{Arg, Parser};
use serde::{Deserialize, Serialize};

use crate::job::{Output, value_of};
use crate::model::files::optional_text;
use crate::model::settings::Settings;
use crate::model::weights::OVERFLOW;

/// Reads the arguments of `classify`, and returns the number of classes to print.
pub fn top_option(mut arguments: Parser) -> Result<usize> {
    let mut top = 5;
    while let Some(argument) = arguments.next()? {
        match argument {
            Arg::Long("top") => {
                top = value_of::<NonZeroUsize>("--top", &mut arguments, "1 or more")?.get();
            }
            _ => bail!(argument.unexpected()),
        }
    }
    Ok(top)
}

/// The task that a model was trained for, which decides how its logits become scores.
#[derive(Clone, Copy, Deserialize)]
pub enum Problem {
    #[serde(rename = "single_label_classification")]
    OneLabel,
    #[serde(rename = "multi_label_classification")]
    ManyLabels,
    #[serde(rename = "regression")]
    Regression,
}

pub struct Classes {
    count: usize,
    /// Is empty if the model does not name its classes.
    labels: Vec<String>,
    problem: Problem,
}

#[derive(Serialize)]
struct Class<'a> {
    index: usize,
    label: Option<&'a str>,
    probability: f32,
}

impl Classes {
    /// Replaces the model's own labels with those of labels.txt, if there is such a file.
    pub fn new(count: usize, own_labels: Vec<String>, problem: Problem) -> Result<Self> {
        ensure!(count > 0, "unsupported model: it has no classes");
        let labels = match optional_text("labels.txt")? {
            Some(text) => text.lines().map(String::from).collect(),
            None => own_labels,
        };
        let named = labels.len();
        ensure!(named == 0 || named == count, "there are {named} labels for {count} classes");
        Ok(Self { count, labels, problem })
    }

    /// Reads the config.json of a model from transformers, and scores as its pipelines do.
    pub fn read(config: &Settings) -> Result<Self> {
        let mut labels = labels_at(config, "/id2label")?;
        let count = config.get::<Option<usize>>("/num_labels")?;
        if labels.is_empty() && count.is_none() {
            // transformers leaves its default out of the file.
            labels = vec!["LABEL_0".into(), "LABEL_1".into()];
        }
        let count = count.unwrap_or(labels.len());
        let problem = match config.get("/problem_type")? {
            Some(Problem::OneLabel) | None if count == 1 => Problem::ManyLabels,
            problem => problem.unwrap_or(Problem::OneLabel),
        };
        Self::new(count, labels, problem)
    }

    pub fn count(&self) -> usize {
        self.count
    }

    pub fn label(&self, index: usize) -> Option<&str> {
        self.labels.get(index).map(String::as_str)
    }

    pub fn probabilities(&self, logits: Vec<f32>) -> Result<Vec<f32>> {
        let (found, count) = (logits.len(), self.count);
        ensure!(found == count, "the model has {found} classes, but config.json has {count}");
        ensure!(logits.iter().all(|value| value.is_finite()), OVERFLOW);
        let logits = Tensor::from_vec(logits, count, &Device::Cpu)?;
        let scores = match self.problem {
            Problem::OneLabel => softmax_last_dim(&logits)?,
            Problem::ManyLabels => sigmoid(&logits)?,
            Problem::Regression => logits,
        };
        Ok(scores.to_vec1()?)
    }

    /// Returns the `top` most probable classes as a JSON array, in descending order.
    pub fn ranked(&self, logits: Vec<f32>, top: usize) -> Result<Output> {
        let mut classes: Vec<_> = (self.probabilities(logits)?.into_iter().enumerate())
            .map(|(index, probability)| Class { index, label: self.label(index), probability })
            .collect();
        classes.sort_by(|a, b| b.probability.total_cmp(&a.probability));
        classes.truncate(top);
        Output::line_of_json(&classes)
    }
}

/// Returns the labels at a JSON pointer: a list, or an object with their numbers as names.
pub fn labels_at(config: &Settings, pointer: &str) -> Result<Vec<String>> {
    if !config.peek(pointer).is_object() {
        return Ok(config.get::<Option<_>>(pointer)?.unwrap_or_default());
    }
    let labels: BTreeMap<usize, String> = config.get(pointer)?;
    ensure!(
        labels.keys().copied().eq(0..labels.len()),
        "unsupported model: config.json does not number {} from 0 without gaps",
        &pointer[1..]
    );
    Ok(labels.into_values().collect())
}
