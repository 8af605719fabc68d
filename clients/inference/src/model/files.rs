// SPDX-License-Identifier: Apache-2.0
//! The files of the model. A task that only plans has no weights, but a list of them.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::OnceLock;

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

/// The input of a task that plans.
#[derive(Deserialize)]
struct Listing {
    name: Option<String>,
    /// The size of each file that the model has, where the client knows it.
    files: BTreeMap<String, Option<u64>>,
}

static LISTING: OnceLock<Listing> = OnceLock::new();
static CHOSEN_WEIGHTS: OnceLock<String> = OnceLock::new();

pub fn set_up(listing: Option<&Vec<u8>>, chosen_weights: Option<String>) -> Result<()> {
    if let Some(json) = listing {
        let listing = serde_json::from_slice(json).context("the input is not a list of files")?;
        LISTING.get_or_init(|| listing);
    }
    if let Some(name) = chosen_weights {
        ensure!(has(&name), "the model has no file {name}");
        CHOSEN_WEIGHTS.get_or_init(|| name);
    }
    ensure!(
        !has("adapter_config.json"),
        "unsupported model: adapter_config.json describes an adapter; merge it into the weights \
         with PEFT's merge_and_unload"
    );
    Ok(())
}

pub fn is_planning() -> bool {
    LISTING.get().is_some()
}

/// Returns the name that the user knows the model by, for messages.
pub fn model_name() -> &'static str {
    LISTING.get().and_then(|listing| listing.name.as_deref()).unwrap_or("MODEL")
}

/// Returns the file that `--weights` names.
pub fn chosen_weights() -> Option<&'static str> {
    CHOSEN_WEIGHTS.get().map(String::as_str)
}

/// Returns the names in a plan's list of files, for messages.
pub fn listed() -> impl Iterator<Item = &'static str> {
    LISTING.get().into_iter().flat_map(|listing| listing.files.keys().map(String::as_str))
}

pub fn path_of(name: &str) -> String {
    format!("model/{name}")
}

pub fn has(name: &str) -> bool {
    listed().any(|listed| listed == name) || Path::new(&path_of(name)).is_file()
}

pub fn size_of(name: &str) -> Option<u64> {
    let listed = LISTING.get().and_then(|listing| *listing.files.get(name)?);
    listed.or_else(|| Some(std::fs::metadata(path_of(name)).ok()?.len()))
}

/// Returns a file of weights without its numbers. Only a plan has it, and only once the client has
/// the file.
pub fn outline_of(name: &str) -> Option<Vec<u8>> {
    std::fs::read(format!("outline/{name}")).ok()
}

/// Returns the content of a text file, or `None` if the model has no such file.
pub fn optional_text(name: &str) -> Result<Option<String>> {
    match std::fs::read_to_string(path_of(name)) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == ErrorKind::InvalidData => bail!("{name} is not UTF-8 text"),
        // A task without any files has no file system, and gets an error of no known kind.
        Err(_) => Ok(None),
    }
}
