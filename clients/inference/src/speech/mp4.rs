// SPDX-License-Identifier: Apache-2.0
//! Reads the boxes of MP4 and MOV files that symphonia does not expose (ISO/IEC 14496-12).

use anyhow::{Context, Result, ensure};

const MAX_EDITS: u64 = 10_000;

/// An entry of an edit list. Its times are in seconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Edit {
    /// The time since the first stored sample, or `None` for a pause.
    pub start: Option<f64>,
    /// This is infinite if the edit lasts to the end of the track.
    pub duration: f64,
    pub has_normal_speed: bool,
}

/// Returns a track's edits. An error completes a sentence about the edit list.
pub fn edits(file: &[u8], track_id: u32) -> Result<Vec<Edit>> {
    let movie = find(file, &[b"moov"]).unwrap_or_default();
    let track = track(file, track_id).unwrap_or_default();
    let Some(list) = find(track, &[b"edts", b"elst"]) else { return Ok(Vec::new()) };
    let count = number(list, 4, 4).unwrap_or(0);
    ensure!(count <= MAX_EDITS, "has more than {MAX_EDITS} entries");

    let movie_scale = after_dates(movie, &[b"mvhd"]);
    let track_scale = after_dates(track, &[b"mdia", b"mdhd"]);
    let is_fragmented = find(movie, &[b"mvex"]).is_some();
    let origin = first_fragment_time(file, track, track_id).unwrap_or(0);
    let width = width_of_times(list);
    let read = |index: u64| {
        let entry = list.get(8 + index as usize * (2 * width + 4)..)?;
        let (duration, start) = (number(entry, 0, width)?, number(entry, width, width)?);
        let is_pause = start == u64::MAX >> (64 - 8 * width);
        let is_negative = entry[width] >= 0x80;
        // The list of a fragmented file is written before the length of the track is known.
        let is_open = index + 1 == count && (duration == 0 || is_fragmented);
        (is_pause || !is_negative).then_some(Edit {
            start: (!is_pause).then_some(start.saturating_sub(origin) as f64 / track_scale? as f64),
            duration: if is_open { f64::INFINITY } else { duration as f64 / movie_scale? as f64 },
            has_normal_speed: number(entry, 2 * width, 4)? == 1 << 16,
        })
    };
    (0..count).map(read).collect::<Option<_>>().context("is damaged")
}

/// Returns whether every track's edit list begins with a pause.
pub fn delays_all_tracks(file: &[u8]) -> bool {
    tracks(file).all(|track| {
        let list = find(track, &[b"edts", b"elst"]).unwrap_or_default();
        list.get(8 + width_of_times(list)) == Some(&0xff)
    })
}

pub fn after_box(bytes: &[u8]) -> Option<&[u8]> {
    bytes.get(usize::try_from(sizes(bytes)?.1).ok()?..)
}

/// Returns whether the file ends inside a fragment, which symphonia takes for a regular end.
pub fn ends_inside_fragment(file: &[u8]) -> bool {
    let (mut rest, mut awaits_samples) = (file, false);
    while let (Some((_, size)), Some(name)) = (sizes(rest), rest.get(4..8)) {
        awaits_samples |= matches!(name, b"styp" | b"moof");
        if size > rest.len() as u64 {
            return awaits_samples || name == b"sidx";
        }
        awaits_samples &= name != b"mdat";
        rest = &rest[size as usize..];
    }
    awaits_samples
}

/// Returns the size that a file without fragments had before it was cut off inside its samples.
pub fn size_before_truncation(file: &[u8]) -> Option<u64> {
    let mut rest = file;
    while let Some(after) = after_box(rest) {
        rest = after;
    }
    let size = sizes(rest)?.1.checked_add((file.len() - rest.len()) as u64)?;
    let has_whole_index = find(find(file, &[b"moov"])?, &[b"mvex"]).is_none();
    // With 32-bit addresses, symphonia would panic beyond 2 GiB.
    (has_whole_index && rest.get(4..8)? == b"mdat" && size < 1 << 31).then_some(size)
}

/// Returns whether a track has QuickTime's PCM of more than 16 bits in big-endian order.
pub fn has_wide_big_endian_samples(file: &[u8], track_id: u32) -> bool {
    let table = track(file, track_id).and_then(|it| sample_table(it, b"stsd"));
    let Some((b"in24" | b"in32" | b"fl32" | b"fl64", description)) =
        table.and_then(|it| boxes(it.get(8..)?).next())
    else {
        return false;
    };
    !description.windows(6).any(|it| it == b"enda\0\x01")
}

/// Yields the positions in the file that tables of 64 bits and fragments give for their samples.
pub fn wide_offsets(file: &[u8]) -> impl Iterator<Item = u64> {
    let tables = tracks(file).filter_map(|track| sample_table(track, b"co64")?.get(8..));
    let of_chunks = tables.flat_map(|it| it.as_chunks().0).map(|&it| u64::from_be_bytes(it));
    let offset_in =
        |content: &[u8], width| number(content, 8, width).filter(|_| content[3] & 1 == 1);
    let of_runs = all(file, b"moof").flat_map(move |header| {
        let own_position = (header.as_ptr().addr() - file.as_ptr().addr() - 8) as u64;
        all(header, b"traf").flat_map(move |fragment| {
            let base = find(fragment, &[b"tfhd"]).and_then(|it| offset_in(it, 8));
            let offsets =
                all(fragment, b"trun").map(move |run| offset_in(run, 4).unwrap_or(0) as i32);
            offsets.map(move |it| base.unwrap_or(own_position).wrapping_add_signed(it.into()))
        })
    });
    of_chunks.chain(of_runs)
}

/// Returns whether a fragment has flags at which symphonia would panic. It takes two bits of the
/// first sample's priority to mean that the run lists durations or sizes.
pub fn has_misread_flags(file: &[u8]) -> bool {
    fragments(file).flat_map(|it| all(it, b"trun")).any(|run| {
        let word = |index: usize| number(run, 4 * index, 4).unwrap_or(0);
        let (flags, samples) = (word(0), word(1));
        let first = if flags & 4 == 0 { 0 } else { word(2 + (flags & 1) as usize) };
        let lacks = |bit: u64, list: u64| first & bit != 0 && flags & list == 0;
        samples > 0 && (lacks(0x4, 0x100) || lacks(0x200, 0x200))
    })
}

fn fragments(file: &[u8]) -> impl Iterator<Item = &[u8]> {
    all(file, b"moof").flat_map(|it| all(it, b"traf"))
}

fn tracks(file: &[u8]) -> impl Iterator<Item = &[u8]> {
    all(find(file, &[b"moov"]).unwrap_or_default(), b"trak")
}

fn track(file: &[u8], id: u32) -> Option<&[u8]> {
    tracks(file).find(|it| after_dates(it, &[b"tkhd"]) == Some(id.into()))
}

fn sample_table<'a>(track: &'a [u8], name: &[u8; 4]) -> Option<&'a [u8]> {
    find(track, &[b"mdia", b"minf", b"stbl", name])
}

/// Returns the time of a track's first sample, if it is in a fragment. symphonia counts from there.
fn first_fragment_time(file: &[u8], track: &[u8], track_id: u32) -> Option<u64> {
    number(sample_table(track, b"stsz")?, 8, 4).filter(|&samples| samples == 0)?;
    let id_of = |fragment| number(find(fragment, &[b"tfhd"])?, 4, 4);
    let time = find(fragments(file).find(|it| id_of(it) == Some(track_id.into()))?, &[b"tfdt"])?;
    number(time, 4, width_of_times(time))
}

/// Returns the id or the time scale that follows the two dates of a header. Neither can be zero.
fn after_dates(bytes: &[u8], path: &[&[u8; 4]]) -> Option<u64> {
    let header = find(bytes, path)?;
    number(header, 4 + 2 * width_of_times(header), 4).filter(|&it| it > 0)
}

/// Returns the number of bytes in a time, which depends on the version of its box.
fn width_of_times(content: &[u8]) -> usize {
    if content.first() == Some(&1) { 8 } else { 4 }
}

fn find<'a>(bytes: &'a [u8], path: &[&[u8; 4]]) -> Option<&'a [u8]> {
    path.iter().try_fold(bytes, |parent, name| all(parent, name).next())
}

fn all<'a>(bytes: &'a [u8], wanted: &[u8; 4]) -> impl Iterator<Item = &'a [u8]> {
    boxes(bytes).filter(move |(name, _)| name == wanted).map(|(_, content)| content)
}

/// Yields the names and contents of consecutive boxes. The last one may be incomplete.
fn boxes(mut rest: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    std::iter::from_fn(move || {
        let (header, size) = sizes(rest)?;
        let (first, after) = rest.split_at(size.min(rest.len() as u64) as usize);
        rest = after;
        Some((first.get(4..8)?, first.get(header..)?))
    })
}

/// Returns the sizes of the first box's header and of the whole box.
fn sizes(bytes: &[u8]) -> Option<(usize, u64)> {
    let (header, size) = match number(bytes, 0, 4)? {
        0 => (8, bytes.len() as u64),
        1 => (16, number(bytes, 8, 8)?),
        size => (8, size),
    };
    (size >= header as u64).then_some((header, size))
}

fn number(bytes: &[u8], start: usize, width: usize) -> Option<u64> {
    Some(bytes.get(start..start + width)?.iter().fold(0, |sum, &byte| sum << 8 | u64::from(byte)))
}

#[cfg(test)]
mod tests {
    use super::super::mutants::mutants;
    use super::super::properties::check_mp4;
    use super::*;

    fn boxed(name: &str, parts: &[Vec<u8>]) -> Vec<u8> {
        let content = parts.concat();
        [b"\0\0\0\x01", name.as_bytes(), &(16 + content.len() as u64).to_be_bytes(), &content]
            .concat()
    }

    fn words(name: &str, words: &[i32]) -> Vec<u8> {
        boxed(name, &Vec::from_iter(words.iter().map(|word| word.to_be_bytes().to_vec())))
    }

    /// Returns a file with sizes and times of 64 bits, whose first fragment starts at 5 s.
    fn fragmented() -> Vec<u8> {
        let header = |name, value| words(name, &[1 << 24, 0, 0, 0, 0, value]);
        let list = words("elst", &[1 << 24, 2, 0, 20, -1, -1, 1 << 16, 0, 10, 0, 8000, 1 << 16]);
        let codec = boxed("stsd", &[vec![0; 8], boxed("in24", &[])]);
        let tables = [codec, words("stsz", &[0; 3]), words("co64", &[0, 1, 1, 0])];
        let tables = boxed("minf", &[boxed("stbl", &tables)]);
        let media = boxed("mdia", &[header("mdhd", 1000), tables]);
        let track = boxed("trak", &[header("tkhd", 7), boxed("edts", &[list]), media]);
        let movie = boxed("moov", &[header("mvhd", 10), track, boxed("mvex", &[])]);
        let fragment =
            [words("tfhd", &[1, 7, 0, 90]), words("tfdt", &[0, 5000]), words("trun", &[1, 0, -10])];
        [movie, boxed("moof", &[boxed("traf", &fragment)])].concat()
    }

    #[test]
    fn edits_count_from_the_first_fragment_and_last_to_the_end() {
        let edit = |start, duration| Edit { start, duration, has_normal_speed: true };
        assert_eq!(
            edits(&fragmented(), 7).unwrap(),
            [edit(None, 2.0), edit(Some(3.0), f64::INFINITY)]
        );
        assert_eq!(edits(&fragmented(), 8).unwrap(), []);
    }

    #[test]
    fn only_a_truncated_file_had_another_size() {
        let file = [boxed("moov", &[]), words("mdat", &[0; 4])].concat();
        assert_eq!(size_before_truncation(&file), None);
        assert_eq!(size_before_truncation(&file[..40]), Some(48));
        mutants(&file).for_each(|file| check_mp4(&file, 7));
    }

    #[test]
    fn offsets_come_from_tables_and_fragments() {
        assert_eq!(Vec::from_iter(wide_offsets(&fragmented())), [1 << 32, 80]);
    }

    #[test]
    fn no_mutation_plays_a_sample_twice_or_turns_time_back() {
        for file in mutants(&fragmented()) {
            check_mp4(&file, 7);
            assert!(!has_wide_big_endian_samples(&file, 7) || track(&file, 7).is_some());
            assert!(!has_misread_flags(&file) || fragments(&file).count() > 0);
            assert!(!ends_inside_fragment(&file) || boxes(&file).count() > 0);
        }
    }
}
