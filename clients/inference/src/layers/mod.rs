// SPDX-License-Identifier: Apache-2.0
//! The parts that several networks share.

pub mod softmax;
