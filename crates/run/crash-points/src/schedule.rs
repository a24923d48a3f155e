//! Decides which open cell runs next.

use std::collections::VecDeque;

use results::crash_points::{COLUMNS, Failure};

/// A cell that has no result yet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OpenCell<'a> {
    /// The index among the round's cells.
    pub index: usize,
    pub service: &'a str,
    pub failure: Failure,
}

impl OpenCell<'_> {
    /// Whether both are likely to find the same bug.
    fn resembles(&self, other: &OpenCell<'_>) -> bool {
        self.service == other.service && COLUMNS.iter().any(|it| it.has(self.failure) && it.has(other.failure))
    }
}

/// The open cells in their order.
pub struct Schedule<'a>(VecDeque<OpenCell<'a>>);

impl<'a> Schedule<'a> {
    /// The cells of the `changed` services come first. Otherwise the order is kept.
    pub fn new(mut cells: Vec<OpenCell<'a>>, changed: &[String]) -> Schedule<'a> {
        cells.sort_by_key(|cell| !changed.iter().any(|service| service == cell.service));
        Schedule(cells.into())
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn pop(&mut self) -> Option<OpenCell<'a>> {
        self.0.pop_front()
    }

    /// Moves the cells that resemble a failed one to the end, so that another bug is found sooner.
    pub fn on_failure(&mut self, failed: &OpenCell<'_>) {
        self.0.make_contiguous().sort_by_key(|cell| cell.resembles(failed));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_service_comes_first_and_cells_like_a_failed_one_last() {
        use Failure::*;
        let cells = [("a", KillBefore), ("b", StallKill), ("b", KillBefore), ("b", Late), ("a", StallKill)];
        let cells = cells.iter().enumerate().map(|(index, &(service, failure))| OpenCell { index, service, failure });
        let mut schedule = Schedule::new(cells.collect(), &["b".to_owned()]);
        let failed = schedule.pop().unwrap();
        schedule.on_failure(&failed);
        assert_eq!((failed.index, Vec::from_iter(schedule.0.iter().map(|it| it.index))), (1, vec![3, 0, 4, 2]));
    }
}
