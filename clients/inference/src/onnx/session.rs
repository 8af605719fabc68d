// SPDX-License-Identifier: Apache-2.0
//! A graph with its weights.

use anyhow::{Context, Result, anyhow, bail};
use candle_core::{DType, Device, Tensor};
use rten::{Model, Value};
use rten_tensor::prelude::*;

use super::ports::Ports;
use super::rewrite::{Findings, OVERFLOW_CHECK};

pub struct Session {
    model: Model,
    pub(super) inputs: Ports,
    pub(super) outputs: Ports,
    findings: Findings,
}

impl Session {
    pub(super) fn new(model: Model, inputs: Ports, outputs: Ports, findings: Findings) -> Self {
        Self { model, inputs, outputs, findings }
    }

    pub fn has_input(&self, name: &str) -> bool {
        self.inputs.index_of(name).is_some()
    }

    /// Returns whether items of equal shape keep their bits if they are stacked on the first axis.
    pub fn stacks(&self) -> bool {
        !self.findings.scales_by_batch
            && self.inputs.ports.iter().all(|port| port.takes_any_number_of_rows())
    }

    /// Computes one output as `f32`. The inputs are `f32`, or integers as `u32`.
    pub fn run(&self, inputs: &[(&str, &Tensor)], output: &str) -> Result<Tensor> {
        let values = self.inputs.names.iter().map(|name| {
            let input = inputs.iter().find(|input| input.0 == name);
            value_of(input.with_context(|| format!("the graph needs the input {name}"))?.1)
        });
        let index = self.outputs.index_of(output);
        let index = index.with_context(|| format!("the graph has no output {output}"))?;
        match self.compute(values.collect::<Result<_>>()?, &[index])?.pop() {
            Some(Value::FloatTensor(values)) => {
                let shape = values.shape().to_vec();
                Ok(Tensor::from_vec(values.into_data(), shape, &Device::Cpu)?)
            }
            _ => bail!("unsupported model: its output {output} does not hold floats"),
        }
    }

    /// Takes a value for each input, and returns the outputs with these indices.
    pub(super) fn compute(&self, values: Vec<Value>, outputs: &[usize]) -> Result<Vec<Value>> {
        let shapes: Vec<_> = values.iter().map(|value| value.shape().to_vec()).collect();
        self.inputs.check_shapes(&shapes).map_err(|error| self.explain(error))?;
        let inputs = self.model.input_ids().iter().copied().zip(values.into_iter().map(Into::into));
        let ids: Vec<_> = outputs.iter().map(|&index| self.model.output_ids()[index]).collect();
        self.model.run(inputs.collect(), &ids, None).map_err(|error| {
            match error.node_path().last().and_then(|name| (*name)?.split_once(OVERFLOW_CHECK)) {
                Some((node, _)) => {
                    anyhow!("the result of {node} is too large for the engine's 32-bit integers")
                }
                None => anyhow!("{error}"),
            }
        })
    }

    /// Returns a warning if an input has a missing value that the outputs may not show.
    pub(super) fn nan_warning(&self, values: &[Value]) -> Option<String> {
        let node = self.findings.hides_nan.as_ref()?;
        let has_nan =
            |value: &Value| matches!(value, Value::FloatTensor(x) if x.iter().any(|x| x.is_nan()));
        let name = &self.inputs.names[values.iter().position(has_nan)?];
        Some(format!(
            "the input {name} contains NaN, which the node {node} would turn into an ordinary \
             number, so the results may be meaningless"
        ))
    }

    /// Adds to a complaint about the inputs what they should be.
    pub(super) fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        anyhow!("{error:#}, but the graph takes {}", self.inputs.describe())
    }
}

fn value_of(tensor: &Tensor) -> Result<Value> {
    let (shape, values) = (tensor.dims(), tensor.flatten_all()?);
    Ok(if tensor.dtype() == DType::U32 {
        let values = values.to_vec1::<u32>()?.into_iter().map(i32::try_from);
        rten_tensor::Tensor::from_data(shape, values.collect::<Result<Vec<_>, _>>()?).into()
    } else {
        rten_tensor::Tensor::from_data(shape, values.to_vec1::<f32>()?).into()
    })
}
