// SPDX-License-Identifier: Apache-2.0
//! Replaces the crate `gemm`, which computes all of candle's matrix products and convolutions, with
//! the host's matrix product.

use std::any::{Any, type_name};

#[link(wasm_import_module = "vcp")]
unsafe extern "C" {
    /// Computes C = alpha A B + beta C. `vcp_matrix.h` documents it.
    fn matrix_product(
        bits: usize,
        m: usize,
        n: usize,
        k: usize,
        alpha: f64,
        a: *const u8,
        a_row_stride: isize,
        a_column_stride: isize,
        b: *const u8,
        b_row_stride: isize,
        b_column_stride: isize,
        beta: f64,
        c: *mut u8,
        c_row_stride: isize,
        c_column_stride: isize,
    );
}

/// The number of threads that the caller allows. The sandbox has only one.
#[derive(Clone, Copy)]
pub enum Parallelism {
    None,
    Rayon(usize),
}

/// Computes `c = c_factor * c + product_factor * a * b`, where `c` counts as zero unless `reads_c`.
///
/// # Safety
///
/// Each pointer and its strides must describe a matrix of the given size.
#[allow(clippy::too_many_arguments)]
pub unsafe fn gemm<T: Any>(
    m: usize,
    n: usize,
    k: usize,
    c: *mut T,
    c_column_stride: isize,
    c_row_stride: isize,
    reads_c: bool,
    a: *const T,
    a_column_stride: isize,
    a_row_stride: isize,
    b: *const T,
    b_column_stride: isize,
    b_row_stride: isize,
    c_factor: T,
    product_factor: T,
    _conjugates_c: bool,
    _conjugates_a: bool,
    _conjugates_b: bool,
    _parallelism: Parallelism,
) {
    let alpha = widen(&product_factor);
    let beta = if reads_c { widen(&c_factor) } else { 0.0 };
    // SAFETY: The caller guarantees the matrices, and `widen` has checked the type of their elements.
    unsafe {
        matrix_product(
            8 * size_of::<T>(),
            m,
            n,
            k,
            alpha,
            a.cast(),
            a_row_stride,
            a_column_stride,
            b.cast(),
            b_row_stride,
            b_column_stride,
            beta,
            c.cast(),
            c_row_stride,
            c_column_stride,
        );
    }
}

/// Converts an `f32` or `f64` to `f64`. Panics for other types, which the host cannot multiply.
fn widen<T: Any>(value: &T) -> f64 {
    let value: &dyn Any = value;
    match (value.downcast_ref::<f32>(), value.downcast_ref::<f64>()) {
        (Some(&single), _) => single.into(),
        (_, Some(&double)) => double,
        _ => panic!("unsupported operator: a matrix product of {}", type_name::<T>()),
    }
}
