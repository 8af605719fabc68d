// SPDX-License-Identifier: Apache-2.0
//! The tokens that are found in a text before it is split. Up to four files list them.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::Value;
use tokenizers::AddedToken;

use super::file::NumberedToken;
use crate::model::settings::Settings;

#[derive(Default)]
pub struct SpecialTokens {
    /// The text of each token with a role, such as `bos_token`.
    pub named: BTreeMap<String, String>,
    /// The tokens in the order in which they get their ids.
    pub added: Vec<AddedToken>,
}

impl SpecialTokens {
    /// `defaults` are the roles that the tokenizer's class fills unless the settings do.
    pub fn read(
        settings: &Settings,
        in_file: Vec<NumberedToken>,
        defaults: &[(&str, &str)],
    ) -> Result<Self> {
        let mut roles: BTreeMap<String, Value> =
            defaults.iter().map(|&(role, text)| (role.into(), text.into())).collect();
        read_roles(settings, &mut roles)?;
        let mut numbered: BTreeMap<_, _> =
            in_file.into_iter().map(|it| (it.id, it.token)).collect();
        let listed: Option<BTreeMap<String, Value>> = settings.get("/added_tokens_decoder")?;
        // The list in the settings has replaced the two older files.
        let mut older: Option<BTreeMap<String, u32>> = None;
        if listed.is_none() {
            read_roles(&Settings::optional("special_tokens_map.json")?, &mut roles)?;
            older = Settings::optional("added_tokens.json")?.get("")?;
        }
        for (id, token) in listed.unwrap_or_default() {
            let id = id.parse().context("added_tokens_decoder has an id that is no number")?;
            numbered.insert(id, parse(&token, false)?);
        }

        let mut tokens = Self::default();
        let mut special = Vec::new();
        for (role, value) in roles {
            tokens
                .take(&role, &value, &mut special)
                .with_context(|| format!("{role} is invalid"))?;
        }
        for (text, id) in older.unwrap_or_default() {
            let is_special = special.iter().any(|token| token.content == text);
            numbered.entry(id).or_insert_with(|| AddedToken::from(text, is_special));
        }
        tokens.added.extend(numbered.into_values());
        for token in special {
            if tokens.added.iter().all(|added| added.content != token.content) {
                tokens.added.push(token);
            }
        }
        Ok(tokens)
    }

    /// Takes a token with a role, a list of tokens without one, or an object with further roles.
    fn take(&mut self, role: &str, value: &Value, special: &mut Vec<AddedToken>) -> Result<()> {
        match value {
            Value::Null => {}
            Value::Array(list) => {
                for token in list {
                    special.push(parse(token, true)?);
                }
            }
            Value::Object(roles) if !roles.contains_key("content") => {
                roles.iter().try_for_each(|(role, token)| self.take(role, token, special))?;
            }
            token => {
                let token = parse(token, true)?;
                self.named.insert(role.into(), token.content.clone());
                special.push(token);
            }
        }
        Ok(())
    }
}

fn read_roles(settings: &Settings, roles: &mut BTreeMap<String, Value>) -> Result<()> {
    for (name, value) in settings.peek("").as_object().into_iter().flatten() {
        // This leaves out flags, such as add_bos_token and split_special_tokens.
        if (name.ends_with("_token") || name.ends_with("_special_tokens")) && !value.is_boolean() {
            roles.insert(name.clone(), settings.get(&format!("/{name}"))?);
        }
    }
    Ok(())
}

/// Parses the text of a special token, or the arguments of Python's `AddedToken`.
fn parse(token: &Value, is_special: bool) -> Result<AddedToken> {
    let flag = |name: &str| token[name].as_bool();
    let special = is_special || flag("special") == Some(true);
    Ok(AddedToken {
        content: String::deserialize(token.get("content").unwrap_or(token))?,
        single_word: flag("single_word") == Some(true),
        lstrip: flag("lstrip") == Some(true),
        rstrip: flag("rstrip") == Some(true),
        normalized: flag("normalized").unwrap_or(!special),
        special,
    })
}
