// SPDX-License-Identifier: Apache-2.0
//! Turns texts into tokens and back. The library needs about a hundred bytes for each byte of a
//! text, so it gets a long text in pieces, and only those that are not cut off.

mod class;
mod file;
mod load;
mod special;
mod words;

use std::collections::BTreeMap;
use std::mem::ManuallyDrop;
use std::ops::Range;

use anyhow::{Context, Error, Result};
use tokenizers::{Encoding, ModelWrapper, PostProcessor, TruncationDirection, TruncationParams};

pub use self::words::Boundary;

/// The bytes on both sides of a piece that the library sees too. A token depends only on its word,
/// so pieces give the same tokens as the whole text unless a word is longer than this. Even then
/// they do for WordPiece, and otherwise differ only where a pattern repeats throughout.
const MARGIN: usize = 1 << 10;

/// The bytes in the first piece and in the largest. Each is twice as long as the one before.
const PIECE_SIZES: Range<usize> = 1 << 12..1 << 16;

pub struct Tokenizer {
    /// Freeing every token of the vocabulary would only delay the end of the task.
    inner: ManuallyDrop<tokenizers::Tokenizer>,
    /// The text of each token with a role, such as `bos_token`.
    pub named_tokens: BTreeMap<String, String>,
    /// The most tokens that the settings allow a text.
    pub max_length: usize,
    /// Whether a text that is too long loses its start rather than its end.
    pub cuts_start: bool,
    gives_types: bool,
    cleans_spaces: bool,
}

#[derive(Clone)]
pub struct Token {
    pub id: u32,
    /// The bytes of the text that it stands for.
    pub place: Range<usize>,
    begins_word: bool,
    /// Whether the token before it has the first bytes of its first character.
    splits_character: bool,
}

/// The input of a network.
pub struct Encoded {
    pub ids: Vec<u32>,
    /// For each token, the text of a pair that it belongs to.
    pub types: Vec<u32>,
    /// Where the tokens of the first text begin.
    pub first: usize,
    pub truncated: bool,
}

impl Tokenizer {
    /// Returns at most `limit` tokens, with the special ones that the model expects around a text.
    pub fn encode(&self, text: &str, limit: usize) -> Result<Encoded> {
        self.wrap(&self.kept_tokens(text, limit.saturating_add(1))?, None, limit)
    }

    /// Does the same for two texts, and takes what is too much from the longer.
    pub fn encode_pair(&self, first: &str, second: &str, limit: usize) -> Result<Encoded> {
        let mut firsts = self.kept_tokens(first, limit + 1)?;
        let seconds = self.kept_tokens(second, limit + 1)?;
        // Of two long texts the longer keeps the odd token, so `wrap` must see which that is.
        let is_tie = firsts.len().min(seconds.len()) > limit && self.room(limit, true)? % 2 == 1;
        if is_tie && self.is_longer(first, second) {
            firsts = self.kept_tokens(first, limit + 2)?;
        }
        self.wrap(&firsts, Some(&seconds), limit)
    }

    /// Returns the tokens of a text, without any around it. They are found as they are taken.
    pub fn tokens<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Result<Token>> + 'a {
        self.tokens_from(text, false)
    }

    /// Puts the special tokens around the tokens of one text or two, which are cut to fit `limit`.
    pub fn wrap(&self, first: &[Token], second: Option<&[Token]>, limit: usize) -> Result<Encoded> {
        let encoding = |tokens: &[Token], kind| -> Encoding {
            tokens.iter().map(|token| (token.id, String::new(), (0, 0), None, kind)).collect()
        };
        let max_length = self.room(limit, second.is_some())?;
        let truncated = first.len() + second.map_or(0, <[_]>::len) > max_length;
        let direction =
            if self.cuts_start { TruncationDirection::Left } else { TruncationDirection::Right };
        let rule = TruncationParams { max_length, direction, ..Default::default() };
        let (mut first, mut second) = tokenizers::truncate_encodings(
            encoding(first, 0),
            second.map(|it| encoding(it, 1)),
            &rule,
        )
        .map_err(Error::from_boxed)?;
        first.take_overflowing();
        second.as_mut().map(Encoding::take_overflowing);
        let whole = self.inner.post_process(first, second, true).map_err(Error::from_boxed)?;
        Ok(Encoded {
            ids: whole.get_ids().to_vec(),
            types: whole
                .get_type_ids()
                .iter()
                .map(|kind| kind * u32::from(self.gives_types))
                .collect(),
            first: whole.get_special_tokens_mask().iter().take_while(|&&mask| mask == 1).count(),
            truncated,
        })
    }

    /// Returns how many of `limit` tokens the special ones leave for a text or a pair.
    pub fn room(&self, limit: usize, is_pair: bool) -> Result<usize> {
        let special = self.inner.get_post_processor().map_or(0, |step| step.added_tokens(is_pair));
        let room = limit.checked_sub(special);
        room.with_context(|| {
            format!("the model's limit of {limit} tokens leaves no room for a text")
        })
    }

    pub fn decode(&self, ids: &[u32], skips_special: bool) -> Result<String> {
        const CLEANED: [&str; 10] =
            [" .", " ?", " !", " ,", " ' ", " n't", " 'm", " 's", " 've", " 're"];
        let text = self.inner.decode(ids, skips_special).map_err(Error::from_boxed)?;
        let patterns = CLEANED.iter().filter(|_| self.cleans_spaces);
        Ok(patterns.fold(text, |text, pattern| text.replace(pattern, pattern.trim())))
    }

    pub fn token_to_id(&self, token: &str) -> Option<u32> {
        self.inner.token_to_id(token)
    }

    /// Returns the boundary between a token of `text` and the one before it.
    pub fn boundary_before(&self, text: &str, token: &Token) -> Boundary {
        if matches!(self.inner.get_model(), ModelWrapper::WordPiece(_)) {
            return if token.begins_word { Boundary::Certain } else { Boundary::None };
        }
        let unknown = self.named_tokens.get("unk_token").and_then(|it| self.token_to_id(it));
        match Boundary::at(text, token.place.start) {
            _ if unknown == Some(token.id) => Boundary::Certain,
            Boundary::Possible if token.splits_character => Boundary::None,
            boundary => boundary,
        }
    }

    /// Returns up to `count` tokens from the end of a text that is kept.
    fn kept_tokens(&self, text: &str, count: usize) -> Result<Vec<Token>> {
        let tokens = self.tokens_from(text, self.cuts_start).take(count);
        let mut tokens: Vec<_> = tokens.collect::<Result<_>>()?;
        if self.cuts_start {
            tokens.reverse();
        }
        Ok(tokens)
    }

    /// Returns whether `first` has more tokens than `second`. It reads only as far as the shorter.
    fn is_longer(&self, first: &str, second: &str) -> bool {
        let mut others = self.tokens(second);
        self.tokens(first).any(|_| others.next().is_none())
    }

    fn tokens_from<'a>(
        &'a self,
        text: &'a str,
        goes_back: bool,
    ) -> impl Iterator<Item = Result<Token>> + 'a {
        let (mut done, mut size) = (0, PIECE_SIZES.start);
        // An empty token can stand at the very end, so that is a position too.
        let positions = text.len() + 1;
        let pieces = std::iter::from_fn(move || {
            let (start, end) = (done, positions.min(done + size));
            (done, size) = (end, PIECE_SIZES.end.min(2 * size));
            (start < end)
                .then(|| if goes_back { positions - end..positions - start } else { start..end })
        });
        pieces.flat_map(move |piece| match self.tokens_in(text, piece) {
            Ok(tokens) if goes_back => tokens.into_iter().rev().map(Ok).collect(),
            Ok(tokens) => tokens.into_iter().map(Ok).collect(),
            Err(error) => vec![Err(error)],
        })
    }

    /// Returns the tokens that begin in a piece of the text.
    fn tokens_in(&self, text: &str, piece: Range<usize>) -> Result<Vec<Token>> {
        let start = text.floor_char_boundary(piece.start.saturating_sub(MARGIN));
        let end = text.ceil_char_boundary(piece.end + MARGIN);
        let encoding = self.inner.encode(&text[start..end], false).map_err(Error::from_boxed)?;
        let (words, offsets) = (encoding.get_word_ids(), encoding.get_offsets());
        let tokens = encoding.get_ids().iter().enumerate().map(|(i, &id)| Token {
            id,
            place: start + offsets[i].0..start + offsets[i].1,
            begins_word: i == 0 || words[i] != words[i - 1],
            splits_character: i > 0 && offsets[i].0 < offsets[i - 1].1,
        });
        Ok(tokens.filter(|token| piece.contains(&token.place.start)).collect())
    }
}
