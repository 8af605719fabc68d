// SPDX-License-Identifier: Apache-2.0
//! The settings of sentence-transformers that embedders and rerankers share.

use std::borrow::Cow;
use std::collections::BTreeMap;

use anyhow::{Context, Error, Result, anyhow, ensure};
use serde::Deserialize;
use serde_json::json;

use crate::layers::Activation;
use crate::model::files;
use crate::model::settings::Settings;

pub const MODEL_FILE: &str = "config_sentence_transformers.json";

/// The members in which a module has further arguments for transformers, by old names and new.
const ARGUMENTS: [&str; 8] = [
    "/config_args",
    "/config_kwargs",
    "/model_args",
    "/model_kwargs",
    "/processing_kwargs/common",
    "/processing_kwargs/text",
    "/processor_kwargs",
    "/tokenizer_args",
];

const HARMLESS_ARGUMENTS: [&str; 6] = [
    "add_pooling_layer",
    "attn_implementation",
    "dtype",
    "padding",
    "torch_dtype",
    "trust_remote_code",
];

/// The members that limit a text's tokens. The first that is present counts.
const LIMITS: [&str; 4] = [
    "/processing_kwargs/text/max_length",
    "/tokenizer_args/model_max_length",
    "/processor_kwargs/model_max_length",
    "/max_seq_length",
];

/// An entry of modules.json.
#[derive(Deserialize)]
pub struct Module {
    r#type: String,
    pub path: String,
}

impl Module {
    /// Returns the name of the class, unless that is code of the model's own.
    pub fn class(&self) -> &str {
        let own = self.r#type.strip_prefix("sentence_transformers.");
        own.and_then(|name| name.rsplit('.').next()).unwrap_or(&self.r#type)
    }

    pub fn refusal(&self) -> Error {
        anyhow!("unsupported operator: modules.json lists {}", self.r#type)
    }
}

#[derive(Clone, Copy, PartialEq)]
pub enum Purpose {
    Embed,
    Rerank,
}

pub struct Sentences {
    /// The modules that follow the network.
    pub modules: Vec<Module>,
    /// Replaces the tokenizer's limit.
    pub max_length: Option<usize>,
    /// Is put before each text, or before each query.
    pub prompt: String,
    lowers_case: bool,
}

impl Sentences {
    pub fn read(purpose: Purpose) -> Result<Self> {
        let [kind, task, output, feature] = match purpose {
            Purpose::Embed => [
                "SentenceTransformer",
                "feature-extraction",
                "last_hidden_state",
                "token_embeddings",
            ],
            Purpose::Rerank => ["CrossEncoder", "sequence-classification", "logits", "scores"],
        };
        let model = Settings::optional(MODEL_FILE)?;
        model.harmless("", &["__version__", "keep_in_fp32_modules", "similarity_fn_name"]);
        model.allow_only("/model_type", &[json!(kind)])?;

        let network = network_settings()?;
        // The two lengths concern only `encode_query` and `encode_document`.
        network.harmless("", &["document_length", "query_length", "unpad_inputs"]);
        network.allow_only("/transformer_task", &[json!(task)])?;
        network.allow_only("/module_output_name", &[json!(feature)])?;
        let modalities = json!({"text": {"method": "forward", "method_output_name": output}});
        network.allow_only("/modality_config", &[modalities])?;
        network.allow_only("/tokenizer_name_or_path", &[])?;
        for arguments in ARGUMENTS {
            network.harmless(arguments, &HARMLESS_ARGUMENTS);
            for name in network.peek(arguments).as_object().into_iter().flat_map(|it| it.keys()) {
                let pointer = format!("{arguments}/{name}");
                if !HARMLESS_ARGUMENTS.contains(&name.as_str())
                    && !LIMITS.contains(&pointer.as_str())
                {
                    network.allow_only(&pointer, &[])?;
                }
            }
        }
        let limits: Vec<Option<f64>> =
            LIMITS.iter().map(|it| network.get(it)).collect::<Result<_>>()?;
        Ok(Self {
            modules: modules_after_network()?,
            max_length: limits.into_iter().flatten().next().map(|length| length as usize),
            prompt: default_prompt(&model)?,
            lowers_case: network.get::<Option<bool>>("/do_lower_case")? == Some(true),
        })
    }

    /// Returns the text that the tokenizer gets.
    pub fn prepare<'a>(&self, prompt: &str, text: &'a str) -> Cow<'a, str> {
        let text =
            if prompt.is_empty() { Cow::from(text) } else { Cow::from(format!("{prompt}{text}")) };
        if self.lowers_case { text.to_lowercase().into() } else { text }
    }
}

/// Opens the settings of the first module, whose file once had the architecture in its name.
fn network_settings() -> Result<Settings> {
    let names = ["bert", "roberta", "distilbert", "camembert", "albert", "xlm-roberta", "xlnet"]
        .map(|architecture| format!("sentence_{architecture}_config.json"));
    Settings::optional(names.iter().find(|name| files::has(name)).unwrap_or(&names[0]))
}

fn modules_after_network() -> Result<Vec<Module>> {
    let list = Settings::optional("modules.json")?;
    let mut modules = list.get::<Option<Vec<Module>>>("")?.unwrap_or_default();
    (0..modules.len()).for_each(|i| list.harmless(&format!("/{i}"), &["idx", "kwargs", "name"]));
    if modules.first().is_some_and(|first| first.class() == "Transformer") {
        let path = modules.remove(0).path;
        ensure!(
            matches!(path.as_str(), "" | "."),
            "unsupported model: modules.json has the network in {path}"
        );
    }
    for module in &modules {
        let path = &module.path;
        let is_sent = matches!(path.as_bytes(), [] | [b'0'..=b'9', b'_', ..]);
        let has_settings = matches!(module.class(), "Dense" | "LayerNorm" | "Pooling");
        ensure!(
            is_sent || !has_settings || files::has(&format!("{path}/config.json")),
            "unsupported model: modules.json has a module in {path}, but only folders with names \
             such as 1_Pooling are sent; rename the folder, also in modules.json"
        );
    }
    Ok(modules)
}

fn default_prompt(model: &Settings) -> Result<String> {
    let prompts: Option<BTreeMap<String, Option<String>>> = model.get("/prompts")?;
    let Some(name) = model.get::<Option<String>>("/default_prompt_name")? else {
        return Ok(String::new());
    };
    let prompt = prompts.unwrap_or_default().remove(&name).with_context(|| {
        format!("unsupported model: {MODEL_FILE} has no prompt for its default_prompt_name {name}")
    })?;
    Ok(prompt.unwrap_or_default())
}

/// Returns the function whose class in PyTorch is named at a JSON pointer.
pub fn activation_at(settings: &Settings, pointer: &str) -> Result<Option<Activation>> {
    let name = settings.get::<Option<String>>(pointer)?.unwrap_or_default();
    Ok(Some(match name.strip_prefix("torch.nn.").and_then(|name| name.rsplit('.').next()) {
        Some("GELU") => Activation::Gelu,
        Some("Identity") => Activation::Identity,
        Some("ReLU") => Activation::Relu,
        Some("SiLU") => Activation::Silu,
        Some("Sigmoid") => Activation::Sigmoid,
        Some("Tanh") => Activation::Tanh,
        _ => return settings.allow_only(pointer, &[]).map(|()| None),
    }))
}
