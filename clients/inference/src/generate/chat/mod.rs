// SPDX-License-Identifier: Apache-2.0
//! Turns messages into a prompt with the model's template, as `apply_chat_template` does in
//! transformers.

mod methods;
mod printing;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use chrono::{DateTime, NaiveDate, NaiveTime};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Serde, ValueKind};
use minijinja::{Environment, Error, ErrorKind, Value};
use serde::Deserialize;
use serde_json::json;

use super::Options;
use super::request::Object;
use crate::model::files::optional_text;
use crate::model::settings::Settings;

const FAILS: &str = "the chat template fails; --raw skips it";

pub struct Chat {
    jinja: Environment<'static>,
    /// The templates by their names.
    sources: Arc<BTreeMap<String, String>>,
    special_tokens: Object,
    system: Option<String>,
    /// The date that a template sees if the task names none. Every node has the same.
    fixed_date: Option<NaiveDate>,
    has_read_date: Arc<AtomicBool>,
}

impl Chat {
    /// Returns `None` if the model has no template, or the options say not to use it.
    pub fn read(options: &Options, tokens: &BTreeMap<String, String>) -> Result<Option<Self>> {
        let settings = Settings::optional("tokenizer_config.json")?;
        settings.harmless("", &["chat_control_tokens", "sanitize_control_tokens"]);
        let sources = if options.is_raw { BTreeMap::new() } else { read_templates(&settings)? };
        if sources.is_empty() {
            return Ok(None);
        }
        settings.allow_only("/sanitize_control_tokens", &[json!(false)])?;
        let seconds = SystemTime::UNIX_EPOCH.elapsed()?.as_secs() as i64;
        let today = DateTime::from_timestamp(seconds, 0).unwrap_or_default().date_naive();
        let mut chat = Self {
            jinja: environment()?,
            sources: Arc::new(sources),
            special_tokens: tokens.iter().map(|(role, text)| (role.clone(), json!(text))).collect(),
            system: options.system.clone(),
            fixed_date: options.date.is_none().then_some(today),
            has_read_date: Arc::default(),
        };
        let sources = chat.sources.clone();
        chat.jinja.set_loader(move |name| Ok(sources.get(name).map(|source| adapted(source))));
        let (date, has_read_date) = (options.date.unwrap_or(today), chat.has_read_date.clone());
        chat.jinja.add_function("strftime_now", move |format: &str| {
            has_read_date.store(true, Ordering::Relaxed);
            format_date(date, format)
        });
        chat.try_out().context("unsupported model")?;
        Ok(Some(chat))
    }

    /// Fails if the template would fail for all items, so that the model is refused only once.
    fn try_out(&self) -> Result<()> {
        use ErrorKind::*;
        let greeting = vec![json!({"role": "user", "content": "Hello"})];
        let Err(error) = self.render(greeting, None, &Object::new()) else { return Ok(()) };
        match error.downcast_ref::<Error>().map(Error::kind) {
            Some(SyntaxError | UnknownFilter | UnknownFunction | UnknownMethod | UnknownTest) => {
                Err(error)
            }
            _ if self.system.is_some() => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns the prompt, and any warnings about it.
    pub fn render(
        &self,
        mut messages: Vec<serde_json::Value>,
        tools: Option<Vec<Object>>,
        further: &Object,
    ) -> Result<(String, Vec<String>)> {
        let has_own_template = tools.is_some() && self.sources.contains_key("tool_use");
        let name = if has_own_template { "tool_use" } else { "default" };
        let source = self.sources.get(name).context("no chat template has the name default")?;
        let mut warnings = Vec::new();
        if tools.is_some() {
            ensure!(source.contains("tools"), "the model's chat template has no place for tools");
            warnings.push("calls of tools stay in the text, as the model writes them".into());
        }
        // This is OpenAI's newer name for the same role, and few templates know it.
        if !source.contains("developer") {
            let theirs = messages.iter_mut().filter(|message| message["role"] == "developer");
            theirs.for_each(|message| message["role"] = "system".into());
        }
        let has_own = ["system", "developer"].iter().any(|role| messages[0]["role"] == *role);
        if let Some(system) = self.system.as_ref().filter(|_| !has_own) {
            messages.insert(0, json!({"role": "system", "content": system}));
        }

        let mut variables = self.special_tokens.clone();
        variables.insert("documents".into(), json!(null));
        variables.insert("add_generation_prompt".into(), json!(true));
        for (name, value) in further {
            let is_used = source.contains(name.as_str()) && name != "messages" && name != "tools";
            ensure!(is_used, "chat_template_kwargs has {name}, which the template does not take");
            variables.insert(name.clone(), value.clone());
        }
        variables.insert("messages".into(), messages.into());
        variables.insert("tools".into(), tools.into());
        self.has_read_date.store(false, Ordering::Relaxed);
        let template = self.jinja.get_template(name).context(FAILS)?;
        let prompt = template.render(Serde(variables)).context(FAILS)?;
        if let Some(date) = self.fixed_date.filter(|_| self.has_read_date.load(Ordering::Relaxed)) {
            warnings.push(format!("the chat template took {date} for today; --date sets the day"));
        }
        Ok((prompt, warnings))
    }
}

/// Prefers files of their own to the settings, as transformers does.
fn read_templates(settings: &Settings) -> Result<BTreeMap<String, String>> {
    #[derive(Deserialize)]
    struct Named {
        name: String,
        template: String,
    }
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "a template, or several with names")]
    enum Stored {
        One(String),
        List(Vec<Named>),
        Map(BTreeMap<String, String>),
    }
    let mut templates = BTreeMap::new();
    for (name, file) in [
        ("default", "chat_template.jinja"),
        ("default", "additional_chat_templates/default.jinja"),
        ("tool_use", "additional_chat_templates/tool_use.jinja"),
    ] {
        templates.extend(optional_text(file)?.map(|source| (name.to_owned(), source)));
    }
    if !templates.is_empty() {
        return Ok(templates);
    }
    let mut stored: Option<Stored> = settings.get("/chat_template")?;
    if stored.is_none() {
        stored = Settings::optional("chat_template.json")?.get("/chat_template")?;
    }
    Ok(match stored {
        Some(Stored::One(source)) => [("default".into(), source)].into(),
        Some(Stored::List(list)) => list.into_iter().map(|it| (it.name, it.template)).collect(),
        Some(Stored::Map(templates)) => templates,
        None => templates,
    })
}

/// Gives a template Jinja's line breaks, and turns `generation`, which only marks the answers for
/// training, into a plain block.
fn adapted(source: &str) -> String {
    let source = source.replace("\r\n", "\n").replace('\r', "\n");
    let adapt = |part: &str| {
        let tag = part.split_once("%}").map_or("", |(tag, _)| tag);
        match tag.trim_matches(['-', '+']).trim() {
            "generation" | "endgeneration" => part.replacen("generation", "with", 1),
            _ => part.to_owned(),
        }
    };
    source.split("{%").map(adapt).collect::<Vec<_>>().join("{%")
}

/// Returns MiniJinja with the additions of transformers, and with Jinja's behaviour where the two
/// differ.
fn environment() -> Result<Environment<'static>> {
    let mut jinja = Environment::new();
    jinja.set_syntax(SyntaxConfig::builder().trim_blocks(true).lstrip_blocks(true).build()?);
    jinja.set_formatter(|output, _, value| Ok(output.write_str(&printing::text(value)?)?));
    jinja.set_unknown_method_callback(methods::call);
    jinja.add_function("raise_exception", |message: String| Err::<Value, _>(invalid(message)));
    jinja.add_filter("tojson", printing::json);
    jinja.add_filter("string", printing::text);
    jinja.add_filter("join", |values: &Value, between: Option<&str>| {
        let texts = values.try_iter()?.map(|value| printing::text(&value));
        Ok::<_, Error>(texts.collect::<Result<Vec<_>, _>>()?.join(between.unwrap_or("")))
    });
    jinja.add_filter("trim", |value: &Value, characters: Option<&str>| {
        Ok::<_, Error>(printing::text(value)?.trim_matches(methods::any_of(characters)).to_owned())
    });
    for name in ["iterable", "sequence"] {
        jinja.add_test(name, |value: &Value| !value.is_none() && value.try_iter().is_ok());
    }
    jinja.add_test("number", |value: &Value| value.is_number() || value.kind() == ValueKind::Bool);
    Ok(jinja)
}

fn format_date(date: NaiveDate, format: &str) -> Result<String, Error> {
    // Python has microseconds here, and chrono nanoseconds.
    let format = format.replace("%f", "%6f");
    let mut text = String::new();
    write!(text, "{}", date.and_time(NaiveTime::MIN).format(&format))
        .map_err(|_| invalid(format!("strftime_now does not know the format {format}")))?;
    Ok(text)
}

fn invalid(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidOperation, message.into())
}
