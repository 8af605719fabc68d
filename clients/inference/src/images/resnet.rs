// SPDX-License-Identifier: Apache-2.0
//! The ResNets of timm and transformers, which differ only in the names of their weights.

use anyhow::{Result, ensure};
use candle_core::{D, Module, Tensor};
use candle_nn::VarBuilder;
use serde_json::json;

use super::convolution::{Convolution, Shape, Then, max_pool};
use super::preparation::Maps;
use crate::layers::Linear;
use crate::model::settings::Settings;

#[derive(Clone, Copy, PartialEq)]
pub enum Library {
    Timm,
    Transformers,
}

/// The form of a network, in the terms of transformers.
pub struct Layout {
    pub library: Library,
    pub embedding_size: usize,
    pub hidden_sizes: Vec<usize>,
    pub depths: Vec<usize>,
    pub has_bottlenecks: bool,
    pub downsample_in_first_stage: bool,
    pub downsample_in_bottleneck: bool,
}

impl Layout {
    /// Reads the config.json of a model from transformers.
    pub fn read(config: &Settings) -> Result<Self> {
        // These choose what a ResNet returns as a part of a larger network.
        config.harmless("", &["out_features", "out_indices", "stage_names"]);
        config.allow_only("/hidden_act", &[json!("relu")])?;
        config.allow_only("/layer_type", &[json!("basic"), json!("bottleneck")])?;
        let list = |pointer, usual: [usize; 4]| -> Result<Vec<usize>> {
            Ok(config.get::<Option<_>>(pointer)?.unwrap_or(usual.into()))
        };
        let is_set = |pointer| config.get::<Option<bool>>(pointer).map(|set| set == Some(true));
        let layout = Self {
            library: Library::Transformers,
            embedding_size: config.get::<Option<_>>("/embedding_size")?.unwrap_or(64),
            hidden_sizes: list("/hidden_sizes", [256, 512, 1024, 2048])?,
            depths: list("/depths", [3, 4, 6, 3])?,
            has_bottlenecks: config.peek("/layer_type") != "basic",
            downsample_in_first_stage: is_set("/downsample_in_first_stage")?,
            downsample_in_bottleneck: is_set("/downsample_in_bottleneck")?,
        };
        ensure!(
            layout.depths.len() == layout.hidden_sizes.len() && !layout.depths.contains(&0),
            "unsupported model: depths needs a positive number for each of hidden_sizes"
        );
        Ok(layout)
    }

    /// Returns the convolutions of a block, apart from its shortcut.
    fn path(&self, Shape { inputs, outputs, stride, .. }: Shape) -> Vec<Shape> {
        let shape = |inputs, outputs, side, stride| Shape { inputs, outputs, side, stride };
        if !self.has_bottlenecks {
            return vec![shape(inputs, outputs, 3, stride), shape(outputs, outputs, 3, 1)];
        }
        let narrow = outputs / 4;
        let (early, late) = if self.downsample_in_bottleneck { (stride, 1) } else { (1, stride) };
        vec![
            shape(inputs, narrow, 1, early),
            shape(narrow, narrow, 3, late),
            shape(narrow, outputs, 1, 1),
        ]
    }
}

/// The place of a convolution. A block is given by its stage and its number there.
#[derive(Clone, Copy)]
enum Part {
    Stem,
    Shortcut([usize; 2]),
    Step([usize; 2], usize),
}

impl Library {
    /// Returns the names of a convolution and of its normalisation.
    fn names(self, part: Part) -> [String; 2] {
        if self == Self::Transformers {
            let block =
                |[stage, block]: [usize; 2]| format!("encoder.stages.{stage}.layers.{block}");
            let place = match part {
                Part::Stem => "embedder.embedder".into(),
                Part::Shortcut(at) => format!("{}.shortcut", block(at)),
                Part::Step(at, step) => format!("{}.layer.{step}", block(at)),
            };
            return ["convolution", "normalization"].map(|name| format!("resnet.{place}.{name}"));
        }
        let block = |[stage, block]: [usize; 2]| format!("layer{}.{block}", stage + 1);
        match part {
            Part::Stem => ["conv1", "bn1"].map(String::from),
            Part::Shortcut(at) => [0, 1].map(|i| format!("{}.downsample.{i}", block(at))),
            Part::Step(at, step) => {
                ["conv", "bn"].map(|name| format!("{}.{name}{}", block(at), step + 1))
            }
        }
    }
}

struct Block {
    shortcut: Option<Convolution>,
    path: Vec<Convolution>,
}

pub struct ResNet {
    stem: Convolution,
    blocks: Vec<Block>,
    head: Linear,
}

impl ResNet {
    pub fn load(layout: &Layout, classes: usize, mut weights: VarBuilder) -> Result<Self> {
        // transformers can wrap a model from timm.
        if weights.contains_tensor("timm_model.conv1.weight") {
            weights = weights.pp("timm_model");
        }
        let load = |part, shape| {
            let [convolution, norm] = layout.library.names(part).map(|name| weights.pp(name));
            Convolution::load(shape, &convolution, &norm)
        };
        let mut inputs = layout.embedding_size;
        let stem = load(Part::Stem, Shape { inputs: 3, outputs: inputs, side: 7, stride: 2 })?;
        let mut blocks = Vec::new();
        for (stage, (&outputs, &depth)) in
            layout.hidden_sizes.iter().zip(&layout.depths).enumerate()
        {
            for block in 0..depth {
                let halves = block == 0 && (stage > 0 || layout.downsample_in_first_stage);
                let whole = Shape { inputs, outputs, side: 1, stride: if halves { 2 } else { 1 } };
                let at = [stage, block];
                let shortcut =
                    (halves || inputs != outputs).then(|| load(Part::Shortcut(at), whole));
                let steps = layout.path(whole).into_iter().enumerate();
                let path = steps.map(|(step, shape)| load(Part::Step(at, step), shape));
                blocks.push(Block {
                    shortcut: shortcut.transpose()?,
                    path: path.collect::<Result<_>>()?,
                });
                inputs = outputs;
            }
        }
        let head = if layout.library == Library::Timm { "fc" } else { "classifier.1" };
        Ok(Self { stem, blocks, head: Linear::load(inputs, classes, weights.pp(head))? })
    }

    pub fn logits(&self, images: &Maps) -> Result<Tensor> {
        let mut maps = max_pool(&self.stem.apply(images, Then::Relu));
        for block in &self.blocks {
            maps = block.apply(&maps);
        }
        Ok(self.head.forward(&maps.channels_first()?.mean(D::Minus1)?.mean(D::Minus1)?)?)
    }
}

impl Block {
    fn apply(&self, input: &Maps) -> Maps {
        let [first, middle @ .., last] = &self.path[..] else {
            unreachable!("a block has two or three convolutions");
        };
        let mut maps = first.apply(input, Then::Relu);
        for convolution in middle {
            maps = convolution.apply(&maps, Then::Relu);
        }
        let shortcut = self.shortcut.as_ref().map(|shortcut| shortcut.apply(input, Then::Nothing));
        last.apply(&maps, Then::AddAndRelu(shortcut.as_ref().unwrap_or(input)))
    }
}
