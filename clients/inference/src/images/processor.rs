// SPDX-License-Identifier: Apache-2.0
//! Reads the settings of an image processor from transformers.

use anyhow::{Result, bail, ensure};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::preparation::{Crop, Preparation, Scaling, Size};
use super::resample::{Filter, Rounding};
use crate::model::settings::Settings;

const FILE: &str = "preprocessor_config.json";

/// All images are converted to RGB. The other members concern segmentation or calls in Python.
const HARMLESS: &[&str] = &[
    "_*",
    "*reduce_labels",
    "device",
    "disable_grouping",
    "do_convert_rgb",
    "feature_extractor_type",
    "image_processor_type",
    "pad_size",
    "processor_class",
    "return_tensors",
];

/// Returns the settings in which a kind of processor differs from that of ViT by default.
fn defaults_of(kind: &str) -> Option<Value> {
    Some(match kind {
        "ViT" => json!({}),
        "Beit" => json!({"resample": 3}),
        "Siglip" => json!({"resample": 3, "default_to_square": false, "size": [224, 224]}),
        "Bit" | "CLIP" => json!({
            "resample": 3, "default_to_square": false, "do_center_crop": true,
            "image_mean": [0.48145466, 0.4578275, 0.40821073],
            "image_std": [0.26862954, 0.26130258, 0.27577711],
        }),
        "ConvNext" => json!({"resample": 3, "default_to_square": false, "size": 384}),
        "DeiT" => json!({"resample": 3, "size": 256, "do_center_crop": true}),
        "MobileNetV1" | "MobileNetV2" => {
            json!({"default_to_square": false, "size": 256, "do_center_crop": true})
        }
        "MobileViT" => json!({
            "resample": 3, "default_to_square": false, "do_center_crop": true, "crop_size": 256,
        }),
        _ => return None,
    })
}

fn defaults_of_vit() -> Value {
    json!({
        "do_resize": true, "size": 224, "default_to_square": true, "resample": 2, "crop_pct": 0.875,
        "do_center_crop": false, "crop_size": 224, "do_rescale": true, "rescale_factor": 1.0 / 255.0,
        "do_normalize": true, "image_mean": 0.5, "image_std": 0.5, "do_flip_channel_order": true,
    })
}

/// Returns the kind of processor that an architecture has if the files name none.
fn kind_for(architecture: &str) -> &str {
    match architecture {
        "vit" | "vit_msn" | "swin" | "swinv2" => "ViT",
        "resnet" | "regnet" | "convnext" | "convnextv2" | "cvt" => "ConvNext",
        "beit" | "data2vec-vision" => "Beit",
        "bit" | "dinov2" | "focalnet" => "Bit",
        "deit" => "DeiT",
        other => other,
    }
}

/// One number for each colour, or one for all.
#[derive(Deserialize)]
#[serde(untagged, expecting = "expected one number or three")]
enum Colours {
    Each([f32; 3]),
    All(f32),
    AllInList([f32; 1]),
}

#[derive(Deserialize)]
struct Sides {
    width: Option<u32>,
    height: Option<u32>,
    shortest_edge: Option<u32>,
}

struct Processor {
    file: Settings,
    /// The JSON pointer of the settings in the file.
    place: &'static str,
    kind: String,
    defaults: [Value; 2],
}

pub fn read(config: &Settings) -> Result<Preparation> {
    let processor = Processor::open(config)?;
    // MobileViT's processor swaps red and blue where the others normalise.
    let is_mobile_vit = processor.kind == "MobileViT";
    let ignored = if is_mobile_vit { "do_normalize" } else { "do_flip_channel_order" };
    processor.file.harmless(processor.place, &[ignored]);
    let normalises = !is_mobile_vit && processor.get("do_normalize")?;
    let (mean, deviation) = (processor.colours("image_mean")?, processor.colours("image_std")?);
    let factor = processor.get("rescale_factor")?;
    let (scaling, crop) = processor.geometry()?;
    Ok(Preparation {
        scaling,
        filter: match processor.get("resample")? {
            0 => Filter::Nearest,
            1 => Filter::Lanczos,
            2 => Filter::Bilinear,
            3 => Filter::Bicubic,
            other => bail!("unsupported operator: the image processor sets resample to {other}"),
        },
        rounding: Rounding::AfterEachPass,
        crop: crop.map(|size| Crop { size, rounds_to_even: false }),
        factor: if processor.get("do_rescale")? { factor } else { 1.0 },
        mean: if normalises { mean } else { [0.0; 3] },
        deviation: if normalises { deviation } else { [1.0; 3] },
        blue_first: is_mobile_vit && processor.get("do_flip_channel_order")?,
    })
}

impl Processor {
    fn open(config: &Settings) -> Result<Self> {
        let combined = Settings::optional("processor_config.json")?;
        combined.harmless("", &["processor_class"]);
        let (file, place) = if combined.peek("/image_processor").is_null() {
            (Settings::required(FILE)?, "")
        } else {
            (combined, "/image_processor")
        };
        let in_config = config.get::<Option<String>>("/image_processor_type")?;
        let named = |member| file.peek(&format!("{place}/{member}")).as_str();
        let name = (named("image_processor_type").or(named("feature_extractor_type")))
            .or(in_config.as_deref())
            .unwrap_or(kind_for(config.architecture()));
        let endings = ["Fast", "Pil", "ImageProcessor", "FeatureExtractor"];
        let kind = endings.iter().fold(name, |name, ending| name.trim_end_matches(ending));
        let Some(defaults) = defaults_of(kind) else {
            bail!(
                "unsupported model: its image processor is {name}, not that of ViT, BEiT, BiT, \
                 CLIP, ConvNeXt, DeiT, MobileNet, MobileViT or SigLIP"
            );
        };
        let kind = kind.into();
        file.harmless(place, HARMLESS);
        file.allow_only(&format!("{place}/data_format"), &[json!("channels_first")])?;
        file.allow_only(&format!("{place}/do_pad"), &[json!(false)])?;
        file.allow_only(&format!("{place}/use_square_size"), &[json!(false)])?;
        Ok(Self { file, place, kind, defaults: [defaults, defaults_of_vit()] })
    }

    fn get<T: DeserializeOwned>(&self, member: &str) -> Result<T> {
        match self.file.get(&format!("{}/{member}", self.place))? {
            Some(value) => Ok(value),
            None => Ok(T::deserialize(self.default(member))?),
        }
    }

    fn default(&self, member: &str) -> &Value {
        self.defaults[0].get(member).unwrap_or(&self.defaults[1][member])
    }

    fn colours(&self, member: &str) -> Result<[f32; 3]> {
        Ok(match self.get(member)? {
            Colours::Each(values) => values,
            Colours::All(value) | Colours::AllInList([value]) => [value; 3],
        })
    }

    /// Reads a size in any of its forms. `is_square` says what a single number means.
    fn size(&self, member: &str, is_square: bool) -> Result<Scaling> {
        let given = self.file.peek(&format!("{}/{member}", self.place));
        Ok(match if given.is_null() { self.default(member) } else { given } {
            Value::Array(_) => {
                self.get(member).map(|[height, width]: Size| Scaling::To([width, height]))?
            }
            Value::Object(_) => match self.get(member)? {
                Sides { width: Some(width), height: Some(height), shortest_edge: None } => {
                    Scaling::To([width, height])
                }
                Sides { width: None, height: None, shortest_edge: Some(side) } => {
                    Scaling::ShorterSide(side)
                }
                _ => bail!("unsupported operator: the image processor sets {member} to {given}"),
            },
            _ if is_square => Scaling::To([self.get(member)?; 2]),
            _ => Scaling::ShorterSide(self.get(member)?),
        })
    }

    /// Returns how an image is scaled, and the size to which it is then cropped.
    fn geometry(&self) -> Result<(Scaling, Option<Size>)> {
        let scaling = self.size("size", self.get("default_to_square")?)?;
        let share: f64 = self.get("crop_pct")?;
        let crop = match (self.size("crop_size", true)?, self.get("do_center_crop")?) {
            (_, false) => None,
            (Scaling::To(size), true) => Some(size),
            _ => bail!("unsupported model: crop_size needs a height and a width"),
        };
        if !self.get("do_resize")? {
            return Ok((Scaling::None, crop));
        }
        if self.kind != "ConvNext" {
            return Ok((scaling, crop));
        }
        let Scaling::ShorterSide(side) = scaling else {
            bail!("unsupported model: the size of ConvNeXt's image processor needs shortest_edge");
        };
        ensure!(
            crop.is_none_or(|size| size == [side; 2]),
            "unsupported operator: the image processor sets both crop_pct and do_center_crop"
        );
        Ok(match side {
            384.. => (Scaling::To([side; 2]), None),
            _ => (Scaling::ShorterSide((f64::from(side) / share) as u32), Some([side; 2])),
        })
    }
}
