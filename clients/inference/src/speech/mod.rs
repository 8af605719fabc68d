// SPDX-License-Identifier: Apache-2.0
//! PLACEHOLDER

use anyhow::{Result, bail};
use lexopt::Parser;

use crate::job::Job;

pub fn transcribe(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}
