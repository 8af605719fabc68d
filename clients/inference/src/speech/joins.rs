// SPDX-License-Identifier: Apache-2.0
//! Notices that a second file follows a recording, as after `cat`.

use std::iter::successors;

use super::damage::{after_ogg_page, after_wav_chunks, flac_frames};
use super::format::{Format, is_piped_wav, without_leading_tags};
use super::{matroska, mp4};

/// A single header of MP3 or AAC is short enough to occur in any audio by chance.
const FRAMES_TO_BE_SURE: usize = 8;

/// Returns whether a file follows that the reader of the first cannot play.
pub fn has_joined_files(format: Format, file: &[u8]) -> bool {
    let is_playable =
        |next| next == format && matches!(next, Format::Aac | Format::Mp3 | Format::Ogg);
    let begins_file = |bytes: &[u8]| certain_format(bytes).is_some_and(|next| !is_playable(next));
    let is_within = |bytes: &[u8]| (0..bytes.len()).any(|start| begins_file(&bytes[start..]));
    // A container may hold the frames or the header of another format, so only what lies between
    // its parts counts.
    let follows_part = |first: &[u8], skip: fn(&[u8]) -> Option<&[u8]>| {
        successors(skip(first), |rest| skip(rest)).map(without_leading_tags).any(begins_file)
    };
    match format {
        Format::Aac | Format::Mp3 => is_within(file),
        Format::Aiff => after_aiff(file).is_some_and(is_within),
        Format::Caf => file.get(8..).is_some_and(|chunks| follows_part(chunks, after_caf_chunk)),
        Format::Flac => flac_frames(file).is_some_and(is_within),
        Format::Matroska => follows_part(file, matroska::after_element),
        Format::Mp4 => follows_part(file, mp4::after_box),
        Format::Ogg => follows_part(file, after_ogg_page),
        Format::Wav if is_piped_wav(file) => is_within(&file[1..]),
        Format::Wav => is_within(after_wav_chunks(file)),
    }
}

/// Returns the format, with stricter checks than `Format::of` so that audio data is rarely matched.
fn certain_format(bytes: &[u8]) -> Option<Format> {
    let has = |place: usize, mark: &[u8]| bytes.get(place..place + mark.len()) == Some(mark);
    let has_frames = |length: fn(&[u8]) -> Option<usize>| {
        successors(Some(bytes), |rest| rest.get(length(rest)?..)).nth(FRAMES_TO_BE_SURE).is_some()
    };
    Format::of(bytes).filter(|format| match format {
        Format::Aac => has_frames(aac_frame_length),
        Format::Aiff | Format::Wav => true,
        Format::Caf => has(8, b"desc"),
        Format::Flac => has(5, &[0, 0, 34]),
        Format::Matroska => (0..64).any(|place| has(place, b"matroska") || has(place, b"webm")),
        Format::Mp3 => has_frames(mp3_frame_length),
        Format::Mp4 => has(0, &[0; 3]),
        Format::Ogg => has(4, &[0, 2, 0, 0]),
    })
}

fn after_aiff(file: &[u8]) -> Option<&[u8]> {
    let (size, content) = file.get(4..)?.split_first_chunk()?;
    content.get(u32::from_be_bytes(*size) as usize..)
}

fn after_caf_chunk(bytes: &[u8]) -> Option<&[u8]> {
    let (size, content) = bytes.get(4..)?.split_first_chunk()?;
    content.get(usize::try_from(u64::from_be_bytes(*size)).ok()?..)
}

fn aac_frame_length(frame: &[u8]) -> Option<usize> {
    let (Format::Aac, &[_, _, _, a, b, c, ..]) = (Format::of(frame)?, frame) else { return None };
    let length = (u32::from_be_bytes([0, a, b, c]) >> 5 & 0x1fff) as usize;
    // FLAC's frames begin with the same mark, and in silence they recur at a fixed distance. They
    // have their sample size in these bits, which AAC's encoders leave at zero.
    (a & 0x0c == 0 && length > 7).then_some(length)
}

fn mp3_frame_length(frame: &[u8]) -> Option<usize> {
    const LAYER_2: [usize; 14] = [32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384];
    const LAYER_3: [usize; 14] = [32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320];
    const LOW_RATES: [usize; 14] = [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];
    let (Format::Mp3, &[_, kind, rates, ..]) = (Format::of(frame)?, frame) else { return None };
    let (version, is_layer_3, rates) = (kind >> 3 & 3, kind & 4 == 0, usize::from(rates));
    let (kilobits, samples) = match (version, is_layer_3) {
        (3, false) => (LAYER_2, 1152),
        (3, true) => (LAYER_3, 1152),
        (_, false) => (LOW_RATES, 1152),
        (_, true) => (LOW_RATES, 576),
    };
    let divisor = [Some(4), None, Some(2), Some(1)][usize::from(version)]?;
    let sample_rate = [44_100, 48_000, 32_000].get(rates >> 2 & 3)? / divisor;
    let bytes_per_second = kilobits.get((rates >> 4).checked_sub(1)?)? * 125;
    let padding = rates >> 1 & 1;
    Some(samples * bytes_per_second / sample_rate + padding)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_frames_may_be_chance() {
        // This is the header of a frame with 128 kbit/s and 44.1 kHz.
        let frame = [&b"\xff\xfb\x90"[..], &[0; 414]].concat();
        assert_eq!(certain_format(&frame.repeat(FRAMES_TO_BE_SURE)), Some(Format::Mp3));
        assert_eq!(certain_format(&frame.repeat(FRAMES_TO_BE_SURE - 1)), None);
    }

    #[test]
    fn frames_of_silent_flac_are_not_those_of_aac() {
        // Read as AAC, this has the length of 140 such frames.
        let frame = b"\xff\xf8\x25\x08\xe3\x80\x80\0\0\0\0\0\0";
        assert_eq!(certain_format(&frame.repeat(2000)), None);
    }

    #[test]
    fn flac_may_keep_the_header_of_its_source() {
        let file = b"fLaC\x82\0\0\x0cRIFF....WAVE";
        assert!(!has_joined_files(Format::Flac, file));
        assert!(has_joined_files(Format::Flac, &file.repeat(2)));
    }
}
