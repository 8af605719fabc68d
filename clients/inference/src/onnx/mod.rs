// SPDX-License-Identifier: Apache-2.0
//! Runs ONNX files with rten. `file` reads a graph without its weights, `rewrite` puts it into the
//! form that rten computes correctly, and `session` runs it. `raw` is the command `run`.

mod file;
mod ports;
mod raw;
mod rewrite;
mod session;

use anyhow::{Context, Result, anyhow, bail};
use rten::{Model, ModelOptions};
use rten_onnx::onnx::ModelProto;
use rten_onnx::protobuf::EncodeMessage;

use self::file::Pieces;
use self::ports::Ports;
pub use self::raw::run;
use self::rewrite::Findings;
pub use self::session::Session;
use crate::model::{Footprint, files};

const USUAL_FILES: [&str; 2] = ["model.onnx", "onnx/model.onnx"];

/// How much more memory than its encoding a graph takes while it is parsed, here and by rten.
const PARSED_FACTOR: u64 = 12;

/// An ONNX file that the engine can run.
pub struct Graph {
    file: &'static str,
    /// A plan lacks this until the client has the file.
    content: Option<Content>,
}

struct Content {
    /// The rewritten model, whose large tensors refer to `pieces`.
    encoded: Vec<u8>,
    pieces: Pieces,
    inputs: Ports,
    outputs: Ports,
    findings: Findings,
    loaded_mb: u64,
}

impl Graph {
    /// Returns whether the model has the file that `inspect` reads.
    pub fn exists() -> bool {
        Self::file().is_some()
    }

    fn file() -> Option<&'static str> {
        match files::chosen_weights() {
            Some(name) => name.ends_with(".onnx").then_some(name),
            None => USUAL_FILES.into_iter().find(|name| files::has(name)),
        }
    }

    /// Checks the file of `--weights`, or else model.onnx or onnx/model.onnx.
    pub fn inspect() -> Result<Self> {
        let Some(name) = Self::file() else {
            let others: Vec<_> = files::listed().filter(|name| name.ends_with(".onnx")).collect();
            if !others.is_empty() {
                bail!("the model has no model.onnx; choose with --weights: {}", others.join(", "));
            }
            bail!("unsupported model: it has no model.onnx; export it to ONNX first");
        };
        let content = file::read(name)?.map(|(model, pieces)| Content::new(model, pieces));
        let content = content.transpose().with_context(|| format!("unsupported model: {name}"))?;
        Ok(Self { file: name, content })
    }

    pub fn footprint(&self) -> Footprint {
        if let Some(content) = &self.content {
            let files = content.pieces.files_with(self.file);
            return Footprint { files, loaded_mb: content.loaded_mb };
        }
        // Exporters name the files with a graph's weights after the graph.
        let data = files::listed().filter(|name| name.starts_with(self.file) && *name != self.file);
        let files: Vec<_> = [self.file].into_iter().chain(data).map(String::from).collect();
        let bytes: u64 = files.iter().filter_map(|name| files::size_of(name)).sum();
        Footprint { files, loaded_mb: bytes.div_ceil(1 << 20) }
    }

    /// Returns the names of the graph's inputs and outputs, or `None` if a plan lacks the outline.
    pub fn names(&self) -> Option<(&[String], &[String])> {
        let Content { inputs, outputs, .. } = self.content.as_ref()?;
        Some((&inputs.names, &outputs.names))
    }

    pub fn load(&self) -> Result<Session> {
        let content = self.content.as_ref().context("a plan cannot load the weights")?;
        let mut options = ModelOptions::with_all_ops();
        content.pieces.load(&mut options, content.loaded_mb)?;
        let model = load_with(&options, content.encoded.clone())
            .with_context(|| format!("unsupported model: {}", self.file))?;
        let Content { inputs, outputs, findings, .. } = content;
        Ok(Session::new(model, inputs.clone(), outputs.clone(), findings.clone()))
    }
}

impl Content {
    fn new(mut model: ModelProto, pieces: Pieces) -> Result<Self> {
        let original_bytes = model.encoded_len()?;
        let findings = rewrite::apply(&mut model)?;
        let (inputs, outputs) = Ports::of(model.graph.as_ref().context("it has no graph")?)?;
        let encoded = model.write_buf()?;
        let parsed = PARSED_FACTOR * original_bytes + 4 * encoded.len() as u64;
        let loaded_mb = (pieces.loaded_bytes() + findings.derived_bytes + parsed).div_ceil(1 << 20);
        if files::is_planning() {
            // Only rten knows which operators and attributes it has. It looks at the sizes of the
            // weights only to optimise the graph.
            file::empty_large_tensors(&mut model);
            load_with(ModelOptions::with_all_ops().enable_optimization(false), model.write_buf()?)?;
        }
        Ok(Self { encoded, pieces, inputs, outputs, findings, loaded_mb })
    }
}

fn load_with(options: &ModelOptions, encoded: Vec<u8>) -> Result<Model> {
    // rten's message already includes its causes.
    options.load(encoded).map_err(|error| anyhow!("{error}"))
}
