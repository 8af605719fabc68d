// SPDX-License-Identifier: Apache-2.0
//! Converts a recording to the sample rate of the model.

use anyhow::Result;
use rubato::audioadapter_buffers::direct::InterleavedSlice;
use rubato::{Fft, FixedSync, Resampler};

use super::recording::Recording;

pub const RATE: usize = 16_000;

pub struct Resampled<'a> {
    pub recording: Recording<'a>,
    /// This is `None` if the recording already has the right rate.
    resampler: Option<Fft<f32>>,
    pending: Vec<f32>,
    /// The number of samples that the resampler has made, including those of its delay.
    made: u64,
}

impl<'a> Resampled<'a> {
    pub fn new(recording: Recording<'a>) -> Result<Self> {
        let rate = recording.rate as usize;
        // At all usual rates, 80 ms are an even number of samples, so the delay is a whole one.
        let make = || Fft::new(rate, RATE, rate * 80 / 1000, 1, FixedSync::Both);
        let resampler = (rate != RATE).then(make).transpose()?;
        Ok(Self { recording, resampler, pending: Vec::new(), made: 0 })
    }

    /// Appends the next samples to `samples`. Returns false at the end.
    pub fn read(&mut self, samples: &mut Vec<f32>) -> Result<bool> {
        let Some(resampler) = &mut self.resampler else { return self.recording.read(samples) };
        let wanted = resampler.input_frames_next();
        while self.pending.len() < wanted && self.recording.read(&mut self.pending)? {}
        let start = resampler.output_delay() as u64;
        let end =
            start + (self.recording.length * RATE as u64).div_ceil(self.recording.rate.into());
        if self.made >= end {
            return Ok(false);
        }
        self.pending.resize(self.pending.len().max(wanted), 0.0);
        let input = InterleavedSlice::new(&self.pending[..wanted], 1, wanted)?;
        let block = resampler.process(&input, None)?.take_data();
        self.pending.drain(..wanted);
        let place = |time: u64| time.saturating_sub(self.made).min(block.len() as u64) as usize;
        samples.extend(&block[place(start)..place(end)]);
        self.made += block.len() as u64;
        Ok(true)
    }
}
