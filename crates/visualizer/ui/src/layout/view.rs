//! The shared horizontal axis of the timeline's lanes.

pub use figures::text::{format_time, grouped};

use crate::model::Model;

/// The unit of the horizontal axis.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
pub enum Axis {
    /// Simulated time, ns.
    Time,
    /// One unit per event, so that idle time takes no space.
    Rank,
}

/// The level of detail that fits into an item's width.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Detail {
    /// Under 3 points per item: only density.
    Density,
    /// From 3 points: a filled rectangle.
    Quads,
    /// From 14 points: text fits.
    Text,
}

impl Detail {
    /// Returns the level for items that are `width` points wide.
    pub fn of(width: f32) -> Detail {
        if width >= 14.0 {
            Detail::Text
        } else if width >= 3.0 {
            Detail::Quads
        } else {
            Detail::Density
        }
    }
}

/// The visible range of the run, and the width on which it is drawn.
#[derive(Clone, Copy, PartialEq, Debug, serde::Serialize, serde::Deserialize)]
pub struct View {
    /// The unit of `from` and `to`.
    pub axis: Axis,
    /// The left edge, in ns or as an event index.
    pub from: f64,
    /// The right edge, in ns or as an event index.
    pub to: f64,
    /// The width, in points.
    pub width: f32,
}

/// The shortest visible range: a microsecond, or two events.
fn min_length(axis: Axis) -> f64 {
    match axis {
        Axis::Time => 1_000.0,
        Axis::Rank => 2.0,
    }
}

impl View {
    /// Shows the whole run.
    pub fn whole(model: &Model, axis: Axis, width: f32) -> View {
        let (from, to) = View::bounds(model, axis);
        View { axis, from, to, width }
    }

    fn bounds(model: &Model, axis: Axis) -> (f64, f64) {
        let (from, to) = match axis {
            Axis::Time => (model.span().0 as f64, model.span().1 as f64),
            Axis::Rank => (0.0, model.len() as f64),
        };
        (from, to.max(from + min_length(axis)))
    }

    fn scale(&self) -> f64 {
        f64::from(self.width.max(1.0)) / (self.to - self.from).max(f64::MIN_POSITIVE)
    }

    /// The x of an axis value. Outside `0..=width` if the value is not visible.
    pub fn x(&self, value: f64) -> f32 {
        ((value - self.from) * self.scale()) as f32
    }

    /// The axis value at `x`.
    pub fn value_at(&self, x: f32) -> f64 {
        self.from + f64::from(x) / self.scale()
    }

    /// The x of an event.
    pub fn x_of(&self, model: &Model, index: usize) -> f32 {
        match self.axis {
            Axis::Time => self.x(model.at(index) as f64),
            Axis::Rank => self.x(index as f64),
        }
    }

    /// The x of a time in ns.
    pub fn x_at_time(&self, model: &Model, time: u64) -> f32 {
        match self.axis {
            Axis::Time => self.x(time as f64),
            Axis::Rank => self.x(model.index_at(time) as f64),
        }
    }

    /// The index of the last event at or before `x`.
    pub fn index_at_x(&self, model: &Model, x: f32) -> usize {
        let value = self.value_at(x).max(0.0);
        let index = match self.axis {
            Axis::Time => model.index_at(value as u64),
            Axis::Rank => value as usize,
        };
        index.min(model.len().saturating_sub(1))
    }

    /// The index of the first event at or after an axis value, or the number of events if there is none.
    pub(crate) fn first_at(&self, model: &Model, value: f64) -> usize {
        let index = match self.axis {
            Axis::Time if value <= 0.0 => 0,
            Axis::Time => model.first_after((value.ceil() as u64).saturating_sub(1)),
            Axis::Rank => value.max(0.0).ceil() as usize,
        };
        index.min(model.len())
    }

    /// The indexes of the visible events.
    pub fn range(&self, model: &Model) -> std::ops::Range<usize> {
        let from = self.first_at(model, self.from);
        from..self.first_at(model, self.to.next_up()).max(from)
    }

    /// Returns the x and width of the visible part between two events. Without `to`, the interval extends to the end.
    pub(crate) fn clip(&self, model: &Model, from: usize, to: Option<usize>) -> Option<(f32, f32)> {
        let end = to.map_or(f32::INFINITY, |to| self.x_of(model, to)).min(self.width);
        let begin = self.x_of(model, from).max(0.0);
        (end >= begin && begin <= self.width).then_some((begin, end - begin))
    }

    /// Scales the visible range by `factor`, keeping the value at `x` fixed. A factor below 1 zooms in.
    pub fn zoom(&mut self, model: &Model, factor: f64, x: f32) {
        let fixed = self.value_at(x);
        let (low, high) = View::bounds(model, self.axis);
        let length = ((self.to - self.from) * factor).clamp(min_length(self.axis), high - low);
        let fraction = f64::from(x / self.width.max(1.0)).clamp(0.0, 1.0);
        self.from = fixed - fraction * length;
        self.to = self.from + length;
        self.clamp(model);
    }

    /// Moves by `dx` points to the right.
    pub fn pan(&mut self, model: &Model, dx: f32) {
        let delta = f64::from(dx) / self.scale();
        self.from += delta;
        self.to += delta;
        self.clamp(model);
    }

    /// Centres an event.
    pub fn centre(&mut self, model: &Model, index: usize) {
        let value = match self.axis {
            Axis::Time => model.at(index) as f64,
            Axis::Rank => index as f64,
        };
        let length = self.to - self.from;
        self.from = value - length / 2.0;
        self.to = self.from + length;
        self.clamp(model);
    }

    /// Keeps the visible range inside the run.
    pub fn clamp(&mut self, model: &Model) {
        let (low, high) = View::bounds(model, self.axis);
        let length = (self.to - self.from).clamp(min_length(self.axis), high - low);
        self.from = self.from.min(high - length).max(low);
        self.to = self.from + length;
    }

    /// Returns a view of a time range (ns), with a small margin on both sides.
    pub fn showing(&self, model: &Model, (from, to): (u64, u64)) -> View {
        let (from, to) = match self.axis {
            Axis::Time => (from as f64, to as f64),
            Axis::Rank => (model.index_at(from) as f64, model.first_after(to) as f64),
        };
        let margin = (to - from) * 0.02;
        let mut view = View { from: from - margin, to: to + margin, ..*self };
        view.clamp(model);
        view
    }

    /// The time at `x`, in ns.
    pub fn time_at_x(&self, model: &Model, x: f32) -> u64 {
        let (first, last) = model.span();
        match self.axis {
            Axis::Time => (self.value_at(x).max(0.0) as u64).clamp(first, last),
            Axis::Rank => model.at(self.index_at_x(model, x)),
        }
    }

    /// Converts the view to another axis, keeping the same part of the run visible.
    pub fn on(&self, model: &Model, axis: Axis) -> View {
        if axis == self.axis {
            return *self;
        }
        let range = self.range(model);
        let (from, to) = match axis {
            Axis::Time => (model.at(range.start) as f64, model.at(range.end) as f64),
            Axis::Rank => (range.start as f64, range.end as f64),
        };
        let mut view = View { axis, from, to: to.max(from + min_length(axis)), width: self.width };
        view.clamp(model);
        view
    }
}

/// A tick of the ruler.
#[derive(Clone, PartialEq, Debug)]
pub struct Tick {
    /// The position, in points.
    pub x: f32,
    /// The formatted axis value.
    pub label: String,
}

/// Lays out ticks at round values, about 90 points apart.
pub fn ticks(view: &View) -> Vec<Tick> {
    let min_step = (view.to - view.from) / f64::from((view.width / 90.0).max(1.0));
    let mut step = match view.axis {
        Axis::Time => 1_000.0,
        Axis::Rank => 1.0,
    };
    // 1, 2, 5, 10, 20, 50 and so on.
    for factor in [2.0, 2.5, 2.0].into_iter().cycle() {
        if step >= min_step {
            break;
        }
        step *= factor;
    }
    let first = (view.from / step).ceil();
    let values = (0..200).map(|n| (first + f64::from(n)) * step).take_while(|value| *value <= view.to);
    let label = |value: f64| match view.axis {
        Axis::Rank => format!("{value}"),
        Axis::Time => {
            let seconds = value / 1e9;
            let digits = if step >= 1e9 {
                0
            } else if step >= 1e6 {
                3
            } else {
                6
            };
            format!("{seconds:.digits$}s")
        }
    };
    values.map(|value| Tick { x: view.x(value), label: label(value) }).collect()
}
