// SPDX-License-Identifier: Apache-2.0
//! Tells whether a Matroska file is complete (RFC 9559). Its duration cannot, because that is the
//! end of the longest track.

const SEGMENT: u64 = 0x1853_8067;
const CLUSTER: u64 = 0x1f43_b675;

/// The ids of a cluster's children, of padding and of checksums.
const IN_CLUSTER: [u64; 9] = [0xe7, 0x5854, 0xa7, 0xab, 0xa3, 0xa0, 0xaf, 0xec, 0xbf];

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Structure {
    Complete,
    /// The file does not state its size, and ends between two elements.
    Streamed,
    Broken,
}

impl Structure {
    pub fn of(mut file: &[u8]) -> Self {
        while let Some((id, content)) = take_element(&mut file) {
            match (id, content) {
                (SEGMENT, Some(content)) if is_intact(content, SEGMENT) => return Self::Complete,
                (SEGMENT, None) if is_intact(file, SEGMENT) => return Self::Streamed,
                (SEGMENT, _) => break,
                _ => {}
            }
        }
        Self::Broken
    }
}

/// Skips an element, or only its header if its size is unknown.
pub fn after_element(mut bytes: &[u8]) -> Option<&[u8]> {
    take_element(&mut bytes).map(|_| bytes)
}

/// Returns whether the content of a segment or a cluster consists of whole elements.
fn is_intact(mut rest: &[u8], parent: u64) -> bool {
    while !rest.is_empty() {
        let is_valid = match take_element(&mut rest) {
            // The children of a cluster without a size are read as those of the segment.
            Some((CLUSTER, content)) => {
                parent == SEGMENT && content.is_none_or(|it| is_intact(it, CLUSTER))
            }
            // A segment's own children have ids of four bytes.
            Some((id, Some(_))) => IN_CLUSTER.contains(&id) || parent == SEGMENT && id >> 28 == 1,
            _ => false,
        };
        if !is_valid {
            return false;
        }
    }
    true
}

/// Returns an element's id and its content. Content of unknown size is left in `rest`.
fn take_element<'a>(rest: &mut &'a [u8]) -> Option<(u64, Option<&'a [u8]>)> {
    let (id, size) = (take_number(rest)?, take_number(rest)?);
    let marker = 1 << size.ilog2();
    if size - marker == marker - 1 {
        return Some((id, None));
    }
    Some((id, Some(rest.split_off(..usize::try_from(size - marker).ok()?)?)))
}

/// Returns an integer of variable width, including the bit that marks its width.
fn take_number(rest: &mut &[u8]) -> Option<u64> {
    let width = 8 - rest.first()?.checked_ilog2()? as usize;
    Some(rest.split_off(..width)?.iter().fold(0, |sum, &byte| sum << 8 | u64::from(byte)))
}

#[cfg(test)]
mod tests {
    use super::super::mutants::mutants;
    use super::*;

    #[test]
    fn a_stream_may_end_after_any_block() {
        let file = b"\x18\x53\x80\x67\xff\x1f\x43\xb6\x75\xff\xa3\x82ab";
        assert_eq!(Structure::of(file), Structure::Streamed);
        assert_eq!(Structure::of(&file[..file.len() - 1]), Structure::Broken);
    }

    #[test]
    fn mutations_are_survived_and_truncations_noticed() {
        let file = b"\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67\x01\0\0\0\0\0\0\x0c\
                     \x1f\x43\xb6\x75\x87\xe7\x81\0\xa3\x82ab";
        assert_eq!(Structure::of(file), Structure::Complete);
        for mutant in mutants(file) {
            assert!(Structure::of(&mutant) == Structure::Broken || mutant.len() == file.len());
        }
    }
}
