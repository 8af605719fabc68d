// SPDX-License-Identifier: Apache-2.0
//! `infer classify`: names the most probable classes of an image, with a ResNet from timm.

use std::num::NonZeroUsize;

use anyhow::{Context, Result, bail, ensure};
use candle_core::{DType, Device, Module, Tensor};
use candle_nn::ops::softmax_last_dim;
use candle_transformers::models::resnet;
use image::RgbImage;
use image::imageops::{self, FilterType};
use lexopt::{Arg, Parser};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::model::{self, Settings};
use crate::{picture, read_input, value_of, weights};

#[derive(Serialize)]
struct Class<'a> {
    index: usize,
    label: Option<&'a str>,
    probability: f32,
}

/// Prints the most probable classes of the image as a JSON array, in descending order.
pub fn run(mut arguments: Parser) -> Result<()> {
    let mut top = 5;
    while let Some(argument) = arguments.next()? {
        match argument {
            Arg::Long("top") => {
                top = value_of::<NonZeroUsize>("--top", &mut arguments, "1 or more")?.get();
            }
            _ => bail!(argument.unexpected()),
        }
    }
    let settings = Settings::required("config.json")?;
    let probabilities = classify(&settings, &read_input()?)?;
    let labels = read_labels(&settings, probabilities.len())?;
    let mut classes: Vec<_> = (probabilities.into_iter().enumerate())
        .map(|(index, probability)| Class {
            index,
            label: labels.get(index).map(String::as_str),
            probability,
        })
        .collect();
    classes.sort_by(|a, b| b.probability.total_cmp(&a.probability));
    classes.truncate(top);
    println!("{}", serde_json::to_string(&classes)?);
    Ok(())
}

/// Returns the probability of each class.
fn classify(settings: &Settings, file: &[u8]) -> Result<Vec<f32>> {
    let build = match settings.architecture() {
        "resnet18" => resnet::resnet18,
        "resnet34" => resnet::resnet34,
        "resnet50" => resnet::resnet50,
        _ => return Err(settings.unsupported("classify", "timm's resnet18, resnet34 or resnet50")),
    };
    settings.allow_only("/model_args", &[json!({})])?;
    settings.allow_only("/global_pool", &[json!("avg")])?;
    settings.allow_only("/pretrained_cfg/crop_mode", &[json!("center")])?;
    let preparation: Preparation = settings.get("/pretrained_cfg")?;
    let image = picture::decode(file).context("the input is not a readable JPEG or PNG image")?;
    let pixels = preparation.apply(&image)?;
    drop(image);
    let network =
        build(settings.get("/num_classes")?, weights::load()?).context(weights::MISMATCH)?;
    let probabilities: Vec<f32> =
        softmax_last_dim(&network.forward(&pixels)?)?.squeeze(0)?.to_vec1()?;
    ensure!(probabilities.iter().all(|value| value.is_finite()), weights::OVERFLOW);
    Ok(probabilities)
}

/// Returns the names of the classes, or none if the model does not name them.
fn read_labels(settings: &Settings, classes: usize) -> Result<Vec<String>> {
    let labels: Vec<_> = match model::optional_text("labels.txt")? {
        Some(text) => text.lines().map(String::from).collect(),
        None => settings.get::<Option<_>>("/label_names")?.unwrap_or_default(),
    };
    let count = labels.len();
    ensure!(count == 0 || count == classes, "there are {count} labels for {classes} classes");
    Ok(labels)
}

/// The way that timm prepares an image for this model.
#[derive(Deserialize)]
struct Preparation {
    input_size: [u32; 3],
    interpolation: Interpolation,
    crop_pct: f64,
    mean: [f32; 3],
    std: [f32; 3],
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Interpolation {
    Bilinear,
    Bicubic,
}

impl Preparation {
    /// Scales the image's shorter side, crops a square from its centre and normalises the colours.
    fn apply(&self, image: &RgbImage) -> Result<Tensor> {
        let [channels, side, other_side] = self.input_size;
        ensure!(
            channels == 3 && side == other_side && self.crop_pct > 0.0 && self.crop_pct <= 1.0,
            "unsupported model: its input is not a square crop of a colour image"
        );
        let scaled_side = (f64::from(side) / self.crop_pct).floor();
        let shorter = f64::from(image.width().min(image.height()));
        let scale = |length| (scaled_side * f64::from(length) / shorter) as u32;
        let filter = match self.interpolation {
            Interpolation::Bilinear => FilterType::Triangle,
            Interpolation::Bicubic => FilterType::CatmullRom,
        };
        let scaled = imageops::resize(image, scale(image.width()), scale(image.height()), filter);
        let margin = |length| (f64::from(length - side) / 2.0).round_ties_even() as u32;
        let (left, top) = (margin(scaled.width()), margin(scaled.height()));
        let square = imageops::crop_imm(&scaled, left, top, side, side).to_image();

        let shape = (1, side as usize, side as usize, 3);
        let pixels = Tensor::from_vec(square.into_raw(), shape, &Device::Cpu)?;
        let pixels = (pixels.to_dtype(DType::F32)? / 255.0)?
            .broadcast_sub(&Tensor::new(&self.mean, &Device::Cpu)?)?
            .broadcast_div(&Tensor::new(&self.std, &Device::Cpu)?)?;
        Ok(pixels.permute((0, 3, 1, 2))?.contiguous()?)
    }
}
