// SPDX-License-Identifier: Apache-2.0
//! The vision transformer of transformers. candle's knows only the earlier names of its weights.

use anyhow::{Result, ensure};
use candle_core::{IndexOp, Module, Tensor};
use candle_nn::VarBuilder;
use serde::Deserialize;

use super::preparation::Maps;
use crate::layers::{Activation, Attention, LayerNorm, Linear};
use crate::model::settings::Settings;

#[derive(Clone, Copy, Deserialize)]
#[serde(untagged, expecting = "expected a side, or a height and a width")]
enum Extent {
    Square(u16),
    Rectangle([u16; 2]),
}

impl Extent {
    fn height_and_width(self) -> [usize; 2] {
        match self {
            Self::Square(side) => [side.into(); 2],
            Self::Rectangle(sides) => sides.map(usize::from),
        }
    }
}

#[derive(Deserialize)]
#[serde(default)]
pub struct Config {
    hidden_size: usize,
    num_hidden_layers: usize,
    num_attention_heads: usize,
    intermediate_size: usize,
    hidden_act: Activation,
    layer_norm_eps: f64,
    image_size: Extent,
    patch_size: Extent,
    qkv_bias: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            hidden_size: 768,
            num_hidden_layers: 12,
            num_attention_heads: 12,
            intermediate_size: 3072,
            hidden_act: Activation::Gelu,
            layer_norm_eps: 1e-12,
            image_size: Extent::Square(224),
            patch_size: Extent::Square(16),
            qkv_bias: true,
        }
    }
}

impl Config {
    pub fn read(settings: &Settings) -> Result<Self> {
        // These belong to other heads than the classifier.
        settings.harmless("", &["encoder_stride", "pooler_*"]);
        let config: Self = settings.get("")?;
        let Self { hidden_size: size, num_attention_heads: heads, .. } = config;
        ensure!(
            size > 0 && size.is_multiple_of(heads),
            "unsupported model: {heads} attention heads cannot share a hidden size of {size}"
        );
        settings.allow_only("/head_dim", &[(size / heads).into()])?;
        ensure!(!config.grid().contains(&0), "unsupported model: no patch_size fits in image_size");
        Ok(config)
    }

    /// Returns the numbers of rows and columns of patches.
    fn grid(&self) -> [usize; 2] {
        let (image, patch) =
            (self.image_size.height_and_width(), self.patch_size.height_and_width());
        [0, 1].map(|i| image[i].checked_div(patch[i]).unwrap_or(0))
    }

    pub fn check_size(&self, width: usize, height: usize) -> Result<()> {
        let [rows, columns] = self.image_size.height_and_width();
        ensure!(
            [rows, columns] == [height, width],
            "the image processor gives {width} x {height} pixels, but image_size in config.json is \
             {columns} x {rows}"
        );
        Ok(())
    }
}

struct Layer {
    first_norm: LayerNorm,
    query: Linear,
    key: Linear,
    value: Linear,
    merge: Linear,
    second_norm: LayerNorm,
    widen: Linear,
    narrow: Linear,
}

impl Layer {
    fn load(config: &Config, number: usize, model: &VarBuilder) -> Result<Self> {
        let is_new = model.contains_tensor("layers.0.layernorm_before.weight");
        let weights = model.pp(if is_new { "layers" } else { "encoder.layer" }).pp(number);
        let named = |new, old| weights.pp(if is_new { new } else { old });
        let (size, wide) = (config.hidden_size, config.intermediate_size);
        let projection = if config.qkv_bias { Linear::load } else { Linear::load_without_bias };
        let norm = |name| LayerNorm::load(size, config.layer_norm_eps, weights.pp(name));
        Ok(Self {
            first_norm: norm("layernorm_before")?,
            query: projection(size, size, named("attention.q_proj", "attention.attention.query"))?,
            key: projection(size, size, named("attention.k_proj", "attention.attention.key"))?,
            value: projection(size, size, named("attention.v_proj", "attention.attention.value"))?,
            merge: Linear::load(size, size, named("attention.o_proj", "attention.output.dense"))?,
            second_norm: norm("layernorm_after")?,
            widen: Linear::load(size, wide, named("mlp.fc1", "intermediate.dense"))?,
            narrow: Linear::load(wide, size, named("mlp.fc2", "output.dense"))?,
        })
    }

    fn apply(&self, config: &Config, states: &Tensor) -> Result<Tensor> {
        let (images, tokens, _) = states.dims3()?;
        let normal = self.first_norm.forward(states)?;
        let attention = Attention {
            queries: &self.query.forward(&normal)?,
            keys: &self.key.forward(&normal)?,
            values: &self.value.forward(&normal)?,
            heads: config.num_attention_heads,
        };
        let states = self.merge.added_to(&attention.within(&vec![tokens; images])?, states)?;
        let wide = self.widen.activated(&self.second_norm.forward(&states)?, config.hidden_act)?;
        Ok(self.narrow.added_to(&wide, &states)?)
    }
}

pub struct Vit {
    config: Config,
    projection: Linear,
    class_token: Tensor,
    positions: Tensor,
    layers: Vec<Layer>,
    norm: LayerNorm,
    head: Linear,
}

impl Vit {
    pub fn load(config: Config, classes: usize, weights: VarBuilder) -> Result<Self> {
        let (model, size) = (weights.pp("vit"), config.hidden_size);
        let ([height, width], [rows, columns]) =
            (config.patch_size.height_and_width(), config.grid());
        let projection = model.pp("embeddings.patch_embeddings.projection");
        let kernels = projection.get((size, 3, height, width), "weight")?.flatten_from(1)?;
        let layers = (0..config.num_hidden_layers).map(|i| Layer::load(&config, i, &model));
        Ok(Self {
            projection: Linear::new(kernels, Some(projection.get(size, "bias")?))?,
            class_token: model.get((1, 1, size), "embeddings.cls_token")?,
            positions: model
                .get((1, rows * columns + 1, size), "embeddings.position_embeddings")?,
            layers: layers.collect::<Result<_>>()?,
            norm: LayerNorm::load(size, config.layer_norm_eps, model.pp("layernorm"))?,
            head: Linear::load(size, classes, weights.pp("classifier"))?,
            config,
        })
    }

    pub fn logits(&self, images: Maps) -> Result<Tensor> {
        self.config.check_size(images.width, images.height)?;
        let (count, [rows, columns]) = (images.count(), self.config.grid());
        let [height, width] = self.config.patch_size.height_and_width();
        let patches = (images.channels_first()?.i((.., .., ..rows * height, ..columns * width))?)
            .reshape((count, 3, rows, height, columns, width))?
            .permute([0, 2, 4, 1, 3, 5])?
            .reshape((count, rows * columns, ()))?;
        let tokens = [self.class_token.repeat((count, 1, 1))?, self.projection.forward(&patches)?];
        let mut states = Tensor::cat(&tokens, 1)?.broadcast_add(&self.positions)?;
        for layer in &self.layers {
            states = layer.apply(&self.config, &states)?;
        }
        Ok(self.head.forward(&self.norm.forward(&states.i((.., 0))?)?)?)
    }
}
