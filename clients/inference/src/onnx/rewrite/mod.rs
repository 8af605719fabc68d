// SPDX-License-Identifier: Apache-2.0
//! Replaces nodes by others that mean the same, where rten lacks an operator or departs from the
//! standard, and refuses what it would compute wrongly. rten still does all the arithmetic.

mod classical;
mod corrections;
mod nan;
mod nodes;
mod rounding;
mod trees;
mod values;

use std::mem::take;
use std::ops::RangeInclusive;

use anyhow::{Context, Result, bail, ensure};
use rten_onnx::onnx::{DataType, GraphProto, ModelProto, NodeProto};

pub use self::corrections::OVERFLOW_CHECK;
use self::nodes::{Node, Nodes};
use self::values::Values;
use crate::model::settings;

/// The versions of the standard operators. A later one could change what an operator means.
const OPSETS: RangeInclusive<i64> = 7..=29;

/// The facts that the rewriting has learnt about a graph.
#[derive(Clone, Default)]
pub struct Findings {
    /// Whether it quantises a tensor by the range of all its rows.
    pub scales_by_batch: bool,
    /// The first node that turns NaN into an ordinary number.
    pub hides_nan: Option<String>,
    /// The size of the values that rten computes from weights alone, and then keeps.
    pub derived_bytes: u64,
}

pub fn apply(model: &mut ModelProto) -> Result<Findings> {
    let standard = model.opset_import.iter().find(|set| is_standard(set.domain.as_deref()));
    // A graph of classical operators alone needs no version of the standard ones.
    let opset = standard.and_then(|set| set.version).unwrap_or(*OPSETS.end());
    ensure!(
        OPSETS.contains(&opset),
        "it has the opset {opset}; export it with one from {} to {}",
        OPSETS.start(),
        OPSETS.end()
    );
    let mut rewriter = Rewriter { opset, ..Rewriter::default() };
    model.graph.iter_mut().try_for_each(|graph| rewriter.graph(graph))?;
    let Rewriter { values, scales_by_batch, hides_nan, .. } = rewriter;
    if values.has_varying(DataType::DOUBLE) {
        settings::refuse_unless_ignored(
            "float64",
            "its graph has float64 values, which the engine would compute as float32; export it \
             with an example input of float32",
        );
    }
    Ok(Findings { scales_by_batch, hides_nan, derived_bytes: values.derived_bytes })
}

fn is_standard(domain: Option<&str>) -> bool {
    matches!(domain, None | Some("" | "ai.onnx"))
}

#[derive(Default)]
struct Rewriter {
    opset: i64,
    values: Values,
    nodes: Nodes,
    scales_by_batch: bool,
    hides_nan: Option<String>,
}

impl Rewriter {
    fn graph(&mut self, graph: &mut GraphProto) -> Result<()> {
        classical::declare_maps_as_matrices(graph);
        self.values.enter(graph);
        let outer = take(&mut self.nodes.list);
        for mut node in take(&mut graph.node) {
            let mut subgraphs = node.attribute.iter_mut().flat_map(|attribute| &mut attribute.g);
            subgraphs.try_for_each(|subgraph| self.graph(subgraph))?;
            let origin = format!("{} '{}'", node.operator(), label_of(&node));
            self.nodes.origin.clone_from(&origin);
            self.values.note(&node);
            self.node(node).with_context(|| format!("the node {origin}"))?;
        }
        graph.node = std::mem::replace(&mut self.nodes.list, outer);
        Ok(())
    }

    fn node(&mut self, node: NodeProto) -> Result<()> {
        let operator = node.operator();
        self.scales_by_batch |= operator.starts_with("DynamicQuantize");
        if nan::is_hidden_by(&node, &self.values) {
            self.hides_nan.get_or_insert_with(|| self.nodes.origin.clone());
        }
        if operator.starts_with("Random") || matches!(operator, "Multinomial" | "Bernoulli") {
            bail!("it draws random numbers; make them an input of the graph");
        }
        match node.domain.as_deref() {
            Some("ai.onnx.ml") => classical::replace(&node, &mut self.nodes)?,
            domain if is_standard(domain) => {
                corrections::correct(node, self.opset, &self.values, &mut self.nodes)?;
            }
            _ => self.nodes.keep(node),
        }
        Ok(())
    }
}

fn label_of(node: &NodeProto) -> &str {
    node.name.iter().chain(&node.output).find(|name| !name.is_empty()).map_or("", String::as_str)
}
