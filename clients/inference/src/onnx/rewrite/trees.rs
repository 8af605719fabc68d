// SPDX-License-Identifier: Apache-2.0
//! Expresses decision trees as look-ups in tables. Every row of the input has a position in each
//! tree, and all positions take a step at once, as often as the deepest tree needs.

use std::collections::HashMap;

use anyhow::{Context, Result, bail, ensure};
use rten_onnx::onnx::NodeProto;

use super::nodes::{Node, Nodes};

/// The number of trees that are walked together. More would need more memory for a long input.
const GROUP: usize = 16;

/// The most scores that all nodes together may have.
const MAX_SCORES: usize = 1 << 26;

/// Tables with an entry for each node of each tree. A leaf leads to itself.
pub struct Forest<'a> {
    comparison: &'static str,
    features: Vec<i32>,
    thresholds: &'a [f32],
    if_true: Vec<i32>,
    if_false: Vec<i32>,
    /// Whether NaN counts as true. This is empty if it never does.
    missing_is_true: Vec<i32>,
    /// A row of `targets` numbers for each node.
    scores: Vec<f32>,
    targets: usize,
    base: &'a [f32],
    /// The root and the depth of each tree.
    trees: Vec<(i32, usize)>,
    averages: bool,
}

impl<'a> Forest<'a> {
    /// `prefix` starts the names of the attributes that hold the scores of the leaves.
    pub fn read(node: &'a NodeProto, prefix: &str, targets: usize) -> Result<Self> {
        let [trees, ids, features, yes, no] =
            ["treeids", "nodeids", "featureids", "truenodeids", "falsenodeids"]
                .map(|name| node.ints(&format!("nodes_{name}")));
        let modes = node.attribute("nodes_modes").map_or(&[][..], |modes| &modes.strings);
        let (thresholds, base) = (node.floats("nodes_values"), node.floats("base_values"));
        let missing = node.ints("nodes_missing_value_tracks_true");
        let count = trees.len();
        let lengths =
            [ids.len(), features.len(), yes.len(), no.len(), modes.len(), thresholds.len()];
        ensure!(
            count > 0 && lengths == [count; 6] && [0, count].contains(&missing.len()),
            "its lists of nodes differ in length"
        );
        ensure!((1..=MAX_SCORES / count).contains(&targets), "it has too many nodes or results");
        ensure!([0, targets].contains(&base.len()), "its base_values do not fit its results");

        let places: HashMap<_, _> = trees.iter().zip(ids).zip(0..).collect();
        ensure!(places.len() == count, "two nodes of a tree have the same id");
        let place_of = |tree, id| places.get(&(tree, id)).copied().context("a tree lacks a node");
        let mut forest = Self {
            comparison: comparison_of(modes)?,
            features: vec![0; count],
            thresholds,
            if_true: (0..count as i32).collect(),
            if_false: (0..count as i32).collect(),
            missing_is_true: missing.iter().map(|&flag| (flag != 0).into()).collect(),
            scores: vec![0.0; count * targets],
            targets,
            base,
            trees: Vec::new(),
            averages: match node.text("aggregate_function").unwrap_or("SUM") {
                "SUM" => false,
                "AVERAGE" => true,
                other => bail!("the engine lacks aggregate_function={other}"),
            },
        };
        if !forest.missing_is_true.contains(&1) {
            forest.missing_is_true.clear();
        }
        for at in (0..count).filter(|&at| modes[at] != "LEAF") {
            ensure!((0..=i32::MAX.into()).contains(&features[at]), "a feature is out of range");
            forest.features[at] = features[at] as i32;
            forest.if_true[at] = place_of(&trees[at], &yes[at])?;
            forest.if_false[at] = place_of(&trees[at], &no[at])?;
        }
        let mut is_reached = vec![false; count];
        for root in (0..count).filter(|&at| at == 0 || trees[at] != trees[at - 1]) {
            let depth = forest.depth_below(root, modes, &mut is_reached)?;
            forest.trees.push((root as i32, depth));
        }

        let [trees, ids, columns] =
            ["treeids", "nodeids", "ids"].map(|name| node.ints(&format!("{prefix}_{name}")));
        let weights = node.floats(&format!("{prefix}_weights"));
        let lengths = [trees.len(), ids.len(), columns.len()];
        ensure!(lengths == [weights.len(); 3], "its lists of scores differ in length");
        for (((tree, id), &column), weight) in trees.iter().zip(ids).zip(columns).zip(weights) {
            ensure!((0..targets as i64).contains(&column), "a score has the index {column}");
            forest.scores[place_of(tree, id)? as usize * targets + column as usize] += weight;
        }
        Ok(forest)
    }

    fn depth_below(&self, root: usize, modes: &[String], is_reached: &mut [bool]) -> Result<usize> {
        let (mut waiting, mut deepest) = (vec![(root, 0)], 0);
        while let Some((at, depth)) = waiting.pop() {
            ensure!(!std::mem::replace(&mut is_reached[at], true), "its nodes do not form trees");
            deepest = deepest.max(depth);
            if modes[at] != "LEAF" {
                waiting.extend(
                    [self.if_true[at], self.if_false[at]].map(|to| (to as usize, depth + 1)),
                );
            }
        }
        Ok(deepest)
    }

    /// Returns a row of scores for each row of `x`.
    pub fn scores(&self, x: &str, nodes: &mut Nodes) -> String {
        let count = self.features.len();
        let [features, if_true, if_false, missing_is_true] =
            [&self.features, &self.if_true, &self.if_false, &self.missing_is_true]
                .map(|table| nodes.ints(table));
        let thresholds = nodes.floats(&[count], self.thresholds);
        let scores = nodes.floats(&[count, self.targets], &self.scores);
        let (rows, one) = (nodes.add_with("Shape", &[x], &[("end", 1)]), nodes.ints(&[1]));
        let column = nodes.add_with("Concat", &[&rows, &one], &[("axis", 0)]);

        let (mut total, mut lost) = (nodes.float(0.0), nodes.float(0.0));
        for group in self.trees.chunks(GROUP) {
            let (roots, depths): (Vec<_>, Vec<_>) = group.iter().copied().unzip();
            let roots = nodes.ints(&roots);
            let mut at = nodes.add("Expand", &[&roots, &column]);
            for _ in 0..depths.into_iter().max().unwrap_or(0) {
                let [feature, threshold, yes, no] = [&features, &thresholds, &if_true, &if_false]
                    .map(|table| nodes.add("Gather", &[table, &at]));
                let value = nodes.add_with("GatherElements", &[x, &feature], &[("axis", 1)]);
                let mut holds = nodes.add(self.comparison, &[&value, &threshold]);
                if !self.missing_is_true.is_empty() {
                    let is_missing = nodes.add("IsNaN", &[&value]);
                    let answer = nodes.add("Gather", &[&missing_is_true, &at]);
                    holds = nodes.add("Where", &[&is_missing, &answer, &holds]);
                }
                at = nodes.add("Where", &[&holds, &yes, &no]);
            }
            // Keeping what each addition rounds away lets a tie of the votes remain a tie.
            for index in 0..group.len() {
                let index = nodes.int(index as i32);
                let leaf = nodes.add_with("Gather", &[&at, &index], &[("axis", 1)]);
                let score = nodes.add("Gather", &[&scores, &leaf]);
                let sum = nodes.add("Add", &[&total, &score]);
                let added = nodes.add("Sub", &[&sum, &total]);
                let rest = nodes.add("Sub", &[&score, &added]);
                (total, lost) = (sum, nodes.add("Add", &[&lost, &rest]));
            }
        }
        total = nodes.add("Add", &[&total, &lost]);
        if self.averages {
            let count = nodes.float(self.trees.len() as f32);
            total = nodes.divide(&total, &count);
        }
        if self.base.is_empty() {
            return total;
        }
        let base = nodes.floats(&[self.targets], self.base);
        nodes.add("Add", &[&total, &base])
    }
}

fn comparison_of(modes: &[String]) -> Result<&'static str> {
    let mut branches = modes.iter().map(String::as_str).filter(|mode| *mode != "LEAF");
    let first = branches.next().unwrap_or("BRANCH_LEQ");
    if let Some(other) = branches.find(|mode| *mode != first) {
        bail!("the engine cannot mix {first} and {other}");
    }
    Ok(match first {
        "BRANCH_LEQ" => "LessOrEqual",
        "BRANCH_LT" => "Less",
        "BRANCH_GTE" => "GreaterOrEqual",
        "BRANCH_GT" => "Greater",
        "BRANCH_EQ" => "Equal",
        other => bail!("the engine lacks {other}"),
    })
}
