// SPDX-License-Identifier: Apache-2.0
//! Decodes a WAV, FLAC or MP3 file piece by piece, and notices where it is damaged.

use std::io::{ErrorKind, Read};
use std::ops::RangeInclusive;

use anyhow::{Context, Result, bail, ensure};
use symphonia::core::codecs::audio::{AudioDecoder, AudioDecoderOptions};
use symphonia::core::errors::Error;
use symphonia::core::formats::{FormatOptions, FormatReader};
use symphonia::core::io::{MediaSourceStream, MediaSourceStreamOptions, ReadOnlySource};
use symphonia::core::packet::Packet;
use symphonia::core::units::Duration;
use symphonia::default::formats::{FlacReader, MpaReader, WavReader};

const RATES: RangeInclusive<u32> = 1_000..=768_000;

/// A few kilobytes of FLAC can hold days of silence.
const MAX_HOURS: u64 = 6;

#[derive(Clone, Copy, PartialEq)]
enum Format {
    Wav,
    Flac,
    Mp3,
}

pub struct Recording<'a> {
    format: Format,
    reader: Box<dyn FormatReader + 'a>,
    decoder: Box<dyn AudioDecoder>,
    /// The bytes after the last packet of an MP3 file.
    unread: &'a [u8],
    interleaved: Vec<f32>,
    pub rate: u32,
    /// The number of samples in each channel so far.
    pub length: u64,
    /// The length according to the header.
    announced: Option<u64>,
    /// The number of samples with which the encoder filled the last packets.
    padding: u64,
    /// The length at which the first bytes had to be skipped.
    first_damage: Option<u64>,
}

impl<'a> Recording<'a> {
    pub fn open(file: &'a [u8]) -> Result<Self> {
        let file = without_leading_tags(file);
        // symphonia's own search for a format would find packets of MP3 in any large file.
        let format = match file {
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'A', b'V', b'E', ..] => Format::Wav,
            [b'f', b'L', b'a', b'C', ..] => Format::Flac,
            [0xff, second, ..] if second & 0xe6 == 0xe2 => Format::Mp3,
            _ => bail!("the input is not a WAV, FLAC or MP3 file"),
        };
        let reader = reader_of(format, file).context("cannot read the audio's header")?;
        let track = reader.tracks().first().context("the file has no audio")?;
        let codec = track.codec_params.as_ref().and_then(|codec| codec.audio());
        let codec = codec.context("the file has no audio")?;
        let rate = codec.sample_rate.unwrap_or(0);
        ensure!(RATES.contains(&rate), "the sample rate is {rate} Hz, which is outside {RATES:?}");
        let decoder = symphonia::default::get_codecs()
            .make_audio_decoder(codec, &AudioDecoderOptions::default())
            .context("cannot decode this kind of audio")?;
        let (announced, padding) = (track.num_frames, track.padding.unwrap_or(0).into());
        // A program that writes WAV to a pipe announces the largest length that it can.
        if format != Format::Wav {
            check_length(announced.unwrap_or(0), rate)?;
        }
        Ok(Self {
            format,
            reader,
            decoder,
            unread: file,
            interleaved: Vec::new(),
            rate,
            length: 0,
            announced,
            padding,
            first_damage: None,
        })
    }

    /// Appends the mean of the channels of one packet to `samples`. Returns false at the end.
    pub fn read(&mut self, samples: &mut Vec<f32>) -> Result<bool> {
        let Some(packet) = self.next_packet()? else { return Ok(false) };
        let Ok(decoded) = self.decoder.decode(&packet) else {
            self.note_damage();
            return Ok(true);
        };
        let channels = decoded.num_planes();
        decoded.copy_to_vec_interleaved(&mut self.interleaved);
        let moments = self.interleaved.chunks_exact(channels);
        self.length += moments.len() as u64;
        samples.extend(moments.map(|moment| moment.iter().sum::<f32>() / channels as f32));
        check_length(self.length, self.rate)?;
        Ok(true)
    }

    pub fn seconds(&self) -> f64 {
        self.seconds_of(self.length)
    }

    /// Says what is wrong with a file that was read to its end.
    pub fn flaw(&self) -> Option<String> {
        let missing = self.announced.filter(|&announced| announced > self.length);
        let seconds = self.seconds();
        if let Some(place) = self.first_damage {
            let place = self.seconds_of(place);
            Some(format!("the audio is damaged after {place:.2} s, and parts of it were skipped"))
        } else if let Some(announced) = missing {
            let announced = self.seconds_of(announced);
            Some(format!("the audio is cut off after {seconds:.2} of {announced:.2} s"))
        } else if self.format == Format::Mp3 && !is_mp3_metadata(self.unread) {
            Some(format!("the audio is cut off after {seconds:.2} s"))
        } else {
            None
        }
    }

    fn next_packet(&mut self) -> Result<Option<Packet>> {
        let mut packet = match self.reader.next_packet() {
            Ok(Some(packet)) => packet,
            Ok(None) => return Ok(None),
            Err(Error::IoError(error)) if error.kind() == ErrorKind::UnexpectedEof => {
                return Ok(None);
            }
            Err(error) => return Err(error).context("the audio is damaged"),
        };
        // The readers skip what they cannot parse, and do not say so.
        let start = u64::try_from(packet.pts.get()).unwrap_or(0);
        let is_next = match self.format {
            Format::Wav | Format::Flac => start == self.length,
            Format::Mp3 => is_mp3_metadata(self.skip_past(&packet.data)),
        };
        if !is_next {
            self.note_damage();
        }
        // MP3 files can be joined, and then the header describes only the first.
        if self.announced.is_some_and(|announced| start >= announced + self.padding) {
            packet.trim_end = Duration::ZERO;
        }
        Ok(Some(packet))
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

fn reader_of<'a>(format: Format, file: &'a [u8]) -> Result<Box<dyn FormatReader + 'a>, Error> {
    // In a source that it could seek in, symphonia would guess the length of an MP3 file without a
    // header, and drop whatever follows.
    let stream = |start: &'a [u8]| {
        let source = ReadOnlySource::new(start.chain(&file[start.len()..]));
        MediaSourceStream::new(Box::new(source), MediaSourceStreamOptions::default())
    };
    let options = FormatOptions::default();
    Ok(match format {
        // The outer length is often wrong, and adds nothing to that of the data. This one means
        // that it is unknown.
        Format::Wav => Box::new(WavReader::try_new(stream(b"RIFF\xff\xff\xff\xff"), options)?),
        Format::Flac => Box::new(FlacReader::try_new(stream(b""), options)?),
        Format::Mp3 => Box::new(MpaReader::try_new(stream(b""), options)?),
    })
}

fn check_length(length: u64, rate: u32) -> Result<()> {
    let limit = MAX_HOURS * 3600 * u64::from(rate);
    ensure!(length <= limit, "the audio is longer than {MAX_HOURS} hours; split it");
    Ok(())
}

/// Skips ID3 tags of version 2, and the zeros that may follow them.
fn without_leading_tags(mut file: &[u8]) -> &[u8] {
    while let [b'I', b'D', b'3', _, _, flags, a, b, c, d, rest @ ..] = file {
        let size = [a, b, c, d].iter().fold(0, |size, &&byte| size << 7 | usize::from(byte & 0x7f));
        let footer = if flags & 0x10 == 0 { 0 } else { 10 };
        file = rest.get(size + footer..).unwrap_or_default();
        file = &file[file.iter().take_while(|&&byte| byte == 0).count()..];
    }
    file
}

/// Returns whether bytes outside the packets of an MP3 file are padding, a tag or a header.
fn is_mp3_metadata(bytes: &[u8]) -> bool {
    const MARKS: [&str; 6] = ["TAG", "ID3", "LYRICS", "Xing", "Info", "VBRI"];
    let start = &bytes[..bytes.len().min(40)];
    let has = |mark: &&str| start.windows(mark.len()).any(|part| part == mark.as_bytes());
    MARKS.iter().any(has) || bytes.iter().all(|&byte| byte == 0)
}
