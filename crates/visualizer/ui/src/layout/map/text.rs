//! Measures text and fits it into rectangles.
//!
//! Widths are an upper bound for the built-in font, so the layout is the same with and without a window.

use super::content::Node;
use super::geometry::Rect;
use super::shapes::Tone;

/// The font size of the names of nodes.
pub(super) const TITLE: f32 = 13.5;
/// The font size of the names of chips.
pub(super) const BODY: f32 = 12.5;
/// The font size of roles, figures and captions.
pub(super) const SMALL: f32 = 11.5;
/// The height of a line of text, in font sizes.
pub(super) const LINE: f32 = 1.15;
/// The distance from the top of a line to its baseline, in font sizes.
const ASCENT: f32 = 0.93;
/// The distance from the middle of a line to the baseline that all its labels share.
const BASELINE: f32 = 4.4;
/// The space between two labels in a row.
pub(super) const SPACE: f32 = 7.0;

/// In less width than this, an elided phrase could not be understood.
const MIN_ELIDED_PHRASE: f32 = 80.0;

/// The advances of the characters from space to `~` in the proportional font, in hundredths of the font size.
const ADVANCES: [u8; 95] = [
    27, 27, 38, 60, 60, 77, 61, 21, 35, 35, 47, 62, 27, 44, 26, 34, 59, 44, 57, 60, 61, 58, 59, 54, 58, 59, 26, 27, 62,
    62, 62, 48, 88, 64, 62, 69, 68, 57, 56, 70, 70, 25, 52, 62, 53, 84, 71, 72, 60, 72, 61, 60, 61, 70, 64, 90, 61, 63,
    59, 35, 34, 35, 45, 43, 47, 54, 59, 53, 59, 55, 34, 58, 56, 23, 23, 52, 23, 82, 56, 57, 58, 58, 35, 50, 35, 55, 53,
    77, 51, 53, 51, 35, 31, 35, 62,
];
const ELLIPSIS_ADVANCE: u8 = 78;
/// The advance of any other character. Hangul and Chinese are one font size wide.
const WIDE_ADVANCE: u8 = 105;

/// An upper bound of the painted width of `text`.
pub(crate) fn text_width(text: &str, size: f32) -> f32 {
    // The addend covers kerning and rounding to pixels.
    text.chars().map(advance).sum::<f32>() * size + 2.0
}

fn advance(character: char) -> f32 {
    let known = (character as usize).checked_sub(32).and_then(|index| ADVANCES.get(index));
    let other = if character == '\u{2026}' { ELLIPSIS_ADVANCE } else { WIDE_ADVANCE };
    f32::from(known.copied().unwrap_or(other)) / 100.0
}

/// The width of the widest text.
pub(super) fn widest<'a>(texts: impl IntoIterator<Item = &'a str>, size: f32) -> f32 {
    texts.into_iter().map(|text| text_width(text, size)).fold(0.0, f32::max)
}

/// Shortens `text` in its middle, because names differ at both ends. `None` if too little would be left.
pub(crate) fn elide(text: &str, size: f32, width: f32) -> Option<String> {
    if text_width(text, size) <= width + 0.01 {
        return Some(text.to_owned());
    }
    let mut room = (width - text_width("\u{2026}", size)) / size;
    let (mut rest, mut head, mut tail) = (text.chars(), Vec::new(), Vec::new());
    loop {
        let is_head = head.len() <= tail.len();
        let Some(next) = (if is_head { rest.next() } else { rest.next_back() }) else { break };
        room -= advance(next);
        if room < 0.0 {
            break;
        }
        if is_head { head.push(next) } else { tail.push(next) }
    }
    (tail.len() >= 2).then(|| head.iter().chain(&['\u{2026}']).chain(tail.iter().rev()).collect())
}

/// The edge of its rectangle to which a text keeps.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Align {
    Left,
    Centre,
    Right,
}

/// One line of text.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Label {
    pub text: String,
    pub rect: Rect,
    pub size: f32,
    pub align: Align,
    pub tone: Tone,
    /// Whether the label lies on lines, and needs a background.
    pub is_backed: bool,
}

impl Label {
    pub fn baseline(&self) -> f32 {
        self.rect.top + self.size * ASCENT
    }
}

/// The free part of a line, which labels fill from its ends.
pub(super) struct Line<'a> {
    labels: &'a mut Vec<Label>,
    free: Rect,
}

impl<'a> Line<'a> {
    pub fn new(labels: &'a mut Vec<Label>, free: Rect) -> Line<'a> {
        Line { labels, free }
    }

    pub fn width(&self) -> f32 {
        self.free.width()
    }

    /// Adds `text` if all of it fits, and returns whether it did.
    pub fn whole(&mut self, text: &str, size: f32, align: Align, tone: Tone) -> bool {
        let (free, width) = (self.free, text_width(text, size));
        if text.is_empty() || width > free.width() + 0.01 || size * LINE > free.height() + 0.01 {
            return false;
        }
        let (left, rest) = match align {
            Align::Left => (free.left, free.inset(width + SPACE, 0.0)),
            Align::Centre => (free.centre().x - width / 2.0, Rect::default()),
            Align::Right => (free.right - width, free.inset(0.0, width + SPACE)),
        };
        let top = (free.centre().y + BASELINE - size * ASCENT).min(free.bottom - size * LINE).max(free.top);
        let rect = Rect::new(left, top, width, size * LINE);
        self.labels.push(Label { text: text.to_owned(), rect, size, align, tone, is_backed: false });
        self.free = rest;
        true
    }

    /// Adds `text`, elided if necessary.
    pub fn elided(&mut self, text: &str, size: f32, align: Align, tone: Tone) -> bool {
        elide(text, size, self.width()).is_some_and(|text| self.whole(&text, size, align, tone))
    }

    /// Adds `text`, elided if enough of it remains.
    pub fn phrase(&mut self, text: &str, size: f32, align: Align, tone: Tone) -> bool {
        self.whole(text, size, align, tone)
            || (self.width() > MIN_ELIDED_PHRASE && self.elided(text, size, align, tone))
    }

    /// Adds all of `text` if that fits, and else `brief` as a [`Self::phrase`].
    pub fn whole_or(&mut self, text: &str, brief: &str, size: f32, align: Align, tone: Tone) -> bool {
        self.whole(text, size, align, tone) || self.phrase(brief, size, align, tone)
    }

    /// Like [`Self::phrase`] for a text about `node`, with the duration of the node's trouble if that fits too.
    pub fn phrase_about(&mut self, node: &Node, text: &str, size: f32, align: Align, tone: Tone) -> bool {
        self.whole_or(&node.with_duration(text), text, size, align, tone)
    }
}
