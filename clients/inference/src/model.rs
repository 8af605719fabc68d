// SPDX-License-Identifier: Apache-2.0
//! Reads the files that describe a model, in the layout of a Hugging Face repository.

use std::io::ErrorKind;

use anyhow::{Context, Result, anyhow, bail};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokenizers::Tokenizer;

/// Returns the path of one of the model's files.
pub fn path_of(name: &str) -> String {
    format!("model/{name}")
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

/// A JSON file of the model. It is `null` if the model has no such file.
pub struct Settings {
    name: String,
    pub json: Value,
}

impl Settings {
    pub fn optional(name: &str) -> Result<Self> {
        let text = optional_text(name)?;
        let json = serde_json::from_str(text.as_deref().unwrap_or("null"))
            .with_context(|| format!("{name} is damaged"))?;
        Ok(Self { name: name.into(), json })
    }

    pub fn required(name: &str) -> Result<Self> {
        let settings = Self::optional(name)?;
        if settings.json.is_null() {
            bail!("the model has no {name}; the task needs it as {}", path_of(name));
        }
        Ok(settings)
    }

    /// Converts the part at a JSON pointer, or the whole file if the pointer is empty.
    pub fn get<T: DeserializeOwned>(&self, pointer: &str) -> Result<T> {
        T::deserialize(self.json.pointer(pointer).unwrap_or(&Value::Null))
            .with_context(|| format!("unsupported model: {}{pointer}", self.name))
    }

    /// Fails if a setting asks for an operator that would otherwise be ignored or replaced.
    pub fn allow_only(&self, pointer: &str, supported: &[Value]) -> Result<()> {
        match self.json.pointer(pointer) {
            Some(value) if !value.is_null() && !supported.contains(value) => {
                bail!("unsupported operator: {} sets {} to {value}", self.name, &pointer[1..])
            }
            _ => Ok(()),
        }
    }

    /// Returns the model's architecture, as transformers or timm names it.
    pub fn architecture(&self) -> &str {
        self.json["model_type"].as_str().or(self.json["architecture"].as_str()).unwrap_or("unknown")
    }

    /// Returns the error for a model whose architecture a command cannot run.
    pub fn unsupported(&self, command: &str, supported: &str) -> anyhow::Error {
        let found = self.architecture();
        anyhow!("unsupported model: its architecture is {found}, but {command} needs {supported}")
    }
}

/// Loads the model's tokenizer, set up to neither pad nor truncate.
pub fn tokenizer() -> Result<Tokenizer> {
    let text = optional_text("tokenizer.json")?.context("the model has no tokenizer.json")?;
    let mut tokenizer: Tokenizer =
        text.parse().map_err(|error| anyhow!("tokenizer.json is damaged: {error}"))?;
    tokenizer.with_padding(None).with_truncation(None).map_err(anyhow::Error::from_boxed)?;
    Ok(tokenizer)
}
