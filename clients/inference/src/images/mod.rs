// SPDX-License-Identifier: Apache-2.0
//! `infer classify` for images: names the most probable classes of each.

mod convolution;
mod network;
mod picture;
mod preparation;
mod processor;
mod resample;
mod resnet;
mod timm;
mod upright;
mod vit;

use anyhow::{Result, anyhow, ensure};
use lexopt::Parser;

use self::network::{Loaded, Network};
use self::preparation::{Maps, Preparation};
use self::resample::Rounding;
use crate::classes::{Classes, top_option};
use crate::job::{Item, Items, Job, Output};
use crate::model::files;
use crate::model::settings::{Settings, Unknown};

/// Holds a photograph of 48 megapixels while it is decoded.
const WORKING_MB: u64 = 320;

/// A task takes about ten seconds if its images times the size of the weights come to this.
const WEIGHTS_MB_PER_TASK: u64 = 4800;

pub fn is_image_model() -> Result<bool> {
    let config = Settings::optional("config.json")?;
    Ok(timm::architecture(&config).is_some()
        || files::has("preprocessor_config.json")
        || !config.peek("/num_channels").is_null()
        || heads_of(&config).any(|head| head.contains("Image")))
}

fn heads_of(config: &Settings) -> impl Iterator<Item = &str> {
    let heads = config.peek("/architectures").as_array().into_iter().flatten();
    heads.filter_map(|head| head.as_str())
}

pub fn classify(arguments: Parser) -> Result<Job> {
    let top = top_option(arguments)?;
    let config = Settings::config()?;
    let in_timm = timm::architecture(&config);
    if let (None, Some(head)) = (in_timm, heads_of(&config).next()) {
        ensure!(
            head.contains("ForImageClassification"),
            "unsupported model: it is a {head}, which has no classes for texts or images"
        );
    }
    let network = Network::choose(&config)?;
    let is_resnet = matches!(network, Network::ResNet(..));
    // Release 0.3.0 ran these, and so they keep its bits, its memory and its tolerance of settings.
    let is_released = is_resnet && matches!(in_timm, Some("resnet18" | "resnet34" | "resnet50"));
    let (classes, preparation) = if in_timm.is_some() {
        let rounding = if is_released { Rounding::AtTheEnd } else { Rounding::AfterEachPass };
        (timm::classes(&config)?, timm::preparation(&config, rounding)?)
    } else {
        (Classes::read(&config)?, processor::read(&config)?)
    };
    preparation.check()?;
    let group = preparation.fixed_size().map_or(Ok(1), |size| network.group_for(size))?;
    let weights = network.footprint();
    Ok(Job {
        // A ResNet makes a copy of most of its weights, in another order.
        working_mb: WORKING_MB + if is_resnet && !is_released { weights.loaded_mb } else { 0 },
        per_task: (WEIGHTS_MB_PER_TASK / weights.loaded_mb.max(1)).clamp(16, 128) as u32,
        weights,
        items: Items::Files,
        unknown_settings: if is_released { Unknown::Warn } else { Unknown::Refuse },
        load: Box::new(move || {
            let network = network.load(classes.count())?;
            let classifier = Classifier { preparation, network, classes, top };
            Ok(Box::new(move |items: Vec<Item>| {
                items.chunks(group).flat_map(|group| classifier.classify(group)).collect()
            }))
        }),
    })
}

struct Classifier {
    preparation: Preparation,
    network: Loaded,
    classes: Classes,
    top: usize,
}

impl Classifier {
    /// Returns a result for each item. If there are several, all are prepared to the same size.
    fn classify(&self, items: &[Item]) -> Vec<Result<Output>> {
        let mut images: Option<Maps> = None;
        let add = |item: &Item| {
            item.refuse_options()?;
            let image = self.preparation.apply(&item.content)?;
            match &mut images {
                Some(images) => images.values.extend(image.values),
                None => images = Some(image),
            }
            Ok(())
        };
        let added: Vec<Result<()>> = items.iter().map(add).collect();
        let logits = images.map_or(Ok(Vec::new()), |images| Ok((self.network)(images)?.to_vec2()?));
        let mut rows: Result<_> = logits.map(Vec::into_iter);
        let result_of = |added: Result<()>| {
            added?;
            let rows = rows.as_mut().map_err(|error| anyhow!("{error:#}"))?;
            self.classes.ranked(rows.next().expect("each image has a row"), self.top)
        };
        added.into_iter().map(result_of).collect()
    }
}
