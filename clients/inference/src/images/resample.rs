// SPDX-License-Identifier: Apache-2.0
//! Scales an image and crops it, computing only the pixels that remain. No library does that, or
//! has both kinds of `Rounding`.

use std::f32::consts::PI;

use anyhow::Result;
use image::RgbImage;
use serde::Deserialize;

use super::picture::ensure_memory;

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Filter {
    Nearest,
    Bilinear,
    Bicubic,
    Lanczos,
}

impl Filter {
    /// Returns the distance from which on `weight` is zero.
    fn radius(self) -> f32 {
        match self {
            Self::Nearest => 0.0,
            Self::Bilinear => 1.0,
            Self::Bicubic => 2.0,
            Self::Lanczos => 3.0,
        }
    }

    fn weight(self, distance: f32) -> f32 {
        let x = distance.abs();
        match self {
            Self::Nearest => 1.0,
            _ if x >= self.radius() => 0.0,
            Self::Bilinear => 1.0 - x,
            Self::Bicubic if x < 1.0 => (9.0 * x.powi(3) - 15.0 * x.powi(2) + 6.0) / 6.0,
            Self::Bicubic => (-3.0 * x.powi(3) + 15.0 * x.powi(2) - 24.0 * x + 12.0) / 6.0,
            Self::Lanczos if x == 0.0 => 1.0,
            Self::Lanczos => 3.0 * (PI * x).sin() * (PI * x / 3.0).sin() / (PI * x).powi(2),
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
pub enum Rounding {
    /// Scales the width, rounds to bytes, and then scales the height, as Pillow does.
    AfterEachPass,
    /// Scales the height and then the width, with the bits of the crate `image` and release 0.3.0.
    AtTheEnd,
}

/// What becomes of an image's width or height.
#[derive(Clone, Copy)]
pub struct Axis {
    pub scaled: u32,
    /// The first pixel that is kept. Pixels outside the scaled image are black.
    pub first: i64,
    pub kept: u32,
}

/// The weights of the consecutive pixels that make one new pixel.
struct Taps {
    first: usize,
    weights: Vec<f32>,
}

impl Axis {
    fn taps(self, length: u32, filter: Filter) -> Vec<Taps> {
        let ratio = length as f32 / self.scaled as f32;
        let stretch = ratio.max(1.0);
        let radius = filter.radius() * stretch;
        let taps_of = |position: i64| {
            if !(0..self.scaled.into()).contains(&position) {
                return Taps { first: 0, weights: Vec::new() };
            }
            let centre = (position as f32 + 0.5) * ratio;
            let first = ((centre - radius).floor() as u32).min(length - 1);
            let end = ((centre + radius).ceil() as u32).clamp(first + 1, length);
            let weight_of = |pixel| filter.weight((pixel as f32 - (centre - 0.5)) / stretch);
            let mut weights: Vec<_> = (first..end).map(weight_of).collect();
            let sum: f32 = weights.iter().sum();
            weights.iter_mut().for_each(|weight| *weight /= sum);
            Taps { first: first as usize, weights }
        };
        (self.first..self.first + i64::from(self.kept)).map(taps_of).collect()
    }
}

/// Returns the red, green and blue of the pixels that are kept, row by row.
pub fn resample(
    image: &RgbImage,
    [horizontal, vertical]: [Axis; 2],
    filter: Filter,
    rounding: Rounding,
) -> Result<Vec<u8>> {
    let (width, height) = image.dimensions();
    // This covers the taps and a row of sums.
    ensure_memory((width, height), &[40 * u64::from(width) + 28 * u64::from(height)])?;
    let (columns, rows) = (horizontal.taps(width, filter), vertical.taps(height, filter));
    let (old_length, new_length) = (3 * width as usize, 3 * columns.len());
    let mut result = Vec::with_capacity(new_length * rows.len());
    let mut sums = Vec::new();
    if rounding == Rounding::AtTheEnd {
        for taps in &rows {
            mix_rows(&image.as_raw()[taps.first * old_length..], old_length, taps, &mut sums);
            mix_columns(&sums, &columns, &mut result);
        }
        return Ok(result);
    }
    let used = rows.iter().filter(|taps| !taps.weights.is_empty());
    let top = used.clone().map(|taps| taps.first).min().unwrap_or(0);
    let bottom = used.map(|taps| taps.first + taps.weights.len()).max().unwrap_or(0);
    ensure_memory((width, height), &[(bottom - top) as u64 * new_length as u64])?;
    let mut narrowed = Vec::with_capacity((bottom - top) * new_length);
    for row in image.as_raw()[top * old_length..bottom * old_length].chunks_exact(old_length) {
        mix_columns(row, &columns, &mut narrowed);
    }
    for taps in &rows {
        let start = taps.first.saturating_sub(top) * new_length;
        mix_rows(&narrowed[start..], new_length, taps, &mut sums);
        result.extend(sums.iter().copied().map(to_byte));
    }
    Ok(result)
}

/// Replaces `sums` with the weighted sum of the first rows of `values`.
fn mix_rows(values: &[u8], length: usize, taps: &Taps, sums: &mut Vec<f32>) {
    sums.clear();
    sums.resize(length, 0.0);
    for (row, &weight) in values.chunks_exact(length).zip(&taps.weights) {
        if weight != 0.0 {
            sums.iter_mut().zip(row).for_each(|(sum, &value)| *sum += f32::from(value) * weight);
        }
    }
}

/// Scales one row, and appends it to `result`.
fn mix_columns<T: Copy + Into<f32>>(row: &[T], columns: &[Taps], result: &mut Vec<u8>) {
    let (pixels, _) = row.as_chunks::<3>();
    for taps in columns {
        let mut sums = [0.0; 3];
        for (pixel, weight) in pixels[taps.first..].iter().zip(&taps.weights) {
            sums = std::array::from_fn(|i| sums[i] + pixel[i].into() * weight);
        }
        result.extend(sums.map(to_byte));
    }
}

/// Rounds as `f32::round` does, for which WebAssembly has no instruction.
fn to_byte(value: f32) -> u8 {
    (value + 0.5f32.next_down()) as u8
}
