// SPDX-License-Identifier: Apache-2.0
//! Weights of four bits, with a scale for each block of a column, as `MatMulNBits` has them.

use std::mem::MaybeUninit;
use std::ops::Range;

use rten_tensor::prelude::*;
use rten_tensor::{Contiguous, Matrix, NdTensorView};

use crate::{GemmExecutor, GemmInT, GemmInputA, GemmInputB, GemmResult};

pub enum BlockQuantizedError {
    UnsupportedBlockSize,
    UnsupportedElementSize,
}

#[derive(Clone, Copy)]
pub struct BlockQuantizedMatrix<'a, T> {
    /// The axes are the column, the block and the byte.
    pairs: Contiguous<NdTensorView<'a, u8, 3>>,
    scales: Contiguous<NdTensorView<'a, T, 2>>,
}

impl<'a, T: GemmInT> BlockQuantizedMatrix<'a, T> {
    pub fn new(
        pairs: Contiguous<NdTensorView<'a, u8, 3>>,
        scales: Contiguous<NdTensorView<'a, T, 2>>,
        bits: u8,
    ) -> Result<Self, BlockQuantizedError> {
        if bits != 4 {
            return Err(BlockQuantizedError::UnsupportedElementSize);
        }
        if pairs.size(2) == 0 || pairs.shape()[..2] != scales.shape() {
            return Err(BlockQuantizedError::UnsupportedBlockSize);
        }
        Ok(Self { pairs, scales })
    }

    pub fn rows(&self) -> usize {
        2 * self.pairs.size(1) * self.pairs.size(2)
    }

    pub fn cols(&self) -> usize {
        self.pairs.size(0)
    }

    /// Widens some columns into `room`.
    pub(crate) fn panel<'b>(
        &self,
        columns: Range<usize>,
        room: &'b mut Vec<f32>,
    ) -> Matrix<'b, f32> {
        let [_, blocks, bytes] = self.pairs.shape();
        let first = columns.start * blocks;
        let pairs = self.pairs.data()[first * bytes..].chunks_exact(bytes);
        let blocks = pairs.zip(&self.scales.data()[first..]);
        room.resize(columns.len() * self.rows(), 0.0);
        for (places, (pairs, scale)) in room.chunks_exact_mut(2 * bytes).zip(blocks) {
            for (places, pair) in places.as_chunks_mut().0.iter_mut().zip(pairs) {
                *places =
                    [pair & 15, pair >> 4].map(|bits| (f32::from(bits) - 8.0) * scale.widened());
            }
        }
        Matrix::from_data([columns.len(), self.rows()], &room[..]).transposed()
    }
}

/// A model may allow its inputs to be rounded to bytes, which would gain nothing here.
#[derive(Clone, Copy)]
pub enum ComputeMode {
    Int8,
    Float,
}

/// What rten uses for a single row.
#[derive(Default)]
pub struct BlockQuantizedGemm;

impl BlockQuantizedGemm {
    pub fn new() -> Self {
        Self
    }

    pub fn is_compute_optimized(_: ComputeMode) -> bool {
        false
    }

    pub fn with_compute(self, _: ComputeMode) -> Self {
        self
    }

    pub fn batched_gemm_uninit<'a>(
        &self,
        output: &'a mut [MaybeUninit<f32>],
        a: NdTensorView<f32, 3>,
        b: BlockQuantizedMatrix<f32>,
    ) -> GemmResult<&'a mut [f32]> {
        let rows = a.reshaped([a.size(0) * a.size(1), a.size(2)]);
        let (a, b) = (GemmInputA::Unpacked(rows.view()), GemmInputB::BlockQuantized(b));
        GemmExecutor::<f32>::new().gemm_uninit(output, a, b, Default::default())
    }
}
