// SPDX-License-Identifier: Apache-2.0
//! Reads an ONNX file without its large tensors. To rten they all appear as external data, which it
//! uses in place, whereas it would keep a second copy of those inside the file.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufReader, Cursor, Read, Seek};
use std::ops::Range;

use anyhow::{Context, Result, anyhow, bail, ensure};
use rten::ModelOptions;
use rten_onnx::onnx::{
    DataLocation, DataType, GraphProto, ModelProto, StringStringEntryProto, TensorProto,
};
use rten_onnx::protobuf::{
    DecodeMessage, ErrorKind, OwnedValues, ProtobufError, ReadPos, ReadValue, ValueReader,
};

use super::ports::dtype_of;
use crate::model::files::{self, path_of};
use crate::model::mapping;

/// An outline keeps the data of tensors up to this size.
const SMALL_BYTES: u64 = 1024;

/// Returns a model and where its large tensors are, or `None` if a plan lacks the outline.
pub fn read(name: &str) -> Result<Option<(ModelProto, Pieces)>> {
    let decoded = if files::is_planning() {
        let Some(outline) = files::outline_of(name) else { return Ok(None) };
        decode(Cursor::new(outline))
    } else {
        decode(File::open(path_of(name)).with_context(|| format!("cannot open {name}"))?)
    };
    let (mut model, mut raw) = decoded.with_context(|| format!("{name} is damaged"))?;
    let mut pieces = Pieces::default();
    for tensor in model.graph.iter_mut().flat_map(tensors_of) {
        pieces.take(tensor, name, &mut raw).with_context(|| {
            let tensor = tensor.name.as_deref().unwrap_or_default();
            format!("unsupported model: {name}: the tensor '{tensor}'")
        })?;
    }
    Ok(Some((model, pieces)))
}

trait Source: Read + Seek {}

impl<T: Read + Seek> Source for T {}

fn decode(mut source: impl Source + 'static) -> Result<(ModelProto, Vec<Raw>)> {
    let mut start = Vec::new();
    source.by_ref().take(8).read_to_end(&mut start)?;
    ensure!(start != b"version ", "it is a Git LFS pointer; run git lfs pull");
    let size = source.seek(std::io::SeekFrom::End(0))?;
    source.rewind()?;
    let source: Box<dyn Source> = Box::new(source);
    let mut raw = Vec::new();
    let inner = ValueReader::new(ReadPos::new(BufReader::new(source)));
    let model = ModelProto::decode(Skimmer { inner, size, raw: &mut raw })
        .map_err(|error| anyhow!("{error}"))?;
    // The versions follow the graph, so a file that is cut off between two fields lacks them.
    ensure!(model.graph.is_some() && !model.opset_import.is_empty(), "it is not a whole model");
    Ok((model, raw))
}

/// The field `raw_data` of a tensor.
enum Raw {
    Small(Vec<u8>),
    Large(Range<u64>),
}

/// Reads a file for rten's parser, which takes only `raw_data` as bytes. It gets an index into
/// `raw` instead. This also checks every length, before the parser would allocate that much.
struct Skimmer<'a> {
    inner: ValueReader<ReadPos<BufReader<Box<dyn Source>>>>,
    size: u64,
    raw: &'a mut Vec<Raw>,
}

impl Skimmer<'_> {
    fn next(&self, length: usize) -> Result<Range<u64>, ProtobufError> {
        let range = self.position()..self.position() + length as u64;
        if range.end > self.size { Err(ProtobufError::new(ErrorKind::Eof)) } else { Ok(range) }
    }
}

impl ReadValue for Skimmer<'_> {
    type Types = OwnedValues;

    fn read_bytes(&mut self, length: usize) -> Result<Vec<u8>, ProtobufError> {
        let (range, index) = (self.next(length)?, self.raw.len());
        self.raw.push(if length as u64 <= SMALL_BYTES {
            Raw::Small(self.inner.read_bytes(length)?)
        } else {
            self.inner.skip(length)?;
            Raw::Large(range)
        });
        Ok(index.to_le_bytes().into())
    }

    fn read_string(&mut self, length: usize) -> Result<String, ProtobufError> {
        self.next(length)?;
        self.inner.read_string(length)
    }

    fn skip(&mut self, length: usize) -> Result<(), ProtobufError> {
        self.next(length)?;
        self.inner.skip(length)
    }

    fn read_i32(&mut self) -> Result<i32, ProtobufError> {
        self.inner.read_i32()
    }

    fn read_i64(&mut self) -> Result<i64, ProtobufError> {
        self.inner.read_i64()
    }

    fn read_varint(&mut self) -> Result<u64, ProtobufError> {
        self.inner.read_varint()
    }

    fn position(&self) -> u64 {
        self.inner.position()
    }
}

fn tensors_of(graph: &mut GraphProto) -> Vec<&mut TensorProto> {
    let mut tensors: Vec<_> = graph.initializer.iter_mut().collect();
    for attribute in graph.node.iter_mut().flat_map(|node| &mut node.attribute) {
        tensors.extend(&mut attribute.t);
        tensors.extend(attribute.g.iter_mut().flat_map(tensors_of));
    }
    tensors
}

pub fn elements_of(tensor: &TensorProto) -> u64 {
    // Nothing this large fits into a task, and the limit keeps sums of sizes from overflowing.
    tensor.dims.iter().fold(1u64, |count, &size| count.saturating_mul(size as u64)).min(1 << 36)
}

/// Lets rten load a graph whose weights a plan does not have.
pub fn empty_large_tensors(model: &mut ModelProto) {
    for tensor in model.graph.iter_mut().flat_map(tensors_of) {
        if !has_data(tensor) {
            let (name, data_type) = (tensor.name.take(), tensor.data_type);
            *tensor = TensorProto { name, data_type, dims: vec![0], ..TensorProto::default() };
        }
    }
}

fn has_data(tensor: &TensorProto) -> bool {
    let TensorProto { float_data, int32_data, int64_data, double_data, raw_data, .. } = tensor;
    raw_data.is_some()
        || float_data.len() + int32_data.len() + int64_data.len() + double_data.len() > 0
}

/// The data of a large tensor.
struct Piece {
    file: String,
    bytes: Range<u64>,
    holds_longs: bool,
}

#[derive(Default)]
pub struct Pieces {
    pieces: Vec<Piece>,
    loaded_bytes: u64,
}

impl Pieces {
    /// Checks a tensor, and gives it its data if that is small, or else makes it refer to a piece.
    fn take(&mut self, tensor: &mut TensorProto, graph: &str, raw: &mut [Raw]) -> Result<()> {
        let data_type = tensor.data_type.context("it has no type")?;
        let size = dtype_of(data_type)?.bitsize() as u64 / 8;
        let count = elements_of(tensor);
        // rten keeps a converted copy of other types.
        let is_native = [DataType::FLOAT, DataType::INT32, DataType::INT8, DataType::UINT8];
        self.loaded_bytes += count * if is_native.contains(&data_type) { size } else { size + 4 };
        let holds_longs = data_type == DataType::INT64;
        tensor.int64_data.iter().try_for_each(|&value| check_constant(value))?;

        let index = tensor.raw_data.take().and_then(|index| index.take().try_into().ok());
        let (file, bytes) = match index.map(|index| &mut raw[usize::from_le_bytes(index)]) {
            _ if tensor.data_location == Some(DataLocation::EXTERNAL) => {
                external_place(tensor, graph, count * size)?
            }
            Some(Raw::Large(bytes)) => (graph.into(), bytes.clone()),
            Some(Raw::Small(bytes)) => {
                if holds_longs {
                    check_constants(bytes)?;
                }
                tensor.raw_data = Some(std::mem::take(bytes).into());
                return Ok(());
            }
            None => return Ok(()),
        };
        let length = bytes.end - bytes.start;
        ensure!(length == count * size, "its {length} bytes do not fit its shape");
        let entry = |key: &str, value| StringStringEntryProto { key: Some(key.into()), value };
        tensor.data_location = Some(DataLocation::EXTERNAL);
        tensor.external_data = vec![
            entry("location", Some(name_of_piece(self.pieces.len()))),
            entry("offset", Some("0".into())),
            entry("length", Some(length.to_string())),
        ];
        self.pieces.push(Piece { file, bytes, holds_longs });
        Ok(())
    }

    pub fn loaded_bytes(&self) -> u64 {
        // Each large read has some padding before it.
        self.loaded_bytes + self.loaded_bytes / 16
    }

    /// Returns the graph's own file and those with its external data.
    pub fn files_with(&self, graph: &str) -> Vec<String> {
        let names = self.pieces.iter().map(|piece| piece.file.as_str()).chain([graph]);
        BTreeSet::from_iter(names).into_iter().map(String::from).collect()
    }

    /// Reads neighbours together, because a node maps only a few large reads. It can do so only if
    /// they are aligned in the file, as external data is.
    pub fn load(&self, options: &mut ModelOptions, needed_mb: u64) -> Result<()> {
        const ALIGNMENT: u64 = 4;
        const LARGEST_GAP: u64 = 1 << 16;
        let mut all: Vec<_> = self.pieces.iter().enumerate().collect();
        all.sort_by_key(|(_, piece)| (&piece.file, piece.bytes.start));
        // The last member keeps a read below the 2 GiB that one allocation can have.
        let kind = |piece: &Piece| (piece.bytes.start % ALIGNMENT, piece.bytes.start >> 29);
        let runs = all.chunk_by(|(_, a), (_, b)| {
            let is_next = (a.bytes.end..=a.bytes.end + LARGEST_GAP).contains(&b.bytes.start);
            a.file == b.file && kind(a) == kind(b) && is_next
        });
        for run in runs {
            let (first, last) = (run[0].1, run[run.len() - 1].1);
            let range = first.bytes.start..last.bytes.end;
            let read: &[u8] =
                mapping::read_range(&first.file, range, ALIGNMENT as usize, needed_mb)?;
            for &(index, Piece { file, bytes, holds_longs }) in run {
                let place = |offset| (offset - first.bytes.start) as usize;
                let data = &read[place(bytes.start)..place(bytes.end)];
                if *holds_longs {
                    check_constants(data)
                        .with_context(|| format!("unsupported model: a tensor in {file}"))?;
                }
                options.external_data_static(&name_of_piece(index), data);
            }
        }
        Ok(())
    }
}

fn name_of_piece(index: usize) -> String {
    format!("{index}.data")
}

/// Returns the file and the bytes that a tensor with external data names.
fn external_place(tensor: &TensorProto, graph: &str, needed: u64) -> Result<(String, Range<u64>)> {
    let value_of = |key| {
        let entry = tensor.external_data.iter().find(|entry| entry.key.as_deref() == Some(key));
        entry.and_then(|entry| entry.value.as_deref())
    };
    let location = value_of("location").unwrap_or_default();
    ensure!(
        !["", ".", ".."].contains(&location) && !location.contains(['/', '\\']),
        "its data is in '{location}', which is not the name of a file beside the graph"
    );
    let file = format!("{}{location}", &graph[..graph.rfind('/').map_or(0, |slash| slash + 1)]);
    ensure!(
        files::has(&file),
        "its data is in {file}, which must exist and have a name that ends in .onnx.data or \
         .onnx_data"
    );
    let offset: u64 = value_of("offset").map_or(Ok(0), str::parse).context("its offset")?;
    let length: u64 = value_of("length").map_or(Ok(needed), str::parse).context("its length")?;
    match offset.checked_add(length) {
        Some(end) if end <= files::size_of(&file).unwrap_or(1 << 48) => Ok((file, offset..end)),
        _ => bail!("{file} ends before its data does"),
    }
}

fn check_constants(longs: &[u8]) -> Result<()> {
    longs.as_chunks().0.iter().try_for_each(|&bytes| check_constant(i64::from_le_bytes(bytes)))
}

/// rten clamps integers to 32 bits. That keeps the meaning of the extremes, which stand for the end
/// of an axis or for no limit.
pub fn check_constant(value: i64) -> Result<()> {
    let fits = i32::try_from(value).is_ok() || value.unsigned_abs() >= i64::MAX as u64 - 1;
    ensure!(fits, "it holds {value}, but the engine's integers have 32 bits");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_constant_must_have_32_bits_or_stand_for_no_limit() {
        assert!([i64::MIN, -1 << 31, i64::MAX].into_iter().all(|it| check_constant(it).is_ok()));
        assert!([1 << 31, -1 << 40].into_iter().all(|it| check_constant(it).is_err()));
    }
}
