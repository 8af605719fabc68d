// SPDX-License-Identifier: Apache-2.0
//! The standard operators for which rten would give a wrong result without saying so, or would fail
//! only once it has the weights. ONNX's own test cases check this list.

use anyhow::{Context, Result, bail, ensure};
use rten_onnx::onnx::{AttributeProto, DataType, NodeProto};

use super::nodes::{Node, Nodes, attribute, int_attribute};
use super::values::{Values, is_integer, target_of};
use super::{nan, rounding};
use crate::onnx::file::check_constant;

/// Part of the name of a node that fails if an integer has overflowed.
pub const OVERFLOW_CHECK: &str = ", check of the range";

/// A little less than 2^31, because the comparison is made with floats.
const INTEGER_LIMIT: f32 = 2.147e9;

/// The operators whose integer results can be larger than their inputs.
const GROWING: [&str; 12] = [
    "Add",
    "Cast",
    "CumSum",
    "Einsum",
    "MatMul",
    "Mul",
    "Pow",
    "ReduceL1",
    "ReduceProd",
    "ReduceSum",
    "ReduceSumSquare",
    "Sub",
];

/// Adds a node to `nodes`, or what must take its place.
pub fn correct(mut node: NodeProto, opset: i64, values: &Values, nodes: &mut Nodes) -> Result<()> {
    refuse_wrong_results(&node)?;
    normalise(&mut node, values)?;
    let is_long = |name: &String| values.type_of(name) == Some(DataType::INT64);
    let input_type = node.input.first().and_then(|name| values.type_of(name));
    let result = match node.operator() {
        // rten's booleans are integers, and so its cast would keep 2 and drop 0.5.
        "Cast" if target_of(&node) == Some(DataType::BOOL) => {
            let is_zero = nodes.is_zero(node.inputs::<1>()?[0]);
            nodes.add("Not", &[&is_zero])
        }
        "Cast" if target_of(&node) == Some(DataType::FLOAT16) && input_type != target_of(&node) => {
            rounding::to_float16(node.inputs::<1>()?[0], nodes)
        }
        "QuantizeLinear" => rounding::quantize(&node, nodes)?,
        // An integer product is as accurate whichever way a tie goes, so it keeps rten's speed.
        "DynamicQuantizeLinear" if !values.is_integer_factor(node.outputs::<1>()?[0]) => {
            rounding::quantize_dynamically(&node, nodes)?
        }
        "Relu" => nan::relu(node.inputs::<1>()?[0], nodes),
        "Clip" if !is_integer(input_type) => nan::clip(&node, node.inputs::<1>()?[0], nodes),
        "MaxPool" if !node.output.iter().skip(1).any(|indices| values.is_used(indices)) => {
            nan::max_pool(&node, node.inputs::<1>()?[0], nodes)
        }
        // For an empty set of booleans, rten returns the smallest or the largest integer.
        "ReduceMax" | "ReduceMin" if input_type == Some(DataType::BOOL) => {
            let (extreme, zero) = (nodes.add_node(node.clone()), nodes.int(0));
            nodes.add("Greater", &[&extreme, &zero])
        }
        // rten takes zero for positive.
        "Sign" => {
            let [x] = node.inputs()?;
            let (is_zero, sign) = (nodes.is_zero(x), nodes.add("Sign", &[x]));
            nodes.add("Where", &[&is_zero, x, &sign])
        }
        operator @ ("ArgMax" | "ArgMin") => {
            let (axis, keeps) = (node.int("axis").unwrap_or(0), node.int("keepdims").unwrap_or(1));
            let [x] = node.inputs()?;
            if node.int("select_last_index").unwrap_or(0) == 0 {
                nodes.first_extreme(operator, x, axis.try_into()?, keeps)
            } else {
                nodes.add_with(operator, &[x], &[("axis", axis), ("keepdims", keeps)])
            }
        }
        // These used to work on all axes from the given one onwards.
        operator @ ("Softmax" | "LogSoftmax") if opset < 13 && node.int("axis") != Some(-1) => {
            let [x] = node.inputs()?;
            let rows = nodes.add_with("Flatten", &[x], &[("axis", node.int("axis").unwrap_or(1))]);
            let (result, shape) = (nodes.add(operator, &[&rows]), nodes.add("Shape", &[x]));
            nodes.add_with("Reshape", &[&result, &shape], &[("allowzero", 1)])
        }
        "Div" if !node.input.iter().any(is_long) && needs_true_division(&node, values)? => {
            let [x, divisor] = node.inputs()?;
            nodes.divide(x, divisor)
        }
        operator
            if GROWING.contains(&operator)
                && node.output.iter().any(|name| is_long(name) && values.varies(name)) =>
        {
            check_range(&node, nodes)?
        }
        "MatMul" | "MatMulInteger" if !values.is_matrix(node.inputs::<2>()?[1]) => {
            multiply_perhaps_by_vector(&node, nodes)?
        }
        _ => {
            nodes.keep(node);
            return Ok(());
        }
    };
    nodes.finish(&result, node.outputs::<1>()?[0]);
    Ok(())
}

fn refuse_wrong_results(node: &NodeProto) -> Result<()> {
    let operator = node.operator();
    ensure!(node.text("auto_pad") != Some("SAME_LOWER"), "the engine lacks auto_pad=SAME_LOWER");
    ensure!(node.ints("kernel_shape").len() <= 2, "the engine lacks kernels with three axes");
    match operator {
        "Resize" if node.text("mode") == Some("cubic") => bail!("the engine lacks mode=cubic"),
        "BitCast" | "NonMaxSuppression" => bail!("the engine lacks this operator"),
        "GRU" if node.int("linear_before_reset").unwrap_or(0) == 0 => {
            bail!("the engine lacks linear_before_reset=0")
        }
        "Dropout" if node.input.len() > 2 || node.output.len() > 1 => {
            bail!("it is meant for training; export the model after eval()")
        }
        "Constant" => {
            let mut longs =
                node.int("value_int").into_iter().chain(node.ints("value_ints").to_vec());
            longs.try_for_each(check_constant)
        }
        _ => Ok(()),
    }
}

/// Spells out the defaults that rten has otherwise, and turns operators into simpler ones.
fn normalise(node: &mut NodeProto, values: &Values) -> Result<()> {
    match node.operator() {
        "MaxPool" | "AveragePool" if node.attribute("strides").is_none() => {
            let ints = vec![1; node.ints("kernel_shape").len()];
            node.set(AttributeProto { ints, ..attribute("strides") });
        }
        "QuantizeLinear" if node.attribute("axis").is_none() => node.set(int_attribute("axis", 1)),
        "Dropout" => {
            node.op_type = Some("Identity".into());
            node.input.truncate(1);
            node.attribute.clear();
        }
        "CastLike" => {
            let [_, example] = node.inputs()?;
            let to = values.type_of(example).context("the graph does not declare its type")?;
            node.op_type = Some("Cast".into());
            node.input.truncate(1);
            node.set(int_attribute("to", to.0.into()));
        }
        _ => {}
    }
    Ok(())
}

/// rten multiplies by the reciprocal if a divisor has one element. That can land just beside a
/// whole number, and a divisor with one element for each item would make a result depend on its
/// batch. The division in a layer norm has many, and rten must be able to recognise it.
fn needs_true_division(node: &NodeProto, values: &Values) -> Result<bool> {
    let ([_, divisor], [quotient]) = (node.inputs()?, node.outputs()?);
    let is_norm = values.comes_from(divisor, &["Sqrt", "Add", "ReduceMean"]);
    Ok(values.is_rounded(quotient) || values.varies(divisor) && !is_norm)
}

/// rten leaves an axis of size 1 on the product of a stack of matrices and a vector.
fn multiply_perhaps_by_vector(node: &NodeProto, nodes: &mut Nodes) -> Result<String> {
    let (product, first, one) = (nodes.add_node(node.clone()), nodes.ints(&[0]), nodes.ints(&[1]));
    let [left_axes, right_axes] = node.inputs()?.map(|name| {
        let shape = nodes.add("Shape", &[name]);
        nodes.add("Shape", &[&shape])
    });
    let is_vector = nodes.add("Equal", &[&right_axes, &one]);
    let (fewer, all) = (nodes.add("Sub", &[&left_axes, &one]), nodes.ints(&[i32::MAX]));
    let end = nodes.add("Where", &[&is_vector, &fewer, &all]);
    let shape = nodes.add("Shape", &[&product]);
    let shape = nodes.add("Slice", &[&shape, &first, &end]);
    Ok(nodes.add_with("Reshape", &[&product, &shape], &[("allowzero", 1)]))
}

/// rten's integers wrap at 32 bits. This repeats a node with floats, and makes a result that is too
/// large an index out of range.
fn check_range(node: &NodeProto, nodes: &mut Nodes) -> Result<String> {
    let result = nodes.add_node(node.clone());
    let mut twin = node.clone();
    // Further inputs of these are axes.
    let has_axes = node.operator() == "CumSum" || node.operator().starts_with("Reduce");
    for name in twin.input.iter_mut().take(if has_axes { 1 } else { usize::MAX }) {
        *name = nodes.cast(name, DataType::FLOAT);
    }
    let estimate = if node.operator() == "Cast" {
        twin.inputs::<1>()?[0].into()
    } else {
        nodes.add_node(twin)
    };
    let (size, limit) = (nodes.add("Abs", &[&estimate]), nodes.float(INTEGER_LIMIT));
    let (is_large, only_zero) = (nodes.add("Greater", &[&size, &limit]), nodes.ints(&[0]));
    let zeros = nodes.add("Gather", &[&only_zero, &is_large]);
    nodes.last().name = Some(format!("{}{OVERFLOW_CHECK} {zeros}", nodes.origin));
    Ok(nodes.add("Add", &[&result, &zeros]))
}
