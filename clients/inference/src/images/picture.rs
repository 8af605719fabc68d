// SPDX-License-Identifier: Apache-2.0
//! Decodes an image file into the picture that a viewer would show.

use std::io::Cursor;

use anyhow::{Result, ensure};
use image::{DynamicImage, ImageDecoder, ImageFormat, ImageReader, Rgb, RgbImage, RgbaImage};

/// Decodes an image, turns it upright if its Exif data says so, and puts it on a white ground.
pub fn decode(file: &[u8]) -> Result<RgbImage> {
    let reader = ImageReader::new(Cursor::new(file)).with_guessed_format()?;
    // The decoder would fill the missing part with grey.
    ensure!(reader.format() != Some(ImageFormat::Jpeg) || is_whole_jpeg(file), "it is cut off");
    let mut decoder = reader.into_decoder()?;
    let orientation = decoder.orientation()?;
    let mut image = DynamicImage::from_decoder(decoder)?;
    image.apply_orientation(orientation);
    Ok(if image.has_alpha() { on_white(&image.into_rgba8()) } else { image.into_rgb8() })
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

fn on_white(image: &RgbaImage) -> RgbImage {
    RgbImage::from_fn(image.width(), image.height(), |x, y| {
        let [colour @ .., alpha] = image.get_pixel(x, y).0.map(u32::from);
        Rgb(colour.map(|value| (255 - ((255 - value) * alpha + 127) / 255) as u8))
    })
}
