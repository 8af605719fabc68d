// SPDX-License-Identifier: Apache-2.0
//! NaN marks a missing value, so it must not silently become a number. Some of rten's operators
//! drop it, and these replacements restore it without changing any other bit.

use rten_onnx::onnx::{DataType, NodeProto};

use super::nodes::{Node, Nodes};
use super::values::{Values, is_integer, target_of};

/// rten's `Max` and `Min` propagate NaN, and return the first of two equal values.
pub fn relu(x: &str, nodes: &mut Nodes) -> String {
    let zero = nodes.float(0.0);
    nodes.add("Max", &[&zero, x])
}

/// Computes max(y, min(y, x)), which is the clipped value y unless x is NaN.
pub fn clip(node: &NodeProto, x: &str, nodes: &mut Nodes) -> String {
    let clipped = nodes.add_node(node.clone());
    let lower = nodes.add("Min", &[&clipped, x]);
    nodes.add("Max", &[&clipped, &lower])
}

/// Pools a mask too, which shows the windows that contain NaN.
pub fn max_pool(node: &NodeProto, x: &str, nodes: &mut Nodes) -> String {
    let (pooled, is_nan) = (nodes.add_node(node.clone()), nodes.add("IsNaN", &[x]));
    let mask = nodes.cast(&is_nan, DataType::FLOAT);
    let pooled_mask = nodes.add_node(NodeProto { input: vec![mask], ..node.clone() });
    let (zero, nan) = (nodes.float(0.0), nodes.float(f32::NAN));
    let has_nan = nodes.add("Greater", &[&pooled_mask, &zero]);
    nodes.add("Where", &[&has_nan, &nan, &pooled])
}

/// Returns whether a node still makes a number of NaN. Most of these have integer results, and
/// rten's attention treats a row with NaN as masked.
pub fn is_hidden_by(node: &NodeProto, values: &Values) -> bool {
    let has_integers =
        |index: usize| node.input.get(index).is_some_and(|name| is_integer(values.type_of(name)));
    let hides = match node.operator() {
        "ArgMax" | "ArgMin" | "TopK" | "LinearClassifier" => !has_integers(0),
        "Cast" => !has_integers(0) && is_integer(target_of(node)),
        "CastLike" => !has_integers(0) && has_integers(1),
        "Pow" => has_integers(0) && !has_integers(1),
        operator => operator.contains("Quantize") || operator.ends_with("Attention"),
    };
    hides && node.input.iter().any(|name| values.varies(name))
}
