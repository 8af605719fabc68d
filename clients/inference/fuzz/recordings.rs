// SPDX-License-Identifier: Apache-2.0
//! The fuzz target for our own parsers of recordings. tests/fuzz/CMakeLists.txt links it with
//! libFuzzer.

// The program uses more of these modules than this target does.
#[allow(dead_code)]
#[path = "../src/speech"]
mod speech {
    pub mod damage;
    pub mod edits;
    pub mod format;
    pub mod joins;
    pub mod matroska;
    pub mod mp4;
    pub mod properties;
}

use speech::format::{Format, is_piped_wav, without_leading_tags};
use speech::matroska::Structure;
use speech::{damage, joins, mp4, properties};

const TRACK: u32 = 1;

/// # Safety
///
/// `data` must point to `size` bytes.
#[unsafe(export_name = "LLVMFuzzerTestOneInput")]
pub unsafe extern "C" fn test_one_input(data: *const u8, size: usize) -> i32 {
    let input = unsafe { std::slice::from_raw_parts(data, size) };
    let file = without_leading_tags(input);
    assert!(input.ends_with(file));
    check_containers(file);
    for movie in [file, &movie_around(input)] {
        properties::check_mp4(movie, TRACK);
        look_for_flaws(movie);
    }
    0
}

/// Returns an MP4 file whose edit list, tables and fragment all consist of these bytes. Mutations
/// alone do not arrive at boxes that are nested so deeply.
fn movie_around(content: &[u8]) -> Vec<u8> {
    let boxed = |name: &str, parts: &[&[u8]]| {
        let parts = parts.concat();
        [&(8 + parts.len() as u32).to_be_bytes(), name.as_bytes(), &parts].concat()
    };
    let header = |name, value: u32| boxed(name, &[&[0; 12], &value.to_be_bytes()]);
    let edits = boxed("edts", &[&boxed("elst", &[content])]);
    let tables = boxed("minf", &[&boxed("stbl", &[content])]);
    let media = boxed("mdia", &[&header("mdhd", 10), &tables]);
    let track = boxed("trak", &[&header("tkhd", TRACK), &edits, &media]);
    let fragment = boxed("moof", &[&boxed("traf", &[content])]);
    [boxed("moov", &[&header("mvhd", 10), &track]), fragment].concat()
}

fn check_containers(file: &[u8]) {
    assert!(file.ends_with(damage::flac_frames(file).unwrap_or_default()));
    assert!(file.ends_with(damage::after_wav_chunks(file)));
    if Structure::of(file) == Structure::Complete {
        assert_eq!(Structure::of(&[file, b"more"].concat()), Structure::Complete);
    }
}

/// Calls the parsers that have no simple property. They only must not panic.
fn look_for_flaws(file: &[u8]) {
    std::hint::black_box([
        Format::of(file).is_some_and(|format| joins::has_joined_files(format, file)),
        is_piped_wav(file),
        damage::has_damaged_ogg_page(file),
        damage::has_impossible_mp4_offset(file),
        mp4::ends_inside_fragment(file),
        mp4::has_misread_flags(file),
        mp4::has_wide_big_endian_samples(file, TRACK),
    ]);
}
