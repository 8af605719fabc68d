// SPDX-License-Identifier: Apache-2.0
//! The tokens that say when something is spoken. They follow all others in the vocabulary.

use std::ops::Range;

use super::config::FRAMES_PER_POSITION;
use crate::layers::softmax::reduce;

/// Some tokens, and the frames in which they are spoken.
pub struct Segment {
    pub frames: Range<usize>,
    pub tokens: Vec<u32>,
}

pub struct Timestamps {
    /// The timestamp for the start of a window. The token before it asks for none.
    pub first: u32,
    /// The token that ends a text. The tokens of words come before it.
    pub end_of_text: u32,
    /// The latest position at which a window's first segment may start.
    pub latest_start: Option<usize>,
}

impl Timestamps {
    pub fn is_one(&self, token: u32) -> bool {
        token >= self.first
    }

    /// Allows only what can follow `text` in a sequence of segments, as transformers does in
    /// WhisperTimeStampLogitsProcessor.
    pub fn restrict(&self, scores: &mut [f32], text: &[u32]) {
        let (others, times) = scores.split_at_mut(self.first as usize);
        forbid(others, self.first as usize - 1..usize::MAX);
        let latest = text.iter().rfind(|&&token| self.is_one(token));
        let latest = latest.map(|token| (token - self.first) as usize);
        match *text {
            [] => {
                forbid(others, 0..usize::MAX);
                let too_late = self.latest_start.map_or(usize::MAX, |it| it.saturating_add(1));
                forbid(times, too_late..usize::MAX);
            }
            // A segment has ended, and the next may start at the same time.
            [.., before, last] if self.is_one(last) && !self.is_one(before) => {
                forbid(others, 0..self.end_of_text as usize);
                forbid(times, 0..latest.unwrap_or(0));
            }
            [.., last] if self.is_one(last) => forbid(times, 0..usize::MAX),
            _ => forbid(times, 0..latest.map_or(0, |latest| latest + 1)),
        }
        // A timestamp comes if all together are more probable than any other token.
        let best_other = reduce(others, f32::NEG_INFINITY, |a, b| if a < b { b } else { a });
        if times.iter().map(|score| (score - best_other).exp()).sum::<f32>() > 1.0 {
            forbid(others, 0..usize::MAX);
        }
    }

    /// Splits the text of the frames `window` between each two timestamps. Returns the segments
    /// that are complete, and the frame at which the next window starts.
    pub fn split(&self, text: &[u32], window: Range<usize>) -> (Vec<Segment>, usize) {
        let frame = |token: u32| {
            window.start + token.saturating_sub(self.first) as usize * FRAMES_PER_POSITION
        };
        let parts: Vec<_> = text.chunk_by(|&a, &b| !self.is_one(a) || !self.is_one(b)).collect();
        let [complete @ .., last_complete, rest] = &parts[..] else {
            let end = text.iter().rfind(|&&token| self.is_one(token)).map(|&token| frame(token));
            let frames = window.start..end.filter(|&end| end > window.start).unwrap_or(window.end);
            return (vec![Segment { frames, tokens: text.to_vec() }], window.end);
        };
        let segment = |tokens: &&[u32]| Segment {
            frames: frame(tokens[0])..frame(tokens[tokens.len() - 1]),
            tokens: tokens.to_vec(),
        };
        let mut segments: Vec<_> = complete.iter().chain([last_complete]).map(segment).collect();
        // A single timestamp at the end says that nothing more is spoken in the window.
        if matches!(**rest, [.., before, last] if !self.is_one(before) && self.is_one(last)) {
            segments.push(segment(rest));
            return (segments, window.end);
        }
        // transformers would never end if the next window started where this one does.
        let end = segment(last_complete).frames.end;
        (segments, if end > window.start { end } else { window.end })
    }
}

/// Removes timestamps such as `<|1.24|>` from a text.
pub fn remove_from(text: &str) -> String {
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let is_time = |it: &str| it.split_once('.').is_some_and(|(a, b)| is_digits(a) && is_digits(b));
    let mut parts = text.split("<|");
    let mut kept = String::from(parts.next().unwrap_or_default());
    for part in parts {
        match part.split_once("|>") {
            Some((time, rest)) if is_time(time) => kept.push_str(rest),
            _ => kept.extend(["<|", part]),
        }
    }
    kept
}

/// Forbids as many of `tokens` as there are.
fn forbid(scores: &mut [f32], tokens: Range<usize>) {
    let count = scores.len();
    scores[tokens.start.min(count)..tokens.end.min(count)].fill(f32::NEG_INFINITY);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_window_starts_after_the_last_complete_segment() {
        let timestamps = Timestamps { first: 100, end_of_text: 90, latest_start: None };
        let (segments, next) = timestamps.split(&[100, 1, 105, 105, 2], 50..90);
        assert_eq!((segments.len(), next), (1, 60));
        let (segments, next) = timestamps.split(&[100, 1, 105, 105, 2, 110], 50..90);
        assert_eq!((&segments[1].frames, next), (&(60..70), 90));
        // A segment without a length must not stall the search.
        assert_eq!(timestamps.split(&[100, 1, 100, 100], 50..90).1, 90);
    }

    #[test]
    fn only_timestamps_are_removed_from_a_text() {
        assert_eq!(remove_from("<|0.00|>a<|en|> <|1.|>b<|12.34|><|"), "a<|en|> <|1.|>b<|");
    }
}
