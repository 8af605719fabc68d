// SPDX-License-Identifier: Apache-2.0
//! The command `run`, which gives an item's arrays to a graph and prints all its outputs.

mod array;
mod json;
mod npy;

use anyhow::{Context, Result, anyhow, bail, ensure};
use lexopt::Parser;
use rten::Value;
use safetensors::SafeTensors;
use safetensors::tensor::TensorView;

use self::array::Array;
use super::{Graph, Session};
use crate::job::{Item, Items, Job, Output, one_by_one};
use crate::model::settings::Unknown;

/// The memory for intermediate values cannot be known from the graph alone.
const WORKING_MB: u64 = 300;

/// An item's arrays. One that stands alone has no name.
type Arrays<'a> = Vec<(Option<String>, Array<'a>)>;

pub fn run(mut arguments: Parser) -> Result<Job> {
    if let Some(argument) = arguments.next()? {
        bail!(argument.unexpected());
    }
    let graph = Graph::inspect()?;
    Ok(Job {
        weights: graph.footprint(),
        working_mb: WORKING_MB,
        items: Items::Files,
        per_task: 32,
        unknown_settings: Unknown::Refuse,
        load: Box::new(move || {
            let session = graph.load()?;
            Ok(one_by_one(move |item| run_item(&session, &item)))
        }),
    })
}

fn run_item(session: &Session, item: &Item) -> Result<Output> {
    item.refuse_options()?;
    let content = &item.content[..];
    // safetensors start with a length, which can look like a brace.
    let is_safetensors = content.get(4..8) == Some(&[0; 4]);
    let is_json = !is_safetensors && matches!(content.trim_ascii_start(), [b'{' | b'[', ..]);
    let arrays = if is_json {
        json::read(content).context("the input is not JSON with arrays of numbers")?
    } else if is_safetensors {
        read_safetensors(content).context("the input is not valid safetensors")?
    } else if let Some(rest) = content.strip_prefix(npy::MAGIC) {
        vec![(None, npy::read(rest).context("the input is not a usable .npy file")?)]
    } else {
        bail!("the input is not safetensors, .npy or JSON")
    };
    let values = arrange(session, arrays)?;
    let warning = session.nan_warning(&values);

    let outputs = &session.outputs;
    let results = session.compute(values, &Vec::from_iter(0..outputs.names.len()))?;
    let mut arrays = Vec::new();
    for ((name, port), value) in outputs.names.iter().zip(&outputs.ports).zip(&results) {
        let array = Array::of(value, port.dtype).with_context(|| format!("the output {name}"))?;
        arrays.push((name.as_str(), array));
    }
    drop(results);
    let content = if is_json { json::write(&arrays)? } else { write_safetensors(&arrays)? };
    Ok(Output { content, warning, ..Output::default() })
}

/// Returns a value for each input of the graph.
fn arrange(session: &Session, arrays: Arrays) -> Result<Vec<Value>> {
    let inputs = &session.inputs;
    let mut values = vec![None; inputs.names.len()];
    for (name, array) in arrays {
        let index = match name {
            Some(name) => inputs.index_of(&name).with_context(|| format!("the input has '{name}'")),
            None if values.len() == 1 => Ok(0),
            None => Err(anyhow!("the input is one array without a name")),
        };
        let index = index.map_err(|error| session.explain(error))?;
        let name = &inputs.names[index];
        ensure!(values[index].is_none(), "the input has '{name}' twice");
        let value = array.into_value(inputs.ports[index].dtype);
        values[index] = Some(value.map_err(|error| session.explain(anyhow!("{name} {error}")))?);
    }
    let named = values.into_iter().zip(&inputs.names);
    named
        .map(|(value, name)| {
            value.ok_or_else(|| session.explain(anyhow!("the input lacks {name}")))
        })
        .collect()
}

fn read_safetensors(content: &[u8]) -> Result<Arrays<'_>> {
    let (length, header) =
        SafeTensors::read_metadata(content).map_err(|error| anyhow!("{error}"))?;
    let mut tensors = Vec::from_iter(header.tensors());
    // The first complaint must not depend on the order of a hash table.
    tensors.sort_by(|a, b| a.0.cmp(&b.0));
    let arrays = tensors.into_iter().map(|(name, info)| {
        let (start, end) = info.data_offsets;
        let bytes = content[8 + length..].get(start..end).context("it is cut off")?;
        Ok((Some(name), Array::stored(info.dtype, info.shape.clone(), bytes)?))
    });
    arrays.collect()
}

fn write_safetensors(arrays: &[(&str, Array)]) -> Result<Vec<u8>> {
    let mut views = Vec::new();
    for (name, array) in arrays {
        views.push((name, TensorView::new(array.dtype, array.shape.clone(), &array.bytes)?));
    }
    Ok(safetensors::serialize(views, None)?)
}
