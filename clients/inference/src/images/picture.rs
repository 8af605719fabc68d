// SPDX-License-Identifier: Apache-2.0
//! Decodes an image file into the picture that a viewer would show. A failed allocation would end
//! the whole task, so each step first makes sure of its memory.

use std::io::Cursor;

use anyhow::{Context, Result, bail, ensure};
use image::metadata::Orientation;
use image::{
    DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits, RgbImage, RgbaImage,
};

use super::upright::Upright;

const UNREADABLE: &str = "the input is not a readable JPEG, PNG or WebP image";
const CUT_OFF: &str = "it is cut off";

/// The memory for a decoder's tables and colour profiles.
const SMALL_PARTS: u64 = 16 << 20;

/// Decodes an image, turns it upright if its Exif data says so, and puts it on a white ground.
pub fn decode(file: &[u8]) -> Result<Upright> {
    let (decoder, orientation, working_bytes) = open(file).context(UNREADABLE)?;
    let size = decoder.dimensions();
    let pixels = u64::from(size.0) * u64::from(size.1);
    ensure_memory(size, &[decoder.total_bytes(), working_bytes])?;
    let image = match DynamicImage::from_decoder(decoder) {
        Ok(DynamicImage::ImageRgb8(image)) => image,
        Ok(DynamicImage::ImageRgba8(image)) => on_white(image),
        Ok(image) => {
            ensure_memory(size, &[4 * pixels])?;
            if image.has_alpha() { on_white(image.into_rgba8()) } else { image.into_rgb8() }
        }
        // The decoder reports the lack of memory for a progressive JPEG as a fault of the file.
        Err(error) if error.to_string().contains("Could not allocate") => {
            bail!(lack_of_memory(size))
        }
        Err(error) => return Err(error).context(UNREADABLE),
    };
    Ok(Upright::new(image, orientation))
}

/// Fails unless blocks of these sizes can be allocated together, for an image of this size.
pub fn ensure_memory((width, height): (u32, u32), blocks: &[u64]) -> Result<()> {
    let mut trials = Vec::new();
    for &bytes in blocks {
        let Ok(bytes) = isize::try_from(bytes) else {
            bail!("the image is too large: it has {width} x {height} pixels");
        };
        let mut trial = Vec::<u8>::new();
        ensure!(
            trial.try_reserve_exact(bytes.unsigned_abs()).is_ok(),
            lack_of_memory((width, height))
        );
        trials.push(trial);
    }
    std::hint::black_box(trials);
    Ok(())
}

fn lack_of_memory((width, height): (u32, u32)) -> String {
    format!("too little memory for an image of {width} x {height} pixels; raise --memory-mb")
}

/// Reads the headers. Also returns the bytes that the decoder needs apart from its result.
fn open(file: &[u8]) -> Result<(impl ImageDecoder, Orientation, u64)> {
    let mut reader = ImageReader::new(Cursor::new(file)).with_guessed_format()?;
    let format = reader.format();
    // The decoder would fill the missing part with grey.
    ensure!(format != Some(ImageFormat::Jpeg) || is_whole_jpeg(file), CUT_OFF);
    let frame_pixels = if format == Some(ImageFormat::WebP) { webp_frame_pixels(file)? } else { 0 };
    // This bounds what the compressed parts of a PNG's header expand to.
    let mut limits = Limits::no_limits();
    limits.max_alloc = Some(SMALL_PARTS + 2 * file.len() as u64);
    reader.limits(limits);
    let mut decoder = match reader.into_decoder() {
        Err(ImageError::Limits(_)) => bail!("it is too large"),
        other => other?,
    };
    let orientation = decoder.orientation()?;

    let (width, height) = decoder.dimensions();
    ensure!(width > 0 && height > 0, "it has no pixels");
    let buffers = match format {
        Some(ImageFormat::WebP) => {
            let is_animated = file[12..].starts_with(b"VP8X") && file[20] & 2 != 0;
            let bytes_per_pixel = match (is_animated, decoder.color_type().has_alpha()) {
                (true, _) => 16,
                (false, true) => 7,
                (false, false) => 4,
            };
            bytes_per_pixel * frame_pixels.max(u64::from(width) * u64::from(height))
        }
        // The decoder for JPEG returns an error if it cannot have more than some rows.
        _ => 16 * (decoder.total_bytes() / u64::from(height)),
    };
    Ok((decoder, orientation, buffers + SMALL_PARTS))
}

/// Returns whether the end marker follows the start of the first scan. Earlier segments are
/// skipped, because they can hold a thumbnail with its own markers.
fn is_whole_jpeg(mut rest: &[u8]) -> bool {
    const START_OF_IMAGE: u8 = 0xd8;
    const END_OF_IMAGE: u8 = 0xd9;
    const START_OF_SCAN: u8 = 0xda;
    loop {
        let skipped = match *rest {
            [] => return false,
            [0xff, START_OF_SCAN, ..] => {
                return rest.windows(2).any(|pair| pair == [0xff, END_OF_IMAGE]);
            }
            [0xff, 0xff | 0 | START_OF_IMAGE, ..] => 1,
            [0xff, _, high, low, ..] => 2 + usize::from(u16::from_be_bytes([high, low])),
            _ => 1,
        };
        rest = rest.get(skipped..).unwrap_or_default();
    }
}

/// Returns the area of the largest lossy frame, and fails if a chunk is longer than the file. The
/// decoder allocates for both before it compares them with anything.
fn webp_frame_pixels(file: &[u8]) -> Result<u64> {
    let side = |low, high| u64::from(u16::from_le_bytes([low, high]) & 0x3fff);
    let (mut rest, mut largest) = (file, 0);
    while let Some((&[ref name @ .., a, b, c, d], after)) = rest.split_first_chunk::<8>() {
        let content = after.get(..u32::from_le_bytes([a, b, c, d]) as usize).context(CUT_OFF)?;
        if let (b"VP8 ", Some(&[a, b, c, d])) = (name, content.get(6..10)) {
            largest = largest.max(side(a, b) * side(c, d));
        }
        // The file and each frame of an animation hold further chunks, after a header.
        let next = match name {
            b"RIFF" => content.get(4..),
            b"ANMF" => after.get(16..),
            _ => after.get(content.len().next_multiple_of(2)..),
        };
        rest = next.unwrap_or_default();
    }
    Ok(largest)
}

/// Blends the colours with white, in the image's own memory.
fn on_white(image: RgbaImage) -> RgbImage {
    let (width, height) = image.dimensions();
    let mut values = image.into_raw();
    let pixels = values.len() / 4;
    for pixel in 0..pixels {
        let alpha = u32::from(values[4 * pixel + 3]);
        for channel in 0..3 {
            let darkness = 255 - u32::from(values[4 * pixel + channel]);
            values[3 * pixel + channel] = (255 - (darkness * alpha + 127) / 255) as u8;
        }
    }
    values.truncate(3 * pixels);
    RgbImage::from_raw(width, height, values).expect("each pixel has three values")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_thumbnail_is_not_that_of_the_jpeg() {
        let file = b"\xff\xd8\xff\xe1\0\x06\xff\xda\xff\xd9\xff\xda..\xff\xd9";
        assert!(is_whole_jpeg(file));
        assert!((0..file.len()).all(|length| !is_whole_jpeg(&file[..length])));
    }

    #[test]
    fn transparent_pixels_become_white() {
        let image = RgbaImage::from_raw(3, 1, vec![1, 2, 3, 255, 1, 2, 3, 0, 0, 0, 255, 128]);
        assert_eq!(*on_white(image.unwrap()), [1, 2, 3, 255, 255, 255, 127, 127, 255]);
    }
}
