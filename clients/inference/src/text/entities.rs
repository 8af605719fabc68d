// SPDX-License-Identifier: Apache-2.0
//! `infer entities`: finds names in texts, as the pipeline `token-classification` of transformers
//! does with `aggregation_strategy="first"`. That pipeline drops the end of a long text; here the
//! network sees all of it, in windows that overlap. It also ends the words of RoBERTa and XLM-R
//! only at spaces, which loses a name in brackets; here punctuation can end them too.

use std::iter::from_fn;
use std::ops::Range;

use anyhow::{Result, bail, ensure};
use lexopt::Parser;
use serde::Serialize;

use super::network::{Blueprint, Head, Network, check_head};
use super::tokenizer::{Boundary, Token, Tokenizer};
use crate::classes::Classes;
use crate::job::{Item, Job, Output};
use crate::layers::softmax::softmax;
use crate::model::settings::Settings;
use crate::model::weights::OVERFLOW;

/// The most tokens in a window, if the model has no lower limit.
const WINDOW_TOKENS: usize = 2048;

/// The number of windows that are in memory at a time.
const WINDOWS_AT_ONCE: usize = 128;

/// The most entities in one text, which keeps its result within a task's memory and output.
const MOST_ENTITIES: usize = 100_000;

pub fn entities(mut arguments: Parser) -> Result<Job> {
    if let Some(argument) = arguments.next()? {
        bail!(argument.unexpected());
    }
    let config = Settings::config()?;
    check_head(&config, "entities", "ForTokenClassification")?;
    let classes = Classes::read(&config)?;
    let label = |i| classes.label(i).map_or_else(|| format!("LABEL_{i}"), String::from);
    let labels: Vec<_> = (0..classes.count()).map(label).collect();
    let blueprint = Blueprint::read(&config, Head::Tokens(labels.len()), false)?;
    let tokenizer = Tokenizer::load(&config)?;
    let limit = blueprint.max_length.min(tokenizer.max_length).min(WINDOW_TOKENS);
    let room = tokenizer.room(limit, false)?;
    ensure!(room > 0, "the model's limit of {limit} tokens leaves no room for a text");
    Ok(blueprint.job(limit, move |network| {
        let tagger = Tagger { tokenizer, network, labels, limit, room };
        Ok(Box::new(move |items| tagger.run(&items)))
    }))
}

struct Tagger {
    tokenizer: Tokenizer,
    network: Network,
    labels: Vec<String>,
    limit: usize,
    /// The tokens of a text in one window.
    room: usize,
}

struct Window {
    tokens: Vec<Token>,
    /// The tokens that get their labels here. The others are context.
    judged: Range<usize>,
}

/// The most probable class of a token, and its probability.
type Verdict = (usize, f32);

impl Tagger {
    fn run<'a>(&'a self, items: &'a [Item]) -> Vec<Result<Output>> {
        let text_of = |item: &'a Item| item.refuse_options().and_then(|()| item.text());
        let mut findings: Vec<Result<Findings>> =
            items.iter().map(|item| text_of(item).map(Findings::new)).collect();
        let texts = items.iter().enumerate().filter_map(|(i, item)| Some((i, text_of(item).ok()?)));
        let mut windows = texts
            .flat_map(|(i, text)| self.windows(text).map(move |window| (i, window)))
            .peekable();
        while windows.peek().is_some() {
            let mut some = Vec::new();
            for (i, window) in windows.by_ref().take(WINDOWS_AT_ONCE) {
                match window {
                    _ if findings[i].is_err() => {}
                    Ok(window) => some.push((i, window)),
                    Err(error) => findings[i] = Err(error),
                }
            }
            for ((i, window), verdicts) in some.iter().zip(self.judge(&some)) {
                let Ok(found) = &mut findings[*i] else { continue };
                if let Err(error) =
                    verdicts.and_then(|verdicts| self.note(window, &verdicts, found))
                {
                    findings[*i] = Err(error);
                }
            }
        }
        findings.into_iter().map(|found| Output::line_of_json(&found?.entities())).collect()
    }

    fn windows<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Result<Window>> + 'a {
        let mut rest = self.tokenizer.tokens(text).peekable();
        let context = self.room / 8;
        let mut carried: Vec<Token> = Vec::new();
        from_fn(move || {
            rest.peek()?;
            let mut tokens = std::mem::take(&mut carried);
            let start = tokens.len() / 2;
            for token in rest.by_ref().take(self.room - tokens.len()) {
                match token {
                    Ok(token) => tokens.push(token),
                    Err(error) => return Some(Err(error)),
                }
            }
            if rest.peek().is_some() {
                carried = tokens[self.room - 2 * context..].to_vec();
            }
            Some(Ok(Window { judged: start..tokens.len() - carried.len() / 2, tokens }))
        })
    }

    /// Returns the verdicts for each window, from the first token of its text on.
    fn judge(&self, windows: &[(usize, Window)]) -> Vec<Result<Vec<Verdict>>> {
        let inputs =
            windows.iter().map(|(_, window)| self.tokenizer.wrap(&window.tokens, None, self.limit));
        self.network.run(inputs.collect(), |input, logits| {
            let (found, classes) = (logits.dim(1)?, self.labels.len());
            ensure!(
                found == classes,
                "the model has {found} classes, but config.json has {classes}"
            );
            let verdict = |mut row: Vec<f32>| {
                ensure!(row.iter().all(|logit| logit.is_finite()), OVERFLOW);
                softmax(&mut row, 1.0);
                let best =
                    (0..classes).fold(0, |best, i| if row[i] > row[best] { i } else { best });
                Ok((best, row[best]))
            };
            logits.to_vec2()?.into_iter().skip(input.first).map(verdict).collect()
        })
    }

    fn note<'a>(
        &'a self,
        window: &Window,
        verdicts: &[Verdict],
        found: &mut Findings<'a>,
    ) -> Result<()> {
        for i in window.judged.clone() {
            let (token, (class, probability)) = (&window.tokens[i], verdicts[i]);
            let boundary = self.tokenizer.boundary_before(found.text, token);
            found.add_token(boundary, token.place.clone(), &self.labels[class], probability);
        }
        ensure!(
            found.groups.len() <= MOST_ENTITIES,
            "the text has more than {MOST_ENTITIES} entities; split it"
        );
        Ok(())
    }
}

/// Joins the words of a text, which arrive in order, to entities.
struct Findings<'a> {
    text: &'a str,
    groups: Vec<Group<'a>>,
    /// The label of the last word without `B-` or `I-`, if that word belongs to the last group.
    open_tag: Option<&'a str>,
}

struct Group<'a> {
    label: &'a str,
    place: Range<usize>,
    words: u32,
    sum_of_probabilities: f32,
}

#[derive(Serialize)]
struct Entity<'a> {
    label: &'a str,
    text: &'a str,
    start: usize,
    end: usize,
    probability: f32,
}

impl<'a> Findings<'a> {
    fn new(text: &'a str) -> Self {
        Self { text, groups: Vec::new(), open_tag: None }
    }

    fn add_token(
        &mut self,
        boundary: Boundary,
        place: Range<usize>,
        label: &'a str,
        probability: f32,
    ) {
        match boundary {
            Boundary::None => self.extend_word(place.end),
            // A name such as "Coca-Cola" is one word, with the probability of its first token.
            Boundary::Possible if self.is_continued_by(label) => self.extend_word(place.end),
            _ => self.add_word(place, label, probability),
        }
    }

    fn is_continued_by(&self, label: &str) -> bool {
        !label.starts_with("B-") && self.open_tag == Some(tag_of(label))
    }

    fn extend_word(&mut self, end: usize) {
        if let (Some(group), Some(_)) = (self.groups.last_mut(), self.open_tag) {
            group.place.end = end;
        }
    }

    fn add_word(&mut self, place: Range<usize>, label: &'a str, probability: f32) {
        let continues = self.is_continued_by(label);
        let name = label.split_once('-').map_or(label, |(_, name)| name);
        match self.groups.last_mut() {
            Some(group) if continues => {
                group.place.end = place.end;
                group.words += 1;
                group.sum_of_probabilities += probability;
            }
            _ if name == "O" => self.open_tag = None,
            _ => {
                self.groups.push(Group {
                    label: name,
                    place,
                    words: 1,
                    sum_of_probabilities: probability,
                });
                self.open_tag = Some(tag_of(label));
            }
        }
    }

    /// Returns the entities, with their places in characters rather than bytes.
    fn entities(&self) -> Vec<Entity<'a>> {
        let (mut byte, mut start) = (0, 0);
        let entity = |group: &Group<'a>| {
            let first = self.text.floor_char_boundary(group.place.start).max(byte);
            start += self.text[byte..first].chars().count();
            byte = first;
            let text = &self.text[first..self.text.ceil_char_boundary(group.place.end).max(first)];
            let probability = group.sum_of_probabilities / group.words as f32;
            Entity {
                label: group.label,
                text,
                start,
                end: start + text.chars().count(),
                probability,
            }
        };
        self.groups.iter().map(entity).collect()
    }
}

fn tag_of(label: &str) -> &str {
    label.strip_prefix("B-").or(label.strip_prefix("I-")).unwrap_or(label)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Labels each character as a token. Only the first has the probability 1.
    fn find<'a>(text: &'a str, labels: &'a str) -> Vec<(&'a str, usize, f32)> {
        let mut found = Findings::new(text);
        let tokens = text.match_indices(|it| it != ' ');
        for ((start, token), label) in tokens.zip(labels.split(' ')) {
            let (place, probability) =
                (start..start + token.len(), if start == 0 { 1.0 } else { 0.5 });
            found.add_token(Boundary::at(text, start), place, label, probability);
        }
        found.entities().iter().map(|it| (it.text, it.start, it.probability)).collect()
    }

    #[test]
    fn a_word_has_the_label_of_its_first_token() {
        assert_eq!(find("ab c de", "B-LOC O I-LOC O B-LOC"), [("ab c", 0, 0.75)]);
    }

    #[test]
    fn punctuation_neither_hides_a_name_nor_joins_it() {
        assert_eq!(find("«a»/b,", "O B-LOC O O B-LOC O"), [("a", 1, 0.5), ("b", 4, 0.5)]);
    }

    #[test]
    fn punctuation_inside_a_name_leaves_it_one_word() {
        assert_eq!(find("a-b", "B-ORG I-ORG I-ORG"), [("a-b", 0, 1.0)]);
    }
}
