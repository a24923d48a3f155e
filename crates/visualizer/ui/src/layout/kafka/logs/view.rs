//! The visible range of offsets in a partition's logs, and its mapping to points.

use state::ClusterState;
use trace::Partition;

/// The space after the end of the log, for its marks and the consumers' flags, in points.
const END_MARGIN: f32 = 10.0;

/// The visible part of a partition's logs.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LogView {
    /// The topic and partition number.
    pub partition: Partition,
    /// The offset at the left edge.
    pub first: f64,
    /// The width of one offset, in points.
    pub cell: f32,
    /// The total width, in points.
    pub width: f32,
    /// Whether records that were truncated more than one simulated second ago are still shown.
    pub graveyard: bool,
}

impl LogView {
    /// Shows the ends of the logs, with cells wide enough for text.
    pub fn tail(state: &ClusterState, partition: Partition, width: f32) -> LogView {
        let end = max_log_end(state, partition);
        let cell = 56.0;
        let visible_cells = f64::from(width / cell);
        LogView { partition, first: (end as f64 + 1.0 - visible_cells).max(0.0), cell, width, graveyard: false }
    }

    /// Shows the whole logs.
    pub fn fit(state: &ClusterState, partition: Partition, width: f32) -> LogView {
        let start = state.partitions.get(&partition).into_iter().flat_map(|state| state.replicas.values());
        let first = start.map(|replica| replica.log_start).min().unwrap_or(0).max(0);
        let length = max_log_end(state, partition).saturating_sub(first).saturating_add(1).max(1);
        let cell = (width / length as f32).min(56.0);
        LogView { partition, first: first as f64, cell, width, graveyard: false }
    }

    /// Widens the cells so that a whole number of them fills the view.
    pub(crate) fn stretched(self) -> LogView {
        let room = self.width - END_MARGIN;
        LogView { cell: room / (room / self.cell).floor().max(1.0), ..self }
    }

    /// Scrolls to the selected offset, or else to the end of the longest log.
    pub(crate) fn following(self, state: &ClusterState, selected: Option<i64>) -> LogView {
        let visible = f64::from((self.width - END_MARGIN) / self.cell).round();
        let at_end = max_log_end(state, self.partition) as f64 - visible;
        // A selected offset may be past the end, and is then shown as an empty frame.
        let first = selected.map_or(at_end, |offset| (offset as f64 - visible * 0.45).floor().min(at_end + 2.0));
        LogView { first: first.max(0.0), ..self }
    }

    /// The left edge of an offset's cell.
    pub fn x(&self, offset: i64) -> f32 {
        ((offset as f64 - self.first) * f64::from(self.cell)) as f32
    }

    /// The offset at `x`.
    pub fn offset_at(&self, x: f32) -> i64 {
        (self.first + f64::from(x / self.cell.max(1e-6))).floor() as i64
    }

    pub(super) fn visible_offsets(&self) -> (i64, i64) {
        (self.offset_at(0.0).max(0), self.offset_at(self.width).saturating_add(1).max(0))
    }

    /// The x and width of the visible part of `from..to`.
    pub(super) fn clip(&self, from: i64, to: i64) -> Option<(f32, f32)> {
        let (begin, end) = (self.x(from).max(0.0), self.x(to).min(self.width));
        (end > begin).then_some((begin, end - begin))
    }
}

pub(super) fn max_log_end(state: &ClusterState, partition: Partition) -> i64 {
    let replicas = state.partitions.get(&partition).into_iter().flat_map(|state| state.replicas.values());
    replicas.map(|replica| replica.log_end).max().unwrap_or(0)
}
