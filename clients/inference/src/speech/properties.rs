// SPDX-License-Identifier: Apache-2.0
//! Checks the invariants of the MP4 parser for both the unit tests and the fuzz target.

use super::edits::Edits;
use super::mp4;

pub fn check_mp4(file: &[u8], track: u32) {
    assert!(mp4::size_before_truncation(file).is_none_or(|size| size > file.len() as u64));
    assert!(mp4::wide_offsets(file).count() <= file.len() / 8);
    if let Ok(Some(mut edits)) = Edits::read(file, track, 10.0, 10) {
        assert!(plays_each_sample_once(&mut edits), "{file:?}");
        let times = (0..10).map(|second| edits.timeline.start(second.into()));
        assert!(times.clone().all(f64::is_finite) && times.is_sorted(), "{file:?}");
    }
}

fn plays_each_sample_once(edits: &mut Edits) -> bool {
    let (stored, mut played) = (Vec::from_iter((0..100u8).map(f32::from)), Vec::new());
    for packet in stored.chunks(10) {
        edits.play(f64::from(packet[0]) / 10.0, packet, &mut played);
    }
    played.is_sorted_by(|a, b| a < b)
}
