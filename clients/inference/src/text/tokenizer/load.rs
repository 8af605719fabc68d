// SPDX-License-Identifier: Apache-2.0
//! Puts a tokenizer together from a model's files, as `AutoTokenizer` of transformers 5 does.

use std::mem::ManuallyDrop;

use anyhow::{Context, Error, Result, bail};
use serde::Deserialize;
use serde_json::Value;
use tokenizers::models::bpe::BPE;
use tokenizers::models::wordpiece::WordPiece;
use tokenizers::{
    DecoderWrapper, ModelWrapper, NormalizerWrapper, PostProcessorWrapper, PreTokenizerWrapper,
};

use super::Tokenizer;
use super::class::{Class, Steps};
use super::file::{File, NumberedToken};
use super::special::SpecialTokens;
use crate::model::files;
use crate::model::settings::Settings;

const DAMAGED: &str = "tokenizer.json is damaged";

/// The members of tokenizer_config.json that do not change tokens.
#[rustfmt::skip]
const HARMLESS: &[&str] = &[
    // These say where the tokenizer came from.
    "_*", "*_file", "backend", "files_loaded", "from_slow", "init_inputs", "is_local",
    "local_files_only", "model_type", "name", "name_or_path", "processor_class", "use_fast",
    "verbose", "vocab_size",
    // Nothing is padded, and each call of transformers says anew how to truncate.
    "max_length", "pad_to_multiple_of", "pad_token_type_id", "padding", "padding_side",
    "return_attention_mask", "stride", "truncation", "truncation_strategy",
    // transformers 5 leaves these to tokenizer.json, or to the classes that `Class` follows.
    "add_bos_token", "add_eos_token", "do_basic_tokenize", "errors", "legacy", "never_split",
    "remove_space", "sp_model_kwargs", "spaces_between_special_tokens", "trim_offsets", "unk_id",
    "use_default_system_prompt", "vocab_type",
    // The commands that need a prompt build it themselves.
    "chat_template", "language", "predict_timestamps", "response_schema", "response_template",
    "task",
];

/// For these types of model, transformers takes tokenizer.json as it is, whichever class is named.
const WITHOUT_CLASS: [&str; 4] = ["mistral", "modernbert", "modernbert-decoder", "xlm-roberta-xl"];

/// The contents of a tokenizer's files, before its settings are followed.
struct Parts {
    model: ModelWrapper,
    steps: Steps,
    added_tokens: Vec<NumberedToken>,
    cuts_start: bool,
}

#[derive(Deserialize, PartialEq)]
#[serde(rename_all = "lowercase")]
enum Side {
    Left,
    Right,
}

impl Tokenizer {
    /// Reads the tokenizer and its settings. `config` is the model's config.json.
    pub fn load(config: &Settings) -> Result<Self> {
        let settings = Settings::optional("tokenizer_config.json")?;
        settings.harmless("", HARMLESS);
        let name = class_name(config, &settings)?;
        let mut class = Class::named(&name);
        let Parts { mut model, mut steps, added_tokens, cuts_start } =
            match files::optional_text("tokenizer.json")? {
                Some(json) => {
                    // Without settings, the defaults of a class would overrule what the file says.
                    class = if settings.exists() { class } else { Class::Generic };
                    Parts::parse(&json).context(DAMAGED)?
                }
                None => Parts::from_vocabulary(class)?,
            };
        class = class.for_file(&model, &mut steps);
        class.adapt(&mut steps, &settings)?;
        let special = SpecialTokens::read(&settings, added_tokens, class.default_tokens())?;
        if let (ModelWrapper::WordPiece(model), Class::Bert | Class::Mpnet) = (&mut model, class) {
            model.unk_token = special.named.get("unk_token").cloned().unwrap_or_default();
        }
        let flag = |name: &str| {
            Ok::<_, Error>(settings.get::<Option<bool>>(&format!("/{name}"))? == Some(true))
        };
        let forces_cleaning =
            flag("clean_up_tokenization_spaces_for_bpe_even_though_it_will_corrupt_output")?;
        let cleans_spaces = flag("clean_up_tokenization_spaces")?
            && (forces_cleaning || !matches!(model, ModelWrapper::BPE(_)));

        let mut inner = assemble(model, &steps).context(DAMAGED)?;
        inner.add_tokens(special.added).map_err(Error::from_boxed)?;
        inner.set_encode_special_tokens(flag("split_special_tokens")?);
        let token = |role: &str| {
            let text = special.named.get(role)?;
            Some((text.clone(), inner.token_to_id(text)?))
        };
        let last_step = class.post_processor(&settings, token)?.unwrap_or(steps.post_processor);
        inner.with_post_processor(step::<PostProcessorWrapper>(&last_step).context(DAMAGED)?);

        let (length, older_length): (Option<f64>, _) =
            (settings.get("/model_max_length")?, settings.get("/max_len")?);
        let side: Option<Side> = settings.get("/truncation_side")?;
        Ok(Self {
            inner: ManuallyDrop::new(inner),
            named_tokens: special.named,
            max_length: length.or(older_length).map_or(usize::MAX, |length| length as usize),
            cuts_start: side.map_or(cuts_start, |side| side == Side::Left),
            gives_types: gives_types(&name, &settings)?,
            cleans_spaces,
        })
    }
}

/// Returns the name of the class without "Tokenizer", or else the model's type.
fn class_name(config: &Settings, settings: &Settings) -> Result<String> {
    let (own, general): (Option<String>, _) =
        (settings.get("/tokenizer_class")?, config.get("/tokenizer_class")?);
    if WITHOUT_CLASS.contains(&config.architecture()) {
        return Ok("tokenizersbackend".into());
    }
    let name = own.or(general).unwrap_or_else(|| config.architecture().into());
    Ok(name.trim_end_matches("Fast").trim_end_matches("Tokenizer").to_lowercase())
}

/// Returns whether the model is told which text of a pair a token belongs to.
fn gives_types(class_name: &str, settings: &Settings) -> Result<bool> {
    let inputs: Option<Vec<String>> = settings.get("/model_input_names")?;
    let by_default = match Class::named(class_name) {
        Class::Bert => class_name != "distilbert",
        _ => class_name.starts_with("deberta"),
    };
    Ok(inputs.map_or(by_default, |inputs| inputs.iter().any(|name| name == "token_type_ids")))
}

impl Parts {
    fn parse(json: &str) -> Result<Self> {
        let File {
            model,
            added_tokens,
            truncation,
            normalizer,
            pre_tokenizer,
            post_processor,
            decoder,
        } = serde_json::from_str(json)?;
        Ok(Self {
            model: model.build()?,
            steps: Steps { normalizer, pre_tokenizer, post_processor, decoder },
            added_tokens,
            cuts_start: truncation["direction"] == "Left",
        })
    }

    /// Reads the files that came before tokenizer.json.
    fn from_vocabulary(class: Class) -> Result<Self> {
        let path = files::path_of;
        let model = match class {
            Class::Bert | Class::Mpnet if files::has("vocab.txt") => {
                let model = WordPiece::from_file(&path("vocab.txt")).build();
                model.map_err(Error::from_boxed).context("vocab.txt is damaged")?.into()
            }
            Class::Roberta | Class::Whisper
                if files::has("vocab.json") && files::has("merges.txt") =>
            {
                let model = BPE::from_file(&path("vocab.json"), &path("merges.txt")).build();
                model
                    .map_err(Error::from_boxed)
                    .context("vocab.json or merges.txt is damaged")?
                    .into()
            }
            _ => bail!(
                "the model has no tokenizer.json; transformers writes one with \
                 AutoTokenizer.from_pretrained(MODEL).save_pretrained(FOLDER)"
            ),
        };
        Ok(Self { model, steps: Steps::default(), added_tokens: Vec::new(), cuts_start: false })
    }
}

fn assemble(model: ModelWrapper, steps: &Steps) -> Result<tokenizers::Tokenizer> {
    let mut tokenizer = tokenizers::Tokenizer::new(model);
    tokenizer
        .with_normalizer(step::<NormalizerWrapper>(&steps.normalizer)?)
        .map_err(Error::from_boxed)?
        .with_pre_tokenizer(step::<PreTokenizerWrapper>(&steps.pre_tokenizer)?)
        .with_decoder(step::<DecoderWrapper>(&steps.decoder)?);
    Ok(tokenizer)
}

fn step<'a, T: Deserialize<'a>>(json: &'a Value) -> Result<Option<T>> {
    Ok(Option::deserialize(json)?)
}
