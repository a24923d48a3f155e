//! The canary: a flaw that shows in few runs, to prove that a sweep reports failures. Kafka never had this flaw.
//!
//! The canary is drawn at a broker's start, not per batch, so that the share of failing seeds does not depend on the
//! load.

use std::cell::Cell;

use host::Host;

use crate::{Flaw, Flaws};

/// The chance per broker start, in parts per million. A seed of the chaos set starts about five brokers, so one seed in
/// a hundred fails.
const CHANCE_PPM: u32 = 2_000;
/// The flaw hits one of this many first batches that the broker appends as a leader.
const MAX_BATCHES: u64 = 50;

/// Counts down to the batch that is committed before any follower has it.
pub(crate) struct Canary(Cell<Option<u64>>);

impl Canary {
    /// Draws whether this incarnation has the flaw, and at which batch.
    pub fn new(host: &Host, flaws: Flaws) -> Canary {
        let drawn = flaws.is_on(Flaw::Canary).then(|| host.entropy("canary"));
        let batch = drawn.and_then(|mut entropy| entropy.chance(CHANCE_PPM).then(|| entropy.below(MAX_BATCHES)));
        Canary(Cell::new(batch))
    }

    /// Counts an appended batch. Returns whether it is the drawn one.
    pub fn is_due(&self) -> bool {
        let remaining = self.0.get();
        self.0.set(remaining.and_then(|remaining| remaining.checked_sub(1)));
        remaining == Some(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_canary_is_due_only_at_the_drawn_batch() {
        let due = |drawn: Option<u64>| {
            let canary = Canary(Cell::new(drawn));
            (0..100).filter(|_| canary.is_due()).count()
        };
        assert_eq!((due(Some(0)), due(Some(49)), due(None)), (1, 1, 0));
        let third = Canary(Cell::new(Some(2)));
        assert_eq!([third.is_due(), third.is_due(), third.is_due(), third.is_due()], [false, false, true, false]);
    }
}
