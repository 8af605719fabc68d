// SPDX-License-Identifier: Apache-2.0
//! Reads the config.json of a model from timm.

use anyhow::Result;
use serde::Deserialize;
use serde_json::json;

use super::preparation::{Crop, Preparation, Scaling};
use super::resample::{Filter, Rounding};
use super::resnet::{Layout, Library};
use crate::classes::{Classes, Problem, labels_at};
use crate::model::files;
use crate::model::settings::Settings;

/// These describe the model, or apply only to training or to a second, larger size of image.
const HARMLESS: &[&str] = &[
    "architecture",
    "classifier",
    "custom_load",
    "description",
    "file",
    "first_conv",
    "fixed_input_size",
    "hf_hub_*",
    "id2label",
    "label_descriptions",
    "label_names",
    "labels",
    "license",
    "min_input_size",
    "notes",
    "num_classes",
    "num_features",
    "origin_url",
    "paper_*",
    "pool_size",
    "source",
    "tag",
    "test_*",
    "url",
];

/// Returns the architecture of a model from timm, and `None` for any other.
pub fn architecture(config: &Settings) -> Option<&str> {
    let describes_input = !config.peek(&format!("{}/input_size", place(config))).is_null();
    let is_timm = describes_input || config.peek("/model_type").is_null();
    config.peek("/architecture").as_str().filter(|_| is_timm)
}

/// Returns the JSON pointer of the settings for the input. Early files have no nested objects.
fn place(config: &Settings) -> &'static str {
    if config.peek("/pretrained_cfg").is_null() { "" } else { "/pretrained_cfg" }
}

pub fn classes(config: &Settings) -> Result<Classes> {
    let place = place(config);
    config.allow_only(&format!("{place}/label_offset"), &[json!(0)])?;
    let counts = ["/model_args/num_classes", "/num_classes", "/pretrained_cfg/num_classes"];
    let given = |pointer: &&str| !config.peek(pointer).is_null();
    let count = counts.into_iter().find(given).map_or(Ok(1000), |at| config.get(at))?;
    let names = ["/label_names", "/pretrained_cfg/label_names", "/labels", "/id2label"];
    let labels = match names.into_iter().find(given).filter(|_| !files::has("labels.txt")) {
        None => Vec::new(),
        Some(at @ "/label_names") => labels_at(config, at)?,
        // These can be left over from the model that this one was trained from.
        Some(at) => labels_at(config, at).ok().filter(|all| all.len() == count).unwrap_or_default(),
    };
    let problem = config.get::<Option<_>>("/problem_type")?.unwrap_or(Problem::OneLabel);
    Classes::new(count, labels, problem)
}

#[derive(Deserialize)]
#[serde(default)]
struct Input {
    input_size: [u32; 3],
    interpolation: Filter,
    crop_pct: f64,
    crop_mode: Option<String>,
    mean: [f32; 3],
    std: [f32; 3],
}

impl Default for Input {
    fn default() -> Self {
        Self {
            input_size: [3, 224, 224],
            interpolation: Filter::Bicubic,
            crop_pct: 0.875,
            crop_mode: None,
            mean: [0.485, 0.456, 0.406],
            std: [0.229, 0.224, 0.225],
        }
    }
}

pub fn preparation(config: &Settings, rounding: Rounding) -> Result<Preparation> {
    let place = place(config);
    config.harmless("", HARMLESS);
    config.harmless(place, HARMLESS);
    config.allow_only("/model_args/in_chans", &[json!(3)])?;
    config.allow_only(&format!("{place}/input_size/0"), &[json!(3)])?;
    config.allow_only(&format!("{place}/crop_mode"), &[json!("center"), json!("squash")])?;
    let input: Input = config.get(place)?;
    let [_, height, width] = input.input_size;
    if config.peek(&format!("{place}/fixed_input_size")) == true {
        // timm would prefer this to input_size, but writes the same into both.
        config.allow_only("/model_args/img_size", &[json!(height), json!([height, width])])?;
    }
    let scaled = [width, height].map(|side| (f64::from(side) / input.crop_pct) as u32);
    Ok(Preparation {
        scaling: match input.crop_mode.as_deref() {
            Some("squash") => Scaling::To(scaled),
            _ if scaled[0] == scaled[1] => Scaling::ShorterSide(scaled[0]),
            _ => Scaling::Cover(scaled),
        },
        filter: input.interpolation,
        rounding,
        crop: Some(Crop { size: [width, height], rounds_to_even: true }),
        factor: (1.0f64 / 255.0) as f32,
        mean: input.mean,
        deviation: input.std,
        blue_first: false,
    })
}

/// Returns whether a plain ResNet has bottlenecks, and the number of blocks in each stage.
pub fn resnet_blocks(architecture: &str) -> Option<(bool, [usize; 4])> {
    Some(match architecture {
        "resnet18" => (false, [2, 2, 2, 2]),
        "resnet34" => (false, [3, 4, 6, 3]),
        "resnet26" => (true, [2, 2, 2, 2]),
        "resnet50" => (true, [3, 4, 6, 3]),
        "resnet101" => (true, [3, 4, 23, 3]),
        "resnet152" => (true, [3, 8, 36, 3]),
        _ => return None,
    })
}

/// Reads the arguments of a ResNet. Each of them changes the network, so none is merely warned of.
pub fn resnet(config: &Settings, (bottlenecks, depths): (bool, [usize; 4])) -> Result<Layout> {
    config.allow_only("/global_pool", &[json!("avg")])?;
    config.allow_only("/do_pooling", &[json!(true)])?;
    let usual = json!({
        "act_layer": "relu", "avg_down": false, "base_width": 64, "block_args": {},
        "block_reduce_first": 1, "cardinality": 1, "down_kernel_size": 1, "global_pool": "avg",
        "output_stride": 32, "replace_stem_pool": false, "stem_type": "", "stem_width": 64,
    });
    for name in config.peek("/model_args").as_object().into_iter().flat_map(|all| all.keys()) {
        match name.as_str() {
            "channels" | "in_chans" | "layers" | "num_classes" => {}
            "drop_block_rate" | "drop_path_rate" | "drop_rate" | "zero_init_last" => {
                config.harmless("/model_args", &[name]);
            }
            _ => {
                let pointer = format!("/model_args/{}", name.replace('~', "~0").replace('/', "~1"));
                config.allow_only(&pointer, &[usual[name].clone()])?;
            }
        }
    }
    let depths = config.get::<Option<_>>("/model_args/layers")?.unwrap_or(depths);
    let channels = config.get::<Option<[u16; 4]>>("/model_args/channels")?;
    let expansion = if bottlenecks { 4 } else { 1 };
    let widths = channels.unwrap_or([64, 128, 256, 512]).map(|n| expansion * usize::from(n));
    Ok(Layout {
        library: Library::Timm,
        embedding_size: 64,
        hidden_sizes: widths.into(),
        depths: depths.into(),
        has_bottlenecks: bottlenecks,
        downsample_in_first_stage: false,
        downsample_in_bottleneck: false,
    })
}
