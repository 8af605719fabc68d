// SPDX-License-Identifier: Apache-2.0
//! Expresses the operators of `ai.onnx.ml` that scikit-learn's usual models become in standard
//! ones. Where the specification is vague, this follows onnxruntime.

use anyhow::{Context, Result, bail, ensure};
use rten_onnx::onnx::{DataType, GraphProto, NodeProto, TypeProto, TypeProtoTensor};

use super::nodes::{Node, Nodes};
use super::trees::Forest;

/// `ZipMap` only attaches the labels to the columns of a matrix, so it is left out.
pub fn declare_maps_as_matrices(graph: &mut GraphProto) {
    let maps = graph.node.iter().filter(|node| node.operator() == "ZipMap");
    for name in maps.flat_map(|node| &node.output) {
        for output in graph.output.iter_mut().filter(|output| output.name.as_ref() == Some(name)) {
            let tensor = TypeProtoTensor { elem_type: Some(DataType::FLOAT), shape: None };
            output.r#type = Some(TypeProto { tensor_type: Some(tensor), sequence: None });
        }
    }
}

pub fn replace(node: &NodeProto, nodes: &mut Nodes) -> Result<()> {
    let [x] = node.inputs()?;
    let result = match node.operator() {
        "ZipMap" => x.into(),
        "ArrayFeatureExtractor" => {
            let ([_, indices], flat) = (node.inputs()?, nodes.ints(&[-1]));
            let indices = nodes.add("Reshape", &[indices, &flat]);
            let columns = nodes.add_with("Gather", &[x, &indices], &[("axis", -1)]);
            as_rows(&columns, nodes)
        }
        "Scaler" => {
            let x = nodes.cast(x, DataType::FLOAT);
            let [offset, scale] = ["offset", "scale"].map(|name| node.floats(name));
            ensure!(!offset.is_empty() && offset.len() == scale.len(), "its sizes do not agree");
            let [offset, scale] = [offset, scale].map(|row| nodes.floats(&[row.len()], row));
            let centred = nodes.add("Sub", &[&x, &offset]);
            nodes.add("Mul", &[&centred, &scale])
        }
        "Normalizer" => normalise(node, x, nodes)?,
        "LinearRegressor" => {
            node.allow_only(&["coefficients", "intercepts", "post_transform", "targets"])?;
            let scores = linear(node, x, node.int("targets").unwrap_or(1).try_into()?, nodes)?;
            transform(node, &scores, &[], nodes)?
        }
        "LinearClassifier" => {
            let own = ["classlabels_*", "coefficients", "intercepts", "multi_class"];
            node.allow_only(&[&own[..], &["post_transform"]].concat())?;
            let labels = labels_of(node, "classlabels_ints")?;
            let scores = linear(node, x, labels.len(), nodes)?;
            return classify(node, &scores, &labels, nodes);
        }
        "TreeEnsembleRegressor" => {
            let own = ["aggregate_function", "n_targets", "target_*"];
            node.allow_only(&[&own[..], &["base_values", "nodes_*", "post_transform"]].concat())?;
            let targets = node.int("n_targets").context("it lacks n_targets")?.try_into()?;
            let scores = Forest::read(node, "target", targets)?.scores(&features(x, nodes), nodes);
            transform(node, &scores, &[], nodes)?
        }
        "TreeEnsembleClassifier" => {
            let own = ["classlabels_*", "class_*"];
            node.allow_only(&[&own[..], &["base_values", "nodes_*", "post_transform"]].concat())?;
            let labels = labels_of(node, "classlabels_int64s")?;
            let scores = class_scores(node, x, labels.len(), nodes)?;
            return classify(node, &scores, &labels, nodes);
        }
        _ => bail!(
            "the engine lacks this operator. Of scikit-learn it runs linear models, trees, forests, \
             boosting, naive Bayes, perceptrons, scalers, PCA and k-means, on numbers"
        ),
    };
    nodes.finish(&result, node.outputs::<1>()?[0]);
    Ok(())
}

/// Makes a vector a matrix with one row.
fn as_rows(x: &str, nodes: &mut Nodes) -> String {
    let ones = nodes.ints(&[1, 1]);
    nodes.add("Expand", &[x, &ones])
}

fn features(x: &str, nodes: &mut Nodes) -> String {
    let floats = nodes.cast(x, DataType::FLOAT);
    as_rows(&floats, nodes)
}

fn normalise(node: &NodeProto, x: &str, nodes: &mut Nodes) -> Result<String> {
    let reduction = match node.text("norm").unwrap_or("MAX") {
        "MAX" => "ReduceMax",
        "L1" => "ReduceL1",
        "L2" => "ReduceL2",
        other => bail!("the engine lacks norm={other}"),
    };
    let (x, last) = (nodes.cast(x, DataType::FLOAT), nodes.ints(&[-1]));
    let norm = nodes.add(reduction, &[&x, &last]);
    let divisor = nodes.one_if_zero(&norm);
    Ok(nodes.divide(&x, &divisor))
}

fn linear(node: &NodeProto, x: &str, targets: usize, nodes: &mut Nodes) -> Result<String> {
    let (factors, intercepts) = (node.floats("coefficients"), node.floats("intercepts"));
    ensure!(
        !factors.is_empty()
            && factors.len().is_multiple_of(targets)
            && [0, targets].contains(&intercepts.len()),
        "it does not have coefficients and an intercept for each of its {targets} results"
    );
    let (x, factors) =
        (features(x, nodes), nodes.floats(&[targets, factors.len() / targets], factors));
    let intercepts =
        if intercepts.is_empty() { nodes.float(0.0) } else { nodes.floats(&[targets], intercepts) };
    Ok(nodes.add_with("Gemm", &[&x, &factors, &intercepts], &[("transB", 1)]))
}

fn labels_of(node: &NodeProto, name: &str) -> Result<Vec<i32>> {
    ensure!(!node.ints(name).is_empty(), "its classes are not integers; use LabelEncoder for them");
    let labels = node.ints(name).iter().map(|&label| label.try_into());
    labels.collect::<Result<_, _>>().context("a label exceeds the engine's 32-bit integers")
}

/// Trees for two classes usually hold only the score of the second, under the index of the first.
fn class_scores(node: &NodeProto, x: &str, classes: usize, nodes: &mut Nodes) -> Result<String> {
    let (x, ids) = (features(x, nodes), node.ints("class_ids"));
    if classes != 2 || ids.contains(&0) && ids.contains(&1) {
        return Ok(Forest::read(node, "class", classes)?.scores(&x, nodes));
    }
    let second = Forest::read(node, "class", 1)?.scores(&x, nodes);
    let is_probability = node.text("post_transform").unwrap_or("NONE") == "NONE"
        && node.floats("class_weights").iter().all(|&weight| weight >= 0.0);
    let total = nodes.float(if is_probability { 1.0 } else { 0.0 });
    let first = nodes.add("Sub", &[&total, &second]);
    Ok(nodes.add_with("Concat", &[&first, &second], &[("axis", 1)]))
}

fn classify(node: &NodeProto, scores: &str, labels: &[i32], nodes: &mut Nodes) -> Result<()> {
    let [label_output, score_output] = node.outputs()?;
    let (best, labels) = (nodes.first_extreme("ArgMax", scores, 1, 0), nodes.ints(labels));
    let label = nodes.add("Gather", &[&labels, &best]);
    nodes.finish(&label, label_output);
    let scores =
        transform(node, scores, &[("LOGISTIC", "Sigmoid"), ("SOFTMAX", "Softmax")], nodes)?;
    nodes.finish(&scores, score_output);
    Ok(())
}

/// Applies `post_transform`. `known` pairs its values with operators.
fn transform(
    node: &NodeProto,
    scores: &str,
    known: &[(&str, &str)],
    nodes: &mut Nodes,
) -> Result<String> {
    let wanted = node.text("post_transform").unwrap_or("NONE");
    match known.iter().find(|(name, _)| *name == wanted) {
        Some((_, operator)) => Ok(nodes.add(operator, &[scores])),
        None if wanted == "NONE" => Ok(scores.into()),
        None => bail!("the engine lacks post_transform={wanted}"),
    }
}
