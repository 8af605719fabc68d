// SPDX-License-Identifier: Apache-2.0
//! Reads and writes arrays as nested lists. A tree of JSON values would be twenty times as large as
//! its text, so the numbers go straight into an array.

use std::fmt::{self, Formatter};
use std::io::Write;

use anyhow::{Context, Result, ensure};
use safetensors::Dtype;
use serde::Deserializer;
use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};

use super::Arrays;
use super::array::Array;

/// Reads an object of named arrays, or one array.
pub fn read(content: &[u8]) -> Result<Arrays<'static>> {
    let mut parser = serde_json::Deserializer::from_slice(content);
    let lists = if content.trim_ascii_start().starts_with(b"{") {
        parser.deserialize_map(Members)?
    } else {
        let mut lists = Lists::default();
        Level(&mut lists, 0).deserialize(&mut parser)?;
        vec![(None, lists)]
    };
    parser.end()?;
    let arrays = lists.into_iter().map(|(name, Lists { shape, bytes, .. })| {
        let array = Array::stored(Dtype::F64, shape.into_iter().flatten().collect(), bytes)?;
        Ok((name, Array { adapts: true, ..array }))
    });
    arrays.collect()
}

struct Members;

impl<'de> Visitor<'de> for Members {
    type Value = Vec<(Option<String>, Lists)>;

    fn expecting(&self, formatter: &mut Formatter) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Self::Value, A::Error> {
        const MAX_MEMBERS: usize = 10_000;
        let mut all = Vec::new();
        while let Some(name) = members.next_key()? {
            if all.len() == MAX_MEMBERS {
                return Err(de::Error::custom("it has too many members"));
            }
            let mut lists = Lists::default();
            members.next_value_seed(Level(&mut lists, 0))?;
            all.push((Some(name), lists));
        }
        Ok(all)
    }
}

#[derive(Default)]
struct Lists {
    /// The length of the lists at each depth, once the first of them has ended.
    shape: Vec<Option<usize>>,
    bytes: Vec<u8>,
}

/// A list or a number, at some depth.
struct Level<'a>(&'a mut Lists, usize);

impl<'de> DeserializeSeed<'de> for Level<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<(), D::Error> {
        parser.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Level<'_> {
    type Value = ();

    fn expecting(&self, formatter: &mut Formatter) -> fmt::Result {
        formatter.write_str("a number or a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let Level(lists, depth) = self;
        if depth == lists.shape.len() {
            check_regular(lists.bytes.is_empty())?;
            lists.shape.push(None);
        }
        let mut length = 0;
        while items.next_element_seed(Level(lists, depth + 1))?.is_some() {
            length += 1;
        }
        check_regular(*lists.shape[depth].get_or_insert(length) == length)
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<(), E> {
        self.0.bytes.extend(number.to_le_bytes());
        check_regular(self.1 == self.0.shape.len())
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<(), E> {
        self.visit_f64(number as f64)
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<(), E> {
        self.visit_f64(number as f64)
    }

    fn visit_bool<E: de::Error>(self, truth: bool) -> Result<(), E> {
        self.visit_f64(truth.into())
    }
}

fn check_regular<E: de::Error>(is_regular: bool) -> Result<(), E> {
    if is_regular { Ok(()) } else { Err(E::custom("the lists differ in length or depth")) }
}

pub fn write(arrays: &[(&str, Array)]) -> Result<Vec<u8>> {
    let mut text = vec![b'{'];
    for (index, (name, array)) in arrays.iter().enumerate() {
        write!(text, "{}{}:", if index == 0 { "" } else { "," }, serde_json::to_string(name)?)?;
        write_lists(&mut text, array.dtype, &array.shape, &mut array.numbers())
            .with_context(|| format!("the output {name}"))?;
    }
    text.extend(b"}\n");
    Ok(text)
}

fn write_lists(
    text: &mut Vec<u8>,
    dtype: Dtype,
    shape: &[usize],
    numbers: &mut dyn Iterator<Item = f64>,
) -> Result<()> {
    let Some((&length, inner)) = shape.split_first() else {
        let number = numbers.next().expect("an array has as many numbers as its shape says");
        ensure!(number.is_finite(), "JSON cannot hold {number}; give the input as safetensors");
        return Ok(match dtype {
            Dtype::F16 | Dtype::F32 | Dtype::F64 => serde_json::to_writer(text, &(number as f32)),
            Dtype::BOOL => serde_json::to_writer(text, &(number != 0.0)),
            _ => serde_json::to_writer(text, &(number as i64)),
        }?);
    };
    text.push(b'[');
    for index in 0..length {
        text.extend((index > 0).then_some(b','));
        write_lists(text, dtype, inner, numbers)?;
    }
    text.push(b']');
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_lists_are_read_and_written() {
        let (name, array) = read(br#"{"x": [[1, 2.5], [true, -4]]}"#).unwrap().remove(0);
        assert_eq!(array.shape, [2, 2]);
        assert_eq!(write(&[(&name.unwrap(), array)]).unwrap(), b"{\"x\":[[1.0,2.5],[1.0,-4.0]]}\n");
    }

    #[test]
    fn ragged_lists_are_refused() {
        for text in ["[[1], [2, 3]]", "[[1], 2]", "[1, []]", "[[], 1]"] {
            assert!(read(text.as_bytes()).is_err(), "{text}");
        }
    }
}
