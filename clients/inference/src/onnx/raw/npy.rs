// SPDX-License-Identifier: Apache-2.0
//! Reads numpy's format for one array.

use anyhow::{Context, Result, bail};
use safetensors::Dtype;
use serde::Deserialize;

use super::array::Array;

pub const MAGIC: &[u8] = b"\x93NUMPY";

/// numpy refuses a longer header too.
const MAX_HEADER: usize = 10_000;

#[derive(Deserialize)]
struct Header {
    descr: String,
    fortran_order: bool,
    shape: Vec<usize>,
}

/// Reads what follows the magic bytes.
pub fn read(content: &[u8]) -> Result<Array<'_>> {
    let (length, rest) = match *content {
        [1, 0, a, b, ref rest @ ..] => (u32::from_le_bytes([a, b, 0, 0]), rest),
        [2 | 3, 0, a, b, c, d, ref rest @ ..] => (u32::from_le_bytes([a, b, c, d]), rest),
        _ => bail!("its version is unknown"),
    };
    let (header, data) = rest.split_at_checked(length as usize).context("it is cut off")?;
    let header = parse(header).context("its header does not describe an array of numbers")?;
    let dtype = match header.descr.as_str() {
        "<f2" => Dtype::F16,
        "<f4" => Dtype::F32,
        "<f8" => Dtype::F64,
        "|i1" => Dtype::I8,
        "<i4" => Dtype::I32,
        "<i8" => Dtype::I64,
        "|u1" => Dtype::U8,
        "|b1" => Dtype::BOOL,
        other => bail!("no graph takes its type {other}"),
    };
    Ok(Array { is_transposed: header.fortran_order, ..Array::stored(dtype, header.shape, data)? })
}

/// The header is a dictionary in Python, which differs from JSON only in its spelling.
fn parse(header: &[u8]) -> Option<Header> {
    const SPELLINGS: [(&str, &str); 8] = [
        (" ", ""),
        ("'", "\""),
        ("(", "["),
        (")", "]"),
        (",]", "]"),
        (",}", "}"),
        ("True", "true"),
        ("False", "false"),
    ];
    let text = str::from_utf8(header).ok().filter(|text| text.len() <= MAX_HEADER)?.to_owned();
    serde_json::from_str(&SPELLINGS.iter().fold(text, |text, (old, new)| text.replace(old, new)))
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_may_have_any_number_of_axes() {
        for (tuple, shape) in [("()", &[][..]), ("(2,)", &[2]), ("(2, 3)", &[2, 3])] {
            let text = format!("{{'descr': '<f4', 'fortran_order': True, 'shape': {tuple}, }}");
            assert_eq!(parse(text.as_bytes()).unwrap().shape, shape);
        }
    }
}
