// SPDX-License-Identifier: Apache-2.0
//! The parts that several networks share. They take and return candle's tensors of `f32`, but make
//! fewer passes and copies than candle's own layers, and every pass is vectorised. The bits of a
//! row never depend on the rows beside it, so the rows of many items can be stacked.

mod activation;
mod attention;
mod gelu;
mod linear;
pub mod matrix;
mod norm;
pub mod softmax;
pub mod vectors;

pub use self::activation::Activation;
pub use self::attention::Attention;
pub use self::linear::Linear;
pub use self::norm::LayerNorm;
