// SPDX-License-Identifier: Apache-2.0
//! The types that all commands share. A command first reads its arguments and the model's settings,
//! which is enough to refuse a model, and loads the weights only when there are items.

use std::str::FromStr;

use anyhow::{Context, Result, anyhow};
use lexopt::{Parser, ValueExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::model::Footprint;
use crate::model::settings::Unknown;

/// A command that has accepted its arguments and the model's settings.
pub struct Job {
    pub weights: Footprint,
    /// The memory beyond the weights, for any batch of inputs that the clients make.
    pub working_mb: u64,
    pub items: Items,
    /// The number of items that make loading negligible, and still leave a task short.
    pub per_task: u32,
    pub unknown_settings: Unknown,
    pub load: Box<dyn FnOnce() -> Result<Worker>>,
}

/// The kind of items that a command expects.
#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Items {
    Texts,
    Files,
}

/// Computes one result for each item, in order. No result may depend on the other items.
pub type Worker = Box<dyn FnMut(Vec<Item>) -> Vec<Result<Output>>>;

/// Returns a worker that takes the items one at a time.
pub fn one_by_one(mut work: impl FnMut(Item) -> Result<Output> + 'static) -> Worker {
    Box::new(move |items| items.into_iter().map(&mut work).collect())
}

pub struct Item {
    pub content: Vec<u8>,
    /// The options that a batch gives this item alone.
    pub options: Map<String, Value>,
}

impl Item {
    pub fn new(content: Vec<u8>) -> Self {
        Self { content, options: Map::new() }
    }

    pub fn text(&self) -> Result<&str> {
        str::from_utf8(&self.content).context("the input is not UTF-8 text")
    }

    /// Converts the item's options to a type that denies unknown fields.
    pub fn options<T: DeserializeOwned>(&self) -> Result<T> {
        T::deserialize(&self.options).context("unsupported request")
    }

    /// Fails if the item has any option.
    pub fn refuse_options(&self) -> Result<()> {
        let first = self.options.keys().next();
        first.map_or(Ok(()), |name| Err(anyhow!("unsupported request: unknown field `{name}`")))
    }
}

#[derive(Default)]
pub struct Output {
    /// The output of a task with only this item.
    pub content: Vec<u8>,
    /// The warning that such a task writes to its log.
    pub warning: Option<String>,
    /// Further facts, such as counts of tokens, which only a batch reports.
    pub details: Map<String, Value>,
}

impl Output {
    pub fn line_of_json(value: &impl Serialize) -> Result<Self> {
        let mut content = serde_json::to_vec(value)?;
        content.push(b'\n');
        Ok(Self { content, ..Self::default() })
    }
}

/// Parses the value of the option that was just read.
pub fn value_of<T: FromStr>(option: &str, arguments: &mut Parser, what: &str) -> Result<T> {
    let text = arguments.value()?.string()?;
    text.parse().map_err(|_| anyhow!("{option} must be {what}, not '{text}'"))
}
