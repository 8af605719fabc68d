// SPDX-License-Identifier: Apache-2.0
//! Finds a model's safetensors files and checks their headers, which is all that a plan can see.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::ops::Range;
use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use candle_core::{DType, Device};
use candle_nn::VarBuilder;
use safetensors::tensor::{Dtype, Metadata};
use serde::Deserialize;

use super::Footprint;
use super::files::{self, path_of};
use super::tensors::Tensors;
pub use super::tensors::floats;

const FILE: &str = "model.safetensors";
const INDEX: &str = "model.safetensors.index.json";

/// The message for weights that lack a tensor, or have one of the wrong shape.
pub const MISMATCH: &str = "model.safetensors does not match config.json";

/// The message for a result that is not finite.
pub const OVERFLOW: &str = "the model's result is not finite; model.safetensors may be damaged";

/// The limit of the safetensors library.
const MAX_HEADER_BYTES: u64 = 100_000_000;

/// A tensor as a header describes it.
pub(super) struct Stored {
    pub file: Arc<str>,
    pub bytes: Range<u64>,
    pub dtype: Dtype,
    pub shape: Vec<usize>,
}

impl Stored {
    pub fn count(&self) -> usize {
        self.shape.iter().product()
    }

    fn is_supported(&self) -> bool {
        matches!(self.dtype, Dtype::F32 | Dtype::F16 | Dtype::BF16)
    }

    pub fn refusal(&self, name: &str) -> String {
        format!("unsupported model: {name} has the type {}, not F32, F16 or BF16", self.dtype)
    }
}

/// A model's safetensors files.
pub struct Weights {
    files: Vec<String>,
    tensors: Arc<BTreeMap<String, Stored>>,
    /// The size of the files whose headers a plan lacks, which is the least that they need.
    unseen_bytes: u64,
}

impl Weights {
    pub fn exist() -> bool {
        files::chosen_weights().is_some() || files::has(FILE) || files::has(INDEX)
    }

    pub fn inspect() -> Result<Self> {
        Self::in_files(names_of_files()?)
    }

    pub fn in_files(files: Vec<String>) -> Result<Self> {
        let mut tensors = BTreeMap::new();
        let mut unseen_bytes = 0u64;
        for file in &files {
            let Some(header) = tensors_in(file)? else {
                unseen_bytes = unseen_bytes.saturating_add(files::size_of(file).unwrap_or(0));
                continue;
            };
            for (name, tensor) in header {
                if let Some(Stored { file: first, .. }) = tensors.get(&name) {
                    bail!("the weights are damaged: {first} and {file} both contain {name}");
                }
                tensors.insert(name, tensor);
            }
        }
        check_types(&tensors)?;
        Ok(Self { files, tensors: Arc::new(tensors), unseen_bytes })
    }

    pub fn footprint(&self) -> Footprint {
        let supported = self.tensors.values().filter(|tensor| tensor.is_supported());
        let bytes: u64 = supported.map(|tensor| 4 * tensor.count() as u64).sum();
        let loaded_mb = bytes.saturating_add(self.unseen_bytes).div_ceil(1 << 20);
        Footprint { files: self.files.clone(), loaded_mb }
    }

    /// Returns a source of `f32` tensors, which reads each when it is first asked for.
    pub fn load(&self) -> Result<VarBuilder<'static>> {
        let tensors = Tensors::new(self.tensors.clone(), self.footprint().loaded_mb);
        Ok(VarBuilder::from_backend(Box::new(tensors), DType::F32, Device::Cpu))
    }
}

/// Prefers a single file to an index, as transformers does.
fn names_of_files() -> Result<Vec<String>> {
    let is_split = !files::has(FILE) && files::has(INDEX);
    let name = files::chosen_weights().unwrap_or(if is_split { INDEX } else { FILE });
    if name.ends_with(".safetensors.index.json") {
        return shards_of(name);
    }
    ensure!(name.ends_with(".safetensors"), "unsupported model: {name} is not a safetensors file");
    ensure!(files::has(name), "unsupported model: it has no {name}");
    Ok(vec![name.into()])
}

fn shards_of(index: &str) -> Result<Vec<String>> {
    #[derive(Deserialize)]
    struct Index {
        weight_map: BTreeMap<String, String>,
    }
    let text = files::optional_text(index)?.with_context(|| format!("cannot read {index}"))?;
    let Index { weight_map } =
        serde_json::from_str(&text).with_context(|| format!("{index} is damaged"))?;
    ensure!(!weight_map.is_empty(), "{index} is damaged: it lists no tensors");
    let folder = index.trim_end_matches(|character| character != '/');
    let shards: BTreeSet<_> = weight_map.into_values().collect();
    let path_of_shard = |shard: String| {
        ensure!(
            shard.ends_with(".safetensors") && !shard.contains(['/', '\\']),
            "{index} is damaged: {shard:?} is not the name of a safetensors file"
        );
        let path = format!("{folder}{shard}");
        ensure!(
            files::has(&path),
            "the model is incomplete: it has no {path}, which {index} lists"
        );
        Ok(path)
    };
    shards.into_iter().map(path_of_shard).collect()
}

/// Returns the tensors of a file, or `None` if a plan lacks its header.
fn tensors_in(name: &str) -> Result<Option<Vec<(String, Stored)>>> {
    let size = files::size_of(name);
    ensure!(
        size <= Some(u32::MAX.into()),
        "unsupported model: {name} is larger than the 4096 MiB that a task has at most"
    );
    let header = if files::is_planning() {
        let Some(outline) = files::outline_of(name) else { return Ok(None) };
        read_header(outline.as_slice(), size)
    } else {
        read_header(File::open(path_of(name)).with_context(|| format!("cannot open {name}"))?, size)
    };
    let (start, header) = header.with_context(|| format!("{name} is damaged"))?;
    let file = Arc::<str>::from(name);
    let tensors = header.tensors().into_iter().map(|(name, info)| {
        let bytes = start + info.data_offsets.0 as u64..start + info.data_offsets.1 as u64;
        (name, Stored { file: file.clone(), bytes, dtype: info.dtype, shape: info.shape.clone() })
    });
    Ok(Some(tensors.collect()))
}

/// Returns where the tensors begin and their list, and checks that they fill the rest of the file.
fn read_header(mut file: impl Read, size: Option<u64>) -> Result<(u64, Metadata)> {
    let mut first = [0; 8];
    file.read_exact(&mut first).context("it has no header")?;
    ensure!(&first != b"version ", "it is a Git LFS pointer; run git lfs pull");
    let length = u64::from_le_bytes(first);
    let start = length.saturating_add(8);
    ensure!(size.is_none_or(|size| start <= size), "its header would be longer than the file");
    ensure!(length <= MAX_HEADER_BYTES, "its header has more than {MAX_HEADER_BYTES} bytes");
    let mut text = Vec::new();
    file.take(length).read_to_end(&mut text)?;
    let header: Metadata = serde_json::from_slice(&text).context("its header is invalid")?;
    let expected = start + header.data_len() as u64;
    let size = size.unwrap_or(expected);
    ensure!(size == expected, "it has {size} bytes, but its header describes {expected}");
    Ok((start, header))
}

/// Refuses a quantised model before it is uploaded. A few tensors of other types may be ones that
/// the model never uses, so those are refused only when they are asked for.
fn check_types(tensors: &BTreeMap<String, Stored>) -> Result<()> {
    let matrices =
        tensors.iter().filter(|(name, tensor)| name.ends_with("weight") && tensor.shape.len() > 1);
    let (supported, others): (Vec<_>, Vec<_>) =
        matrices.partition(|(_, tensor)| tensor.is_supported());
    if others.len() > supported.len() {
        let (name, tensor) = others[0];
        bail!(tensor.refusal(name));
    }
    Ok(())
}
