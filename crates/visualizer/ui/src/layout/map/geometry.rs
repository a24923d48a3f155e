//! Defines the points, rectangles and paths of the map.

/// The number of straight pieces of a curve.
const CURVE_STEPS: usize = 20;
/// The number of straight pieces of a rounded corner.
const CORNER_STEPS: usize = 5;
const CORNER_RADIUS: f32 = 9.0;

/// A position, from the map's top left corner.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub(crate) struct Point {
    pub x: f32,
    pub y: f32,
}

pub(crate) const fn point(x: f32, y: f32) -> Point {
    Point { x, y }
}

impl Point {
    pub fn distance(self, other: Point) -> f32 {
        (self.x - other.x).hypot(self.y - other.y)
    }

    fn towards(self, other: Point, fraction: f32) -> Point {
        point(self.x + (other.x - self.x) * fraction, self.y + (other.y - self.y) * fraction)
    }
}

/// An upright rectangle.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub(crate) struct Rect {
    pub left: f32,
    pub top: f32,
    pub right: f32,
    pub bottom: f32,
}

impl Rect {
    pub fn new(left: f32, top: f32, width: f32, height: f32) -> Rect {
        Rect { left, top, right: left + width.max(0.0), bottom: top + height.max(0.0) }
    }

    pub fn around(centre: Point, width: f32, height: f32) -> Rect {
        Rect::new(centre.x - width / 2.0, centre.y - height / 2.0, width, height)
    }

    pub fn width(self) -> f32 {
        self.right - self.left
    }

    pub fn height(self) -> f32 {
        self.bottom - self.top
    }

    pub fn centre(self) -> Point {
        point((self.left + self.right) / 2.0, (self.top + self.bottom) / 2.0)
    }

    /// Moves the left and the right edge inwards.
    pub fn inset(self, left: f32, right: f32) -> Rect {
        Rect::new(self.left + left, self.top, self.width() - left - right, self.height())
    }

    /// A part of the full width, which begins `from` below the top.
    pub fn band(self, from: f32, height: f32) -> Rect {
        Rect::new(self.left, self.top + from, self.width(), height)
    }

    /// Whether the two share more than an edge.
    pub fn overlaps(self, other: Rect) -> bool {
        self.right.min(other.right) - self.left.max(other.left) > 0.01
            && self.bottom.min(other.bottom) - self.top.max(other.top) > 0.01
    }

    pub fn contains(self, other: Rect) -> bool {
        let margins =
            [other.left - self.left, other.top - self.top, self.right - other.right, self.bottom - other.bottom];
        margins.iter().all(|margin| *margin > -0.01)
    }

    /// Stacks `count` rows around the vertical centre. Rows and gaps are as large as given, or smaller if they must be.
    pub fn rows(self, count: usize, height: f32, (min_gap, max_gap): (f32, f32)) -> impl Iterator<Item = Rect> {
        let (rows, gaps) = (count.max(1) as f32, count.saturating_sub(1) as f32);
        let height = height.min((self.height() - gaps * min_gap) / rows).max(0.0);
        let gap = ((self.height() - rows * height) / gaps.max(1.0)).min(max_gap);
        let first = (self.height() - rows * height - gaps * gap) / 2.0;
        (0..count).map(move |i| self.band(first + i as f32 * (height + gap), height))
    }
}

/// A line through at least two points.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Path(pub Vec<Point>);

impl Path {
    /// An S-curve that leaves and arrives horizontally, with a straight piece of the given length at each end.
    pub fn curve(from: Point, to: Point, (lead_in, lead_out): (f32, f32)) -> Path {
        let span = to.x - from.x;
        // The straight pieces take at most 55 % of the distance.
        let factor = (span.abs() * 0.55 / (lead_in + lead_out)).min(1.0) * span.signum();
        let (start, end) = (point(from.x + lead_in * factor, from.y), point(to.x - lead_out * factor, to.y));
        let middle = (start.x + end.x) / 2.0;
        let (first, second) = (point(middle, from.y), point(middle, to.y));
        let bend = (0..=CURVE_STEPS).map(|step| {
            let t = step as f32 / CURVE_STEPS as f32;
            quadratic(start, first, second, t).towards(quadratic(first, second, end, t), t)
        });
        Path([from].into_iter().chain(bend).chain([to]).collect())
    }

    /// Straight pieces between `corners`, which are rounded.
    pub fn rounded(corners: &[Point]) -> Path {
        let mut points = vec![corners[0]];
        for three in corners.windows(3) {
            let tangent = |other: Point| three[1].towards(other, (CORNER_RADIUS / three[1].distance(other)).min(0.45));
            let (start, end) = (tangent(three[0]), tangent(three[2]));
            let steps = (0..=CORNER_STEPS).map(|step| step as f32 / CORNER_STEPS as f32);
            points.extend(steps.map(|t| quadratic(start, three[1], end, t)));
        }
        points.push(corners[corners.len() - 1]);
        Path(points)
    }

    /// Joins two points through the vertical line at `x`.
    pub fn bracket(from: Point, to: Point, x: f32) -> Path {
        Path::rounded(&[from, point(x, from.y), point(x, to.y), to])
    }

    pub fn length(&self) -> f32 {
        self.0.windows(2).map(|pair| pair[0].distance(pair[1])).sum()
    }

    /// The point at this distance from the start, or the nearest end.
    pub fn at(&self, distance: f32) -> Point {
        let mut left = distance.max(0.0);
        for pair in self.0.windows(2) {
            let length = pair[0].distance(pair[1]);
            if left < length {
                return pair[0].towards(pair[1], left / length);
            }
            left -= length;
        }
        self.0[self.0.len() - 1]
    }

    /// The point at this fraction of the length.
    pub fn along(&self, fraction: f32) -> Point {
        self.at(self.length() * fraction)
    }

    /// The distance from `other` to the nearest point of the line.
    pub fn distance(&self, other: Point) -> f32 {
        let to_piece = |pair: &[Point]| {
            let (dx, dy) = (pair[1].x - pair[0].x, pair[1].y - pair[0].y);
            let t = ((other.x - pair[0].x) * dx + (other.y - pair[0].y) * dy) / (dx * dx + dy * dy).max(1e-6);
            pair[0].towards(pair[1], t.clamp(0.0, 1.0)).distance(other)
        };
        self.0.windows(2).map(to_piece).fold(f32::MAX, f32::min)
    }
}

fn quadratic(from: Point, control: Point, to: Point, t: f32) -> Point {
    from.towards(control, t).towards(control.towards(to, t), t)
}
