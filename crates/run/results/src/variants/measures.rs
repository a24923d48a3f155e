//! Aggregates the figures that compare variants on different kinds of broker.

use outcome::Measures;
use serde::{Deserialize, Serialize};

use super::{Cell, RunId};

/// The [`Measures`] of a variant, aggregated over its runs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MeasureCells {
    /// The number of measured runs. A run that broke has no measures.
    pub runs: u64,
    pub accepted: Cell,
    pub not_accepted: Cell,
    pub lost: Cell,
    pub waiting: Cell,
    pub sent_twice: Cell,
    pub out_of_order: Cell,
    pub longest_sender_wait_ms: Cell,
    pub longest_without_mail_ms: Cell,
    pub slowest_mail_ms: Cell,
    pub readable_again: Cell,
}

impl MeasureCells {
    pub(super) fn add(&mut self, measures: &Measures, run: &RunId) {
        self.runs += 1;
        let values = [
            (&mut self.accepted, measures.accepted),
            (&mut self.not_accepted, measures.not_accepted),
            (&mut self.lost, measures.lost),
            (&mut self.waiting, measures.waiting),
            (&mut self.sent_twice, measures.sent_twice),
            (&mut self.out_of_order, measures.out_of_order),
            (&mut self.longest_sender_wait_ms, measures.longest_sender_wait_ms),
            (&mut self.longest_without_mail_ms, measures.longest_without_mail_ms),
            (&mut self.slowest_mail_ms, measures.slowest_mail_ms),
            (&mut self.readable_again, measures.readable_again),
        ];
        values.into_iter().for_each(|(cell, value)| cell.add(value as f64, run));
    }
}
