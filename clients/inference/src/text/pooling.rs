// SPDX-License-Identifier: Apache-2.0
//! The modules of sentence-transformers that reduce the states of a text's tokens to one vector.

use anyhow::{Context, Result, ensure};
use candle_core::{DType, Device, Module as _, Tensor};
use serde::Deserialize;
use serde_json::json;

use super::sentences::{Module, activation_at};
use crate::layers::matrix::with_values;
use crate::layers::vectors::update;
use crate::layers::{Activation, LayerNorm, Linear};
use crate::model::settings::Settings;
use crate::model::weights::Weights;
use crate::model::{Footprint, files};

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Mode {
    #[serde(alias = "cls_token")]
    Cls,
    Max,
    #[serde(alias = "mean_tokens")]
    Mean,
    MeanSqrtLenTokens,
    Weightedmean,
    Lasttoken,
}

/// Older models have a flag for each mode, and newer ones name the modes.
const FLAGS: [(&str, Mode); 6] = [
    ("cls_token", Mode::Cls),
    ("max_tokens", Mode::Max),
    ("mean_tokens", Mode::Mean),
    ("mean_sqrt_len_tokens", Mode::MeanSqrtLenTokens),
    ("weightedmean_tokens", Mode::Weightedmean),
    ("lasttoken", Mode::Lasttoken),
];

pub struct Pooling {
    /// Their results are concatenated.
    modes: Vec<Mode>,
    pub includes_prompt: bool,
}

impl Pooling {
    /// Reads the first of the modules. A model that lists none gets the mean, or the last token if
    /// only that has seen the whole text.
    pub fn read(module: Option<&Module>, is_causal: bool) -> Result<Self> {
        let Some(module) = module else {
            let mode = if is_causal { Mode::Lasttoken } else { Mode::Mean };
            return Ok(Self { modes: vec![mode], includes_prompt: true });
        };
        let settings = Settings::required(&format!("{}/config.json", module.path))?;
        settings.harmless("", &["embedding_dimension", "word_embedding_dimension"]);
        let mut modes = Vec::new();
        for (flag, mode) in FLAGS {
            if settings.get::<Option<bool>>(&format!("/pooling_mode_{flag}"))? == Some(true) {
                modes.push(mode);
            }
        }
        if settings.peek("/pooling_mode").is_array() {
            modes = settings.get("/pooling_mode")?;
        } else if let Some(mode) = settings.get("/pooling_mode")? {
            modes = vec![mode];
        }
        if modes.is_empty() {
            modes.push(Mode::Mean);
        }
        let includes_prompt = settings.get::<Option<bool>>("/include_prompt")? != Some(false);
        Ok(Self { modes, includes_prompt })
    }

    /// Returns the size of a vector after `steps`, for states of a size.
    pub fn final_size(&self, size: usize, steps: &[Step]) -> usize {
        steps.iter().fold(size.saturating_mul(self.modes.len()), |size, step| match step {
            Step::Dense(_, dense) => dense.outputs,
            _ => size,
        })
    }

    /// Returns the vector for all states but the first `skipped`.
    pub fn apply(&self, states: &Tensor, skipped: usize) -> Result<Tensor> {
        let all = states.dim(0)?;
        ensure!(all > skipped, "the text has no tokens besides those of the prefix");
        let count = all - skipped;
        let states = states.narrow(0, skipped, count)?;
        let pool = |mode: &Mode| match mode {
            Mode::Cls => states.get(0),
            Mode::Max => states.max(0),
            Mode::Mean => sum_of_rows(&states)? * (count as f64).recip(),
            Mode::MeanSqrtLenTokens => sum_of_rows(&states)? / (count as f64).sqrt(),
            Mode::Weightedmean => {
                let weights = Tensor::arange(skipped as u32 + 1, all as u32 + 1, &Device::Cpu)?;
                let weights = weights.to_dtype(DType::F32)?.unsqueeze(1)?;
                sum_of_rows(&states.broadcast_mul(&weights)?)?.broadcast_div(&weights.sum_all()?)
            }
            Mode::Lasttoken => states.get(count - 1),
        };
        Ok(Tensor::cat(&self.modes.iter().map(pool).collect::<Result<Vec<_>, _>>()?, 0)?)
    }
}

/// Returns the bits of `matrix.sum(0)`, which divides twice to find the place of each number.
fn sum_of_rows(matrix: &Tensor) -> candle_core::Result<Tensor> {
    let size = matrix.dims2()?.1;
    let mut sums = vec![0.0; size];
    with_values(matrix, |values| {
        values
            .chunks_exact(size.max(1))
            .for_each(|row| update(&mut sums, [row], |sum, [x]| sum + x));
    })?;
    Tensor::from_vec(sums, size, &Device::Cpu)
}

/// A module after the pooling, whose weights are not loaded yet.
pub enum Step {
    Dense(Weights, Dense),
    LayerNorm(Weights, usize),
    Normalize,
    Dropout,
}

pub struct Dense {
    inputs: usize,
    outputs: usize,
    has_bias: bool,
    has_residual: bool,
    activation: Activation,
}

pub type LoadedStep = Box<dyn Fn(&Tensor) -> candle_core::Result<Tensor>>;

impl Step {
    pub fn read(module: &Module) -> Result<Self> {
        let name = format!("{}/config.json", module.path);
        let weights = || {
            let file = format!("{}/model.safetensors", module.path);
            ensure!(
                files::has(&file),
                "unsupported model: it has no {file}; sentence-transformers writes that with \
                 SentenceTransformer(MODEL).save(FOLDER)"
            );
            Weights::in_files(vec![file])
        };
        let step = match module.class() {
            "Dropout" => return Ok(Self::Dropout),
            "Normalize" if module.path.is_empty() => return Ok(Self::Normalize),
            "Normalize" => Self::Normalize,
            _ if module.path.is_empty() => return Err(module.refusal()),
            "Dense" => Self::Dense(weights()?, Dense::read(&Settings::required(&name)?)?),
            "LayerNorm" => {
                Self::LayerNorm(weights()?, Settings::required(&name)?.get("/dimension")?)
            }
            _ => return Err(module.refusal()),
        };
        for feature in ["/module_input_name", "/module_output_name"] {
            Settings::optional(&name)?.allow_only(feature, &[json!("sentence_embedding")])?;
        }
        Ok(step)
    }

    pub fn footprint(&self) -> Option<Footprint> {
        match self {
            Self::Dense(weights, _) | Self::LayerNorm(weights, _) => Some(weights.footprint()),
            Self::Normalize | Self::Dropout => None,
        }
    }

    pub fn load(&self) -> Result<LoadedStep> {
        const MISMATCH: &str = "the weights of a module in modules.json do not match its settings";
        Ok(match self {
            Self::Dense(weights, dense) => dense.load(weights).context(MISMATCH)?,
            Self::LayerNorm(weights, size) => {
                let norm =
                    LayerNorm::load(*size, 1e-5, weights.load()?.pp("norm")).context(MISMATCH)?;
                Box::new(move |vector| norm.forward(vector))
            }
            Self::Normalize => Box::new(normalized),
            Self::Dropout => Box::new(|vector| Ok(vector.clone())),
        })
    }
}

impl Dense {
    fn read(settings: &Settings) -> Result<Self> {
        Ok(Self {
            inputs: settings.get("/in_features")?,
            outputs: settings.get("/out_features")?,
            has_bias: settings.get::<Option<bool>>("/bias")? != Some(false),
            has_residual: settings.get::<Option<bool>>("/use_residual")? == Some(true),
            activation: activation_at(settings, "/activation_function")?
                .unwrap_or(Activation::Tanh),
        })
    }

    fn load(&self, weights: &Weights) -> Result<LoadedStep> {
        let Self { inputs, outputs, has_bias, has_residual, activation } = *self;
        let weights = weights.load()?;
        let load = if has_bias { Linear::load } else { Linear::load_without_bias };
        let layer = load(inputs, outputs, weights.pp("linear"))?;
        let projection = (has_residual && inputs != outputs)
            .then(|| Linear::load_without_bias(inputs, outputs, weights.pp("residual")))
            .transpose()?;
        Ok(Box::new(move |vector| {
            let output = layer.activated(vector, activation)?;
            match &projection {
                Some(projection) => projection.added_to(vector, &output),
                None if has_residual => output + vector,
                None => Ok(output),
            }
        }))
    }
}

pub fn length_of(vector: &Tensor) -> candle_core::Result<Tensor> {
    vector.sqr()?.sum_all()?.sqrt()
}

/// Scales a vector to length 1, unless it is zero.
pub fn normalized(vector: &Tensor) -> candle_core::Result<Tensor> {
    vector.broadcast_div(&length_of(vector)?.maximum(1e-12f32)?)
}
