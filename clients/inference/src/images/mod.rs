// SPDX-License-Identifier: Apache-2.0
//! PLACEHOLDER

use anyhow::{Result, bail};
use lexopt::Parser;

use crate::job::Job;

pub fn is_image_model() -> Result<bool> {
    Ok(true)
}

pub fn classify(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}
