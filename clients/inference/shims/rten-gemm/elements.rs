// SPDX-License-Identifier: Apache-2.0
//! The types of the elements, and how the host's product of floats serves each of them.

use std::mem::MaybeUninit;
use std::ops::{Add, Mul};

use rten_base::byte_cast::FromByteArray;
use rten_base::num::Identities;
use rten_tensor::prelude::*;
use rten_tensor::{Matrix, MatrixLayout};

use crate::QuantParams;

/// A float holds any sum of this many products of bytes exactly: 256 * 255 * 255 < 2^24.
const EXACT_DEPTH: usize = 256;

pub trait GemmInT: Copy + Default + Send + Sync + Identities + FromByteArray {
    fn widened(self) -> f32;

    fn as_floats(_: Matrix<'_, Self>) -> Option<Matrix<'_, f32>> {
        None
    }
}

impl GemmInT for f32 {
    fn widened(self) -> f32 {
        self
    }

    fn as_floats(matrix: Matrix<'_, f32>) -> Option<Matrix<'_, f32>> {
        Some(matrix)
    }
}

impl GemmInT for i8 {
    fn widened(self) -> f32 {
        self.into()
    }
}

impl GemmInT for u8 {
    fn widened(self) -> f32 {
        self.into()
    }
}

/// Returns a matrix as floats, less the zero point of each column. A copy goes into `room`.
pub fn floats_of<'a, T: GemmInT>(
    matrix: Matrix<'a, T>,
    zeros: Option<QuantParams<T>>,
    room: &'a mut Vec<f32>,
) -> Matrix<'a, f32> {
    if let Some(floats) = T::as_floats(matrix) {
        return floats;
    }
    let zero_of = |column: usize| zeros.map_or(0.0, |zeros| zeros.zero_point[column].widened());
    room.clear();
    room.reserve(matrix.len());
    // Either way, the loop follows the order of the elements in memory.
    if matrix.row_stride() < matrix.col_stride() {
        for (index, column) in matrix.axis_iter(1).enumerate() {
            let zero = zero_of(index);
            room.extend(column.to_slice().iter().map(|value| value.widened() - zero));
        }
        return Matrix::from_data([matrix.cols(), matrix.rows()], &room[..]).transposed();
    }
    let zeros: Vec<f32> = (0..matrix.cols()).map(zero_of).collect();
    for row in matrix.axis_iter(0) {
        room.extend(row.to_slice().iter().zip(&zeros).map(|(value, zero)| value.widened() - zero));
    }
    Matrix::from_data(matrix.shape(), &room[..])
}

pub trait GemmOutT:
    Copy
    + Default
    + PartialEq
    + Send
    + Sync
    + Identities
    + FromByteArray
    + Add<Output = Self>
    + Mul<Output = Self>
{
    /// Writes `alpha a b` to `output`, whose rows are `stride` apart, or adds it.
    ///
    /// # Safety
    ///
    /// The sizes must fit, and `output` must be initialised if the product is added.
    unsafe fn product(
        output: &mut [MaybeUninit<Self>],
        stride: usize,
        adds: bool,
        alpha: f32,
        a: Matrix<f32>,
        b: Matrix<f32>,
    );
}

impl GemmOutT for f32 {
    unsafe fn product(
        output: &mut [MaybeUninit<f32>],
        stride: usize,
        adds: bool,
        alpha: f32,
        a: Matrix<f32>,
        b: Matrix<f32>,
    ) {
        // SAFETY: The caller vouches for the output, and the views for their own strides.
        unsafe {
            gemm::gemm(
                a.rows(),
                b.cols(),
                a.cols(),
                output.as_mut_ptr().cast(),
                1,
                stride as isize,
                adds,
                a.data_ptr(),
                a.col_stride() as isize,
                a.row_stride() as isize,
                b.data_ptr(),
                b.col_stride() as isize,
                b.row_stride() as isize,
                1.0,
                alpha,
                false,
                false,
                false,
                gemm::Parallelism::None,
            );
        }
    }
}

impl GemmOutT for i32 {
    unsafe fn product(
        output: &mut [MaybeUninit<i32>],
        stride: usize,
        mut adds: bool,
        alpha: f32,
        a: Matrix<f32>,
        b: Matrix<f32>,
    ) {
        let width = b.cols();
        let mut sums = Box::<[f32]>::new_uninit_slice(a.rows() * width);
        for first in (0..a.cols().max(1)).step_by(EXACT_DEPTH) {
            let part = first..a.cols().min(first + EXACT_DEPTH);
            let (a, b) = (a.slice((.., part.clone())), b.slice((part, ..)));
            // SAFETY: The product fills `sums`, and the first pass initialises the output.
            unsafe {
                f32::product(&mut sums, width, false, alpha, a, b);
                for (row, sums) in output.chunks_mut(stride).zip(sums.chunks_exact(width)) {
                    for (place, sum) in row.iter_mut().zip(sums) {
                        let before = if adds { place.assume_init() } else { 0 };
                        place.write(before.wrapping_add(sum.assume_init() as i32));
                    }
                }
            }
            adds = true;
        }
    }
}
