// SPDX-License-Identifier: Apache-2.0
//! Scales an image and crops it, computing only the pixels that remain. No library does that, or
//! has both kinds of `Rounding`.

use std::arch::wasm32::{f32x4, f32x4_add, f32x4_extract_lane as lane, f32x4_mul, f32x4_splat};
use std::array::from_fn;
use std::collections::BTreeMap;
use std::f32::consts::PI;
use std::ops::Range;

use anyhow::Result;
use serde::Deserialize;

use super::picture::ensure_memory;
use super::upright::Upright;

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

/// The scaling and cropping of an image's width or height.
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
    /// Returns the pixels that are used, and for each new pixel its taps among them.
    fn taps(self, length: u32, filter: Filter) -> (Range<usize>, Vec<Taps>) {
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
        let mut all: Vec<_> = (self.first..).take(self.kept as usize).map(taps_of).collect();
        let start = all.iter().find(|taps| !taps.weights.is_empty()).map_or(0, |taps| taps.first);
        let end = all.iter().map(|taps| taps.first + taps.weights.len()).max().unwrap_or(0);
        all.iter_mut().for_each(|taps| taps.first = taps.first.saturating_sub(start));
        (start..end, all)
    }
}

/// Returns the red, green and blue of the pixels that are kept, row by row.
pub fn resample(
    image: &Upright,
    [horizontal, vertical]: [Axis; 2],
    filter: Filter,
    rounding: Rounding,
) -> Result<Vec<u8>> {
    let (width, height) = image.dimensions();
    // This covers the taps and a row of numbers.
    ensure_memory((width, height), &[40 * u64::from(width) + 28 * u64::from(height)])?;
    let (used_columns, columns) = horizontal.taps(width, filter);
    let (used_rows, rows) = vertical.taps(height, filter);
    let used_part = |row: usize| image.row(used_rows.start + row, used_columns.clone());
    let length = 3 * columns.len();
    let mut result = Vec::with_capacity(length * rows.len());
    let mut numbers = vec![0.0; 3 * used_columns.len() + 1];
    if rounding == Rounding::AtTheEnd {
        if image.copies_rows() {
            let most_rows = rows.iter().map(|taps| taps.weights.len()).max().unwrap_or(0);
            ensure_memory((width, height), &[most_rows as u64 * (numbers.len() as u64 + 64)])?;
        }
        // Neighbouring rows of the result share most of their sources, which are read only once.
        let mut sources = BTreeMap::new();
        for taps in &rows {
            sources = sources.split_off(&taps.first);
            for row in (taps.first..).take(taps.weights.len()) {
                sources.entry(row).or_insert_with(|| used_part(row));
            }
            mix_rows(|row| &sources[&row], taps, &mut numbers);
            mix_columns(&numbers, &columns, &mut result);
        }
        return Ok(result);
    }
    ensure_memory((width, height), &[used_rows.len() as u64 * length as u64])?;
    let mut narrowed = Vec::with_capacity(used_rows.len() * length);
    for row in (0..used_rows.len()).map(used_part) {
        numbers.iter_mut().zip(row.iter()).for_each(|(number, &byte)| *number = byte.into());
        mix_columns(&numbers, &columns, &mut narrowed);
    }
    numbers.resize(length, 0.0);
    for taps in &rows {
        mix_rows(|row| &narrowed[row * length..][..length], taps, &mut numbers);
        result.extend(numbers.iter().copied().map(to_byte));
    }
    Ok(result)
}

/// Replaces `sums` with a weighted sum of rows.
fn mix_rows<'a>(row: impl Fn(usize) -> &'a [u8], taps: &Taps, sums: &mut [f32]) {
    sums.fill(0.0);
    // Each pass adds four rows in order. The last repeats a row with the weight zero.
    for (first, weights) in (taps.first..).step_by(4).zip(taps.weights.chunks(4)) {
        let [a, b, c, d] = from_fn(|i| row(first + i.min(weights.len() - 1)));
        let weights: [f32; 4] = from_fn(|i| weights.get(i).copied().unwrap_or(0.0));
        for ((((sum, &a), &b), &c), &d) in sums.iter_mut().zip(a).zip(b).zip(c).zip(d) {
            let [a, b, c, d] = [a, b, c, d].map(f32::from);
            *sum = *sum + a * weights[0] + b * weights[1] + c * weights[2] + d * weights[3];
        }
    }
}

/// Scales one row, and appends it to `result`. A pixel is read as a vector of four numbers, so the
/// row must have a spare one at its end.
fn mix_columns(row: &[f32], columns: &[Taps], result: &mut Vec<u8>) {
    for taps in columns {
        let mut sums = f32x4_splat(0.0);
        for (column, &weight) in (taps.first..).zip(&taps.weights) {
            let pixel = &row[3 * column..][..4];
            let pixel = f32x4(pixel[0], pixel[1], pixel[2], pixel[3]);
            sums = f32x4_add(sums, f32x4_mul(pixel, f32x4_splat(weight)));
        }
        result.extend([lane::<0>(sums), lane::<1>(sums), lane::<2>(sums)].map(to_byte));
    }
}

/// Rounds as `f32::round` does, for which WebAssembly has no instruction.
fn to_byte(value: f32) -> u8 {
    (value + 0.5f32.next_down()) as u8
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scaling_has_the_bits_of_the_image_crate() {
        use image::imageops::{FilterType, resize, rotate90};
        let stored = image::RgbImage::from_fn(23, 17, |x, y| [(x * x * y) as u8; 3].into());
        let expected = resize(&rotate90(&stored), 5, 7, FilterType::CatmullRom);
        let upright = Upright::new(stored, image::metadata::Orientation::Rotate90);
        let axes = [5, 7].map(|scaled| Axis { scaled, first: 0, kept: scaled });
        let found = resample(&upright, axes, Filter::Bicubic, Rounding::AtTheEnd).unwrap();
        assert_eq!(found, *expected);
    }

    #[test]
    fn bytes_are_rounded_and_clamped() {
        assert_eq!([-3.0, 0.5f32.next_down(), 0.5, 2.5, 300.0].map(to_byte), [0, 0, 1, 3, 255]);
    }
}
