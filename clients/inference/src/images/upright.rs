// SPDX-License-Identifier: Apache-2.0
//! Reads a rotated or mirrored image row by row. Turning all of it would take twice its memory.

use std::borrow::Cow;
use std::ops::Range;

use image::RgbImage;
use image::metadata::Orientation;

pub struct Upright {
    stored: RgbImage,
    /// Whether the stored columns are the upright rows.
    is_transposed: bool,
    /// Whether the upright image reads the stored columns, or the stored rows, backwards.
    reverses_x: bool,
    reverses_y: bool,
}

impl Upright {
    pub fn new(stored: RgbImage, orientation: Orientation) -> Self {
        let (is_transposed, reverses_x, reverses_y) = match orientation {
            Orientation::NoTransforms => (false, false, false),
            Orientation::FlipHorizontal => (false, true, false),
            Orientation::FlipVertical => (false, false, true),
            Orientation::Rotate180 => (false, true, true),
            Orientation::Rotate90FlipH => (true, false, false),
            Orientation::Rotate270 => (true, true, false),
            Orientation::Rotate90 => (true, false, true),
            Orientation::Rotate270FlipH => (true, true, true),
        };
        Self { stored, is_transposed, reverses_x, reverses_y }
    }

    pub fn dimensions(&self) -> (u32, u32) {
        let (width, height) = self.stored.dimensions();
        if self.is_transposed { (height, width) } else { (width, height) }
    }

    /// Returns whether `row` has to allocate.
    pub fn copies_rows(&self) -> bool {
        self.is_transposed || self.reverses_x
    }

    /// Returns the red, green and blue of some pixels of a row.
    pub fn row(&self, row: usize, columns: Range<usize>) -> Cow<'_, [u8]> {
        let (width, height) = (self.stored.width() as usize, self.stored.height() as usize);
        let pixels = self.stored.as_raw().as_chunks::<3>().0;
        let index_of = |column| {
            let (x, y) = if self.is_transposed { (row, column) } else { (column, row) };
            let x = if self.reverses_x { width - 1 - x } else { x };
            let y = if self.reverses_y { height - 1 - y } else { y };
            y * width + x
        };
        if self.copies_rows() {
            Vec::from_iter(columns.map(|column| pixels[index_of(column)])).into_flattened().into()
        } else {
            pixels[index_of(0)..][columns].as_flattened().into()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_orientation_gives_the_rows_of_the_turned_image() {
        let stored = RgbImage::from_raw(4, 3, (0..36).collect()).unwrap();
        for orientation in (1..=8).map(|code| Orientation::from_exif(code).unwrap()) {
            let mut turned = image::DynamicImage::from(stored.clone());
            turned.apply_orientation(orientation);
            let upright = Upright::new(stored.clone(), orientation);
            assert_eq!(upright.dimensions(), (turned.width(), turned.height()));
            for (index, row) in turned.as_bytes().chunks(3 * turned.width() as usize).enumerate() {
                assert_eq!(*upright.row(index, 1..3), row[3..9], "{orientation:?}");
            }
        }
    }
}
