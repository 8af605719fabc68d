// SPDX-License-Identifier: Apache-2.0
//! Collects facts about a graph's values from its declarations, and from the nodes that were seen.

use std::collections::{HashMap, HashSet};

use rten_onnx::onnx::{DataType, GraphProto, NodeProto, TensorProto};

use super::nodes::Node;
use crate::onnx::file::elements_of;

#[derive(Default)]
pub struct Values {
    types: HashMap<String, DataType>,
    /// The number of elements of each value that depends on weights alone.
    constants: HashMap<String, u64>,
    /// Values that depend on the numbers in the inputs, and not only on their shapes.
    varying: HashSet<String>,
    /// Values that will be rounded to whole numbers, perhaps after some arithmetic.
    rounded: HashSet<String>,
    /// Values that are inputs of a node or outputs of a graph.
    used: HashSet<String>,
    /// Values that are inputs of `MatMulInteger` or `ConvInteger`.
    integer_factors: HashSet<String>,
    /// Values that are known to have at least two axes.
    matrices: HashSet<String>,
    /// The operator that computes each value, and its first input.
    sources: HashMap<String, (String, String)>,
    pub derived_bytes: u64,
}

impl Values {
    /// Reads the declarations of a graph, before its nodes are noted.
    pub fn enter(&mut self, graph: &mut GraphProto) {
        for value in graph.input.iter_mut().chain(&mut graph.value_info).chain(&mut graph.output) {
            let tensor = value.r#type.as_mut().and_then(|kind| kind.tensor_type.as_mut());
            let Some(tensor) = tensor else { continue };
            self.types.extend(value.name.clone().zip(tensor.elem_type));
            if tensor.shape.as_ref().is_some_and(|shape| shape.dim.len() >= 2) {
                self.matrices.extend(value.name.clone());
            }
            // These stand for any size, but rten would take two such axes to be equal.
            for axis in tensor.shape.iter_mut().flat_map(|shape| &mut shape.dim) {
                axis.dim_param.take_if(|name| name.is_empty() || name == "?");
            }
        }
        self.varying.extend(graph.input.iter().filter_map(|input| input.name.clone()));
        for tensor in &graph.initializer {
            self.add_constant(tensor.name.as_deref().unwrap_or_default(), tensor);
        }
        self.used.extend(graph.output.iter().filter_map(|output| output.name.clone()));
        for node in graph.node.iter().rev() {
            self.used.extend(node.input.iter().filter(|name| !name.is_empty()).cloned());
            if node.operator().ends_with("Integer") {
                self.integer_factors.extend(node.input.iter().cloned());
            }
            let is_rounded = match node.operator() {
                "Floor" | "Ceil" | "Round" => true,
                "Cast" if matches!(target_of(node), Some(DataType::INT32 | DataType::INT64)) => {
                    true
                }
                "Add" | "Sub" | "Mul" | "Div" | "Neg" | "Cast" => {
                    node.output.iter().any(|name| self.rounded.contains(name))
                }
                _ => false,
            };
            if is_rounded {
                self.rounded.extend(node.input.iter().cloned());
            }
        }
    }

    fn add_constant(&mut self, name: &str, tensor: &TensorProto) {
        self.types.extend(tensor.data_type.map(|data_type| (name.into(), data_type)));
        self.constants.insert(name.into(), elements_of(tensor));
        self.varying.remove(name);
        self.matrices.extend((tensor.dims.len() >= 2).then(|| name.into()));
    }

    pub fn note(&mut self, node: &NodeProto) {
        let operator = node.operator();
        let has_subgraph = node.attribute.iter().any(|attribute| attribute.g.is_some());
        let varies = !matches!(operator, "Shape" | "Size")
            && (has_subgraph || node.input.iter().any(|name| self.varies(name)));
        let is_matrix = match operator {
            "Transpose" => node.ints("perm").len() >= 2,
            "Cast" | "DequantizeLinear" | "Div" | "Identity" | "Mul" => {
                node.input.first().is_some_and(|name| self.is_matrix(name))
            }
            _ => false,
        };
        let sizes = node.input.iter().map(|name| self.constants.get(name).copied());
        let size = sizes.collect::<Option<Vec<_>>>().and_then(|sizes| sizes.into_iter().max());
        for (index, name) in node.output.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
            if let Some(data_type) = self.type_of_output(node, index) {
                self.types.entry(name.clone()).or_insert(data_type);
            }
            self.varying.extend(varies.then(|| name.clone()));
            self.matrices.extend(is_matrix.then(|| name.clone()));
            let source = node.input.first().map(|input| (operator.into(), input.clone()));
            self.sources.extend(source.map(|source| (name.clone(), source)));
            if let ("Constant", Some(tensor)) = (operator, value_of(node)) {
                self.add_constant(name, tensor);
            } else if let Some(size) = size {
                self.constants.insert(name.clone(), size);
                self.derived_bytes += if operator == "Identity" { 0 } else { 4 * size };
            }
        }
    }

    fn type_of_output(&self, node: &NodeProto, index: usize) -> Option<DataType> {
        let like_input = |index: usize| self.type_of(node.input.get(index)?);
        match node.operator() {
            "Shape" | "Size" | "ArgMax" | "ArgMin" | "NonZero" => Some(DataType::INT64),
            "Equal" | "Less" | "LessOrEqual" | "Greater" | "GreaterOrEqual" | "IsNaN" | "IsInf" => {
                Some(DataType::BOOL)
            }
            "TopK" if index == 1 => Some(DataType::INT64),
            "Cast" => target_of(node),
            "Constant"
                if node.attribute("value_int").or(node.attribute("value_ints")).is_some() =>
            {
                Some(DataType::INT64)
            }
            "Constant" | "ConstantOfShape" => {
                value_of(node).map_or(Some(DataType::FLOAT), |tensor| tensor.data_type)
            }
            "CastLike" | "Where" | "DequantizeLinear" => like_input(1),
            "OneHot" => like_input(2),
            "If" | "Loop" | "EyeLike" | "SequenceLength" => None,
            name if name.contains("Quantize") || name.ends_with("Integer") => None,
            _ if node.domain.as_deref() == Some("ai.onnx.ml") => None,
            _ => like_input(0),
        }
    }

    pub fn type_of(&self, name: &str) -> Option<DataType> {
        self.types.get(name).copied()
    }

    pub fn has_varying(&self, data_type: DataType) -> bool {
        self.varying.iter().any(|name| self.type_of(name) == Some(data_type))
    }

    pub fn varies(&self, name: &str) -> bool {
        self.varying.contains(name)
    }

    pub fn is_matrix(&self, name: &str) -> bool {
        self.matrices.contains(name)
    }

    pub fn is_used(&self, name: &str) -> bool {
        self.used.contains(name)
    }

    pub fn is_integer_factor(&self, name: &str) -> bool {
        self.integer_factors.contains(name)
    }

    pub fn is_rounded(&self, name: &str) -> bool {
        self.rounded.contains(name)
    }

    /// Returns whether a value is the result of the first operator, whose first input is the result
    /// of the second, and so on.
    pub fn comes_from<'a>(&'a self, mut name: &'a str, operators: &[&str]) -> bool {
        operators.iter().all(|operator| match self.sources.get(name) {
            Some((found, input)) => {
                name = input;
                found == operator
            }
            None => false,
        })
    }
}

/// Returns whether a type is known to be an integer or a boolean.
pub fn is_integer(data_type: Option<DataType>) -> bool {
    !matches!(data_type, None | Some(DataType::FLOAT | DataType::FLOAT16 | DataType::DOUBLE))
}

pub fn target_of(cast: &NodeProto) -> Option<DataType> {
    Some(DataType(cast.int("to")?.try_into().ok()?))
}

fn value_of(node: &NodeProto) -> Option<&TensorProto> {
    node.attribute("value")?.t.as_ref()
}
