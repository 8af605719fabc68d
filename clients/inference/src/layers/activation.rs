// SPDX-License-Identifier: Apache-2.0
//! The activation functions, by their names in config.json.

use std::f32::consts::LOG2_E;

use serde::Deserialize;

use super::gelu::gelu;
use super::softmax::power_of_two;
use super::vectors::update;

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Activation {
    #[serde(alias = "gelu_python")]
    Gelu,
    /// The approximation of GELU by a hyperbolic tangent.
    #[serde(alias = "gelu_pytorch_tanh", alias = "gelu_fast")]
    GeluNew,
    QuickGelu,
    Relu,
    #[serde(alias = "swish")]
    Silu,
    Tanh,
    Sigmoid,
    #[serde(rename = "linear")]
    Identity,
}

impl Activation {
    /// Replaces each value with the function of its sum with the bias.
    pub fn apply(self, values: &mut [f32], bias: &[f32]) {
        #[inline(always)]
        fn each(values: &mut [f32], bias: &[f32], function: impl Fn(f32) -> f32) {
            values.iter_mut().zip(bias).for_each(|(x, bias)| *x = function(*x + bias));
        }
        match self {
            Self::Gelu => gelu(values, bias),
            Self::GeluNew => {
                each(values, bias, |x| x * sigmoid(x * (1.595_769 + 0.071_354_814 * x * x)))
            }
            Self::QuickGelu => each(values, bias, |x| x * sigmoid(1.702 * x)),
            Self::Relu => each(values, bias, |x| if x < 0.0 { 0.0 } else { x }),
            Self::Silu => each(values, bias, |x| x * sigmoid(x)),
            Self::Tanh => each(values, bias, f32::tanh),
            Self::Sigmoid => each(values, bias, sigmoid),
            Self::Identity => update(values, [bias], |x, [bias]| x + bias),
        }
    }
}

#[inline(always)]
fn sigmoid(x: f32) -> f32 {
    let small = power_of_two(-LOG2_E * x.abs());
    (if x < 0.0 { small } else { 1.0 }) / (1.0 + small)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_function_keeps_nan() {
        use Activation::*;
        for function in [Gelu, GeluNew, QuickGelu, Relu, Silu, Tanh, Sigmoid, Identity] {
            let mut values = [f32::NAN; 5];
            function.apply(&mut values, &[0.0; 5]);
            assert!(values.iter().all(|value| value.is_nan()));
        }
    }
}
