// SPDX-License-Identifier: Apache-2.0
//! Runs the model in the folder `model` on standard input. candle computes the networks and
//! `tokenizers` splits the texts; this program connects them to files and arguments.

mod bert;
mod classify;
mod embed;
mod generate;
mod model;
mod picture;
mod softmax;
mod weights;

use std::io::{Read, stdin};
use std::process::ExitCode;
use std::str::FromStr;

use anyhow::{Context, Result, anyhow, bail};
use lexopt::{Parser, ValueExt};

const USAGE: &str = "usage: infer embed [--lines] [--prefix TEXT]
       infer classify [--top N]
       infer generate [--max-tokens N] [--temperature T] [--system TEXT] [--raw]";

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
    let command = arguments.value().map_err(|_| anyhow!("the command is missing\n{USAGE}"))?;
    match command.string()?.as_str() {
        "embed" => embed::run(arguments),
        "classify" => classify::run(arguments),
        "generate" => generate::run(arguments),
        other => bail!("there is no command '{other}'\n{USAGE}"),
    }
}

/// Parses the value of the option that was just read.
fn value_of<T: FromStr>(option: &str, arguments: &mut Parser, what: &str) -> Result<T> {
    let text = arguments.value()?.string()?;
    text.parse().map_err(|_| anyhow!("{option} must be {what}, not '{text}'"))
}

fn read_input() -> Result<Vec<u8>> {
    let mut input = Vec::new();
    stdin().read_to_end(&mut input).context("cannot read the input")?;
    Ok(input)
}

fn read_text() -> Result<String> {
    String::from_utf8(read_input()?).context("the input is not UTF-8 text")
}
