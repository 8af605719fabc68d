// SPDX-License-Identifier: Apache-2.0
//! The inputs and outputs of a graph, as it declares them.

use std::collections::HashMap;

use anyhow::{Context, Result, bail, ensure};
use rten_onnx::onnx::{DataType, Dimension, GraphProto, ValueInfoProto};
use safetensors::Dtype;

/// The types that the engine can represent, with their names in numpy.
const TYPES: [(DataType, Dtype, &str); 8] = [
    (DataType::FLOAT, Dtype::F32, "float32"),
    (DataType::DOUBLE, Dtype::F64, "float64"),
    (DataType::FLOAT16, Dtype::F16, "float16"),
    (DataType::INT64, Dtype::I64, "int64"),
    (DataType::INT32, Dtype::I32, "int32"),
    (DataType::INT8, Dtype::I8, "int8"),
    (DataType::UINT8, Dtype::U8, "uint8"),
    (DataType::BOOL, Dtype::BOOL, "bool"),
];

pub fn dtype_of(data_type: DataType) -> Result<Dtype> {
    if let Some(row) = TYPES.iter().find(|row| row.0 == data_type) {
        return Ok(row.1);
    }
    // rten knows the newest types only by their numbers.
    let name = match data_type.0 {
        25 => "UINT2".into(),
        26 => "INT2".into(),
        _ => data_type.to_string(),
    };
    bail!("it has the type {name}, which the engine lacks")
}

pub fn name_of(dtype: Dtype) -> String {
    TYPES.iter().find(|row| row.1 == dtype).map_or(dtype.to_string(), |row| row.2.into())
}

#[derive(Clone)]
pub struct Port {
    pub dtype: Dtype,
    shape: Option<Vec<Dimension>>,
}

impl Port {
    fn of(value: &ValueInfoProto) -> Result<Self> {
        let tensor = value.r#type.as_ref().and_then(|kind| kind.tensor_type.as_ref());
        let tensor = tensor.context("it is not a tensor")?;
        let dtype = dtype_of(tensor.elem_type.context("it has no type")?)?;
        Ok(Self { dtype, shape: tensor.shape.as_ref().map(|shape| shape.dim.clone()) })
    }

    pub fn takes_any_number_of_rows(&self) -> bool {
        self.shape.iter().flat_map(|shape| shape.first()).all(|axis| fixed_size(axis).is_none())
    }

    fn describe(&self) -> String {
        let Some(shape) = &self.shape else { return name_of(self.dtype) };
        let axes = shape.iter().map(|axis| match fixed_size(axis) {
            Some(size) => size.to_string(),
            None => axis.dim_param.clone().unwrap_or("any".into()),
        });
        format!("{} [{}]", name_of(self.dtype), axes.collect::<Vec<_>>().join(", "))
    }
}

fn fixed_size(axis: &Dimension) -> Option<usize> {
    axis.dim_value?.try_into().ok()
}

/// All inputs or all outputs, in the order that rten has too.
#[derive(Clone, Default)]
pub struct Ports {
    pub names: Vec<String>,
    pub ports: Vec<Port>,
}

impl Ports {
    /// Returns the inputs and the outputs.
    pub fn of(graph: &GraphProto) -> Result<(Self, Self)> {
        // Old files list their weights among the inputs.
        let inputs = graph.input.iter();
        let inputs = inputs.filter(|input| graph.initializer.iter().all(|w| w.name != input.name));
        Ok((Self::collect(inputs, "input")?, Self::collect(graph.output.iter(), "output")?))
    }

    fn collect<'a>(values: impl Iterator<Item = &'a ValueInfoProto>, kind: &str) -> Result<Self> {
        let mut all = Self::default();
        for value in values {
            let name = value.name.clone().unwrap_or_default();
            ensure!(all.index_of(&name).is_none(), "it has the {kind} '{name}' twice");
            all.ports.push(Port::of(value).with_context(|| format!("the {kind} '{name}'"))?);
            all.names.push(name);
        }
        Ok(all)
    }

    pub fn index_of(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|known| known == name)
    }

    pub fn describe(&self) -> String {
        let all = self.names.iter().zip(&self.ports);
        let all: Vec<_> = all.map(|(name, port)| format!("{name}: {}", port.describe())).collect();
        if all.is_empty() { "nothing".into() } else { all.join("; ") }
    }

    /// Checks a shape for each port. rten relies on axes of the same name having the same size.
    pub fn check_shapes(&self, shapes: &[Vec<usize>]) -> Result<()> {
        let mut named = HashMap::new();
        for ((name, port), found) in self.names.iter().zip(&self.ports).zip(shapes) {
            let Some(axes) = &port.shape else { continue };
            let fits = axes.len() == found.len()
                && axes.iter().zip(found).all(|(axis, &size)| {
                    let shared =
                        axis.dim_param.as_ref().map(|name| *named.entry(name).or_insert(size));
                    fixed_size(axis).or(shared).is_none_or(|expected| expected == size)
                });
            ensure!(fits, "{name} has the shape {found:?}");
        }
        Ok(())
    }
}
