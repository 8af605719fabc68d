// SPDX-License-Identifier: Apache-2.0
//! Reads tokenizer.json. The library's own reader copies the vocabulary several times while it
//! finds out the type, which takes longer than a short text does.

use anyhow::{Context, Error, Result, bail, ensure};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Deserializer, Value, from_str};
use tokenizers::models::bpe::{BPE, Merges, Vocab};
use tokenizers::models::unigram::Unigram;
use tokenizers::models::wordlevel::WordLevel;
use tokenizers::models::wordpiece::WordPiece;
use tokenizers::{AddedToken, ModelWrapper};

#[derive(Deserialize)]
pub struct File<'a> {
    #[serde(borrow)]
    pub model: Model<'a>,
    #[serde(default)]
    pub added_tokens: Vec<NumberedToken>,
    #[serde(default)]
    pub truncation: Value,
    #[serde(default)]
    pub normalizer: Value,
    #[serde(default)]
    pub pre_tokenizer: Value,
    #[serde(default)]
    pub post_processor: Value,
    #[serde(default)]
    pub decoder: Value,
}

#[derive(Deserialize)]
pub struct NumberedToken {
    pub id: u32,
    #[serde(flatten)]
    pub token: AddedToken,
}

/// The members of all four types of model.
#[derive(Deserialize)]
pub struct Model<'a> {
    r#type: Option<&'a str>,
    #[serde(borrow)]
    vocab: &'a RawValue,
    #[serde(borrow)]
    merges: Option<&'a RawValue>,
    unk_token: Option<String>,
    unk_id: Option<usize>,
    continuing_subword_prefix: Option<String>,
    end_of_word_suffix: Option<String>,
    max_input_chars_per_word: Option<usize>,
    dropout: Option<f32>,
    fuse_unk: Option<bool>,
    byte_fallback: Option<bool>,
    ignore_merges: Option<bool>,
}

impl Model<'_> {
    pub fn build(self) -> Result<ModelWrapper> {
        let vocab = self.vocab.get();
        let unknown = self.unk_token.clone().unwrap_or_default();
        let model = match self.kind() {
            "BPE" => self.bpe()?.build().map(Into::into),
            "Unigram" => {
                Unigram::from(from_str(vocab)?, self.unk_id, self.byte_fallback == Some(true))
                    .map(Into::into)
            }
            "WordPiece" => WordPiece::builder()
                .vocab(parse_vocabulary(vocab)?)
                .unk_token(unknown)
                .continuing_subword_prefix(self.continuing_subword_prefix.unwrap_or("##".into()))
                .max_input_chars_per_word(self.max_input_chars_per_word.unwrap_or(100))
                .build()
                .map(Into::into),
            "WordLevel" => WordLevel::builder()
                .vocab(from_str(vocab)?)
                .unk_token(unknown)
                .build()
                .map(Into::into),
            other => bail!("its model has the unknown type {other}"),
        };
        model.map_err(Error::from_boxed)
    }

    /// Returns the type, which the oldest files leave out.
    fn kind(&self) -> &str {
        match self.r#type {
            Some(name) => name,
            None if self.merges.is_some() => "BPE",
            None if self.vocab.get().starts_with('[') => "Unigram",
            None if self.max_input_chars_per_word.is_some() => "WordPiece",
            None => "WordLevel",
        }
    }

    fn bpe(self) -> Result<tokenizers::models::bpe::BpeBuilder> {
        ensure!(self.dropout.unwrap_or(0.0) == 0.0, "it sets dropout, which makes tokens random");
        let merges = parse_merges(self.merges.context("it has no merges")?.get())?;
        let mut builder = BPE::builder()
            .vocab_and_merges(parse_vocabulary(self.vocab.get())?, merges)
            .fuse_unk(self.fuse_unk == Some(true))
            .byte_fallback(self.byte_fallback == Some(true))
            .ignore_merges(self.ignore_merges == Some(true));
        if let Some(token) = self.unk_token {
            builder = builder.unk_token(token);
        }
        if let Some(prefix) = self.continuing_subword_prefix {
            builder = builder.continuing_subword_prefix(prefix);
        }
        if let Some(suffix) = self.end_of_word_suffix {
            builder = builder.end_of_word_suffix(suffix);
        }
        Ok(builder)
    }
}

/// Parses an object of tokens and their ids into a table that need not grow.
fn parse_vocabulary(json: &str) -> Result<Vocab> {
    let mut vocabulary = Vocab::with_capacity(json.bytes().filter(|&byte| byte == b':').count());
    Vocab::deserialize_in_place(&mut Deserializer::from_str(json), &mut vocabulary)?;
    Ok(vocabulary)
}

/// Parses a list of pairs or, in older files, of texts with a space between the two tokens.
fn parse_merges(json: &str) -> Result<Merges> {
    let split = |mut first: String| {
        let second = first.split_off(first.find(' ').context("a merge has only one token")? + 1);
        first.pop();
        Ok((first, second))
    };
    from_str(json).or_else(|_| {
        let lines = from_str::<Vec<String>>(json)?.into_iter();
        lines.filter(|line| !line.starts_with("#version")).map(split).collect()
    })
}
