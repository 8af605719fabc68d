// SPDX-License-Identifier: Apache-2.0
//! A linear layer, which adds its bias in the same pass as whatever follows it.

use candle_core::{Device, Module, Result, Tensor, bail};
use candle_nn::VarBuilder;

use super::Activation;
use super::matrix::{Matrix, with_values};
use super::vectors::update;

/// Maps the last dimension of a tensor. The others may be any.
pub struct Linear {
    weight: Tensor,
    bias: Vec<f32>,
}

impl Linear {
    /// `weight` has a row for each output.
    pub fn new(weight: Tensor, bias: Option<Tensor>) -> Result<Self> {
        let (outputs, inputs) = weight.dims2()?;
        let bias = bias.map_or(Ok(vec![0.0; outputs]), |bias| bias.to_vec1())?;
        if inputs == 0 || outputs == 0 || bias.len() != outputs {
            bail!(
                "a layer cannot have {inputs} inputs, {outputs} outputs and {} biases",
                bias.len()
            );
        }
        Ok(Self { weight: weight.contiguous()?, bias })
    }

    pub fn load(inputs: usize, outputs: usize, weights: VarBuilder) -> Result<Self> {
        Self::new(weights.get((outputs, inputs), "weight")?, Some(weights.get(outputs, "bias")?))
    }

    pub fn load_without_bias(inputs: usize, outputs: usize, weights: VarBuilder) -> Result<Self> {
        Self::new(weights.get((outputs, inputs), "weight")?, None)
    }

    /// Returns `activation(layer(input))`.
    pub fn activated(&self, input: &Tensor, activation: Activation) -> Result<Tensor> {
        let (mut output, shape) = self.product(input)?;
        output.chunks_exact_mut(self.bias.len()).for_each(|row| activation.apply(row, &self.bias));
        Tensor::from_vec(output, shape, &Device::Cpu)
    }

    /// Returns `layer(input) + residual`.
    pub fn added_to(&self, input: &Tensor, residual: &Tensor) -> Result<Tensor> {
        let (mut output, shape) = self.product(input)?;
        if shape != residual.dims() {
            bail!("cannot add the shapes {shape:?} and {:?}", residual.dims());
        }
        let size = self.bias.len();
        with_values(residual, |residual| {
            for (row, residual) in output.chunks_exact_mut(size).zip(residual.chunks_exact(size)) {
                update(row, [&self.bias, residual], |x, [bias, residual]| x + bias + residual);
            }
        })?;
        Tensor::from_vec(output, shape, &Device::Cpu)
    }

    /// Returns the output without the bias, and its shape.
    fn product(&self, input: &Tensor) -> Result<(Vec<f32>, Vec<usize>)> {
        let (outputs, inputs) = self.weight.dims2()?;
        let mut shape = input.dims().to_vec();
        if shape.pop() != Some(inputs) {
            bail!("a layer with {inputs} inputs cannot take the shape {:?}", input.dims());
        }
        shape.push(outputs);
        let product = with_values(&self.weight, |weight| {
            let weight = Matrix::new(weight, inputs).transposed();
            with_values(input, |input| Matrix::new(input, inputs).times(weight))
        })??;
        Ok((product, shape))
    }
}

impl Module for Linear {
    fn forward(&self, input: &Tensor) -> Result<Tensor> {
        self.activated(input, Activation::Identity)
    }
}
