// SPDX-License-Identifier: Apache-2.0
//! `smith DIRECTORY COUNT` writes COUNT random modules, which are the same in every run.

use arbitrary::Unstructured;
use wasm_smith::{Config, MemoryOffsetChoices, Module};

/// Returns the bytes from which wasm-smith takes its decisions. The generator is SplitMix64.
fn random_bytes(seed: u64) -> Vec<u8> {
    let word = |index: u64| {
        let mut z = (seed << 32 | index).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        z = (z ^ z >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ z >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ z >> 31).to_le_bytes()
    };
    (1..=4096).flat_map(word).collect()
}

/// Returns the sandbox's features. The bits of the seed select among them, because a module that
/// has all features seldom uses any one of them.
fn configuration(seed: u64) -> Config {
    let bit = |index: u32| seed >> index & 1 == 1;
    Config {
        simd_enabled: bit(0),
        relaxed_simd_enabled: bit(0),
        exceptions_enabled: bit(1),
        // This also enables externref, which the sandbox refuses.
        reference_types_enabled: bit(2) && bit(7),
        // Most functions would otherwise trap within a few instructions.
        disallow_traps: bit(3) || bit(4),
        allow_start_export: bit(5) && bit(6),
        gc_enabled: false,
        memory64_enabled: false,
        threads_enabled: false,
        wide_arithmetic_enabled: false,
        export_everything: true,
        max_imports: 0,
        min_types: 3,
        min_funcs: 4,
        max_funcs: 8,
        max_instructions: 300,
        min_memories: 1,
        max_memory32_bytes: 4 << 16,
        memory_max_size_required: true,
        memory_offset_choices: MemoryOffsetChoices(98, 1, 1),
        max_tables: 3,
        max_table_elements: 100,
        table_max_size_required: true,
        ..Config::default()
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, directory, count] = arguments.as_slice() else {
        return Err("usage: smith DIRECTORY COUNT".into());
    };
    std::fs::create_dir_all(directory)?;
    for seed in 0..count.parse()? {
        let bytes = random_bytes(seed);
        // wasm-smith gives up on some inputs.
        let Ok(mut module) = Module::new(configuration(seed), &mut Unstructured::new(&bytes)) else {
            continue;
        };
        // A run that ends in `unreachable` shows its exact gas, whereas an endless one does not.
        if seed % 7 != 0 {
            module.ensure_termination(200)?;
        }
        std::fs::write(format!("{directory}/{seed}.wasm"), module.to_bytes())?;
    }
    Ok(())
}
