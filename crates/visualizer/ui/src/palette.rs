//! Reduces an image to 256 colours. That cuts the file to a third, with no visible loss in panels and text.

use std::collections::BTreeMap;

/// The maximum size of a palette.
pub const MAX_COLOURS: usize = 256;

/// RGB without alpha.
type Colour = [u8; 3];

/// Returns a palette of at most `max_colours` and each pixel's index into it. The palette has the most frequent
/// colours, and a similar one for each rare colour, so that small coloured text keeps its hue.
pub fn indexed(picture: &image::RgbaImage, max_colours: usize) -> (Vec<Colour>, Vec<u8>) {
    let colour = |pixel: &image::Rgba<u8>| [pixel[0], pixel[1], pixel[2]];
    let mut counts: BTreeMap<Colour, u32> = BTreeMap::new();
    picture.pixels().for_each(|pixel| *counts.entry(colour(pixel)).or_default() += 1);
    let mut frequent: Vec<(u32, Colour)> = counts.iter().map(|(colour, count)| (*count, *colour)).collect();
    frequent.sort_by_key(|(count, colour)| (std::cmp::Reverse(*count), *colour));
    let frequent: Vec<Colour> = frequent.into_iter().map(|(_, colour)| colour).collect();
    let max_colours = max_colours.min(MAX_COLOURS);
    let mut palette = distinct(&frequent, max_colours * 2 / 3);
    let others: Vec<&Colour> =
        frequent.iter().filter(|it| !palette.contains(it)).take(max_colours - palette.len()).collect();
    palette.extend(others);
    let index = |colour: &Colour| {
        let nearest = (0..palette.len()).min_by_key(|index| distance(&palette[*index], colour));
        nearest.unwrap_or_default() as u8
    };
    let indexes: BTreeMap<Colour, u8> = counts.keys().map(|colour| (*colour, index(colour))).collect();
    (palette, picture.pixels().map(|pixel| indexes[&colour(pixel)]).collect())
}

/// Picks at most `limit` of `colours`, preferring earlier ones, so that each of the others is near a picked one.
fn distinct(colours: &[Colour], limit: usize) -> Vec<Colour> {
    let pick = |radius: i32| {
        let mut picked: Vec<Colour> = Vec::new();
        for colour in colours {
            if picked.iter().all(|other| distance(other, colour) > radius * radius) {
                picked.push(*colour);
            }
        }
        (picked.len() <= limit).then_some(picked)
    };
    [12, 16, 24, 32, 64].into_iter().find_map(pick).unwrap_or_default()
}

/// The squared distance.
fn distance(one: &Colour, other: &Colour) -> i32 {
    one.iter().zip(other).map(|(a, b)| (i32::from(*a) - i32::from(*b)).pow(2)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frequent_colours_are_kept_and_rare_ones_map_to_the_nearest() {
        // 16 rows of each of 256 greys, then one pixel each of two rare colours.
        let picture = image::RgbaImage::from_fn(256, 17, |x, y| match (x, y) {
            (0, 16) => image::Rgba([10, 11, 10, 255]),
            (1, 16) => image::Rgba([255, 250, 255, 255]),
            _ => image::Rgba([x as u8, x as u8, x as u8, 255]),
        });
        let (palette, indexes) = indexed(&picture, MAX_COLOURS);
        assert_eq!(palette.len(), MAX_COLOURS);
        for (x, y, pixel) in picture.enumerate_pixels().filter(|(_, y, _)| *y < 16) {
            assert_eq!(palette[usize::from(indexes[(y * 256 + x) as usize])], [pixel[0], pixel[1], pixel[2]]);
        }
        assert_eq!(palette[usize::from(indexes[16 * 256])], [10, 10, 10]);
        assert_eq!(palette[usize::from(indexes[16 * 256 + 1])], [253, 253, 253]);
    }

    #[test]
    fn a_rare_colour_unlike_all_others_is_kept() {
        let green = image::Rgba([0, 160, 60, 255]);
        let grey = |x: u32| image::Rgba([x as u8, x as u8, x as u8, 255]);
        let picture = image::RgbaImage::from_fn(256, 4, |x, y| if (x, y) == (0, 0) { green } else { grey(x) });
        let (palette, indexes) = indexed(&picture, MAX_COLOURS);
        assert_eq!(palette[usize::from(indexes[0])], [0, 160, 60]);
    }
}
