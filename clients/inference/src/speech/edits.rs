// SPDX-License-Identifier: Apache-2.0
//! Follows the edit list of an MP4 or MOV file, which says which audio to play, and when.

use std::collections::VecDeque;

use anyhow::{Context, Result, ensure};

use super::mp4::{self, Edit};

/// Nearly every AAC file has a list that removes the encoder's delay and padding. Changes up to
/// this size are ignored, so that such files give the same results in all releases. The margin
/// allows for rounding.
const NEGLIGIBLE_SECONDS: f64 = 0.2 + 1e-9;

/// The resolution of Whisper's timestamps.
const MIN_PAUSE_SECONDS: f64 = 0.02;

/// Pauses with less audio between them count as one, which bounds their number.
const MIN_SECONDS_BETWEEN_PAUSES: f64 = 0.1;

pub const PLAYS_NOTHING: &str = "plays nothing";

pub struct Edits {
    /// The parts that are still to come.
    parts: VecDeque<Part>,
    rate: f64,
    played_samples: u64,
    pub timeline: Timeline,
    /// Whether a pause precedes all tracks, as in the later pieces of a split recording.
    pub delays_all_tracks: bool,
}

/// A stretch of the stored audio, in seconds.
struct Part {
    start: f64,
    end: f64,
    /// The time in a player, less the time in the stored audio.
    shift: f64,
}

impl Edits {
    /// Returns `None` if there is nothing to follow. An error completes a sentence about the list.
    pub fn read(
        file: &[u8],
        track_id: u32,
        stored_seconds: f64,
        rate: u32,
    ) -> Result<Option<Self>> {
        let list = mp4::edits(file, track_id)?;
        if list.is_empty() {
            return Ok(None);
        }
        let parts = parts_of(&list)?;
        let end = parts.back().context(PLAYS_NOTHING)?.end;
        let (mut skipped, mut previous_end) = (0.0, 0.0);
        for part in &parts {
            skipped += part.start - std::mem::replace(&mut previous_end, part.end);
        }
        let mut changes =
            parts.iter().map(|it| it.shift.abs()).chain([skipped, stored_seconds - end]);
        Ok(changes.any(|seconds| seconds > NEGLIGIBLE_SECONDS).then(|| Self {
            parts,
            rate: rate.into(),
            played_samples: 0,
            timeline: Timeline::default(),
            delays_all_tracks: mp4::delays_all_tracks(file),
        }))
    }

    /// Appends to `played` what the list keeps of the next packet, which is stored at `time`.
    pub fn play(&mut self, time: f64, packet: &[f32], played: &mut Vec<f32>) {
        let rate = self.rate;
        let index =
            |at: f64| (((at * rate).round() - (time * rate).round()) as usize).min(packet.len());
        while let Some(part) = self.parts.front() {
            let (start, end) = (index(part.start), index(part.end));
            if start < end {
                let heard = self.played_samples as f64 / rate;
                self.timeline.align(heard, time.max(part.start) + part.shift);
                played.extend(&packet[start..end]);
                self.played_samples += (end - start) as u64;
            }
            if end == packet.len() {
                break;
            }
            self.parts.pop_front();
        }
    }
}

fn parts_of(list: &[Edit]) -> Result<VecDeque<Part>> {
    let (mut parts, mut time, mut reached) = (VecDeque::new(), 0.0, 0.0);
    for edit in list.iter().filter(|edit| edit.duration > 0.0) {
        if let Some(start) = edit.start {
            ensure!(edit.has_normal_speed, "changes the speed");
            // Durations are rounded, so adjacent edits can overlap a little.
            ensure!(reached - start <= NEGLIGIBLE_SECONDS, "repeats or reorders parts");
            let end = f64::max(start + edit.duration, reached);
            parts.push_back(Part { start: start.max(reached), end, shift: time - start });
            reached = end;
        }
        time += edit.duration;
    }
    Ok(parts)
}

/// Converts times in the audio that the model hears to those of a player. The model does not hear
/// the pauses of an edit list, because it would invent words for them.
#[derive(Default)]
pub struct Timeline {
    /// The time of each pause for the model, and the sum of the pauses up to its end.
    pauses: Vec<(f64, f64)>,
}

impl Timeline {
    /// Converts the start of a stretch, which comes after a pause at the same time.
    pub fn start(&self, heard: f64) -> f64 {
        heard + self.sum_of(self.pauses.partition_point(|&(at, _)| at <= heard))
    }

    /// Converts the end of a stretch, which comes before a pause at the same time.
    pub fn end(&self, heard: f64) -> f64 {
        heard + self.sum_of(self.pauses.partition_point(|&(at, _)| at < heard))
    }

    fn sum_of(&self, count: usize) -> f64 {
        self.pauses[..count].last().map_or(0.0, |&(_, sum)| sum)
    }

    fn align(&mut self, heard: f64, in_player: f64) {
        if in_player - self.start(heard) >= MIN_PAUSE_SECONDS {
            let near = self.pauses.pop_if(|(at, _)| heard - *at < MIN_SECONDS_BETWEEN_PAUSES);
            self.pauses.push((near.map_or(heard, |(at, _)| at), in_player - heard));
        }
    }
}
