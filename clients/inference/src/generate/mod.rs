// SPDX-License-Identifier: Apache-2.0
//! PLACEHOLDER

pub mod rules;

use anyhow::{Result, bail};
use lexopt::Parser;

use crate::job::Job;

pub fn generate(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}
