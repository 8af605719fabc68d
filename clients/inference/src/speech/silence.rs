// SPDX-License-Identifier: Apache-2.0
//! Whisper invents words for a window without speech. The text stays that of transformers, and a
//! warning says which parts to distrust.

use std::ops::Range;

use crate::text::tokenizer::Tokenizer;

/// The default of `no_speech_threshold` in OpenAI's implementation.
const NO_SPEECH_THRESHOLD: f32 = 0.6;

/// The number of stretches whose times a warning gives.
const MAX_LISTED: usize = 5;

/// Returns the token with which the model says that nobody speaks.
pub fn no_speech_token(tokenizer: &Tokenizer) -> Option<u32> {
    tokenizer.token_to_id("<|nospeech|>").or(tokenizer.token_to_id("<|nocaptions|>"))
}

/// Judges the scores that follow the start of a transcript.
pub fn hears_no_speech(scores: &[f32], no_speech_token: u32) -> bool {
    scores.get(no_speech_token as usize).is_some_and(|own| {
        scores.iter().map(|score| (score - own).exp()).sum::<f32>().recip() > NO_SPEECH_THRESHOLD
    })
}

#[derive(Default)]
pub struct Silence {
    stretches: Vec<Range<usize>>,
    /// Whether the model chose the language from a window without speech.
    pub decided_language: bool,
}

impl Silence {
    /// Adds frames that follow all earlier ones.
    pub fn add(&mut self, frames: Range<usize>) {
        match self.stretches.last_mut() {
            Some(last) if last.end == frames.start => last.end = frames.end,
            _ => self.stretches.push(frames),
        }
    }

    /// Describes the silence, if there is any. `time` converts a frame to seconds.
    pub fn warning(&self, time: impl Fn(usize) -> f64) -> Option<String> {
        let describe = |it: &Range<usize>| format!("from {} to {} s", time(it.start), time(it.end));
        let listed =
            Vec::from_iter(self.stretches.iter().take(MAX_LISTED).map(describe)).join(", ");
        let more = if self.stretches.len() > MAX_LISTED { " and later" } else { "" };
        let language = if self.decided_language {
            ", and the language may be wrong unless you give it with --language"
        } else {
            ""
        };
        (!listed.is_empty()).then(|| {
            format!(
                "the recording seems to be silent or to have no speech {listed}{more}, so any \
                 words there may be invented{language}"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_token_must_be_more_probable_than_the_threshold() {
        assert!(hears_no_speech(&[0.0, 0.5], 1));
        assert!(!hears_no_speech(&[0.0, 0.3], 1));
        assert!(!hears_no_speech(&[900.0, 0.0], 1));
        assert!(!hears_no_speech(&[0.0], 1));
    }

    #[test]
    fn adjacent_windows_are_reported_as_one_stretch() {
        let mut silence = Silence::default();
        assert_eq!(silence.warning(|frame| frame as f64), None);
        [0..3, 3..6, 9..12].into_iter().for_each(|frames| silence.add(frames));
        let warning = silence.warning(|frame| frame as f64).unwrap();
        assert!(warning.contains("speech from 0 to 6 s, from 9 to 12 s, so"), "{warning}");
    }
}
