// SPDX-License-Identifier: Apache-2.0
//! The methods of Python's types that minijinja-contrib lacks, or has with other results.

use minijinja::value::{Kwargs, Tuple, ValueKind, from_args};
use minijinja::{Error, State, Value};
use minijinja_contrib::pycompat;

use super::invalid;

const LINE_BREAKS: [char; 10] =
    ['\n', '\r', '\x0b', '\x0c', '\x1c', '\x1d', '\x1e', '\u{85}', '\u{2028}', '\u{2029}'];

pub fn call(
    state: &mut State,
    value: &Value,
    name: &str,
    arguments: &[Value],
) -> Result<Value, Error> {
    let own = match (value.as_str(), name) {
        (Some(text), _) => of_text(text, name, arguments)?,
        (None, "index") if matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable) => {
            let (wanted,): (&Value,) = from_args(arguments)?;
            let index = value.try_iter()?.position(|item| item == *wanted);
            Some(index.ok_or_else(|| invalid("the value is not in the list"))?.into())
        }
        (None, "copy") if value.as_object().is_some() => Some(value.clone()),
        _ => None,
    };
    own.map_or_else(|| pycompat::unknown_method_callback(state, value, name, arguments), Ok)
}

/// Returns a test for these characters, or else for what Python takes as white space.
pub fn any_of(characters: Option<&str>) -> impl Fn(char) -> bool + Copy {
    move |c| match characters {
        Some(characters) => characters.contains(c),
        None => c.is_whitespace() || matches!(c, '\x1c'..='\x1f'),
    }
}

fn of_text(text: &str, name: &str, arguments: &[Value]) -> Result<Option<Value>, Error> {
    let optional = || from_args::<(Option<&str>,)>(arguments).map(|(only,)| only);
    let required = || from_args::<(&str,)>(arguments).map(|(only,)| only);
    Ok(Some(match name {
        "strip" => text.trim_matches(any_of(optional()?)).into(),
        "lstrip" => text.trim_start_matches(any_of(optional()?)).into(),
        "rstrip" => text.trim_end_matches(any_of(optional()?)).into(),
        "removeprefix" => text.strip_prefix(required()?).unwrap_or(text).into(),
        "removesuffix" => text.strip_suffix(required()?).unwrap_or(text).into(),
        "find" | "rfind" | "index" | "rindex" => find(text, name, arguments)?.into(),
        "split" | "rsplit" => split(text, name == "rsplit", arguments)?,
        "splitlines" => lines(text, from_args::<(Option<bool>,)>(arguments)?.0 == Some(true)),
        "partition" => {
            let middle = required()?;
            let parts = text.split_once(middle).map(|(first, last)| [first, middle, last]);
            Tuple::from(parts.unwrap_or([text, "", ""]).map(Value::from)).into()
        }
        "rpartition" => {
            let middle = required()?;
            let parts = text.rsplit_once(middle).map(|(first, last)| [first, middle, last]);
            Tuple::from(parts.unwrap_or(["", "", text]).map(Value::from)).into()
        }
        "title" => title(text).into(),
        _ => return Ok(None),
    }))
}

/// Counts in characters, as Python does.
fn find(text: &str, name: &str, arguments: &[Value]) -> Result<i64, Error> {
    let (wanted, start, end): (&str, Option<i64>, Option<i64>) = from_args(arguments)?;
    let length = text.chars().count() as i64;
    let from_start = |index: i64| if index < 0 { (index + length).max(0) } else { index };
    let (start, end) = (start.map_or(0, from_start), end.map_or(length, from_start).min(length));
    let part: String = text.chars().take(end as usize).skip(start as usize).collect();
    let offset = if name.starts_with('r') { part.rfind(wanted) } else { part.find(wanted) };
    match offset.filter(|_| start <= end) {
        Some(offset) => Ok(start + part[..offset].chars().count() as i64),
        None if name.ends_with("find") => Ok(-1),
        None => Err(invalid("substring not found")),
    }
}

fn split(text: &str, goes_back: bool, arguments: &[Value]) -> Result<Value, Error> {
    let (separator, cuts, named): (Option<&str>, Option<i32>, Kwargs) = from_args(arguments)?;
    let (separator, cuts) = (separator.or(named.get("sep")?), cuts.or(named.get("maxsplit")?));
    named.assert_all_used()?;
    let most = cuts.and_then(|cuts| usize::try_from(cuts).ok()).map_or(usize::MAX, |it| it + 1);
    let mut parts: Vec<&str> = match separator {
        Some("") => return Err(invalid("empty separator")),
        Some(separator) if goes_back => text.rsplitn(most, separator).collect(),
        Some(separator) => text.splitn(most, separator).collect(),
        None => words(text, goes_back, most),
    };
    if goes_back {
        parts.reverse();
    }
    Ok(parts.into_iter().collect())
}

/// Splits at runs of white space. The last of `most` parts is all the rest.
fn words(mut rest: &str, goes_back: bool, most: usize) -> Vec<&str> {
    let (mut words, space) = (Vec::new(), any_of(None));
    loop {
        rest =
            if goes_back { rest.trim_end_matches(space) } else { rest.trim_start_matches(space) };
        let cut = match goes_back {
            true => rest.rsplit_once(space).map(|(rest, word)| (word, rest)),
            false => rest.split_once(space),
        };
        let Some((word, after)) = cut.filter(|_| words.len() + 1 < most) else {
            words.extend((!rest.is_empty()).then_some(rest));
            return words;
        };
        words.push(word);
        rest = after;
    }
}

fn lines(mut rest: &str, keeps_ends: bool) -> Value {
    let mut lines = Vec::new();
    while let Some((start, found)) = rest.match_indices(LINE_BREAKS).next() {
        let end = start + if rest[start..].starts_with("\r\n") { 2 } else { found.len() };
        lines.push(&rest[..if keeps_ends { end } else { start }]);
        rest = &rest[end..];
    }
    lines.into_iter().chain((!rest.is_empty()).then_some(rest)).collect()
}

fn title(text: &str) -> String {
    let mut is_in_word = false;
    let change =
        |c: char| match std::mem::replace(&mut is_in_word, c.is_lowercase() || c.is_uppercase()) {
            true => c.to_lowercase().to_string(),
            false => c.to_uppercase().to_string(),
        };
    text.chars().map(change).collect()
}
