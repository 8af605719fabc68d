// SPDX-License-Identifier: Apache-2.0
//! Recognises the format of a recording by its first bytes. symphonia's own search would find
//! packets of MP3 in any large file.

use std::io::{self, Cursor, Read, Seek, SeekFrom};

use symphonia::core::errors::Error;
use symphonia::core::formats::{FormatOptions, FormatReader};
use symphonia::core::io::{
    MediaSource, MediaSourceStream, MediaSourceStreamOptions, ReadOnlySource,
};
use symphonia::default::formats::{
    AdtsReader, AiffReader, CafReader, FlacReader, IsoMp4Reader, MkvReader, MpaReader, OggReader,
    WavReader,
};

use super::damage::has_impossible_mp4_offset;
use super::mp4::{has_misread_flags, size_before_truncation};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Format {
    Aac,
    Aiff,
    Caf,
    Flac,
    Matroska,
    /// MPEG audio of layer 2 or 3.
    Mp3,
    Mp4,
    Ogg,
    Wav,
}

impl Format {
    pub fn of(file: &[u8]) -> Option<Self> {
        let has = |place: usize, mark: &[u8]| file.get(place..place + mark.len()) == Some(mark);
        Some(match file {
            _ if has(0, b"RIFF") && has(8, b"WAVE") => Self::Wav,
            _ if has(0, b"FORM") && has(8, b"AIF") => Self::Aiff,
            _ if has(0, b"caff") => Self::Caf,
            _ if has(0, b"fLaC") => Self::Flac,
            _ if has(0, b"OggS") => Self::Ogg,
            _ if has(0, b"\x1a\x45\xdf\xa3") => Self::Matroska,
            _ if has(4, b"ftyp") => Self::Mp4,
            [0xff, second, ..] if second & 0xf6 == 0xf0 => Self::Aac,
            [0xff, second, ..] if matches!(second & 0xe6, 0xe2 | 0xe4) => Self::Mp3,
            _ => return None,
        })
    }

    pub fn reader<'a>(self, file: &'a [u8]) -> Result<Box<dyn FormatReader + 'a>, Error> {
        // symphonia would take an ID3 tag of version 1 for a part of the last frame, and drop both.
        let file = match file.split_last_chunk::<128>() {
            Some((audio, [b'T', b'A', b'G', ..])) if self == Self::Flac => audio,
            _ => file,
        };
        // In a source that it could seek in, symphonia would guess the length of an MP3 file
        // without a header, and drop whatever follows.
        let stream = |start: &'a [u8]| {
            let source = ReadOnlySource::new(start.chain(&file[start.len()..]));
            MediaSourceStream::new(Box::new(source), MediaSourceStreamOptions::default())
        };
        // Some formats can have their index after the audio.
        let seekable = || MediaSourceStream::new(Box::new(Cursor::new(file)), Default::default());
        let options = FormatOptions::default();
        Ok(match self {
            Self::Aac => Box::new(AdtsReader::try_new(stream(b""), options)?),
            Self::Aiff => Box::new(AiffReader::try_new(seekable(), options)?),
            Self::Caf => Box::new(CafReader::try_new(seekable(), options)?),
            Self::Flac => Box::new(FlacReader::try_new(stream(b""), options)?),
            Self::Matroska => Box::new(MkvReader::try_new(stream(b""), options)?),
            Self::Mp3 => Box::new(MpaReader::try_new(stream(b""), options)?),
            Self::Mp4 if has_impossible_mp4_offset(file) => {
                return Err(Error::DecodeError("its index points beyond its end"));
            }
            Self::Mp4 if has_misread_flags(file) => {
                return Err(Error::Unsupported("the priority of a sample"));
            }
            Self::Mp4 => {
                let size = size_before_truncation(file).unwrap_or(file.len() as u64);
                let source = Box::new(WithSize { content: Cursor::new(file), size });
                let source = MediaSourceStream::new(source, Default::default());
                Box::new(IsoMp4Reader::try_new(source, options)?)
            }
            Self::Ogg => Box::new(OggReader::try_new(seekable(), options)?),
            // The outer length is often wrong, and adds nothing to that of the data. This one
            // means that it is unknown.
            Self::Wav => Box::new(WavReader::try_new(stream(b"RIFF\xff\xff\xff\xff"), options)?),
        })
    }
}

/// A file that may claim more bytes than it has. symphonia reads nothing from a box of MP4 that
/// extends beyond the size of its source.
struct WithSize<'a> {
    content: Cursor<&'a [u8]>,
    size: u64,
}

impl Read for WithSize<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.content.read(buffer)
    }
}

impl Seek for WithSize<'_> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.content.seek(match position {
            SeekFrom::End(offset) => SeekFrom::Start(self.size.saturating_add_signed(offset)),
            other => other,
        })
    }
}

impl MediaSource for WithSize<'_> {
    fn is_seekable(&self) -> bool {
        true
    }

    fn byte_len(&self) -> Option<u64> {
        Some(self.size)
    }
}

/// Returns whether a WAV file announces just about 2 or 4 GiB of samples, as programs such as SoX
/// and LAME do when they cannot go back to write the true size.
pub fn is_piped_wav(file: &[u8]) -> bool {
    let size = file.windows(8).find_map(|header| header.strip_prefix(b"data"));
    matches!(size, Some([_, _, 0xff, 0x7f | 0xff] | [0, 0, 0, 0x80]))
}

/// Skips ID3 tags of version 2, and the zeros that may follow them.
pub fn without_leading_tags(mut file: &[u8]) -> &[u8] {
    while let [b'I', b'D', b'3', _, _, flags, a, b, c, d, rest @ ..] = file {
        let size = [a, b, c, d].iter().fold(0, |size, &&byte| size << 7 | usize::from(byte & 0x7f));
        let footer = if flags & 0x10 == 0 { 0 } else { 10 };
        file = rest.get(size + footer..).unwrap_or_default();
        file = &file[file.iter().take_while(|&&byte| byte == 0).count()..];
    }
    file
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_with_similar_starts_are_told_apart() {
        assert_eq!(Format::of(b"\xff\xfb"), Some(Format::Mp3));
        assert_eq!(Format::of(b"\xff\xf1"), Some(Format::Aac));
        assert_eq!(Format::of(b"\xff\xfeU\0T\0F\0"), None);
        assert_eq!(Format::of(b"RIFF....WAVE"), Some(Format::Wav));
        assert_eq!(Format::of(b"RIFF....WEBP"), None);
        assert_eq!(Format::of(b"RIFF"), None);
    }

    #[test]
    fn tags_are_skipped_even_if_they_are_cut_off() {
        assert_eq!(without_leading_tags(b"ID3\x04\0\0\0\0\0\x02ab\0\0fLaC"), b"fLaC");
        assert_eq!(without_leading_tags(b"ID3\x04\0\0\x7f\x7f\x7f\x7fab"), b"");
    }
}
