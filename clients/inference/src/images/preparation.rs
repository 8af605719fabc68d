// SPDX-License-Identifier: Apache-2.0
//! Turns an image file into the numbers that a network expects.

use anyhow::{Result, ensure};
use candle_core::{Device, Tensor};

use super::picture;
use super::resample::{Axis, Filter, Rounding, resample};

/// A width and a height.
pub type Size = [u32; 2];

/// The longest side that a model's settings may ask for.
const MAX_SIDE: u32 = 4096;

/// The most pixels that a network gets if its settings leave the size to the image.
const MAX_FREE_PIXELS: u64 = 1 << 20;

/// The most pixels that an image may have between scaling and cropping, which would take 2 GiB.
const MAX_SCALED_PIXELS: u64 = (1 << 31) / 3;

#[derive(Clone, Copy)]
pub enum Scaling {
    None,
    To(Size),
    /// Gives the shorter side this length, and rounds the other down.
    ShorterSide(u32),
    /// Makes the image just cover this size, and rounds to the nearest pixel.
    Cover(Size),
}

#[derive(Clone, Copy)]
pub struct Crop {
    pub size: Size,
    /// torchvision rounds half a pixel of margin to even, and transformers rounds it down.
    pub rounds_to_even: bool,
}

pub struct Preparation {
    pub scaling: Scaling,
    pub filter: Filter,
    pub rounding: Rounding,
    /// The part to take from the centre.
    pub crop: Option<Crop>,
    /// A byte `x` becomes `(x * factor - mean) / deviation`.
    pub factor: f32,
    pub mean: [f32; 3],
    pub deviation: [f32; 3],
    pub blue_first: bool,
}

/// Images of one size, as an array with the dimensions image, row, column and channel.
pub struct Maps {
    pub values: Vec<f32>,
    pub width: usize,
    pub height: usize,
    pub channels: usize,
}

impl Maps {
    pub fn count(&self) -> usize {
        self.values.len() / (self.height * self.width * self.channels)
    }

    /// Returns a tensor with the dimensions image, channel, row and column.
    pub fn channels_first(self) -> Result<Tensor> {
        let shape = (self.count(), self.height, self.width, self.channels);
        Ok(Tensor::from_vec(self.values, shape, &Device::Cpu)?
            .permute((0, 3, 1, 2))?
            .contiguous()?)
    }
}

impl Preparation {
    /// Fails if the settings suit no image.
    pub fn check(&self) -> Result<()> {
        let scaled = match self.scaling {
            Scaling::None => None,
            Scaling::To(size) | Scaling::Cover(size) => Some(size),
            Scaling::ShorterSide(side) => Some([side; 2]),
        };
        for side in scaled.into_iter().chain(self.fixed_size()).flatten() {
            ensure!(
                (1..=MAX_SIDE).contains(&side),
                "unsupported model: it wants images with a side of {side}, not 1 to {MAX_SIDE}"
            );
        }
        ensure!(!self.deviation.contains(&0.0), "unsupported model: it divides colours by zero");
        Ok(())
    }

    /// Returns the size of the result, unless that depends on the image.
    pub fn fixed_size(&self) -> Option<Size> {
        match (self.crop, self.scaling) {
            (Some(Crop { size, .. }), _) | (None, Scaling::To(size)) => Some(size),
            _ => None,
        }
    }

    pub fn apply(&self, file: &[u8]) -> Result<Maps> {
        let image = picture::decode(file)?;
        let axes = self.axes(image.dimensions().into())?;
        let bytes = resample(&image, axes, self.filter, self.rounding)?;
        drop(image);
        let mut values = vec![0.0; bytes.len()];
        for (numbers, pixel) in values.as_chunks_mut().0.iter_mut().zip(bytes.as_chunks::<3>().0) {
            let scaled = pixel.map(|byte| f32::from(byte) * self.factor);
            *numbers =
                std::array::from_fn::<_, 3, _>(|i| (scaled[i] - self.mean[i]) / self.deviation[i]);
            if self.blue_first {
                numbers.reverse();
            }
        }
        let [width, height] = axes.map(|axis| axis.kept as usize);
        Ok(Maps { values, width, height, channels: 3 })
    }

    fn axes(&self, size: Size) -> Result<[Axis; 2]> {
        let [width, height] = size.map(f64::from);
        let scaled = match self.scaling {
            Scaling::None => size,
            Scaling::To(scaled) => scaled,
            Scaling::ShorterSide(side) => {
                [width, height].map(|length| (f64::from(side) * length / width.min(height)) as u32)
            }
            Scaling::Cover([across, down]) => {
                let ratio = (width / f64::from(across)).min(height / f64::from(down));
                [width, height].map(|length| (length / ratio).round_ties_even() as u32)
            }
        };
        let limit = if self.fixed_size().is_some() { MAX_SCALED_PIXELS } else { MAX_FREE_PIXELS };
        ensure!(
            u64::from(scaled[0]) * u64::from(scaled[1]) <= limit,
            "an image of {width} x {height} pixels is too large or too narrow for this model, \
             which would make it {} x {}",
            scaled[0],
            scaled[1]
        );
        Ok(std::array::from_fn(|i| {
            let kept = self.crop.map_or(scaled[i], |crop| crop.size[i]);
            let margin = (f64::from(scaled[i]) - f64::from(kept)) / 2.0;
            let is_even = margin > 0.0 && self.crop.is_some_and(|crop| crop.rounds_to_even);
            let first = if is_even { margin.round_ties_even() } else { margin };
            Axis { scaled: scaled[i], first: first as i64, kept }
        }))
    }
}
