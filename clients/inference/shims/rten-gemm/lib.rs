// SPDX-License-Identifier: Apache-2.0
//! Replaces the crate `rten-gemm`, which computes rten's matrix products and convolutions, with the
//! host's matrix product. rten dictates the public names. The host multiplies only floats, so this
//! crate widens quantised matrices and the patches of images, a panel at a time.

mod elements;
mod four_bits;
mod patches;

use std::marker::PhantomData;
use std::mem::MaybeUninit;

use rten_tensor::prelude::*;
use rten_tensor::{AssumeInit, Matrix, MatrixLayout, NdTensor};

use self::elements::floats_of;
pub use self::elements::{GemmInT, GemmOutT};
pub use self::four_bits::{
    BlockQuantizedError, BlockQuantizedGemm, BlockQuantizedMatrix, ComputeMode,
};
pub use self::patches::{ColOffsets, Im2Col, RowOffsets};

/// The number of elements of a widened panel, which should stay in the cache.
const PANEL: usize = 1 << 18;

/// The host reads all of the left matrix for each panel, so a narrower one would be wasteful.
const MIN_PANEL_WIDTH: usize = 256;

/// rten checks the sizes itself, and unwraps every result.
pub type GemmResult<T> = Result<T, &'static str>;

#[derive(Clone, Copy)]
pub enum GemmInputA<'a, T> {
    Unpacked(Matrix<'a, T>),
    Packed(&'a PackedAMatrix<T>),
}

#[derive(Clone, Copy)]
pub enum GemmInputB<'a, T> {
    Unpacked(Matrix<'a, T>),
    Packed(&'a PackedBMatrix<T>),
    Im2Col(&'a Im2Col<'a, T>),
    BlockQuantized(BlockQuantizedMatrix<'a, T>),
}

/// What is added to each column, or to each row.
#[derive(Clone, Copy)]
pub enum BiasVector<'a, T> {
    Column(&'a [T]),
    Row(&'a [T]),
}

/// What stands for zero in each row of the left matrix, or in each column of the right one.
#[derive(Clone, Copy)]
pub struct QuantParams<'a, T> {
    pub zero_point: &'a [T],
}

/// A matrix that will be used several times. The host needs no packing, so this only holds floats.
#[derive(Clone)]
pub struct Packed<T, const IS_LEFT: bool>(NdTensor<f32, 2>, PhantomData<T>);

pub type PackedAMatrix<T> = Packed<T, true>;
pub type PackedBMatrix<T> = Packed<T, false>;

impl<T: GemmInT, const IS_LEFT: bool> Packed<T, IS_LEFT> {
    fn new(matrix: Matrix<T>, zeros: Option<QuantParams<T>>) -> Self {
        let mut room = Vec::new();
        let floats = if IS_LEFT {
            floats_of(matrix.transposed(), zeros, &mut room).transposed()
        } else {
            floats_of(matrix, zeros, &mut room)
        };
        Self(floats.to_tensor(), PhantomData)
    }
}

impl<T, const IS_LEFT: bool> Packed<T, IS_LEFT> {
    pub fn into_vec(self) -> Vec<f32> {
        self.0.into_data()
    }
}

/// The factors of `output = alpha a b + beta output + bias`.
#[derive(Clone)]
pub struct GemmOptions<'a, A, B, C> {
    pub alpha: f32,
    pub beta: C,
    pub bias: Option<BiasVector<'a, C>>,
    pub a_quant: Option<QuantParams<'a, A>>,
    pub b_quant: Option<QuantParams<'a, B>>,
}

impl<A, B, C: Default> Default for GemmOptions<'_, A, B, C> {
    fn default() -> Self {
        Self { alpha: 1.0, beta: C::default(), bias: None, a_quant: None, b_quant: None }
    }
}

#[derive(Clone)]
pub struct GemmUninitOptions<'a, A, B, C> {
    pub alpha: f32,
    pub bias: Option<BiasVector<'a, C>>,
    pub a_quant: Option<QuantParams<'a, A>>,
    pub b_quant: Option<QuantParams<'a, B>>,
}

impl<A, B, C> Default for GemmUninitOptions<'_, A, B, C> {
    fn default() -> Self {
        Self { alpha: 1.0, bias: None, a_quant: None, b_quant: None }
    }
}

pub struct GemmExecutor<A = f32, B = A, C = A>(PhantomData<(A, B, C)>);

// rten lets the compiler infer the types from these two combinations.
impl Default for GemmExecutor<f32, f32, f32> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl Default for GemmExecutor<u8, i8, i32> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<A: GemmInT, B: GemmInT, C: GemmOutT> GemmExecutor<A, B, C> {
    pub fn new() -> Self
    where
        Self: Default,
    {
        Self::default()
    }

    pub fn may_saturate(&self) -> bool {
        false
    }

    pub fn im2col_col_count_step(&self) -> usize {
        1
    }

    pub fn im2col_row_count_step(&self) -> usize {
        1
    }

    pub fn prepack_a_in<Pool>(&self, _: Pool, a: Matrix<A>) -> PackedAMatrix<A> {
        Packed::new(a, None)
    }

    pub fn prepack_a_quantized_in<Pool>(
        &self,
        _: Pool,
        a: Matrix<A>,
        zeros: QuantParams<A>,
    ) -> GemmResult<PackedAMatrix<A>> {
        Ok(Packed::new(a, Some(zeros)))
    }

    pub fn prepack_b(&self, b: Matrix<B>) -> PackedBMatrix<B> {
        Packed::new(b, None)
    }

    pub fn prepack_b_in<Pool>(&self, _: Pool, b: Matrix<B>) -> PackedBMatrix<B> {
        self.prepack_b(b)
    }

    pub fn prepack_b_quantized(
        &self,
        b: Matrix<B>,
        zeros: QuantParams<B>,
    ) -> GemmResult<PackedBMatrix<B>> {
        Ok(Packed::new(b, Some(zeros)))
    }

    pub fn prepack_b_quantized_in<Pool>(
        &self,
        _: Pool,
        b: Matrix<B>,
        zeros: QuantParams<B>,
    ) -> GemmResult<PackedBMatrix<B>> {
        self.prepack_b_quantized(b, zeros)
    }

    pub fn gemm(
        &self,
        output: &mut [C],
        a: GemmInputA<A>,
        b: GemmInputB<B>,
        options: GemmOptions<A, B, C>,
    ) -> GemmResult<()> {
        // SAFETY: The two types have the same layout, and `multiply` writes only valid values.
        unsafe { multiply(&mut *(output as *mut [C] as *mut [MaybeUninit<C>]), a, b, options) }
    }

    pub fn gemm_uninit<'a>(
        &self,
        output: &'a mut [MaybeUninit<C>],
        a: GemmInputA<A>,
        b: GemmInputB<B>,
        options: GemmUninitOptions<A, B, C>,
    ) -> GemmResult<&'a mut [C]> {
        self.batched_gemm_uninit(output, &[a], &[b], options)
    }

    pub fn batched_gemm_uninit<'a>(
        &self,
        output: &'a mut [MaybeUninit<C>],
        a: &[GemmInputA<A>],
        b: &[GemmInputB<B>],
        options: GemmUninitOptions<A, B, C>,
    ) -> GemmResult<&'a mut [C]> {
        let GemmUninitOptions { alpha, bias, a_quant, b_quant } = options;
        let size = output.len() / a.len().max(1);
        if a.len() != b.len() || a.len() * size != output.len() {
            return Err("the batches differ in size");
        }
        for (index, (&a, &b)) in a.iter().zip(b).enumerate() {
            let options = GemmOptions { alpha, beta: C::default(), bias, a_quant, b_quant };
            // SAFETY: beta is zero.
            unsafe { multiply(&mut output[index * size..][..size], a, b, options)? };
        }
        // SAFETY: Each product has filled its part.
        Ok(unsafe { AssumeInit::assume_init(output) })
    }
}

/// Fills `output`.
///
/// # Safety
///
/// `output` must be initialised unless beta is zero.
unsafe fn multiply<A: GemmInT, B: GemmInT, C: GemmOutT>(
    output: &mut [MaybeUninit<C>],
    a: GemmInputA<A>,
    b: GemmInputB<B>,
    options: GemmOptions<A, B, C>,
) -> GemmResult<()> {
    let (mut left_room, mut room) = (Vec::new(), Vec::new());
    let left = match a {
        GemmInputA::Packed(a) => a.0.view(),
        GemmInputA::Unpacked(a) => {
            floats_of(a.transposed(), options.a_quant, &mut left_room).transposed()
        }
    };
    let ([depth, width], is_ready) = match b {
        GemmInputB::Unpacked(b) => (b.shape(), B::as_floats(b).is_some()),
        GemmInputB::Packed(b) => (b.0.shape(), true),
        GemmInputB::Im2Col(b) => ([b.n_rows, b.n_cols], false),
        GemmInputB::BlockQuantized(b) => ([b.rows(), b.cols()], false),
    };
    if left.cols() != depth || left.rows().checked_mul(width) != Some(output.len()) {
        return Err("the matrices do not fit together");
    }
    if output.is_empty() {
        return Ok(());
    }
    // SAFETY: This function has the same condition.
    let has_start = unsafe { write_start(output, width, options.beta, options.bias)? };
    let step = if is_ready { width } else { MIN_PANEL_WIDTH.max(PANEL / depth.max(1)) };
    for first in (0..width).step_by(step) {
        let columns = first..width.min(first + step);
        let zeros = options.b_quant.map(|all| QuantParams { zero_point: &all.zero_point[first..] });
        let panel = match b {
            GemmInputB::Unpacked(b) if is_ready => floats_of(b, None, &mut room),
            GemmInputB::Unpacked(b) => floats_of(b.slice((.., columns)), zeros, &mut room),
            GemmInputB::Packed(b) => b.0.view(),
            GemmInputB::Im2Col(b) => b.panel(columns, zeros, &mut room),
            GemmInputB::BlockQuantized(b) => b.panel(columns, &mut room),
        };
        // SAFETY: The sizes were checked, and `has_start` means that the output is initialised.
        unsafe { C::product(&mut output[first..], width, has_start, options.alpha, left, panel) };
    }
    Ok(())
}

/// Sets `output` to `beta output + bias`, and returns true, unless that is known to be zero.
///
/// # Safety
///
/// `output` must be initialised unless beta is zero.
unsafe fn write_start<C: GemmOutT>(
    output: &mut [MaybeUninit<C>],
    width: usize,
    beta: C,
    bias: Option<BiasVector<C>>,
) -> GemmResult<bool> {
    let keeps = beta != C::default();
    let zero = [C::default()];
    let Some(bias) = bias.or(keeps.then_some(BiasVector::Row(&zero))) else { return Ok(false) };
    let write = |place: &mut MaybeUninit<C>, bias: C| {
        // SAFETY: The caller has initialised it.
        place.write(if keeps { beta * unsafe { place.assume_init() } + bias } else { bias });
    };
    let height = output.len() / width;
    for (index, row) in output.chunks_exact_mut(width).enumerate() {
        match bias {
            // rten also fuses the addition of a single number into a product.
            BiasVector::Row(&[value]) => row.iter_mut().for_each(|place| write(place, value)),
            BiasVector::Row(values) if values.len() == width => {
                row.iter_mut().zip(values).for_each(|(place, &value)| write(place, value));
            }
            BiasVector::Column(values) if values.len() == height => {
                let value = values[index];
                row.iter_mut().for_each(|place| write(place, value));
            }
            _ => return Err("the bias does not fit the product"),
        }
    }
    Ok(true)
}
