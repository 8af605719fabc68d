// SPDX-License-Identifier: Apache-2.0
//! Decodes a recording piece by piece, and notices where it is damaged.

use std::io::ErrorKind;
use std::ops::RangeInclusive;

use anyhow::{Context, Result, anyhow, bail, ensure};
use symphonia::core::codecs::audio::well_known as codecs;
use symphonia::core::codecs::audio::{AudioCodecParameters, AudioDecoder, AudioDecoderOptions};
use symphonia::core::errors::Error;
use symphonia::core::formats::{FormatReader, Track, TrackType};
use symphonia::core::packet::Packet;
use symphonia::core::units::Duration;

use super::clock::{Clock, TOLERANCE_SECONDS};
use super::damage::{after_wav_chunks, flac_frames, has_damaged_ogg_page};
use super::edits::{Edits, PLAYS_NOTHING, Timeline};
use super::format::{Format, is_piped_wav, without_leading_tags};
use super::joins::has_joined_files;
use super::matroska::Structure;
use super::mp4::{ends_inside_fragment, has_wide_big_endian_samples};

const ADVICE: &str = "convert it with `ffmpeg -i FILE -vn -ac 1 -ar 16000 recording.flac`";

const JOINED: &str = "the audio consists of files that were joined, so transcribe them separately";

const RATES: RangeInclusive<u32> = 1_000..=768_000;

/// A few kilobytes of FLAC can hold days of silence.
const MAX_HOURS: u64 = 6;

/// A decoder allocates for the size that the header states, and a failure would end the whole task.
const MAX_SAMPLES_IN_PACKET: u64 = 1 << 22;

/// The number of bytes before each packet of an AAC file.
const MAX_AAC_HEADER: usize = 9;

/// Fewer stray bytes at the end of a WAV file are too short for a word.
const MIN_UNLISTED_BYTES: usize = 1600;

pub struct Recording<'a> {
    file: &'a [u8],
    format: Format,
    reader: Box<dyn FormatReader + 'a>,
    track: Track,
    decoder: Box<dyn AudioDecoder>,
    /// The bytes after the last packet of an MP3 or AAC file.
    unread: &'a [u8],
    interleaved: Vec<f32>,
    pub rate: u32,
    /// The number of samples that `read` has returned.
    pub length: u64,
    /// This also counts the samples that the edit list removes.
    decoded_length: u64,
    /// A FLAC file whose start was cut away keeps the numbers of its samples, and its old length.
    first_sample: u64,
    /// The edit list, or the reason why it cannot be followed.
    edits: Result<Option<Edits>>,
    clock: Clock,
    ends_abruptly: bool,
    /// A damaged index can list billions of packets, but a file has fewer packets than bytes.
    packets_left: usize,
    /// The length at which the first bytes had to be skipped.
    first_damage: Option<u64>,
}

impl<'a> Recording<'a> {
    pub fn open(file: &'a [u8]) -> Result<Self> {
        let file = without_leading_tags(file);
        let format = Format::of(file).with_context(|| {
            format!("the input is not audio in a known format, such as WAV, MP3 or M4A; {ADVICE}")
        })?;
        let reader = format.reader(file).map_err(|error| match error {
            // FFmpeg cannot convert such a file either.
            Error::Unsupported("isomp4: missing moov atom") => anyhow!(
                "cannot read the audio's header ({error}); the file is cut off, or its recording \
                 was never finished"
            ),
            _ => anyhow!("cannot read the audio's header ({error}); {}", advice(format, file)),
        })?;
        let (track, decoder, rate) = open_track(file, &*reader)?;
        // A program that writes WAV to a pipe announces the largest length that it can, and a
        // capture of an Ogg stream counts from the start of the broadcast.
        if !matches!(format, Format::Wav | Format::Ogg) {
            check_length(track.num_frames.unwrap_or(0), rate)?;
        }
        let stored_seconds = seconds_in(&track, track.duration.map_or(0, |it| it.get()) as f64);
        let edits = match format {
            Format::Mp4 => Edits::read(file, track.id, stored_seconds, rate),
            _ => Ok(None),
        };
        Ok(Self {
            file,
            format,
            reader,
            track,
            decoder,
            unread: file,
            interleaved: Vec::new(),
            rate,
            length: 0,
            decoded_length: 0,
            first_sample: 0,
            edits,
            clock: Clock::default(),
            ends_abruptly: false,
            packets_left: file.len(),
            first_damage: None,
        })
    }

    /// Appends the mean of the channels of one packet to `samples`. Returns false at the end.
    pub fn read(&mut self, samples: &mut Vec<f32>) -> Result<bool> {
        let Some(packet) = self.next_packet()? else { return self.restart_if_all_was_removed() };
        let Ok(decoded) = self.decoder.decode(&packet) else {
            self.note_damage();
            return Ok(true);
        };
        let channels = decoded.num_planes();
        ensure!(channels > 0, "the audio has no channels");
        decoded.copy_to_vec_interleaved(&mut self.interleaved);
        let moments = self.interleaved.chunks_exact(channels);
        self.decoded_length += moments.len() as u64;
        check_length(self.decoded_length, self.rate)?;
        let means = moments.map(|moment| moment.iter().sum::<f32>() / channels as f32);
        let before = samples.len();
        if let Ok(Some(edits)) = &mut self.edits {
            let time = seconds_in(&self.track, packet.pts.get() as f64);
            edits.play(time, &Vec::from_iter(means), samples);
        } else {
            samples.extend(means);
        }
        self.length += (samples.len() - before) as u64;
        Ok(true)
    }

    pub fn seconds(&self) -> f64 {
        self.seconds_of(self.length)
    }

    pub fn into_timeline(self) -> Timeline {
        self.edits.ok().flatten().map(|edits| edits.timeline).unwrap_or_default()
    }

    /// Says what is wrong with a file that was read to its end.
    pub fn flaw(&self) -> Option<String> {
        let tracks = self.reader.tracks().iter().filter_map(audio_of).count();
        let choice = (tracks > 1)
            .then(|| format!("the file has {tracks} audio tracks, and only the main one was used"));
        let flaws = Vec::from_iter(self.loss().or(choice).into_iter().chain(self.timing()));
        (!flaws.is_empty()).then(|| flaws.join("; "))
    }

    /// Says whether audio is missing.
    fn loss(&self) -> Option<String> {
        let is_exact = matches!(self.format, Format::Wav | Format::Flac | Format::Mp3);
        let seconds = self.seconds_of(self.decoded_length);
        let latest_end = seconds + if is_exact { 0.0 } else { TOLERANCE_SECONDS };
        let announced = self.announced_seconds();
        let has_partial_end = match self.format {
            Format::Matroska => {
                announced.is_none() && Structure::of(self.file) == Structure::Broken
            }
            Format::Mp3 => !is_mp3_metadata(self.unread),
            _ => false,
        };
        let gap = self.clock.first_gap.filter(|_| !self.are_gaps_intended());
        let damage = self.first_damage.map(|length| self.seconds_of(length));
        if damage.is_some() && self.decoded_length == 0 {
            let advice = advice(self.format, self.file);
            Some(format!("the audio is damaged or in an unknown codec; {advice}"))
        } else if has_joined_files(self.format, self.file) {
            Some(format!("{JOINED}, or those after the first may be missing or wrong"))
        } else if let Some(mut place) = damage.into_iter().chain(gap).reduce(f64::min) {
            if let Ok(Some(edits)) = &self.edits {
                place = edits.timeline.end(place);
            }
            Some(format!("the audio is damaged after {place:.2} s, and parts of it were skipped"))
        } else if self.format == Format::Ogg && has_damaged_ogg_page(self.file) {
            Some("the audio is damaged, and parts of it were skipped".into())
        } else if let Some(announced) = announced.filter(|&it| it > latest_end) {
            Some(format!("the audio is cut off after {seconds:.2} of {announced:.2} s"))
        } else if self.ends_abruptly || has_partial_end {
            Some(format!("the audio is cut off after {seconds:.2} s"))
        } else if self.format == Format::Wav && has_unlisted_samples(self.file) {
            Some(format!(
                "the audio ends after {seconds:.2} s according to its header, but the file goes \
                 on, so convert it with `ffmpeg -ignore_length 1 -i FILE recording.flac`"
            ))
        } else {
            None
        }
    }

    /// Says how the transcript's times may differ from those of a player.
    fn timing(&self) -> Option<String> {
        match &self.edits {
            Err(reason) => Some(format!(
                "the file's edit list was not followed because it {reason}, so the words and times \
                 are those of all the stored audio"
            )),
            Ok(Some(edits)) => {
                let delay = edits.timeline.start(0.0);
                (edits.delays_all_tracks && delay > TOLERANCE_SECONDS).then(|| {
                    format!(
                        "the file's edit list starts the audio at {delay:.2} s, and all times \
                         include that delay"
                    )
                })
            }
            Ok(None) if self.first_damage.is_some() => None,
            Ok(None) if self.format == Format::Ogg => {
                let is_video = self.reader.tracks().iter().any(|it| audio_of(it).is_none());
                self.clock.ogg_warning(is_video)
            }
            Ok(None) => self.clock.warning().filter(|_| self.are_gaps_intended()),
        }
    }

    /// Returns whether the reader cannot have skipped any packets.
    fn are_gaps_intended(&self) -> bool {
        self.format == Format::Mp4
            || self.format == Format::Matroska && Structure::of(self.file) != Structure::Broken
    }

    /// Returns the duration according to the header, unless that says nothing about missing audio.
    fn announced_seconds(&self) -> Option<f64> {
        let length = self.track.num_frames.map(|it| it.saturating_sub(self.first_sample));
        let of_track = length.map(|it| self.seconds_of(it));
        match self.format {
            Format::Matroska => {
                let media = self.reader.media_info();
                let end = media.time_base?.calc_duration(media.duration?)?.as_secs_f64();
                match Structure::of(self.file) {
                    Structure::Complete => None,
                    Structure::Streamed if end <= self.clock.file_end + TOLERANCE_SECONDS => None,
                    _ => Some(end),
                }
            }
            // A track's duration includes the gaps between its packets.
            Format::Mp4 => of_track.filter(|&end| end > self.clock.file_end + TOLERANCE_SECONDS),
            Format::Ogg => Some(of_track? - self.clock.audio_start.unwrap_or(0.0).max(0.0)),
            Format::Wav if is_piped_wav(self.file) => None,
            _ => of_track,
        }
    }

    /// Starts again without an edit list that has left no samples. Returns whether it did.
    fn restart_if_all_was_removed(&mut self) -> Result<bool> {
        let restarts = self.length == 0 && self.decoded_length > 0;
        if restarts {
            *self = Self { edits: Err(anyhow!(PLAYS_NOTHING)), ..Self::open(self.file)? };
        }
        Ok(restarts)
    }

    fn next_packet(&mut self) -> Result<Option<Packet>> {
        let Some(mut packet) = self.next_of_track()? else { return Ok(None) };
        let start = u64::try_from(packet.pts.get()).unwrap_or(0);
        if self.format == Format::Flac
            && self.length == 0
            && self.first_damage.is_none()
            && flac_frames(self.file).is_some_and(|it| it.starts_with(&packet.data))
        {
            self.first_sample = start;
        }
        // The readers skip what they cannot parse, and do not say so.
        let is_next = match self.format {
            Format::Wav | Format::Flac => start == self.first_sample + self.length,
            Format::Mp3 => is_mp3_metadata(self.skip_past(&packet.data)),
            Format::Aac => {
                let skipped = self.skip_past(&packet.data);
                skipped.len() <= MAX_AAC_HEADER || is_mp3_metadata(skipped)
            }
            _ => {
                let time = seconds_in(&self.track, packet.pts.get() as f64);
                self.clock.note_audio(time, self.seconds_of(self.decoded_length));
                true
            }
        };
        if !is_next {
            self.note_damage();
        }
        // MP3 files can be joined, and then the header describes only the first.
        let padding = u64::from(self.track.padding.unwrap_or(0));
        if self.format == Format::Mp3
            && self.track.num_frames.is_some_and(|announced| start >= announced + padding)
        {
            packet.trim_end = Duration::ZERO;
        }
        Ok(Some(packet))
    }

    fn next_of_track(&mut self) -> Result<Option<Packet>> {
        // The resampler asks again after the end, and the reader would seek far beyond the file.
        if self.ends_abruptly {
            return Ok(None);
        }
        loop {
            self.packets_left =
                self.packets_left.checked_sub(1).context("the audio's index is damaged")?;
            match self.reader.next_packet() {
                Ok(Some(packet)) if packet.data.is_empty() => {}
                Ok(Some(packet)) => {
                    let is_main = packet.track_id == self.track.id;
                    // Only in Matroska do all tracks have the same unit of time.
                    if is_main || self.format == Format::Matroska {
                        let time = seconds_in(&self.track, packet.pts.get() as f64);
                        self.clock.note_any(time, seconds_in(&self.track, packet.dur.get() as f64));
                    }
                    if is_main {
                        return Ok(Some(packet));
                    }
                }
                Ok(None) => {
                    self.ends_abruptly =
                        self.format == Format::Mp4 && ends_inside_fragment(self.file);
                    return Ok(None);
                }
                // Ogg files can be joined, and each part has its own header.
                Err(Error::ResetRequired) => {
                    let (track, decoder, rate) = open_track(self.file, &*self.reader)
                        .map_err(|_| anyhow!("cannot decode a later part; {JOINED}"))?;
                    ensure!(rate == self.rate, "the audio changes its sample rate; {JOINED}");
                    (self.track, self.decoder) = (track, decoder);
                    self.clock.restart();
                }
                Err(Error::IoError(error)) if error.kind() == ErrorKind::UnexpectedEof => {
                    // The readers of the other formats also report this for a complete file.
                    self.ends_abruptly =
                        matches!(self.format, Format::Aac | Format::Mp4 | Format::Ogg);
                    return Ok(None);
                }
                Err(error) => {
                    bail!("the audio is damaged: {error}; {}", advice(self.format, self.file))
                }
            }
        }
    }

    /// Returns the bytes between the previous packet and this one.
    fn skip_past(&mut self, packet: &[u8]) -> &'a [u8] {
        let mut places = self.unread.windows(packet.len());
        let start =
            places.position(|place| place == packet).expect("packets are parts of the file");
        let skipped = &self.unread[..start];
        self.unread = &self.unread[start + packet.len()..];
        skipped
    }

    fn note_damage(&mut self) {
        self.first_damage.get_or_insert(self.length);
    }

    fn seconds_of(&self, length: u64) -> f64 {
        length as f64 / f64::from(self.rate)
    }
}

/// Returns the main audio track, a decoder for it, and its sample rate.
fn open_track(
    file: &[u8],
    reader: &dyn FormatReader,
) -> Result<(Track, Box<dyn AudioDecoder>, u32)> {
    let unknown = || format!("the file has no audio in a known codec; {ADVICE}");
    let track = reader.default_track(TrackType::Audio).with_context(unknown)?;
    let mut codec = audio_of(track).with_context(unknown)?.clone();
    // symphonia takes these for little-endian, and would decode noise.
    if has_wide_big_endian_samples(file, track.id) {
        codec.codec = match codec.codec {
            codecs::CODEC_ID_PCM_S24LE => codecs::CODEC_ID_PCM_S24BE,
            codecs::CODEC_ID_PCM_S32LE => codecs::CODEC_ID_PCM_S32BE,
            codecs::CODEC_ID_PCM_F32LE => codecs::CODEC_ID_PCM_F32BE,
            codecs::CODEC_ID_PCM_F64LE => codecs::CODEC_ID_PCM_F64BE,
            other => other,
        };
    }
    ensure!(codec.codec != codecs::CODEC_ID_OPUS, "cannot decode Opus audio; {ADVICE}");
    let channels = codec.channels.as_ref().map_or(1, |channels| channels.count()) as u64;
    let samples = codec.max_frames_per_packet.unwrap_or(0).saturating_mul(channels);
    ensure!(samples <= MAX_SAMPLES_IN_PACKET, "the audio is damaged: its packets are too large");
    let decoder = symphonia::default::get_codecs()
        .make_audio_decoder(&codec, &AudioDecoderOptions::default())
        .map_err(|error| anyhow!("cannot decode this kind of audio ({error}); {ADVICE}"))?;
    // The codec's own header is right where the container says something else.
    let rate = decoder.codec_params().sample_rate.unwrap_or(0);
    ensure!(RATES.contains(&rate), "the sample rate is {rate} Hz, which is outside {RATES:?}");
    Ok((track.clone(), decoder, rate))
}

/// Says what to do with a file whose structure cannot be read.
fn advice(format: Format, file: &[u8]) -> &'static str {
    if has_joined_files(format, file) { JOINED } else { ADVICE }
}

fn audio_of(track: &Track) -> Option<&AudioCodecParameters> {
    track.codec_params.as_ref()?.audio()
}

fn seconds_in(track: &Track, ticks: f64) -> f64 {
    track.time_base.map_or(0.0, |it| ticks * f64::from(it.numer.get()) / f64::from(it.denom.get()))
}

fn check_length(length: u64, rate: u32) -> Result<()> {
    let limit = MAX_HOURS * 3600 * u64::from(rate);
    ensure!(length <= limit, "the audio is longer than {MAX_HOURS} hours; split it");
    Ok(())
}

/// Returns whether a WAV file is longer than it says, as after a recorder's crash.
fn has_unlisted_samples(file: &[u8]) -> bool {
    let rest = after_wav_chunks(file);
    // Programs that tag MP3 files append the same tags to WAV files.
    rest.len() >= MIN_UNLISTED_BYTES && !is_mp3_metadata(rest)
}

/// Returns whether bytes outside the packets of an MP3 file are padding, a tag or a header.
fn is_mp3_metadata(bytes: &[u8]) -> bool {
    const MARKS: [&str; 6] = ["TAG", "ID3", "LYRICS", "Xing", "Info", "VBRI"];
    let start = &bytes[..bytes.len().min(40)];
    let has = |mark: &&str| start.windows(mark.len()).any(|part| part == mark.as_bytes());
    MARKS.iter().any(has) || bytes.iter().all(|&byte| byte == 0)
}
