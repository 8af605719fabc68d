// SPDX-License-Identifier: Apache-2.0
//! Advances as many sequences together as the memory for their caches allows. When one ends, the
//! next takes its place.

use std::collections::VecDeque;

use anyhow::{Result, anyhow};

use super::Writer;
use super::network::{Cache, Config, LANES, Network, Step};
use super::sequence::Sequence;
use crate::job::Output;
use crate::layers::matrix::with_values;

/// More sequences than this would not make the products faster.
pub const MAX_RUNNING: usize = 64;

/// The most tokens in one pass through the network. It bounds the memory of the layers.
const MAX_ROWS: usize = 256;

/// The memory for the caches and for what grows with the vocabulary: the tokenizer and the scores.
const SHARED_BYTES: u64 = 208 << 20;
const BYTES_PER_WORD: u64 = 512;
const MIN_CACHE_BYTES: u64 = 32 << 20;

/// The memory that the caches leave for the layers, since a failure there would end all items.
const SPARE_MB: usize = 40;

struct Running {
    /// The place of its result.
    index: usize,
    sequence: Sequence,
    cache: Cache,
}

/// Returns the results in the order of the sequences.
pub fn complete(
    network: &Network,
    writer: &Writer,
    sequences: Vec<Result<Sequence>>,
) -> Vec<Result<Output>> {
    let mut results = Vec::new();
    let mut waiting = VecDeque::new();
    for (index, sequence) in sequences.into_iter().enumerate() {
        let accepted = sequence.map(|sequence| waiting.push_back((index, sequence)));
        results.push(accepted.map(|()| Output::default()));
    }
    match run(network, writer, waiting, &mut results) {
        Ok(()) => results,
        Err(error) => results.iter().map(|_| Err(anyhow!("{error:#}"))).collect(),
    }
}

/// Fails only for a reason that no item has caused.
fn run(
    network: &Network,
    writer: &Writer,
    mut waiting: VecDeque<(usize, Sequence)>,
    results: &mut [Result<Output>],
) -> Result<()> {
    let budget = tokens_that_fit(&network.config);
    let beginning = common_beginning(network, &waiting, budget)?;
    let room = budget - beginning.length();
    let mut running = Vec::new();
    while !waiting.is_empty() || !running.is_empty() {
        if let Some((_, next)) = waiting.front()
            && let Some(cache) = admit(&network.config, next, &running, room)
        {
            let (index, sequence) = waiting.pop_front().expect("it was just seen");
            match cache {
                Ok(mut cache) => {
                    cache.begin_with(&beginning);
                    running.push(Running { index, sequence, cache });
                }
                Err(error) => results[index] = Err(error),
            }
            continue;
        }
        let mut outcomes = advance(network, writer, &mut running)?.into_iter();
        running.retain_mut(|Running { index, sequence, cache }| {
            let outcome = outcomes.next().flatten();
            let outcome = outcome.or_else(|| grow(cache, sequence, room).err().map(Err));
            outcome.map(|result| results[*index] = result).is_none()
        });
    }
    Ok(())
}

fn tokens_that_fit(config: &Config) -> usize {
    let bytes = SHARED_BYTES.saturating_sub(BYTES_PER_WORD * config.sizes.vocab_size as u64);
    (bytes.max(MIN_CACHE_BYTES) / Cache::bytes_per_token(config)) as usize
}

/// Returns the cache for a sequence, or `None` if it has to wait. One that cannot get all that it
/// may need runs alone, and gets more as it grows, because most answers end long before their limit.
fn admit(
    config: &Config,
    next: &Sequence,
    running: &[Running],
    room: usize,
) -> Option<Result<Cache>> {
    let reserved: usize = running.iter().map(|it| it.cache.capacity()).sum();
    let may_join = running.len() < MAX_RUNNING
        && next.max_length <= room.saturating_sub(reserved)
        && running.iter().all(|it| it.cache.capacity() >= it.sequence.max_length);
    let mut cache = Cache::new(config, next.prompt_length);
    if may_join && cache.reserve(next.max_length, SPARE_MB).is_ok() {
        return Some(Ok(cache));
    }
    cache = Cache::new(config, next.prompt_length);
    running.is_empty().then(|| grow(&mut cache, next, room).map(|()| cache))
}

fn grow(cache: &mut Cache, sequence: &Sequence, room: usize) -> Result<()> {
    if cache.capacity() >= sequence.tokens.len() {
        return Ok(());
    }
    let tokens = sequence.max_length.min(sequence.tokens.len() + MAX_ROWS);
    cache.reserve(tokens, if tokens > room { SPARE_MB } else { 0 })
}

/// Computes the tokens that all prompts begin with, such as a system message, only once.
fn common_beginning(
    network: &Network,
    sequences: &VecDeque<(usize, Sequence)>,
    budget: usize,
) -> Result<Cache> {
    let mut common: &[u32] = if sequences.len() > 1 { &sequences[0].1.tokens } else { &[] };
    for (_, Sequence { tokens, max_length, .. }) in sequences {
        let equal = common.iter().zip(tokens).take_while(|(a, b)| a == b).count();
        // A prompt's last token gives the first scores, and the sequence must still fit.
        common = &common[..equal.min(tokens.len() - 1).min(budget.saturating_sub(*max_length))];
    }
    let common = &common[..common.len() / LANES * LANES];
    let mut cache = Cache::new(&network.config, common.len());
    cache.reserve(common.len(), 0)?;
    for tokens in common.chunks(MAX_ROWS) {
        network.advance(&mut [Step { tokens, cache: &mut cache, wants_scores: false }])?;
    }
    Ok(cache)
}

/// Makes one pass through the network, in which older sequences come first. Returns for each of
/// those that take part its result, if it has ended.
fn advance(
    network: &Network,
    writer: &Writer,
    running: &mut [Running],
) -> Result<Vec<Option<Result<Output>>>> {
    let mut steps = Vec::new();
    let mut free_rows = MAX_ROWS;
    for Running { sequence, cache, .. } in running.iter_mut() {
        let unseen = &sequence.tokens[cache.length()..];
        let tokens = &unseen[..unseen.len().min(free_rows)];
        free_rows -= tokens.len();
        if !tokens.is_empty() {
            steps.push(Step { tokens, cache, wants_scores: tokens.len() == unseen.len() });
        }
    }
    let Some(scores) = network.advance(&mut steps)? else { return Ok(Vec::new()) };
    // Only the last step can have been cut short, so the rows belong to the first sequences.
    Ok(with_values(&scores, |scores| {
        let rows = scores.chunks_exact(network.config.sizes.vocab_size).zip(running);
        rows.map(|(row, it)| it.sequence.extend(writer, &mut row.to_vec()).transpose()).collect()
    })?)
}
