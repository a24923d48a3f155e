//! Chooses and places the labels of a row's bars, so that no label overlaps another or lies under another bar.

use super::row::{Bar, Style};

/// The room on each side of a label, in points.
const PADDING: f32 = 3.0;
/// No label fits into a narrower bar, so its labels need not be measured.
const MIN_WIDTH: f32 = 10.0;

/// The label of one bar.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Label<'a> {
    pub bar: &'a Bar,
    pub text: &'a str,
    /// The left edge of the text, in points.
    pub x: f32,
    /// The width of the text, in points.
    pub width: f32,
    /// Whether the label lies beside its bar.
    pub is_outside: bool,
}

/// Gives each bar its longest label that fits. `measure` returns the width of a text, and `width` is that of the row.
pub fn place_labels<'a>(bars: &'a [Bar], width: f32, measure: impl Fn(&str) -> f32) -> Vec<Label<'a>> {
    // Glyphs are painted last, so they cover labels whatever their order.
    let glyphs =
        bars.iter().filter(|bar| matches!(bar.style, Style::Caption(_) | Style::Problem(_) | Style::Divergence));
    let mut taken: Vec<(f32, f32)> = glyphs.map(|bar| (bar.span.x, bar.span.end())).collect();
    let mut labels = Vec::new();
    for bar in bars.iter().rev() {
        if bar.span.width >= MIN_WIDTH || bar.style.has_outer_label() {
            let label = bar.labels.iter().find_map(|text| place(bar, text, measure(text), &taken, width));
            taken.extend(label.map(|label| (label.x - PADDING, label.x + label.width + PADDING)));
            labels.extend(label);
        }
        taken.push((bar.span.x, bar.span.end()));
    }
    labels
}

fn place<'a>(bar: &'a Bar, text: &'a str, width: f32, taken: &[(f32, f32)], row_width: f32) -> Option<Label<'a>> {
    let (from, to, needed) = (bar.span.x, bar.span.end(), width + 2.0 * PADDING);
    let is_free = |x: &f32| {
        let is_apart = |(left, right): &(f32, f32)| *right <= *x || *left >= *x + needed;
        *x >= 0.0 && *x + needed <= row_width && taken.iter().all(is_apart)
    };
    let label = |x: f32, is_outside: bool| Label { bar, text, x: x + PADDING, width, is_outside };
    let is_centred = matches!(bar.style, Style::Waiting | Style::Down | Style::Contested(_) | Style::Plain);
    let centre = is_centred.then_some((from + to - needed) / 2.0);
    // The taken ranges are mostly from right to left, so this tries the leftmost free position first.
    let starts = centre.into_iter().chain([from]).chain(taken.iter().rev().map(|(_, right)| *right));
    let inside = starts.filter(|x| *x >= from && *x + needed <= to).find(is_free);
    let outside = if to + needed <= row_width { to } else { from - needed };
    let outside = || Some(outside).filter(|x| bar.style.has_outer_label() && is_free(x));
    inside.map(|x| label(x, false)).or_else(|| outside().map(|x| label(x, true)))
}
