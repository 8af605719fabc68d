// SPDX-License-Identifier: Apache-2.0
//! A model for texts in an ONNX file, with the inputs and outputs that Optimum gives it.

use anyhow::{Context, Result, bail, ensure};
use candle_core::{Device, Tensor};

use super::network::Head;
use super::tokenizer::Encoded;
use crate::model::export_advice;
use crate::onnx::{Graph, Session};

const INPUTS: [&str; 4] = ["input_ids", "attention_mask", "token_type_ids", "position_ids"];

/// The output of a graph that has the modules of sentence-transformers built in.
const POOLED: &str = "sentence_embedding";

/// The output that a command needs from a graph.
#[derive(Clone, Copy)]
pub struct Wish {
    pub head: Head,
    /// Whether one vector for the whole text is better than the states of its tokens.
    pub prefers_pooled: bool,
    /// The longest text whose attention fits into the task's memory.
    pub most_tokens: usize,
}

impl Wish {
    /// Returns the output to compute, or `None` if a plan does not know the graph's names yet.
    pub fn output_of(self, graph: &Graph) -> Result<Option<&'static str>> {
        let Some((inputs, outputs)) = graph.names() else { return Ok(None) };
        let advice = || export_advice(self.head.task());
        if let Some(input) = inputs.iter().find(|input| !INPUTS.contains(&input.as_str())) {
            bail!("unsupported model: its ONNX file needs the input {input}; {}", advice());
        }
        let wanted: &[_] = match self.head {
            Head::None if self.prefers_pooled => &[POOLED, "last_hidden_state", "token_embeddings"],
            Head::None => &["last_hidden_state", "token_embeddings"],
            Head::Text(_) | Head::Tokens(_) => &["logits"],
        };
        let output = wanted.iter().find(|&name| outputs.iter().any(|output| output == name));
        let missing = || {
            format!(
                "unsupported model: its ONNX file has no output {}; {}",
                wanted.join(" or "),
                advice()
            )
        };
        Ok(Some(output.with_context(missing)?))
    }
}

pub struct Exported {
    session: Session,
    output: &'static str,
    wish: Wish,
}

impl Exported {
    pub fn load(graph: &Graph, wish: Wish) -> Result<Self> {
        let output = wish.output_of(graph)?.context("the ONNX file is missing")?;
        Ok(Self { session: graph.load()?, output, wish })
    }

    pub fn is_pooled(&self) -> bool {
        self.output == POOLED
    }

    /// Returns whether two texts may be computed together. Padding could change their bits.
    pub fn can_stack(&self, first: &Encoded, second: &Encoded) -> bool {
        self.session.stacks() && first.ids.len() == second.ids.len()
    }

    /// Returns a matrix for each text, with a row for each token or with one for the whole text.
    pub fn run(&self, texts: &[&Encoded]) -> Result<Vec<Tensor>> {
        let (count, length, most) = (texts.len(), texts[0].ids.len(), self.wish.most_tokens);
        ensure!(
            length <= most,
            "the text has {length} tokens, but from ONNX this model has memory for only {most}"
        );
        let stacked = |row: fn(&Encoded) -> Vec<u32>| {
            let values = texts.iter().flat_map(|text| row(text)).collect();
            Tensor::from_vec(values, (count, length), &Device::Cpu)
        };
        let tensors = [
            stacked(|text| text.ids.clone())?,
            stacked(|text| vec![1; text.ids.len()])?,
            stacked(|text| text.types.clone())?,
            stacked(|text| (0..text.ids.len() as u32).collect())?,
        ];
        let inputs = INPUTS.into_iter().zip(&tensors);
        let inputs: Vec<_> = inputs.filter(|(name, _)| self.session.has_input(name)).collect();
        let output = self.session.run(&inputs, self.output)?;
        let is_whole = self.is_pooled() || matches!(self.wish.head, Head::Text(_));
        let output = match *output.dims() {
            [found, _] if is_whole && found == count => output.unsqueeze(1)?,
            [found, tokens, _] if !is_whole && (found, tokens) == (count, length) => output,
            _ => bail!(
                "unsupported model: its output {} has the shape {:?} for {length} tokens",
                self.output,
                output.dims()
            ),
        };
        (0..count).map(|i| Ok(output.get(i)?)).collect()
    }
}
