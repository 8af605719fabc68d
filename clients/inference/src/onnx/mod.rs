// SPDX-License-Identifier: Apache-2.0
//! PLACEHOLDER

use anyhow::{Result, bail};
use lexopt::Parser;

use crate::job::Job;
use crate::model::Footprint;
use candle_core::Tensor;

/// An ONNX file that the engine can run.
pub struct Graph;

impl Graph {
    /// Returns whether the model has the file that `inspect` reads.
    pub fn exists() -> bool {
        false
    }
    /// Checks the file of `--weights`, or else model.onnx or onnx/model.onnx.
    pub fn inspect() -> Result<Self> {
        bail!("PLACEHOLDER")
    }
    pub fn footprint(&self) -> Footprint {
        Footprint { files: vec![], loaded_mb: 0 }
    }
    /// Returns the names of the graph's inputs and outputs, or `None` if a plan lacks the outline.
    pub fn names(&self) -> Option<(&[String], &[String])> {
        None
    }
    pub fn load(&self) -> Result<Session> {
        bail!("PLACEHOLDER")
    }
}

pub struct Session;

impl Session {
    pub fn stacks(&self) -> bool {
        false
    }
    pub fn has_input(&self, _name: &str) -> bool {
        false
    }
    pub fn has_output(&self, _name: &str) -> bool {
        false
    }
    /// Computes one output as `f32`. The inputs are `f32`, or integers as `u32`.
    pub fn run(&self, _inputs: &[(&str, &Tensor)], _output: &str) -> Result<Tensor> {
        bail!("PLACEHOLDER")
    }
}

pub fn run(_: Parser) -> Result<Job> {
    bail!("PLACEHOLDER")
}
