// SPDX-License-Identifier: Apache-2.0
//! PLACEHOLDER

pub mod tokenizer;

use anyhow::{Result, bail};
use lexopt::Parser;

use crate::job::Job;

pub fn embed(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}

pub fn rerank(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}

pub fn entities(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}

pub fn classify(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}
