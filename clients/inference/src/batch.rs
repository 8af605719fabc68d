// SPDX-License-Identifier: Apache-2.0
//! The format of many items, and of their results. Each is a line with a JSON object, followed by
//! as many bytes as its member `bytes` says.

use std::io::{self, BufWriter, Write};

use anyhow::{Context, Result};
use serde_json::{Map, Value, json};

use crate::job::{Item, Output};

pub fn read(mut rest: &[u8]) -> Result<Vec<Item>> {
    let mut items = Vec::new();
    while !rest.is_empty() {
        let item = take_item(&mut rest).with_context(|| format!("item {}", items.len() + 1))?;
        items.push(item);
    }
    Ok(items)
}

fn take_item(rest: &mut &[u8]) -> Result<Item> {
    let end = rest.iter().position(|&byte| byte == b'\n').context("it has no header")?;
    let mut options: Map<String, Value> = serde_json::from_slice(&rest[..end])?;
    let length = serde_json::from_value(options.shift_remove("bytes").unwrap_or_default())?;
    let (content, after) = rest[end + 1..].split_at_checked(length).context("it is cut off")?;
    *rest = after;
    Ok(Item { content: content.to_vec(), options })
}

pub fn write(stream: &mut impl Write, results: Vec<Result<Output>>) -> io::Result<()> {
    let mut stream = BufWriter::with_capacity(1 << 16, stream);
    for result in results {
        let Output { content, warning, details: mut header } = match result {
            Ok(output) => output,
            Err(error) => {
                writeln!(stream, "{}", json!({"bytes": 0, "error": format!("{error:#}")}))?;
                continue;
            }
        };
        header.insert("bytes".into(), content.len().into());
        header.extend(warning.map(|warning| ("warning".into(), warning.into())));
        writeln!(stream, "{}", Value::Object(header))?;
        stream.write_all(&content)?;
    }
    stream.flush()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn content_may_contain_line_breaks() {
        let items = read(b"{\"bytes\":3,\"top\":1}\na\nb{\"bytes\":0}\n").unwrap();
        assert_eq!(Vec::from_iter(items.iter().map(|item| item.text().unwrap())), ["a\nb", ""]);
        assert_eq!(json!(items[0].options), json!({"top": 1}));
    }

    #[test]
    fn a_bad_frame_is_named_by_its_number() {
        for bad in ["{\"bytes\":2}\na", "{\"bytes\":-1}\n", "{}\n", "{\"bytes\":0}"] {
            let error = read(format!("{{\"bytes\":0}}\n{bad}").as_bytes()).err().unwrap();
            assert_eq!(error.to_string(), "item 2");
        }
    }

    #[test]
    fn errors_and_warnings_stay_with_their_items() {
        let output =
            Output { content: "a".into(), warning: Some("odd".into()), details: Map::new() };
        let mut bytes = Vec::new();
        write(&mut bytes, vec![Err(anyhow::anyhow!("bad")), Ok(output)]).unwrap();
        assert_eq!(bytes, b"{\"bytes\":0,\"error\":\"bad\"}\n{\"bytes\":1,\"warning\":\"odd\"}\na");
    }
}
