// SPDX-License-Identifier: Apache-2.0
//! Views of a tensor's numbers, which the host multiplies where they are.

use std::ops::Range;

use candle_core::{CpuStorage, Result, Storage, Tensor, bail};

/// Calls `work` with the numbers of a tensor, row after row.
pub fn with_values<T>(tensor: &Tensor, work: impl FnOnce(&[f32]) -> T) -> Result<T> {
    let tensor = tensor.contiguous()?;
    let (storage, layout) = tensor.storage_and_layout();
    let Storage::Cpu(CpuStorage::F32(values)) = &*storage else {
        bail!("a layer needs f32, not {:?}", tensor.dtype());
    };
    Ok(work(&values[layout.start_offset()..][..tensor.elem_count()]))
}

#[derive(Clone, Copy)]
pub struct Matrix<'a> {
    values: &'a [f32],
    rows: usize,
    columns: usize,
    row_stride: usize,
    column_stride: usize,
}

impl<'a> Matrix<'a> {
    /// Views consecutive rows. There must be at least one column.
    pub fn new(values: &'a [f32], columns: usize) -> Self {
        Self {
            values,
            rows: values.len() / columns,
            columns,
            row_stride: columns,
            column_stride: 1,
        }
    }

    pub fn transposed(self) -> Self {
        let Self { values, rows, columns, row_stride, column_stride } = self;
        Self {
            values,
            rows: columns,
            columns: rows,
            row_stride: column_stride,
            column_stride: row_stride,
        }
    }

    /// Views a part that is not empty.
    pub fn part(self, rows: Range<usize>, columns: Range<usize>) -> Self {
        assert!(rows.end <= self.rows && columns.end <= self.columns);
        let start = rows.start * self.row_stride + columns.start * self.column_stride;
        Self { values: &self.values[start..], rows: rows.len(), columns: columns.len(), ..self }
    }

    pub fn times(self, other: Self) -> Vec<f32> {
        let count = self.rows * other.columns;
        let mut product = Vec::with_capacity(count);
        // SAFETY: There is room for the product, which fills all of it.
        unsafe {
            self.write_product(other, product.as_mut_ptr(), other.columns);
            product.set_len(count);
        }
        product
    }

    /// Writes the product into rows that begin `row_stride` numbers apart.
    pub fn times_into(self, other: Self, product: &mut [f32], row_stride: usize) {
        assert!((self.rows - 1) * row_stride + other.columns <= product.len());
        // SAFETY: The last row fits.
        unsafe { self.write_product(other, product.as_mut_ptr(), row_stride) }
    }

    /// # Safety
    ///
    /// `product` must have room for all rows.
    unsafe fn write_product(self, other: Self, product: *mut f32, row_stride: usize) {
        assert_eq!(self.columns, other.rows);
        // SAFETY: A view always lies within its slice.
        unsafe {
            gemm::gemm(
                self.rows,
                other.columns,
                self.columns,
                product,
                1,
                row_stride as isize,
                false,
                self.values.as_ptr(),
                self.column_stride as isize,
                self.row_stride as isize,
                other.values.as_ptr(),
                other.column_stride as isize,
                other.row_stride as isize,
                0.0,
                1.0,
                false,
                false,
                false,
                gemm::Parallelism::None,
            );
        }
    }
}
