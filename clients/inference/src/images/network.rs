// SPDX-License-Identifier: Apache-2.0
//! Chooses the network that turns prepared images into logits.

use anyhow::{Context, Result, bail};
use candle_core::Tensor;

use super::preparation::{Maps, Size};
use super::resnet::{Layout, ResNet};
use super::timm;
use super::vit::{self, Vit};
use crate::model::settings::Settings;
use crate::model::weights::{MISMATCH, Weights};
use crate::model::{Engine, Footprint};
use crate::onnx::Graph;

/// The pixels of the images that are computed together. The last layers have few rows for each
/// image, and would otherwise spend their time on reading the weights.
const GROUP_PIXELS: u32 = 4 * 224 * 224;

/// Returns a row of logits for each image.
pub type Loaded = Box<dyn Fn(Maps) -> Result<Tensor>>;

pub enum Network {
    ResNet(Weights, Layout),
    Vit(Weights, vit::Config),
    Onnx(Graph),
}

impl Network {
    pub fn choose(config: &Settings) -> Result<Self> {
        let timm_blocks = timm::architecture(config).and_then(timm::resnet_blocks);
        let is_known = timm_blocks.is_some() || matches!(config.architecture(), "resnet" | "vit");
        let engine = Engine::choose(config, is_known, "image-classification")?;
        config.allow_only("/num_channels", &[3.into()])?;
        Ok(match (engine, timm_blocks) {
            (Engine::Onnx(graph), _) => {
                // The graph holds all that config.json says about the network.
                let members = config.peek("").as_object().into_iter().flat_map(|all| all.keys());
                for name in members.filter(|name| *name != "pretrained_cfg") {
                    config.harmless("", &[name]);
                }
                graph.names().map(ends_of).transpose()?;
                Self::Onnx(graph)
            }
            (Engine::Candle(weights), Some(blocks)) => {
                Self::ResNet(weights, timm::resnet(config, blocks)?)
            }
            (Engine::Candle(weights), None) if config.architecture() == "vit" => {
                Self::Vit(weights, vit::Config::read(config)?)
            }
            (Engine::Candle(weights), None) => Self::ResNet(weights, Layout::read(config)?),
        })
    }

    pub fn footprint(&self) -> Footprint {
        match self {
            Self::ResNet(weights, _) | Self::Vit(weights, _) => weights.footprint(),
            Self::Onnx(graph) => graph.footprint(),
        }
    }

    /// Returns how many images to compute together if all have this size, or fails if the network
    /// cannot take it.
    pub fn group_for(&self, [width, height]: Size) -> Result<usize> {
        match self {
            Self::ResNet(..) => {}
            Self::Vit(_, config) => config.check_size(width as usize, height as usize)?,
            // A graph may scale its numbers by the largest in the whole group.
            Self::Onnx(_) => return Ok(1),
        }
        Ok((GROUP_PIXELS / (width * height)).clamp(1, 16) as usize)
    }

    pub fn load(self, classes: usize) -> Result<Loaded> {
        Ok(match self {
            Self::ResNet(weights, layout) => {
                let network = ResNet::load(&layout, classes, weights.load()?).context(MISMATCH)?;
                Box::new(move |images| network.logits(&images))
            }
            Self::Vit(weights, config) => {
                let network = Vit::load(config, classes, weights.load()?).context(MISMATCH)?;
                Box::new(move |images| network.logits(images))
            }
            Self::Onnx(graph) => {
                let session = graph.load()?;
                let [input, output] = ends_of(graph.names().context("the graph has no names")?)?;
                Box::new(move |images| {
                    let logits = session.run(&[(&input, &images.channels_first()?)], &output)?;
                    Ok(logits.reshape((1, ()))?)
                })
            }
        })
    }
}

/// Returns the names of a graph's input and of its logits.
fn ends_of((inputs, outputs): (&[String], &[String])) -> Result<[String; 2]> {
    match inputs {
        [input] if outputs.iter().any(|name| name == "logits") => {
            Ok([input.clone(), "logits".into()])
        }
        _ => bail!(
            "unsupported model: its graph takes {} and gives {}, but classify needs one that takes \
             only an image and gives logits",
            inputs.join(", "),
            outputs.join(", ")
        ),
    }
}
