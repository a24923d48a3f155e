//! Decides when a partition's end is reported (`enable.partition.eof`).

/// Whether a fetch has found a partition's end, and whether that was reported.
#[derive(Default)]
pub(crate) struct EndOfLog {
    offset: Option<i64>,
    is_unreported: bool,
}

impl EndOfLog {
    /// Handles a response to a fetch from `fetch_offset`.
    pub(crate) fn on_fetched(&mut self, fetch_offset: i64, end_offset: Option<i64>) {
        if end_offset == Some(fetch_offset) && self.offset != end_offset {
            (self.offset, self.is_unreported) = (end_offset, true);
        }
    }

    /// Returns true once for each end offset.
    pub(crate) fn take(&mut self) -> bool {
        std::mem::take(&mut self.is_unreported)
    }
}
