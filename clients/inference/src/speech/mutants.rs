// SPDX-License-Identifier: Apache-2.0
//! Damaged copies of a file, for the tests of parsers.

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

/// Yields every truncation, and then a fixed series of copies with some bytes changed.
pub fn mutants(file: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let mut chance = StdRng::seed_from_u64(0);
    let changed = (0..20_000).map(move |_| {
        let mut mutant = file.to_vec();
        for _ in 0..chance.random_range(1..5) {
            let byte = [0, 1, 0x7f, 0xff, chance.random()][chance.random_range(0..5)];
            let start = chance.random_range(0..file.len());
            let end = start + [1, 1, 4, 8][chance.random_range(0..4)];
            mutant[start..end.min(file.len())].fill(byte);
        }
        mutant
    });
    (0..file.len()).map(|length| file[..length].to_vec()).chain(changed)
}
