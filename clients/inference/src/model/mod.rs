// SPDX-License-Identifier: Apache-2.0
//! Reads a model in the layout of a Hugging Face repository, and chooses the engine for it.

pub mod files;
pub mod mapping;
pub mod settings;
mod tensors;
pub mod weights;

use anyhow::{Result, bail};

use self::settings::Settings;
use self::weights::Weights;
use crate::onnx::Graph;

/// The files that hold a model's weights, and the memory that they take once they are loaded.
pub struct Footprint {
    pub files: Vec<String>,
    pub loaded_mb: u64,
}

pub enum Engine {
    Candle(Weights),
    Onnx(Graph),
}

impl Engine {
    /// Prefers safetensors if this program has the model's architecture, and otherwise ONNX.
    /// `task` is the name that Optimum has for what the model should do.
    pub fn choose(config: &Settings, has_architecture: bool, task: &str) -> Result<Self> {
        let wants_onnx = files::chosen_weights().map(|name| name.ends_with(".onnx"));
        if has_architecture && wants_onnx != Some(true) && Weights::exist() {
            return Ok(Self::Candle(Weights::inspect()?));
        }
        if wants_onnx != Some(false) && Graph::exists() {
            return Ok(Self::Onnx(Graph::inspect()?));
        }
        let reason = if has_architecture {
            "it has no model.safetensors and no model.onnx".into()
        } else {
            format!("its architecture is {}, which runs only from ONNX", config.architecture())
        };
        bail!("unsupported model: {reason}; {}", export_advice(task))
    }

    pub fn footprint(&self) -> Footprint {
        match self {
            Self::Candle(weights) => weights.footprint(),
            Self::Onnx(graph) => graph.footprint(),
        }
    }
}

pub fn export_advice(task: &str) -> String {
    let model = files::model_name();
    let mut command = format!("optimum-cli export onnx --model {model} --task {task} FOLDER");
    let mut packages = "the package optimum-onnx[onnxruntime]";
    // An export leaves out where sentence-transformers cuts a text, and its prompts and modules.
    if files::has("modules.json") {
        let class =
            if task == "feature-extraction" { "SentenceTransformer" } else { "CrossEncoder" };
        let saving =
            format!("import sentence_transformers as s; s.{class}('{model}').save('FOLDER')");
        command += &format!(" && python -c \"{saving}\"");
        packages = "the packages optimum-onnx[onnxruntime] and sentence-transformers";
    }
    format!("export it with `{command}`, from {packages}, and name FOLDER as the model")
}
