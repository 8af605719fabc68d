// SPDX-License-Identifier: Apache-2.0
//! The classes of tokenizer in transformers. Most take only the vocabulary from tokenizer.json, and
//! build the steps around it from tokenizer_config.json.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use tokenizers::ModelWrapper;

use crate::model::settings::Settings;

#[derive(Clone, Copy, PartialEq)]
pub enum Class {
    Bert,
    Mpnet,
    Roberta,
    XlmRoberta,
    Llama,
    Whisper,
    /// Takes tokenizer.json as it is, whatever the settings say.
    Generic,
    /// Any other class. It keeps the steps of tokenizer.json, which must agree with the settings.
    Other,
}

/// The steps before and after the vocabulary, in the format of tokenizer.json.
#[derive(Default)]
pub struct Steps {
    pub normalizer: Value,
    pub pre_tokenizer: Value,
    pub post_processor: Value,
    pub decoder: Value,
}

impl Class {
    /// Finds the class by its name without "Tokenizer", or by a model's type.
    pub fn named(name: &str) -> Self {
        match name.to_lowercase().replace('-', "").as_str() {
            "bert" | "convbert" | "distilbert" | "electra" | "ernie" | "mobilebert"
            | "nomic_bert" | "squeezebert" => Self::Bert,
            "mpnet" => Self::Mpnet,
            "bart" | "longformer" | "roberta" => Self::Roberta,
            "camembert" | "xlmroberta" => Self::XlmRoberta,
            "llama" => Self::Llama,
            "whisper" => Self::Whisper,
            "pretrained" | "tokenizersbackend" => Self::Generic,
            _ => Self::Other,
        }
    }

    /// Returns the class that counts for a tokenizer.json, which this one may not be made for.
    pub fn for_file(self, model: &ModelWrapper, steps: &mut Steps) -> Self {
        let is_of_bytes = find(&mut steps.pre_tokenizer, "ByteLevel").is_some()
            || find(&mut steps.decoder, "ByteLevel").is_some();
        let has_bert_steps = steps.normalizer["type"] == "BertNormalizer";
        match (self, model) {
            (Self::Llama, _) if is_of_bytes => Self::Generic,
            // Multilingual MiniLM is such a model, and its `do_lower_case` has never applied.
            (Self::Bert, ModelWrapper::Unigram(_)) if !has_bert_steps => Self::Generic,
            _ if self.suits(model) => self,
            _ => Self::Other,
        }
    }

    /// Returns whether the class is made for this kind of vocabulary.
    fn suits(self, model: &ModelWrapper) -> bool {
        match (self, model) {
            (Self::Bert | Self::Mpnet, ModelWrapper::WordPiece(_))
            | (Self::Roberta | Self::Whisper, ModelWrapper::BPE(_))
            | (Self::XlmRoberta, ModelWrapper::Unigram(_))
            | (Self::Generic, _) => true,
            (Self::Llama, ModelWrapper::BPE(model)) => model.byte_fallback,
            _ => false,
        }
    }

    pub fn default_tokens(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Bert => &[
                ("cls_token", "[CLS]"),
                ("sep_token", "[SEP]"),
                ("unk_token", "[UNK]"),
                ("pad_token", "[PAD]"),
                ("mask_token", "[MASK]"),
            ],
            Self::Mpnet => &[
                ("cls_token", "<s>"),
                ("sep_token", "</s>"),
                ("unk_token", "[UNK]"),
                ("pad_token", "<pad>"),
                ("mask_token", "<mask>"),
            ],
            Self::Roberta | Self::XlmRoberta => &[
                ("bos_token", "<s>"),
                ("eos_token", "</s>"),
                ("cls_token", "<s>"),
                ("sep_token", "</s>"),
                ("unk_token", "<unk>"),
                ("pad_token", "<pad>"),
                ("mask_token", "<mask>"),
            ],
            Self::Llama => &[("bos_token", "<s>"), ("eos_token", "</s>"), ("unk_token", "<unk>")],
            Self::Whisper => &[("eos_token", "<|endoftext|>")],
            Self::Generic | Self::Other => &[],
        }
    }

    /// Replaces the steps that the class builds itself, other than the last.
    pub fn adapt(self, steps: &mut Steps, settings: &Settings) -> Result<()> {
        let flag = |name: &str| settings.get::<Option<bool>>(&format!("/{name}"));
        match self {
            Self::Bert | Self::Mpnet => {
                steps.normalizer = json!({
                    "type": "BertNormalizer",
                    "clean_text": true,
                    "handle_chinese_chars": flag("tokenize_chinese_chars")?.unwrap_or(true),
                    "strip_accents": flag("strip_accents")?,
                    "lowercase": flag("do_lower_case")?.unwrap_or(true),
                });
                steps.pre_tokenizer = json!({"type": "BertPreTokenizer"});
                steps.decoder = json!({"type": "WordPiece", "prefix": "##", "cleanup": true});
            }
            Self::Roberta | Self::Whisper => {
                steps.normalizer = Value::Null;
                steps.pre_tokenizer = json!({
                    "type": "ByteLevel",
                    "add_prefix_space": flag("add_prefix_space")?.unwrap_or(false),
                    "trim_offsets": true,
                });
                steps.decoder = steps.pre_tokenizer.clone();
            }
            Self::XlmRoberta => {
                let scheme =
                    if flag("add_prefix_space")? == Some(false) { "never" } else { "always" };
                steps.normalizer =
                    find(&mut steps.normalizer, "Precompiled").map(Value::take).into();
                steps.decoder = metaspace(scheme, true);
                let parts = json!([{"type": "WhitespaceSplit"}, steps.decoder]);
                steps.pre_tokenizer = json!({"type": "Sequence", "pretokenizers": parts});
            }
            Self::Llama => {
                let adds_space = flag("add_prefix_space")?.unwrap_or(true);
                let scheme = if flag("legacy")? == Some(true) { "always" } else { "first" };
                steps.normalizer = Value::Null;
                steps.pre_tokenizer = metaspace(if adds_space { scheme } else { "never" }, false);
                steps.decoder = json!({"type": "Sequence", "decoders": [
                    {"type": "Replace", "pattern": {"String": "▁"}, "content": " "},
                    {"type": "ByteFallback"},
                    {"type": "Fuse"},
                    {"type": "Strip", "content": " ", "start": u8::from(adds_space), "stop": 0},
                ]});
            }
            Self::Generic => {}
            Self::Other => return check_agreement(steps, settings),
        }
        // A class ignores the arguments of the others.
        settings.harmless("", ARGUMENTS);
        Ok(())
    }

    /// Returns the step that puts special tokens around a text, if the class builds it itself.
    /// `token` gives the text and the id of the token with a role.
    pub fn post_processor(
        self,
        settings: &Settings,
        token: impl Fn(&str) -> Option<(String, u32)>,
    ) -> Result<Option<Value>> {
        let (kind, first, last) = match self {
            Self::Bert => ("BertProcessing", "cls_token", "sep_token"),
            Self::Mpnet | Self::Roberta => ("RobertaProcessing", "cls_token", "sep_token"),
            Self::XlmRoberta => ("RobertaProcessing", "bos_token", "eos_token"),
            Self::Llama | Self::Whisper | Self::Generic | Self::Other => return Ok(None),
        };
        let token = |role| token(role).with_context(|| format!("the tokenizer has no {role}"));
        let mut step = json!({"type": kind, "cls": token(first)?, "sep": token(last)?});
        // The library tells the two types apart by these members.
        if self != Self::Bert {
            step["trim_offsets"] =
                (self == Self::Roberta && settings.peek("/trim_offsets") != false).into();
            step["add_prefix_space"] = (settings.peek("/add_prefix_space") == true).into();
        }
        Ok(Some(step))
    }
}

/// The settings that only some classes follow.
const ARGUMENTS: &[&str] = &[
    "add_prefix_space",
    "do_lower_case",
    "keep_accents",
    "split_by_punct",
    "strip_accents",
    "tokenize_chinese_chars",
];

/// Follows `add_prefix_space`, and fails if another setting contradicts tokenizer.json.
fn check_agreement(steps: &mut Steps, settings: &Settings) -> Result<()> {
    let adds_space: Option<bool> = settings.get("/add_prefix_space")?;
    if let (Some(step), Some(adds_space)) =
        (find(&mut steps.pre_tokenizer, "ByteLevel"), adds_space)
    {
        step["add_prefix_space"] = adds_space.into();
    } else if let Some(step) = find(&mut steps.pre_tokenizer, "Metaspace") {
        let adds_space = step["prepend_scheme"] != "never" && step["add_prefix_space"] != false;
        settings.allow_only("/add_prefix_space", &[adds_space.into()])?;
    }
    let bert = find(&mut steps.normalizer, "BertNormalizer").cloned().unwrap_or_default();
    let lowers = bert["lowercase"] == true || find(&mut steps.normalizer, "Lowercase").is_some();
    let strips = bert["strip_accents"].as_bool().unwrap_or(bert["lowercase"] == true)
        || find(&mut steps.normalizer, "StripAccents").is_some();
    let splits = find(&mut steps.pre_tokenizer, "Punctuation").is_some();
    settings.allow_only("/do_lower_case", &[lowers.into()])?;
    settings.allow_only("/strip_accents", &[strips.into()])?;
    settings.allow_only("/keep_accents", &[(!strips).into()])?;
    settings.allow_only("/split_by_punct", &[splits.into()])?;
    settings
        .allow_only("/tokenize_chinese_chars", &[(bert["handle_chinese_chars"] != false).into()])
}

fn metaspace(scheme: &str, splits: bool) -> Value {
    json!({"type": "Metaspace", "replacement": "▁", "prepend_scheme": scheme, "split": splits})
}

/// Finds a step of a type, which may be part of a sequence.
fn find<'a>(step: &'a mut Value, kind: &str) -> Option<&'a mut Value> {
    if step["type"] == kind {
        return Some(step);
    }
    let parts = step.as_object_mut()?.values_mut().find_map(Value::as_array_mut)?;
    parts.iter_mut().filter(|part| part.is_object()).find_map(|part| find(part, kind))
}
