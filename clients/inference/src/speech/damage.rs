// SPDX-License-Identifier: Apache-2.0
//! Finds the damage in containers that symphonia does not report as an error.

use symphonia::core::checksum::Crc32;
use symphonia::core::io::Monitor;

use super::format::Format;
use super::mp4::wide_offsets;

/// Returns whether further pages follow a damaged one. symphonia skips such a page silently.
pub fn has_damaged_ogg_page(mut rest: &[u8]) -> bool {
    while let Some(after) = after_ogg_page(rest) {
        rest = after;
    }
    rest.windows(4).skip(1).any(|mark| mark == b"OggS")
}

/// Returns the bytes after the first page, if its checksum is right.
pub fn after_ogg_page(bytes: &[u8]) -> Option<&[u8]> {
    let (header, rest) = bytes.split_first_chunk::<22>()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let sizes = rest.get(1..=usize::from(*rest.first()?))?;
    let content: usize = sizes.iter().copied().map(usize::from).sum();
    let (body, after) = rest.split_at_checked(1 + sizes.len() + content)?;
    let mut crc = Crc32::new(0);
    [header, &[0; 4][..], body].into_iter().for_each(|part| crc.process_buf_bytes(part));
    (crc.crc() == u32::from_le_bytes(*checksum)).then_some(after)
}

/// Returns whether an MP4 file's index points beyond 2 GiB, which no input reaches. With
/// 32-bit addresses, symphonia would panic there.
pub fn has_impossible_mp4_offset(file: &[u8]) -> bool {
    let is_bad_table = |bytes: &[u8]| {
        let [size, [b's', b't', b'c', b'o'], flags, count, offsets @ ..] = bytes.as_chunks().0
        else {
            return false;
        };
        let [size, count] = [size, count].map(|word| u64::from(u32::from_be_bytes(*word)));
        // The name alone can occur in the audio by chance.
        let is_table = *flags == [0; 4] || size == 16 + 4 * count;
        is_table && offsets.iter().take(count as usize).any(|it| it[0] >= 0x80)
    };
    (0..file.len()).any(|start| is_bad_table(&file[start..]))
        || wide_offsets(file).any(|it| it >= 1 << 31)
}

/// Returns the bytes that follow the metadata blocks of a FLAC file.
pub fn flac_frames(file: &[u8]) -> Option<&[u8]> {
    let mut rest = file.get(4..)?;
    loop {
        let (&[kind, a, b, c], content) = rest.split_first_chunk()?;
        rest = content.get(u32::from_be_bytes([0, a, b, c]) as usize..)?;
        if kind & 0x80 != 0 {
            return Some(rest);
        }
    }
}

/// Returns the bytes after a WAV file's samples that belong to none of its chunks.
pub fn after_wav_chunks(file: &[u8]) -> &[u8] {
    let (mut rest, mut has_samples) = (file.get(12..).unwrap_or_default(), false);
    while let [name, size, ..] = rest.as_chunks().0
        && Format::of(rest).is_none()
        && name.iter().all(|byte| matches!(byte, b' '..=b'~'))
        && let Some(after) = rest[8..].get(u32::from_le_bytes(*size) as usize..)
    {
        has_samples |= name == b"data";
        // Not all programs pad a chunk of odd size.
        rest = after.strip_prefix(b"\0").filter(|_| size[0] % 2 == 1).unwrap_or(after);
    }
    if has_samples { rest } else { &[] }
}

#[cfg(test)]
mod tests {
    use super::super::mutants::mutants;
    use super::*;

    #[test]
    fn blocks_and_chunks_are_skipped_whatever_their_sizes() {
        let flac = b"fLaC\0\0\0\x01a\x81\0\0\x02bcrest";
        let wav = b"RIFF....WAVEdata\x01\0\0\0a\0LIST\x01\0\0\0brest";
        assert_eq!(flac_frames(flac).unwrap(), b"rest");
        assert_eq!(after_wav_chunks(wav), b"rest");
        assert!(mutants(flac).all(|it| it.ends_with(flac_frames(&it).unwrap_or_default())));
        assert!(mutants(wav).all(|it| it.ends_with(after_wav_chunks(&it))));
    }

    #[test]
    fn only_the_entries_of_a_table_count_as_offsets() {
        let table = b".\0\0\0\x14stco\0\0\0\0\0\0\0\x01";
        let has = |rest: &[u8]| has_impossible_mp4_offset(&[table, rest].concat());
        assert!(has(b"\x80\0\0\0"));
        assert!(!has(b"\0\0\0\x80\x80\0\0\0"));
    }
}
