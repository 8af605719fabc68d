// SPDX-License-Identifier: Apache-2.0
//! Conversions to narrower types, which round as the standard says.

use anyhow::Result;
use rten_onnx::onnx::{DataType, NodeProto};

use super::nodes::{Node, Nodes};

/// Rounds to the nearest float16, and ties to even. rten stores that type as float32, so its own
/// cast does nothing.
pub fn to_float16(x: &str, nodes: &mut Nodes) -> String {
    const SUBNORMAL_STEP: f32 = 1.0 / (1 << 24) as f32;
    const SMALLEST_NORMAL: f32 = 1024.0 * SUBNORMAL_STEP;
    const FIRST_OVERFLOW: f32 = 65520.0;
    let x = nodes.cast(x, DataType::FLOAT);

    // Veltkamp's splitting with the factor 2^13 + 1 rounds away the lowest 13 bits.
    let spread = nodes.add_with_float("Mul", &x, 8193.0);
    let excess = nodes.add("Sub", &[&spread, &x]);
    let normal = nodes.add("Sub", &[&spread, &excess]);

    let steps = nodes.add_with_float("Mul", &x, SUBNORMAL_STEP.recip());
    let whole_steps = nodes.add("Round", &[&steps]);
    let subnormal = nodes.add_with_float("Mul", &whole_steps, SUBNORMAL_STEP);

    let size = nodes.add("Abs", &[&x]);
    let is_subnormal = nodes.add_with_float("Less", &size, SMALLEST_NORMAL);
    let finite = nodes.add("Where", &[&is_subnormal, &subnormal, &normal]);
    let is_finite = nodes.add_with_float("Less", &size, FIRST_OVERFLOW);
    let infinite = nodes.add_with_float("Mul", &x, f32::INFINITY);
    nodes.add("Where", &[&is_finite, &finite, &infinite])
}

/// Replaces `QuantizeLinear`. rten multiplies by the scale's reciprocal, which rounds some ties the
/// wrong way, and its huge values wrap around.
pub fn quantize(node: &NodeProto, nodes: &mut Nodes) -> Result<String> {
    const BEYOND_ANY_BYTE: f32 = 512.0;
    let [x, scale] = node.inputs()?;
    // Dequantising ones gives each element its scale, whether there is one or one for each channel.
    // They are derived from x, since rten would keep a constant of this size for the whole task.
    let is_number = nodes.add("Equal", &[x, x]);
    let ones = nodes.cast(&is_number, DataType::UINT8);
    let axis = node.int("axis").unwrap_or(1);
    let scales = nodes.add_with("DequantizeLinear", &[&ones, scale], &[("axis", axis)]);
    let steps = nodes.add("Div", &[x, &scales]);
    let (low, high) = (nodes.float(-BEYOND_ANY_BYTE), nodes.float(BEYOND_ANY_BYTE));
    let mut unscaled = node.clone();
    unscaled.input[0] = nodes.add("Clip", &[&steps, &low, &high]);
    unscaled.input[1] = nodes.divide(scale, scale);
    Ok(nodes.add_node(unscaled))
}

/// Replaces `DynamicQuantizeLinear`, and returns its first output. rten rounds as in `quantize`,
/// and gives a tensor of zeros the scale 0 instead of 1.
pub fn quantize_dynamically(node: &NodeProto, nodes: &mut Nodes) -> Result<String> {
    let ([x], [_, scale, zero_point]) = (node.inputs()?, node.outputs()?);
    let raw_scale = format!("scale of {}", nodes.add_node(node.clone()));
    nodes.last().output.extend([raw_scale.clone(), zero_point.into()]);
    let nonzero_scale = nodes.one_if_zero(&raw_scale);
    nodes.finish(&nonzero_scale, scale);
    let input = [x, scale, zero_point].map(String::from).into();
    quantize(&NodeProto { op_type: Some("QuantizeLinear".into()), input, ..node.clone() }, nodes)
}
