// SPDX-License-Identifier: Apache-2.0
//! The JSON files of a model. Every node would repeat the mistake of ignoring a setting, so this
//! module records which members are read, and `review` reports all others.

use std::collections::BTreeMap;
use std::sync::Mutex;

use anyhow::{Context, Result, anyhow, bail};
use serde::de::DeserializeOwned;
use serde_ignored::Path;
use serde_json::Value;

use super::files::{optional_text, path_of};

/// The members of config.json that cannot change a result, whatever the model does. They describe
/// the file, the training, or what else a call in Python returns. All arithmetic here has 32 bits.
const HARMLESS_IN_CONFIG: &[&str] = &[
    "_*",
    "*dropout*",
    "*layerdrop",
    "*_pdrop",
    "attn_implementation",
    "chunk_size_feed_forward",
    "drop_path_rate",
    "dtype",
    "finetuning_task",
    "gradient_checkpointing",
    "init_std",
    "initializer_range",
    "label2id",
    "output_attentions",
    "output_hidden_states",
    "output_past",
    "return_dict",
    "task_specific_params",
    "tf_legacy_loss",
    "torch_dtype",
    "torchscript",
    "transformers.js_config",
    "transformers_version",
    "unsloth_*",
    "use_bfloat16",
    "use_cache",
];

/// The policy for a member of a file that nothing has read.
#[derive(Clone, Copy, PartialEq)]
pub enum Unknown {
    Refuse,
    /// For the kinds of model that release 0.3.0 ran, which must keep running.
    Warn,
}

/// A part of a file that was read, except for the parts `skipped`. All are JSON pointers.
struct Reading {
    pointer: String,
    skipped: Vec<String>,
}

/// The content of each file that was opened, and what was read of it.
static OPENED: Mutex<BTreeMap<String, (Value, Vec<Reading>)>> = Mutex::new(BTreeMap::new());

/// A JSON file of the model. It is `null` if the model has no such file.
pub struct Settings {
    name: String,
    json: Value,
}

impl Settings {
    pub fn optional(name: &str) -> Result<Self> {
        let mut opened = OPENED.lock().expect("there is one thread");
        if !opened.contains_key(name) {
            let text = optional_text(name)?;
            let text = text.as_deref().unwrap_or("null").trim_start_matches('\u{feff}');
            let json = serde_json::from_str(text).with_context(|| format!("{name} is damaged"))?;
            opened.insert(name.into(), (json, Vec::new()));
        }
        Ok(Self { name: name.into(), json: opened[name].0.clone() })
    }

    pub fn required(name: &str) -> Result<Self> {
        let settings = Self::optional(name)?;
        if !settings.exists() {
            bail!("the model has no {name}; the task needs it as {}", path_of(name));
        }
        Ok(settings)
    }

    /// Opens config.json, with the members that are harmless in all models marked as such.
    pub fn config() -> Result<Self> {
        let config = Self::required("config.json")?;
        config.harmless("", HARMLESS_IN_CONFIG);
        config.harmless("", &["model_type", "architecture", "architectures"]);
        Ok(config)
    }

    pub fn exists(&self) -> bool {
        !self.json.is_null()
    }

    /// Returns the part at a JSON pointer, or `null`, without counting it as followed.
    pub fn peek(&self, pointer: &str) -> &Value {
        self.json.pointer(pointer).unwrap_or(&Value::Null)
    }

    /// Converts the part at a JSON pointer, or the whole file if the pointer is empty. The members
    /// for which `T` has a field count as followed, so `T` must not use `flatten` or `untagged`
    /// for objects, which take all members.
    pub fn get<T: DeserializeOwned>(&self, pointer: &str) -> Result<T> {
        let mut skipped = Vec::new();
        let skip = |path: Path| skipped.push(format!("{pointer}{}", pointer_to(&path)));
        let value = serde_ignored::deserialize(self.peek(pointer), skip)
            .with_context(|| format!("unsupported model: {}{pointer}", self.name))?;
        self.record(pointer.into(), skipped);
        Ok(value)
    }

    /// Fails if a setting asks for something that would otherwise be ignored or replaced.
    pub fn allow_only(&self, pointer: &str, supported: &[Value]) -> Result<()> {
        let value = self.peek(pointer);
        // Python writes the same setting as 1 or as 1.0.
        let is_same = |other: &Value| {
            other == value || (other.is_number() && other.as_f64() == value.as_f64())
        };
        if !value.is_null() && !supported.iter().any(is_same) {
            bail!("unsupported operator: {} sets {} to {value}", self.name, &pointer[1..])
        }
        self.record(pointer.into(), Vec::new());
        Ok(())
    }

    /// Declares that these members of the object at `pointer` cannot change the result. A name may
    /// begin or end with `*`, which stands for any text.
    pub fn harmless(&self, pointer: &str, names: &[&str]) {
        for member in self.peek(pointer).as_object().into_iter().flat_map(|object| object.keys()) {
            if names.iter().any(|name| matches(name, member)) {
                self.record(format!("{pointer}/{}", escaped(member)), Vec::new());
            }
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

    fn record(&self, pointer: String, skipped: Vec<String>) {
        let mut opened = OPENED.lock().expect("there is one thread");
        let (_, readings) = opened.get_mut(&self.name).expect("the file was opened");
        readings.push(Reading { pointer, skipped });
    }
}

/// Further demands of a model that the program cannot follow, each with its name and a message.
static UNFOLLOWED: Mutex<Vec<(&str, &str)>> = Mutex::new(Vec::new());

/// Makes `review` refuse the model, unless the user ignores this name like an unknown setting.
pub fn refuse_unless_ignored(name: &'static str, message: &'static str) {
    UNFOLLOWED.lock().expect("there is one thread").push((name, message));
}

/// Returns a warning for each opened file with members that nothing has read, or fails if `policy`
/// says so. The user accepts that the members `ignored` are not followed.
pub fn review(policy: Unknown, ignored: &[String]) -> Result<Vec<String>> {
    for (name, message) in UNFOLLOWED.lock().expect("there is one thread").iter() {
        if !ignored.iter().any(|each| each == name) {
            bail!(
                "unsupported model: {message}, or accept that with --ignore-setting {name} \
                 (ignore_settings= in Python)"
            );
        }
    }
    let mut findings = Vec::new();
    for (file, (json, readings)) in OPENED.lock().expect("there is one thread").iter() {
        let mut unread = Vec::new();
        find_unread(json, "", readings, &mut unread);
        unread.retain(|name| !ignored.contains(name));
        if !unread.is_empty() {
            findings.push(format!("{file} has unknown settings: {}", unread.join(", ")));
        }
    }
    if policy == Unknown::Refuse && !findings.is_empty() {
        bail!(
            "unsupported model: {}; if one cannot change the result, name it with \
             --ignore-setting, or ignore_settings= in Python",
            findings.join("; ")
        );
    }
    Ok(findings.into_iter().map(|finding| format!("{finding}; they are ignored")).collect())
}

/// Adds the largest parts of `value` that no reading covers to `unread`.
fn find_unread(value: &Value, pointer: &str, readings: &[Reading], unread: &mut Vec<String>) {
    let is_inside = |part: &String| part != pointer && contains(pointer, part);
    let is_partly_read = pointer.is_empty()
        || readings.iter().any(|it| is_inside(&it.pointer) || it.skipped.iter().any(is_inside));
    let covers = |it: &Reading| {
        contains(&it.pointer, pointer) && !it.skipped.iter().any(|part| contains(part, pointer))
    };
    let mut descend = |name: &str, part| {
        find_unread(part, &format!("{pointer}/{}", escaped(name)), readings, unread);
    };
    match value {
        Value::Object(members) if is_partly_read || members.is_empty() => {
            members.iter().for_each(|(name, member)| descend(name, member));
        }
        Value::Array(elements) if is_partly_read || elements.is_empty() => {
            elements.iter().enumerate().for_each(|(i, element)| descend(&i.to_string(), element));
        }
        Value::Null => {}
        _ if readings.iter().any(covers) => {}
        _ => unread.push(pointer.trim_start_matches('/').into()),
    }
}

/// Returns whether the pointer `inner` is `outer` or leads into it.
fn contains(outer: &str, inner: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

fn matches(pattern: &str, name: &str) -> bool {
    let text = pattern.trim_matches('*');
    match (pattern.starts_with('*'), pattern.ends_with('*')) {
        (true, true) => name.contains(text),
        (true, false) => name.ends_with(text),
        (false, true) => name.starts_with(text),
        (false, false) => name == text,
    }
}

fn escaped(member: &str) -> String {
    member.replace('~', "~0").replace('/', "~1")
}

fn pointer_to(path: &Path) -> String {
    match path {
        Path::Root => String::new(),
        Path::Seq { parent, index } => format!("{}/{index}", pointer_to(parent)),
        Path::Map { parent, key } => format!("{}/{}", pointer_to(parent), escaped(key)),
        Path::Some { parent }
        | Path::NewtypeStruct { parent }
        | Path::NewtypeVariant { parent } => pointer_to(parent),
    }
}
