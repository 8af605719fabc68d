// SPDX-License-Identifier: Apache-2.0
//! Reads large files in the way that lets a node map their pages instead of copying them. WASI has
//! no `mmap`, but a node treats a large read like one if its address and its offset in the file lie
//! equally far into a page. The memory is never freed.

use std::ffi::c_int;
use std::fs::File;
use std::io::Error;
use std::ops::Range;
use std::os::fd::AsRawFd;

use anyhow::{Context, Result, ensure};

use super::files::path_of;

/// The largest page of any node.
const PAGE: usize = 1 << 16;

unsafe extern "C" {
    /// Unlike the standard library, this accepts memory that has not been initialised.
    fn pread(file: c_int, buffer: *mut u8, count: usize, offset: i64) -> isize;
}

/// Returns a part of a file, at a multiple of `alignment`. The part has to be copied unless its
/// offset is such a multiple too. `needed_mb` is for the message if the memory runs out.
pub fn read_range(
    name: &str,
    range: Range<u64>,
    alignment: usize,
    needed_mb: u64,
) -> Result<&'static mut [u8]> {
    let file = File::open(path_of(name)).with_context(|| format!("cannot open {name}"))?;
    ensure!(
        range.end - range.start < (isize::MAX as usize - 2 * PAGE) as u64,
        "unsupported model: {name} has 2 GiB or more in one piece"
    );
    let length = (range.end - range.start) as usize;
    let period = if length < PAGE { alignment } else { PAGE };
    let mut buffer = room_for::<u8>(period + length, needed_mb);
    let wanted = range.start as usize / alignment * alignment;
    let padding = wanted.wrapping_sub(buffer.as_ptr().addr()) % period;
    buffer.resize(padding, 0);
    while buffer.len() < padding + length {
        let done = buffer.len() - padding;
        let free = buffer.spare_capacity_mut().as_mut_ptr().cast();
        let offset = (range.start + done as u64) as i64;
        // SAFETY: The buffer has room for the rest of the range.
        let count = unsafe { pread(file.as_raw_fd(), free, length - done, offset) };
        ensure!(count >= 0, "cannot read {name}: {}", Error::last_os_error());
        ensure!(count > 0, "{name} is damaged: it ends after {offset} bytes");
        // SAFETY: These bytes have just been written.
        unsafe { buffer.set_len(buffer.len() + count as usize) };
    }
    Ok(&mut buffer.leak()[padding..])
}

/// Returns room for weights. If there is none, it says how much they need in all and aborts, which
/// the sandbox reports as `out_of_memory` after a failed allocation.
pub fn room_for<T>(count: usize, needed_mb: u64) -> Vec<T> {
    let mut room = Vec::new();
    if room.try_reserve_exact(count).is_err() {
        eprintln!("infer: too little memory: the weights alone need {needed_mb} MiB");
        std::process::abort();
    }
    room
}
