// SPDX-License-Identifier: Apache-2.0
//! The commands that run an encoder on texts.

mod classify;
mod embed;
mod encoder;
mod entities;
mod exported;
mod network;
mod pooling;
mod rerank;
mod sentences;
pub mod tokenizer;

pub use self::classify::classify;
pub use self::embed::embed;
pub use self::entities::entities;
pub use self::rerank::rerank;
