// SPDX-License-Identifier: Apache-2.0
//! A convolution is a product with a matrix that has a column for each patch of the image.

use std::ops::Range;

use rten_tensor::{Matrix, NdTensorView};

use crate::{GemmInT, QuantParams};

/// For each row, how far its element lies from the corner of a patch.
pub struct RowOffsets {
    pub chan: Vec<i32>,
    pub y: Vec<i32>,
    pub x: Vec<i32>,
}

/// For each column, where the corner of its patch lies in the image.
pub struct ColOffsets {
    pub y: Vec<i32>,
    pub x: Vec<i32>,
}

/// The matrix of patches. Offsets below zero or above their maximum lie in the padding.
pub struct Im2Col<'a, T> {
    pub image: NdTensorView<'a, T, 3>,
    pub row_offsets: RowOffsets,
    pub col_offsets: ColOffsets,
    pub n_cols: usize,
    pub n_rows: usize,
    pub max_y_offset: i32,
    pub max_x_offset: i32,
}

/// Patches that lie side by side in the image.
struct Run {
    y: i32,
    x: i32,
    length: usize,
}

impl<T: GemmInT> Im2Col<'_, T> {
    /// Copies some columns into `room`. They all have the same zero point.
    pub(crate) fn panel<'a>(
        &self,
        columns: Range<usize>,
        zeros: Option<QuantParams<T>>,
        room: &'a mut Vec<f32>,
    ) -> Matrix<'a, f32> {
        let zero = zeros.map_or(0.0, |zeros| zeros.zero_point[0].widened());
        let (runs, step) = self.runs(columns.clone());
        let storage = self.image.storage();
        // SAFETY: Nothing can change the image while it is borrowed.
        let image = unsafe { storage.as_slice() };
        room.resize(self.n_rows * columns.len(), 0.0);
        let mut rest = &mut room[..];
        let RowOffsets { chan, y, x } = &self.row_offsets;
        for ((&channel, &down), &across) in chan.iter().zip(y).zip(x) {
            for run in &runs {
                let (y, mut x) = (run.y + down, run.x + across);
                let mut places;
                (places, rest) = rest.split_at_mut(run.length);
                let is_outside = !(0..=self.max_y_offset).contains(&y);
                while !places.is_empty() && (is_outside || x < 0) {
                    places[0] = 0.0;
                    (places, x) = (&mut places[1..], x + step);
                }
                while let Some(last) = places.len().checked_sub(1)
                    && x + last as i32 * step > self.max_x_offset
                {
                    places[last] = 0.0;
                    places = &mut places[..last];
                }
                if !places.is_empty() {
                    copy(&image[(channel + y + x) as usize..], step as usize, zero, places);
                }
            }
        }
        Matrix::from_data([self.n_rows, columns.len()], &room[..])
    }

    /// Returns the runs of these columns, and the distance of the patches within each.
    fn runs(&self, columns: Range<usize>) -> (Vec<Run>, i32) {
        let ColOffsets { y, x } = &self.col_offsets;
        let step = if let [first, second, ..] = x[..] { 1.max(second - first) } else { 1 };
        let mut runs: Vec<Run> = Vec::new();
        for (&y, &x) in y[columns.clone()].iter().zip(&x[columns]) {
            match runs.last_mut() {
                Some(run) if run.y == y && run.x + run.length as i32 * step == x => run.length += 1,
                _ => runs.push(Run { y, x, length: 1 }),
            }
        }
        (runs, step)
    }
}

fn copy<T: GemmInT>(values: &[T], step: usize, zero: f32, places: &mut [f32]) {
    if step == 1 {
        // The compiler vectorises only this form.
        places.iter_mut().zip(values).for_each(|(place, value)| *place = value.widened() - zero);
    } else {
        for (index, place) in places.iter_mut().enumerate() {
            *place = values[index * step].widened() - zero;
        }
    }
}
