// SPDX-License-Identifier: Apache-2.0
//! Runs the model in the folder `model` on standard input. candle and rten compute the networks and
//! `tokenizers` splits the texts; this program connects them to files and arguments.
//! docs/internals/inference.md describes how the clients use it.

mod batch;
mod classes;
mod generate;
mod images;
mod job;
mod layers;
mod model;
mod onnx;
mod speech;
mod text;

use std::io::{Read, Write, stdin, stdout};
use std::process::ExitCode;

use anyhow::{Context, Result, bail};
use lexopt::{Arg, Parser, ValueExt};
use serde_json::json;

use crate::job::{Item, Job};
use crate::model::{files, settings};

const USAGE: &str = "\
usage: infer [--plan | --batch] [--weights FILE] [--ignore-setting NAME]... COMMAND
commands: embed [--lines] [--prefix TEXT] [--dimensions N]
          rerank
          classify [--top N]
          entities
          transcribe [--language CODE] [--translate]
          generate [--max-tokens N] [--temperature T] [--system TEXT] [--date DAY] [--raw]
          run";

/// The most memory that a task can have.
const MAX_MEMORY_MB: u64 = 4096;

/// The clients know by this export that the program understands `--plan` and `--batch`.
#[unsafe(no_mangle)]
extern "C" fn vcp_infer_plans() {}

#[derive(Clone, Copy, Default, PartialEq)]
enum Mode {
    #[default]
    OneItem,
    Batch,
    /// Checks the model without its weights, and prints what a task needs.
    Plan,
}

/// The arguments up to and including the command.
#[derive(Default)]
struct Request {
    mode: Mode,
    weights: Option<String>,
    ignored_settings: Vec<String>,
    command: String,
}

impl Request {
    fn parse(arguments: &mut Parser) -> Result<Self> {
        let mut request = Self::default();
        loop {
            match arguments.next()? {
                Some(Arg::Long("batch")) => request.mode = Mode::Batch,
                Some(Arg::Long("plan")) => request.mode = Mode::Plan,
                Some(Arg::Long("weights")) => request.weights = Some(arguments.value()?.string()?),
                Some(Arg::Long("ignore-setting")) => {
                    request.ignored_settings.push(arguments.value()?.string()?);
                }
                Some(Arg::Value(command)) => {
                    return Ok(Self { command: command.string()?, ..request });
                }
                Some(other) => bail!("{}\n{USAGE}", other.unexpected()),
                None => bail!("the command is missing\n{USAGE}"),
            }
        }
    }
}

fn main() -> ExitCode {
    match run(Parser::from_env()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("infer: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(mut arguments: Parser) -> Result<()> {
    let request = Request::parse(&mut arguments)?;
    let mut input = Vec::new();
    stdin().read_to_end(&mut input).context("cannot read the input")?;
    files::set_up((request.mode == Mode::Plan).then_some(&input), request.weights)?;
    let job = prepare(&request.command, arguments)?;
    let warnings = settings::review(job.unknown_settings, &request.ignored_settings)?;
    warnings.iter().for_each(|warning| eprintln!("infer: {warning}"));
    match request.mode {
        Mode::Plan => print_plan(&job, &warnings),
        Mode::Batch => {
            let items = batch::read(&input).context("the input is not a batch")?;
            drop(input);
            Ok(batch::write(&mut stdout().lock(), (job.load)()?(items))?)
        }
        Mode::OneItem => {
            let output = (job.load)()?(vec![Item::new(input)]).remove(0)?;
            output.warning.inspect(|warning| eprintln!("infer: {warning}"));
            stdout().write_all(&output.content)?;
            Ok(stdout().flush()?)
        }
    }
}

fn prepare(command: &str, arguments: Parser) -> Result<Job> {
    match command {
        "embed" => text::embed(arguments),
        "rerank" => text::rerank(arguments),
        "entities" => text::entities(arguments),
        "classify" if images::is_image_model()? => images::classify(arguments),
        "classify" => text::classify(arguments),
        "transcribe" => speech::transcribe(arguments),
        "generate" => generate::generate(arguments),
        "run" => onnx::run(arguments),
        other => bail!("there is no command '{other}'\n{USAGE}"),
    }
}

fn print_plan(job: &Job, warnings: &[String]) -> Result<()> {
    if job.weights.loaded_mb >= MAX_MEMORY_MB {
        bail!(
            "unsupported model: its weights need {} MiB, but a task has at most {MAX_MEMORY_MB}",
            job.weights.loaded_mb
        );
    }
    let plan = json!({
        "weights": job.weights.files,
        "memory_mb": MAX_MEMORY_MB.min(job.weights.loaded_mb + job.working_mb),
        "items": job.items,
        "per_task": job.per_task,
        "warnings": warnings,
    });
    println!("{plan}");
    Ok(())
}
