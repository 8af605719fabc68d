// SPDX-License-Identifier: Apache-2.0
//! Computes the log-mel spectrogram that transformers' WhisperFeatureExtractor computes.

use std::f64::consts::TAU;
use std::sync::Arc;

use anyhow::{Result, bail, ensure};
use rustfft::num_complex::Complex;
use rustfft::{Fft, FftPlanner};
use serde_json::json;

use super::edits::Timeline;
use super::recording::Recording;
use super::resample::{RATE, Resampled};
use crate::model::settings::Settings;

/// The number of samples in a frame, and between the starts of two frames.
const FRAME: usize = 400;
const HOP: usize = 160;

pub const FRAMES_PER_SECOND: usize = RATE / HOP;

/// No band reaches this power in noise of about 80 dB below full scale.
const SILENT_POWER: f32 = 1e-6;

pub struct Extractor {
    /// Shorter audio is filled with silence up to this number of samples.
    min_length: usize,
    taper: Vec<f32>,
    fft: Arc<dyn Fft<f32>>,
    bands: Vec<Band>,
}

/// The weights of the frequencies from `first` on.
struct Band {
    first: usize,
    weights: Vec<f32>,
}

impl Extractor {
    /// Reads the settings of the extractor, for a model that expects this number of bands.
    pub fn read(bands: usize) -> Result<Self> {
        let (file, part) = settings()?;
        let at = |name: &str| format!("{part}/{name}");
        file.allow_only(&at("feature_extractor_type"), &[json!("WhisperFeatureExtractor")])?;
        file.allow_only(&at("sampling_rate"), &[json!(RATE)])?;
        file.allow_only(&at("n_fft"), &[json!(FRAME)])?;
        file.allow_only(&at("hop_length"), &[json!(HOP)])?;
        file.allow_only(&at("padding_side"), &[json!("right")])?;
        file.allow_only(&at("padding_value"), &[json!(0)])?;
        file.allow_only(&at("dither"), &[json!(0)])?;
        file.allow_only(&at("do_normalize"), &[json!(false)])?;
        // transformers computes the first three from the other settings.
        file.harmless(part, &["mel_filters", "n_samples", "nb_max_frames"]);
        file.harmless(part, &["processor_class", "return_attention_mask"]);
        let size = file.get::<Option<usize>>(&at("feature_size"))?.unwrap_or(80);
        ensure!(
            size == bands && size <= FRAME / 2,
            "unsupported model: its feature_size is {size}, and its num_mel_bins {bands}"
        );
        let seconds = file.get::<Option<usize>>(&at("chunk_length"))?.unwrap_or(30);
        ensure!((1..=600).contains(&seconds), "unsupported model: its chunk_length is {seconds}");
        let hann = |i| (0.5 - 0.5 * (TAU * i as f64 / FRAME as f64).cos()) as f32;
        Ok(Self {
            min_length: seconds * RATE,
            taper: (0..FRAME).map(hann).collect(),
            fft: FftPlanner::new().plan_fft_forward(FRAME),
            bands: (0..bands).map(|index| Band::new(index, bands)).collect(),
        })
    }

    /// Reads a file to its end, because every feature depends on the loudest moment. The features
    /// are then computed in a second pass, so that the memory does not grow with the length.
    pub fn open<'a>(&'a self, file: &'a [u8]) -> Result<Features<'a>> {
        let mut spectra = Spectra::new(self, file)?;
        let (mut frames, mut loudest, mut powers) = (0, 0f32, Vec::new());
        while spectra.read(&mut powers)? {
            ensure!(
                powers.iter().all(|power| power.is_finite()),
                "the audio is damaged: it has samples that are NaN, infinite or far too large"
            );
            loudest = powers.drain(..).fold(loudest, f32::max);
            frames += 1;
        }
        let recording = spectra.audio.recording;
        if recording.length == 0 {
            bail!(recording.flaw().unwrap_or("the audio has no samples".into()));
        }
        Ok(Features {
            frames,
            seconds: recording.seconds(),
            flaw: recording.flaw(),
            timeline: recording.into_timeline(),
            floor: logarithm(loudest) - 8.0,
            spectra: Spectra::new(self, file)?,
            start: 0,
            kept: Vec::new(),
        })
    }
}

/// Returns the file with the extractor's settings, and their place in it.
fn settings() -> Result<(Settings, &'static str)> {
    let processor = Settings::optional("processor_config.json")?;
    processor.harmless("", &["processor_class"]);
    let parts = ["/feature_extractor", "/audio_processor"];
    Ok(match parts.into_iter().find(|part| processor.peek(part).is_object()) {
        Some(part) => (processor, part),
        None => (Settings::required("preprocessor_config.json")?, ""),
    })
}

fn logarithm(power: f32) -> f32 {
    power.max(1e-10).log10()
}

impl Band {
    /// Returns one of `count` triangles of equal area, which are evenly spaced on Slaney's scale.
    fn new(index: usize, count: usize) -> Self {
        // The scale is linear up to 15 mel, which are 1 kHz, and logarithmic above.
        let step = 6.4f64.ln() / 27.0;
        let highest = 15.0 + (RATE as f64 / 2000.0).ln() / step;
        let [low, middle, high] = [0, 1, 2].map(|corner| {
            let mel = highest * (index + corner) as f64 / (count + 1) as f64;
            1000.0 * if mel < 15.0 { mel / 15.0 } else { (step * (mel - 15.0)).exp() }
        });
        let spacing = (RATE / FRAME) as f64;
        let weight = |bin: usize| {
            let hertz = bin as f64 * spacing;
            let height = f64::min((hertz - low) / (middle - low), (high - hertz) / (high - middle));
            (height * 2.0 / (high - low)) as f32
        };
        let (first, last) = ((low / spacing).ceil() as usize, (high / spacing) as usize);
        Self { first, weights: (first..=last).map(weight).collect() }
    }

    fn power(&self, spectrum: &[Complex<f32>]) -> f32 {
        let bins = self.weights.iter().zip(&spectrum[self.first..]);
        bins.map(|(weight, bin)| weight * bin.norm_sqr()).sum()
    }
}

/// The power in each band, frame by frame.
struct Spectra<'a> {
    extractor: &'a Extractor,
    audio: Resampled<'a>,
    /// The samples, of which those before `next` are no longer needed.
    samples: Vec<f32>,
    next: usize,
    has_ended: bool,
    spectrum: Vec<Complex<f32>>,
    scratch: Vec<Complex<f32>>,
}

impl<'a> Spectra<'a> {
    fn new(extractor: &'a Extractor, file: &'a [u8]) -> Result<Self> {
        let mut audio = Resampled::new(Recording::open(file)?)?;
        let mut samples = Vec::new();
        while samples.len() < extractor.min_length && audio.read(&mut samples)? {}
        samples.resize(samples.len().max(extractor.min_length), 0.0);
        // A frame is centred on its time, so the audio is mirrored at both ends.
        let mirrored: Vec<_> = samples[1..=FRAME / 2].iter().rev().copied().collect();
        samples.splice(..0, mirrored);
        Ok(Self {
            extractor,
            audio,
            samples,
            next: 0,
            has_ended: false,
            spectrum: Vec::new(),
            scratch: vec![Complex::ZERO; extractor.fft.get_inplace_scratch_len()],
        })
    }

    /// Appends the next frame to `powers`. Returns false at the end.
    fn read(&mut self, powers: &mut Vec<f32>) -> Result<bool> {
        // Whisper leaves out the last frame, so a frame counts only if another one follows.
        while self.samples.len() < self.next + FRAME + HOP {
            if self.has_ended {
                return Ok(false);
            }
            self.samples.drain(..std::mem::take(&mut self.next));
            self.has_ended = !self.audio.read(&mut self.samples)?;
            if self.has_ended {
                let last = self.samples.len() - 1;
                self.samples.extend_from_within(last - FRAME / 2..last);
                self.samples[last + 1..].reverse();
            }
        }
        let Extractor { taper, fft, bands, .. } = self.extractor;
        let frame = self.samples[self.next..].iter().zip(taper);
        self.spectrum.clear();
        self.spectrum.extend(frame.map(|(sample, weight)| Complex::from(sample * weight)));
        fft.process_with_scratch(&mut self.spectrum, &mut self.scratch);
        powers.extend(bands.iter().map(|band| band.power(&self.spectrum)));
        self.next += HOP;
        Ok(true)
    }
}

pub struct Features<'a> {
    pub frames: usize,
    pub seconds: f64,
    /// A warning about the file, if it has a flaw.
    pub flaw: Option<String>,
    pub timeline: Timeline,
    floor: f32,
    spectra: Spectra<'a>,
    /// The powers from the frame `start` on, as far as they are computed.
    start: usize,
    kept: Vec<f32>,
}

impl Features<'_> {
    /// Returns `count` frames, with zeros after the last one. `start` must never decrease.
    pub fn window(&mut self, start: usize, count: usize) -> Result<Vec<f32>> {
        let bands = self.spectra.extractor.bands.len();
        let passed = (start - self.start) * bands;
        while self.kept.len() < passed + count * bands && self.spectra.read(&mut self.kept)? {}
        self.kept.drain(..passed);
        self.start = start;
        let feature = |&power: &f32| (logarithm(power).max(self.floor) + 4.0) / 4.0;
        let mut window: Vec<_> = self.kept.iter().map(feature).collect();
        window.resize(count * bands, 0.0);
        Ok(window)
    }

    /// Returns whether the latest window has no sound.
    pub fn is_silent(&self) -> bool {
        self.kept.iter().all(|&power| power < SILENT_POWER)
    }
}
