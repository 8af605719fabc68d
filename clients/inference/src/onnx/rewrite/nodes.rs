// SPDX-License-Identifier: Apache-2.0
//! Reads a node's attributes, and writes the nodes that take its place.

use anyhow::{Result, bail};
use rten_onnx::onnx::{AttributeProto, DataType, NodeProto, TensorProto};
use zerocopy::IntoBytes;

pub trait Node {
    fn operator(&self) -> &str;
    fn attribute(&self, name: &str) -> Option<&AttributeProto>;
    fn set(&mut self, attribute: AttributeProto);

    /// Returns the names of the first inputs or outputs.
    fn inputs<const N: usize>(&self) -> Result<[&str; N]>;
    fn outputs<const N: usize>(&self) -> Result<[&str; N]>;

    /// Fails if the node has other attributes. A name that ends in `*` is a prefix.
    fn allow_only(&self, names: &[&str]) -> Result<()>;

    fn int(&self, name: &str) -> Option<i64> {
        self.attribute(name).map(|attribute| attribute.i.unwrap_or(0))
    }

    fn text(&self, name: &str) -> Option<&str> {
        self.attribute(name)?.s.as_deref()
    }

    fn ints(&self, name: &str) -> &[i64] {
        self.attribute(name).map_or(&[], |attribute| &attribute.ints)
    }

    fn floats(&self, name: &str) -> &[f32] {
        self.attribute(name).map_or(&[], |attribute| &attribute.floats)
    }
}

impl Node for NodeProto {
    fn operator(&self) -> &str {
        self.op_type.as_deref().unwrap_or_default()
    }

    fn attribute(&self, name: &str) -> Option<&AttributeProto> {
        self.attribute.iter().find(|attribute| attribute.name.as_deref() == Some(name))
    }

    fn set(&mut self, attribute: AttributeProto) {
        self.attribute.retain(|old| old.name != attribute.name);
        self.attribute.push(attribute);
    }

    fn inputs<const N: usize>(&self) -> Result<[&str; N]> {
        first_names(&self.input, "an input")
    }

    fn outputs<const N: usize>(&self) -> Result<[&str; N]> {
        first_names(&self.output, "an output")
    }

    fn allow_only(&self, names: &[&str]) -> Result<()> {
        let allows = |name: &str| {
            let is_prefix =
                |known: &str| known.strip_suffix('*').is_some_and(|p| name.starts_with(p));
            names.iter().any(|known| *known == name || is_prefix(known))
        };
        let mut all = self.attribute.iter().filter_map(|attribute| attribute.name.as_deref());
        match all.find(|name| !allows(name) || name.ends_with("_as_tensor")) {
            Some(name) => bail!("the engine cannot follow its attribute {name}"),
            None => Ok(()),
        }
    }
}

fn first_names<'a, const N: usize>(names: &'a [String], what: &str) -> Result<[&'a str; N]> {
    match names.first_chunk() {
        Some(first) => Ok(first.each_ref().map(String::as_str)),
        None => bail!("it lacks {what}"),
    }
}

pub fn attribute(name: &str) -> AttributeProto {
    AttributeProto { name: Some(name.into()), ..AttributeProto::default() }
}

pub fn int_attribute(name: &str, value: i64) -> AttributeProto {
    AttributeProto { i: Some(value), ..attribute(name) }
}

/// The new nodes of a graph. The methods that add one return the name of its output.
#[derive(Default)]
pub struct Nodes {
    pub list: Vec<NodeProto>,
    /// The node that is being replaced. rten's messages give the names of nodes.
    pub origin: String,
    count: usize,
}

impl Nodes {
    pub fn add(&mut self, operator: &str, inputs: &[&str]) -> String {
        self.add_with(operator, inputs, &[])
    }

    pub fn add_with(&mut self, operator: &str, inputs: &[&str], ints: &[(&str, i64)]) -> String {
        self.add_node(NodeProto {
            op_type: Some(operator.into()),
            input: inputs.iter().map(|&name| name.into()).collect(),
            attribute: ints.iter().map(|&(name, value)| int_attribute(name, value)).collect(),
            ..NodeProto::default()
        })
    }

    /// Adds a binary operator whose second input is a constant.
    pub fn add_with_float(&mut self, operator: &str, x: &str, constant: f32) -> String {
        let constant = self.float(constant);
        self.add(operator, &[x, &constant])
    }

    /// Adds the original node, with a name that tells its operator in rten's messages.
    pub fn keep(&mut self, node: NodeProto) {
        self.list.push(NodeProto { name: Some(self.origin.clone()), ..node });
    }

    /// Adds a node under a new name, and with a new output.
    pub fn add_node(&mut self, node: NodeProto) -> String {
        self.count += 1;
        let name = format!("{}, part {}", self.origin, self.count);
        let output = format!("result of {name}");
        self.list.push(NodeProto { name: Some(name), output: vec![output.clone()], ..node });
        output
    }

    /// Makes a value the output that the replaced node had.
    pub fn finish(&mut self, value: &str, output: &str) {
        self.add("Identity", &[value]);
        self.last().output = vec![output.into()];
    }

    pub fn last(&mut self) -> &mut NodeProto {
        self.list.last_mut().expect("a node has been added")
    }

    pub fn cast(&mut self, value: &str, to: DataType) -> String {
        self.add_with("Cast", &[value], &[("to", to.0.into())])
    }

    pub fn float(&mut self, value: f32) -> String {
        self.floats(&[], &[value])
    }

    pub fn int(&mut self, value: i32) -> String {
        self.constant(DataType::INT32, &[], value.as_bytes())
    }

    pub fn floats(&mut self, shape: &[usize], values: &[f32]) -> String {
        self.constant(DataType::FLOAT, shape, values.as_bytes())
    }

    pub fn ints(&mut self, values: &[i32]) -> String {
        self.constant(DataType::INT32, &[values.len()], values.as_bytes())
    }

    fn constant(&mut self, data_type: DataType, shape: &[usize], bytes: &[u8]) -> String {
        let tensor = TensorProto {
            data_type: Some(data_type),
            dims: shape.iter().map(|&size| size as i64).collect(),
            raw_data: Some(bytes.to_vec().into()),
            ..TensorProto::default()
        };
        let output = self.add("Constant", &[]);
        self.last().set(AttributeProto { t: Some(tensor), ..attribute("value") });
        output
    }

    pub fn is_zero(&mut self, x: &str) -> String {
        let (number, zero) = (self.cast(x, DataType::FLOAT), self.float(0.0));
        self.add("Equal", &[&number, &zero])
    }

    pub fn one_if_zero(&mut self, x: &str) -> String {
        let (is_zero, one) = (self.is_zero(x), self.float(1.0));
        self.add("Where", &[&is_zero, &one, x])
    }

    /// Divides by two copies of the divisor, since rten would multiply by the reciprocal of one.
    pub fn divide(&mut self, x: &str, divisor: &str) -> String {
        let (new_axis, two, first) = (self.ints(&[-1]), self.ints(&[2]), self.int(0));
        let [x, divisor] = [x, divisor].map(|name| self.add("Unsqueeze", &[name, &new_axis]));
        let divisors = self.add("Expand", &[&divisor, &two]);
        let quotients = self.add("Div", &[&x, &divisors]);
        self.add_with("Gather", &[&quotients, &first], &[("axis", -1)])
    }

    /// Returns the index of the first extreme value on an axis, where rten finds the last.
    pub fn first_extreme(&mut self, operator: &str, x: &str, axis: i32, keeps: i64) -> String {
        let (back, start, axes) = (self.ints(&[-1]), self.ints(&[i32::MIN]), self.ints(&[axis]));
        let reversed = self.add("Slice", &[x, &back, &start, &axes, &back]);
        let from_end =
            self.add_with(operator, &[&reversed], &[("axis", axis.into()), ("keepdims", keeps)]);
        let (shape, axis, one) = (self.add("Shape", &[x]), self.int(axis), self.int(1));
        let size = self.add("Gather", &[&shape, &axis]);
        let last = self.add("Sub", &[&size, &one]);
        self.add("Sub", &[&last, &from_end])
    }
}
