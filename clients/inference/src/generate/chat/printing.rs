// SPDX-License-Identifier: Apache-2.0
//! Prints a template's values as Python does.

use minijinja::value::{Kwargs, ValueKind};
use minijinja::{Error, Value};

use super::invalid;

/// Returns what `str` does.
pub fn text(value: &Value) -> Result<String, Error> {
    let all = |show: &dyn Fn(Value) -> Result<String, Error>| -> Result<String, Error> {
        Ok(value.try_iter()?.map(show).collect::<Result<Vec<_>, _>>()?.join(", "))
    };
    let pair = |key: Value| Ok(format!("{}: {}", repr(&key)?, repr(&value.get_item(&key)?)?));
    Ok(match value.kind() {
        ValueKind::Seq if value.is_tuple() => {
            let comma = if value.len() == Some(1) { "," } else { "" };
            format!("({}{comma})", all(&|item| repr(&item))?)
        }
        ValueKind::Seq | ValueKind::Iterable => format!("[{}]", all(&|item| repr(&item))?),
        ValueKind::Map => format!("{{{}}}", all(&pair)?),
        ValueKind::Number if !value.is_integer() => float(value.clone().try_into()?),
        _ => value.to_string(),
    })
}

fn repr(value: &Value) -> Result<String, Error> {
    let Some(string) = value.as_str() else { return text(value) };
    let quote = if string.contains('\'') && !string.contains('"') { '"' } else { '\'' };
    // Rust leaves the same characters as they are, unless they come first.
    let is_printable = |c: char| format!("a{c}").escape_debug().count() == 2;
    let escape = |c: char| match c {
        '\\' | '\n' | '\r' | '\t' => c.escape_default().to_string(),
        _ if c == quote => format!("\\{c}"),
        _ if matches!(c, ' '..='~') || is_printable(c) => c.to_string(),
        ..='\u{ff}' => format!("\\x{:02x}", u32::from(c)),
        '\u{100}'..='\u{ffff}' => format!("\\u{:04x}", u32::from(c)),
        _ => format!("\\U{:08x}", u32::from(c)),
    };
    Ok(format!("{quote}{}{quote}", string.chars().map(escape).collect::<String>()))
}

/// Rust has the same digits, but writes an exponent without its plus sign and its leading zero.
fn float(number: f64) -> String {
    let text = format!("{number:?}");
    match text.split_once('e').map(|(digits, exponent)| (digits, exponent.parse::<i32>())) {
        Some((digits, Ok(exponent))) => format!("{digits}e{exponent:+03}"),
        _ => text,
    }
}

/// The filter `tojson` of transformers, which is `json.dumps` without escapes for HTML.
pub fn json(value: &Value, ensure_ascii: Option<Value>, named: Kwargs) -> Result<String, Error> {
    let is_true = |flag: Option<Value>| flag.is_some_and(|flag| flag.is_true());
    let indent = match named.get::<Option<Value>>("indent")? {
        Some(indent) if indent.is_number() => Some(" ".repeat(u8::try_from(indent)?.into())),
        indent => indent.map(|indent| indent.to_string()),
    };
    let [comma, colon] = match named.get::<Option<Vec<String>>>("separators")? {
        Some(both) => both.try_into().map_err(|_| invalid("tojson needs two separators"))?,
        None => [if indent.is_some() { "," } else { ", " }, ": "].map(String::from),
    };
    let only_ascii = is_true(ensure_ascii.or(named.get("ensure_ascii")?));
    let sorts_keys = is_true(named.get("sort_keys")?);
    named.assert_all_used()?;
    Style { indent, comma, colon, only_ascii, sorts_keys }.json(value, 0)
}

struct Style {
    indent: Option<String>,
    comma: String,
    colon: String,
    only_ascii: bool,
    sorts_keys: bool,
}

impl Style {
    fn json(&self, value: &Value, depth: usize) -> Result<String, Error> {
        let (open, close, parts): (_, _, Result<Vec<_>, _>) = match value.kind() {
            ValueKind::None => return Ok("null".into()),
            ValueKind::Bool => return Ok(value.is_true().to_string()),
            ValueKind::Number => return text(value),
            ValueKind::String => return Ok(self.quoted(value.to_string())),
            ValueKind::Seq | ValueKind::Iterable => {
                ('[', ']', value.try_iter()?.map(|item| self.json(&item, depth + 1)).collect())
            }
            ValueKind::Map => {
                let mut keys: Vec<_> = value.try_iter()?.collect();
                if self.sorts_keys {
                    keys.sort();
                }
                let member = |key: &Value| {
                    let name =
                        key.as_str().map_or_else(|| self.json(key, 0), |it| Ok(it.into()))?;
                    let value = self.json(&value.get_item(key)?, depth + 1)?;
                    Ok(self.quoted(name) + &self.colon + &value)
                };
                ('{', '}', keys.iter().map(member).collect())
            }
            other => return Err(invalid(format!("tojson cannot print a value that is {other}"))),
        };
        let parts = parts?;
        let indent = self.indent.as_ref().filter(|_| !parts.is_empty());
        let line = |depth| indent.map_or(String::new(), |it| format!("\n{}", it.repeat(depth)));
        let inner = parts.join(&(self.comma.clone() + &line(depth + 1)));
        Ok(format!("{open}{}{inner}{}{close}", line(depth + 1), line(depth)))
    }

    fn quoted(&self, text: String) -> String {
        let quoted = serde_json::Value::String(text).to_string();
        if !self.only_ascii {
            return quoted;
        }
        let escape = |unit: u16| match u8::try_from(unit) {
            Ok(byte @ ..0x7f) => char::from(byte).to_string(),
            _ => format!("\\u{unit:04x}"),
        };
        quoted.encode_utf16().map(escape).collect()
    }
}
