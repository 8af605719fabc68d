// SPDX-License-Identifier: Apache-2.0
//! Gives candle the tensors of safetensors files as `f32`, when it asks for them. Its own loaders
//! either need `mmap`, which WASI lacks, or copy every tensor.

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::mem::take;
use std::sync::{Arc, Mutex};

use anyhow::{Result, bail, ensure};
use candle_core::{DType, Device, Error, Shape, Storage, Tensor};
use candle_nn::Init;
use candle_nn::var_builder::SimpleBackend;
use safetensors::tensor::Dtype;
use zerocopy::{FromBytes, IntoBytes};

use super::files::path_of;
use super::mapping;
use super::weights::Stored;

/// The number of 16-bit values that are converted together, while they are in the cache.
const CHUNK: usize = 1 << 15;

/// The number of values in one step of a loop, which become several SIMD instructions.
const LANES: usize = 32;

pub struct Tensors {
    stored: Arc<BTreeMap<String, Stored>>,
    needed_mb: u64,
    loaded: Mutex<Loaded>,
}

#[derive(Default)]
struct Loaded {
    tensors: HashMap<String, Tensor>,
    /// The tensors that were read with a neighbour, and have not been asked for yet.
    waiting: HashMap<String, &'static mut [f32]>,
}

/// Returns the values of a contiguous `f32` tensor without a copy. Afterwards the tensor is never
/// freed and cannot be written.
pub fn floats(tensor: &Tensor) -> Result<&'static [f32]> {
    let (storage, layout) = Box::leak(Box::new(tensor.clone())).storage_and_layout();
    let storage: &'static Storage = Box::leak(Box::new(storage));
    let (Storage::Cpu(storage), Some((start, end))) = (storage, layout.contiguous_offsets()) else {
        bail!("the tensor is not contiguous");
    };
    Ok(&storage.as_slice()?[start..end])
}

impl Tensors {
    pub(super) fn new(stored: Arc<BTreeMap<String, Stored>>, needed_mb: u64) -> Self {
        Self { stored, needed_mb, loaded: Mutex::default() }
    }

    fn tensor(&self, name: &str, stored: &Stored) -> Result<Tensor> {
        let mut loaded = self.loaded.lock().expect("a panic ends the program");
        if let Some(tensor) = loaded.tensors.get(name) {
            return Ok(tensor.clone());
        }
        let tensor = match stored.dtype {
            Dtype::F32 => self.in_place(name, stored, &mut loaded)?,
            Dtype::BF16 => self.widened(name, stored, 0x7f80, |bits| u32::from(bits) << 16)?,
            Dtype::F16 => self.widened(name, stored, 0x7c00, widen_f16)?,
            _ => bail!(stored.refusal(name)),
        };
        loaded.tensors.insert(name.into(), tensor.clone());
        Ok(tensor)
    }

    fn in_place(&self, name: &str, stored: &Stored, loaded: &mut Loaded) -> Result<Tensor> {
        if !loaded.waiting.contains_key(name) {
            self.read_with_neighbours(name, &mut loaded.waiting)?;
        }
        let values = loaded.waiting.remove(name).expect("it has been read");
        // A text uses few rows of this large table, and a NaN in one of them reaches the result.
        let is_table = name.ends_with("word_embeddings.weight");
        ensure!(is_table || are_finite(values), not_finite(name, stored));
        // SAFETY: Nothing else refers to these values, and they are never freed. The allocator does
        // not know them, but never sees them either: the shape fits, so the tensor takes the
        // vector, and `floats` then keeps it from being dropped or changed.
        let values =
            unsafe { Vec::from_raw_parts(values.as_mut_ptr(), values.len(), values.len()) };
        let tensor = Tensor::from_vec(values, stored.shape.as_slice(), &Device::Cpu)?;
        floats(&tensor)?;
        Ok(tensor)
    }

    /// Reads the adjacent `f32` tensors of one part of the model, such as `encoder`, together,
    /// because a node maps only a few large reads.
    fn read_with_neighbours(
        &self,
        name: &str,
        waiting: &mut HashMap<String, &'static mut [f32]>,
    ) -> Result<()> {
        let file = &self.stored[name].file;
        let mut all: Vec<_> = self.stored.iter().filter(|(_, each)| each.file == *file).collect();
        all.sort_by_key(|(_, each)| (each.bytes.start, each.bytes.end));
        let mut runs = all.chunk_by(|a, b| group_of(a.0, a.1) == group_of(b.0, b.1));
        let run = runs.find(|run| run.iter().any(|each| each.0 == name)).expect("it is in a run");
        let bytes = run[0].1.bytes.start..run[run.len() - 1].1.bytes.end;
        let bytes = mapping::read_range(file, bytes, align_of::<f32>(), self.needed_mb)?;
        let mut rest = <[f32]>::mut_from_bytes(bytes).expect("they are aligned");
        for (name, stored) in run {
            let (values, after) = take(&mut rest).split_at_mut(stored.count());
            waiting.insert(name.to_string(), values);
            rest = after;
        }
        Ok(())
    }

    /// Converts a tensor of 16-bit values, among which `infinity` is the first that is not finite.
    fn widened(
        &self,
        name: &str,
        stored: &Stored,
        infinity: u16,
        widen: impl Fn(u16) -> u32,
    ) -> Result<Tensor> {
        let mut file = File::open(path_of(&stored.file))?;
        file.seek(SeekFrom::Start(stored.bytes.start))?;
        let count = stored.count();
        let mut values = mapping::room_for(count, self.needed_mb);
        let mut buffer = vec![0u16; count.min(CHUNK)];
        while values.len() < count {
            let chunk = &mut buffer[..CHUNK.min(count - values.len())];
            file.read_exact(chunk.as_mut_bytes())?;
            ensure!(largest(chunk, |bits| bits & 0x7fff) < infinity, not_finite(name, stored));
            values.extend(chunk.iter().map(|&bits| f32::from_bits(widen(bits))));
        }
        Ok(Tensor::from_vec(values, stored.shape.as_slice(), &Device::Cpu)?)
    }
}

impl SimpleBackend for Tensors {
    fn get(
        &self,
        expected: Shape,
        name: &str,
        _: Init,
        dtype: DType,
        device: &Device,
    ) -> Result<Tensor, Error> {
        if let Some(stored) = self.stored.get(name).filter(|each| each.shape != expected.dims()) {
            let (msg, got) = (format!("shape mismatch for {name}"), stored.shape.clone().into());
            return Err(Error::UnexpectedShape { msg, expected, got });
        }
        self.get_unchecked(name, dtype, device)
    }

    fn get_unchecked(&self, name: &str, dtype: DType, _: &Device) -> Result<Tensor, Error> {
        let stored = self.stored.get(name).ok_or(Error::CannotFindTensor { path: name.into() })?;
        // candle's models take any error for a missing tensor, and some then go on without it.
        let tensor = self.tensor(name, stored).unwrap_or_else(|error| {
            eprintln!("infer: {error:#}");
            std::process::exit(1)
        });
        tensor.to_dtype(dtype)
    }

    fn contains_tensor(&self, name: &str) -> bool {
        self.stored.contains_key(name)
    }
}

/// Returns what tensors must share to be read together. The last member keeps a read below the
/// 2 GiB that one allocation can have.
fn group_of<'a>(name: &'a str, stored: &Stored) -> (Dtype, Option<&'a str>, u64) {
    (stored.dtype, name.split('.').next(), stored.bytes.start >> 29)
}

fn not_finite(name: &str, stored: &Stored) -> String {
    format!("{} is damaged: {name} contains NaN or infinity", stored.file)
}

/// Converts a finite value. Unlike the crate `half`, this is simple enough to be vectorised.
fn widen_f16(bits: u16) -> u32 {
    let sign = u32::from(bits & 0x8000) << 16;
    let magnitude = i32::from(bits & 0x7fff);
    let normal = (magnitude << 13) + ((127 - 15) << 23);
    // A subnormal value is its bits as an integer, divided by 2^24.
    let subnormal = ((magnitude as f32).to_bits() as i32 - (24 << 23)).max(0);
    sign | (if magnitude < 0x400 { subnormal } else { normal }) as u32
}

fn are_finite(values: &[f32]) -> bool {
    largest(values, |value| value.to_bits() & 0x7fff_ffff) < f32::INFINITY.to_bits()
}

fn largest<T: Copy, K: Copy + Default + Ord>(values: &[T], key: impl Fn(T) -> K) -> K {
    let (steps, rest) = values.as_chunks::<LANES>();
    let mut lanes = [K::default(); LANES];
    for step in steps {
        lanes = std::array::from_fn(|lane| lanes[lane].max(key(step[lane])));
    }
    rest.iter().map(|&value| key(value)).chain(lanes).max().unwrap_or_default()
}
