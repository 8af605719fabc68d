// SPDX-License-Identifier: Apache-2.0
//! The options of one item, which are the members of a request to OpenAI's chat API.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::ops::RangeInclusive;

use anyhow::{Context, Result, bail, ensure};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use super::rules::OneOrMany;

/// The members that cannot change the text. The task has already chosen the model.
const HARMLESS: &[&str] = &[
    "metadata",
    "model",
    "prompt_cache_key",
    "prompt_cache_retention",
    "safety_identifier",
    "service_tier",
    "store",
    "user",
];

const MAX_STOPS: usize = 64;

#[derive(Default)]
pub struct Request {
    /// These have the form that chat templates expect.
    pub messages: Option<Vec<Value>>,
    pub tools: Option<Vec<Object>>,
    /// Further variables of the chat template, such as `enable_thinking`.
    pub variables: Object,
    pub max_tokens: Option<NonZeroUsize>,
    pub temperature: Option<f64>,
    pub top_k: Option<usize>,
    pub top_p: Option<f64>,
    pub min_p: Option<f64>,
    pub seed: Option<u64>,
    pub stops: Vec<String>,
    pub frequency_penalty: f32,
    pub presence_penalty: f32,
    pub biases: BTreeMap<usize, f32>,
}

pub type Object = Map<String, Value>;

impl Request {
    pub fn parse(mut object: Object) -> Result<Self> {
        object.retain(|name, _| !HARMLESS.contains(&name.as_str()));
        let mut members = Members::new(object);
        members.allow_only("n", json!(1))?;
        members.allow_only("stream", json!(false))?;
        members.allow_only("logprobs", json!(false))?;
        members.allow_only("top_logprobs", json!(0))?;
        members.allow_only("modalities", json!(["text"]))?;
        members.allow_only("response_format", json!({"type": "text"}))?;
        members.allow_only("parallel_tool_calls", json!(true))?;
        let uses_tools = match members.take::<Value>("tool_choice")? {
            None => true,
            Some(choice) if choice == "auto" || choice == "none" => choice == "auto",
            Some(choice) => bail!("tool_choice can only be \"auto\" or \"none\", not {choice}"),
        };
        let older_max_tokens = members.take("max_tokens")?;
        let request = Self {
            messages: members.take("messages")?.map(parse_messages).transpose()?,
            tools: members.take::<Vec<_>>("tools")?.filter(|it| uses_tools && !it.is_empty()),
            variables: members.take("chat_template_kwargs")?.unwrap_or_default(),
            max_tokens: members.take("max_completion_tokens")?.or(older_max_tokens),
            temperature: members.number("temperature", 0.0..=100.0)?,
            top_k: members.take::<i32>("top_k")?.map(|count| count.max(0) as usize),
            top_p: members.number("top_p", 0.0..=1.0)?,
            min_p: members.number("min_p", 0.0..=1.0)?,
            seed: members.take::<i128>("seed")?.map(|seed| seed as u64),
            stops: OneOrMany::list(members.take("stop")?),
            frequency_penalty: members.number("frequency_penalty", -2.0..=2.0)?.unwrap_or(0.0)
                as f32,
            presence_penalty: members.number("presence_penalty", -2.0..=2.0)?.unwrap_or(0.0) as f32,
            biases: members.take("logit_bias")?.unwrap_or_default(),
        };
        members.finish()?;
        ensure!(
            request.stops.len() <= MAX_STOPS && !request.stops.iter().any(String::is_empty),
            "stop can have at most {MAX_STOPS} texts, and none that is empty"
        );
        ensure!(
            request.biases.values().all(|bias| bias.abs() <= 100.0),
            "the values of logit_bias must be from -100 to 100"
        );
        Ok(request)
    }
}

fn parse_messages(messages: Vec<Object>) -> Result<Vec<Value>> {
    ensure!(!messages.is_empty(), "messages is empty");
    let parse = |(i, message)| parse_message(message).with_context(|| format!("messages[{i}]"));
    messages.into_iter().enumerate().map(parse).collect()
}

/// Converts a message as vLLM does, which joins the parts of a text and parses a call's arguments.
fn parse_message(object: Object) -> Result<Value> {
    const ROLES: [&str; 5] = ["system", "developer", "user", "assistant", "tool"];
    let mut members = Members::new(object);
    members.allow_only("annotations", json!([]))?;
    let role: String = members.take("role")?.context("role is missing")?;
    ensure!(ROLES.contains(&role.as_str()), "role must be one of {}", ROLES.join(", "));
    // An empty list is left out, since templates take the member as a sign of a call.
    let calls = members.take::<Vec<Value>>("tool_calls")?.filter(|calls| !calls.is_empty());
    let mut message = json!({"role": role, "content": ""});
    match members.take("content")? {
        Some(text @ Value::String(_)) => message["content"] = text,
        Some(Value::Array(parts)) => {
            let texts = parts.iter().map(|part| match part["text"].as_str() {
                Some(text) if part["type"] == "text" => Ok(text),
                _ => {
                    bail!("content can have only parts with a text, not the type {}", part["type"])
                }
            });
            message["content"] = texts.collect::<Result<Vec<_>>>()?.join("\n").into();
        }
        Some(_) => bail!("content must be a text or a list of parts"),
        None => ensure!(calls.is_some(), "content is missing"),
    }
    for name in ["name", "tool_call_id", "reasoning_content"] {
        if let Some(text) = members.take::<String>(name)? {
            message[name] = text.into();
        }
    }
    // Templates know the reasoning by two names.
    if let Some(reasoning) = message.get("reasoning_content").cloned() {
        message["thinking"] = reasoning;
    }
    if let Some(mut calls) = calls {
        for arguments in calls.iter_mut().filter_map(|it| it.pointer_mut("/function/arguments")) {
            if arguments.is_null() || arguments.as_str() == Some("") {
                *arguments = json!({});
            } else if let Some(json) = arguments.as_str() {
                *arguments =
                    serde_json::from_str(json).context("a call's arguments are no JSON")?;
            }
        }
        message["tool_calls"] = calls.into();
    }
    members.finish()?;
    Ok(message)
}

/// The members of an object that are not yet taken. Every error names its member.
struct Members(Object);

impl Members {
    fn new(mut object: Object) -> Self {
        object.retain(|_, value| !value.is_null());
        Self(object)
    }

    fn take<T: DeserializeOwned>(&mut self, name: &str) -> Result<Option<T>> {
        let value = self.0.shift_remove(name).map(serde_json::from_value);
        value.transpose().with_context(|| format!("{name} is invalid"))
    }

    fn number(&mut self, name: &str, range: RangeInclusive<f64>) -> Result<Option<f64>> {
        let number = self.take(name)?;
        let (least, most) = (range.start(), range.end());
        ensure!(number.is_none_or(|x| range.contains(&x)), "{name} must be from {least} to {most}");
        Ok(number)
    }

    fn allow_only(&mut self, name: &str, supported: Value) -> Result<()> {
        let value = self.0.shift_remove(name);
        ensure!(value.is_none_or(|value| value == supported), "{name} can only be {supported}");
        Ok(())
    }

    fn finish(self) -> Result<()> {
        let names: Vec<_> = self.0.keys().map(String::as_str).collect();
        ensure!(names.is_empty(), "these members cannot be followed: {}", names.join(", "));
        Ok(())
    }
}
