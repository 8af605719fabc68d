// SPDX-License-Identifier: Apache-2.0
//! Loads a model's weights as `f32`. candle's own loaders either map the file, which WASI cannot,
//! or keep a second copy of it in memory.

use std::collections::HashMap;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};

use anyhow::{Context, Result, bail, ensure};
use candle_core::{DType, Device, Tensor};
use candle_nn::VarBuilder;
use half::f16;
use safetensors::tensor::{Dtype, Metadata};
use zerocopy::IntoBytes;

use super::Footprint;
use super::files::{self, path_of};

const FILE: &str = "model.safetensors";

/// The message for weights that lack a tensor, or have one of the wrong shape.
pub const MISMATCH: &str = "model.safetensors does not match config.json";

/// The message for a result that is not finite although all weights are.
pub const OVERFLOW: &str = "the model's result is not finite; model.safetensors may be damaged";

/// The number of 16-bit values that are converted together, while they are in the cache.
const CHUNK: usize = 1 << 15;

/// A model's safetensors files.
pub struct Weights;

impl Weights {
    pub fn exist() -> bool {
        files::has(FILE)
    }

    pub fn inspect() -> Result<Self> {
        Ok(Self)
    }

    pub fn footprint(&self) -> Footprint {
        Footprint { files: vec![FILE.into()], loaded_mb: files::size_of(FILE).unwrap_or(0) >> 20 }
    }

    /// Returns a tensor's shape, or `None` if it is missing or a plan lacks the header.
    pub fn shape_of(&self, _name: &str) -> Option<&[usize]> {
        None
    }

    pub fn load(&self) -> Result<VarBuilder<'static>> {
        load()
    }
}

fn load() -> Result<VarBuilder<'static>> {
    let Ok(mut file) = File::open(path_of(FILE)) else {
        bail!("unsupported model: it has no {FILE}; other formats and split files cannot be read");
    };
    let header = read_header(&mut file).with_context(|| format!("{FILE} is damaged"))?;
    let start = file.stream_position()?;
    let mut infos: Vec<_> = header.tensors().into_iter().collect();
    // Tensors of this type hold counters and positions, which inference does not need.
    infos.retain(|(_, info)| info.dtype != Dtype::I64);
    infos.sort_by_key(|(_, info)| info.data_offsets);
    check_memory(infos.iter().map(|(_, info)| info.shape.iter().product::<usize>() as u64).sum());

    let mut tensors = HashMap::new();
    for (name, info) in infos {
        file.seek(SeekFrom::Start(start + info.data_offsets.0 as u64))?;
        let count = info.shape.iter().product();
        let values = match info.dtype {
            Dtype::F32 => read_floats(&mut file, count)?,
            Dtype::BF16 => read_halves(&mut file, count, |x| f32::from_bits(u32::from(x) << 16))?,
            Dtype::F16 => read_halves(&mut file, count, |x| f16::from_bits(x).to_f32())?,
            other => bail!("unsupported model: {name} has the type {other}, not F32, F16 or BF16"),
        };
        ensure!(are_finite(&values), "{FILE} is damaged: {name} contains NaN or infinity");
        tensors.insert(name, Tensor::from_vec(values, info.shape.as_slice(), &Device::Cpu)?);
    }
    Ok(VarBuilder::from_tensors(tensors, DType::F32, &Device::Cpu))
}

/// Reads the list of tensors, and checks that they fill the rest of the file.
fn read_header(file: &mut File) -> Result<Metadata> {
    let size = file.metadata()?.len();
    let mut length = 0u64;
    file.read_exact(length.as_mut_bytes()).context("it has no header")?;
    ensure!(&length.to_le_bytes() != b"version ", "it is a Git LFS pointer; run git lfs pull");
    ensure!(length <= size - 8, "its header would be longer than the file");
    let mut text = Vec::new();
    file.take(length).read_to_end(&mut text)?;
    let header: Metadata = serde_json::from_slice(&text).context("its header is invalid")?;
    let expected = 8 + length + header.data_len() as u64;
    ensure!(size == expected, "it has {size} bytes, but its header describes {expected}");
    Ok(header)
}

/// Says how much memory the weights need if the task's limit is lower, and then aborts. After a
/// failed allocation, the sandbox reports that as `out_of_memory`.
fn check_memory(values: u64) {
    // One allocation cannot exceed 2 GiB, so the trial takes pieces of 1 MiB.
    let megabytes = (4 * values).div_ceil(1 << 20);
    let mut pieces = vec![Vec::<u8>::new(); megabytes as usize];
    if pieces.iter_mut().any(|piece| piece.try_reserve_exact(1 << 20).is_err()) {
        eprintln!("infer: too little memory: the weights alone need {megabytes} MiB");
        std::process::abort();
    }
    std::hint::black_box(pieces);
}

fn read_floats(file: &mut File, count: usize) -> Result<Vec<f32>> {
    let mut values = vec![0.0; count];
    file.read_exact(values.as_mut_bytes())?;
    Ok(values)
}

fn read_halves(file: &mut File, count: usize, widen: impl Fn(u16) -> f32) -> Result<Vec<f32>> {
    let mut values = Vec::with_capacity(count);
    let mut buffer = vec![0u16; count.min(CHUNK)];
    while values.len() < count {
        let chunk = &mut buffer[..CHUNK.min(count - values.len())];
        file.read_exact(chunk.as_mut_bytes())?;
        values.extend(chunk.iter().map(|&bits| widen(bits)));
    }
    Ok(values)
}

/// Returns whether no value is NaN or infinite. It has no early exit, so that it is vectorised.
fn are_finite(values: &[f32]) -> bool {
    let largest = values.iter().fold(0, |largest, value| value.abs().to_bits().max(largest));
    largest < f32::INFINITY.to_bits()
}
