//! Decides whether a run must be repeated with a longer settle, and warns of a run that was longer than planned.

use outcome::Warning;
use plan::Plan;
use serde::{Deserialize, Serialize};

use super::recovery::seconds;

/// The events per second without input that indicate a request loop. A service that is merely slow causes far fewer.
const LOOP_EVENTS_PER_SECOND: u64 = 20_000;

/// The halves of settle that get all of `phases.extension`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Extension {
    /// The services get more time for the same inputs.
    SecondHalf,
    /// The inputs go on for longer too.
    BothHalves,
}

/// The changes to the planned length of settle.
#[derive(Clone, Copy, Default)]
pub(crate) struct SettleRecord {
    /// The extension with which this run repeats another.
    pub granted: Option<Extension>,
    /// The extension that the flows of this run lacked.
    pub needed: Option<Extension>,
    /// The rate of events after the inputs had stopped.
    pub events_per_second: u64,
    /// The time that has been added, in nanoseconds.
    pub added_ns: u64,
}

impl SettleRecord {
    /// The extension with which the run must be repeated. A request loop would spend it without finishing any input.
    pub fn next_extension(&self) -> Option<Extension> {
        self.needed.filter(|_| self.needed > self.granted && self.events_per_second < LOOP_EVENTS_PER_SECOND)
    }

    /// Warns that the run was longer than planned, or that it was denied an extension.
    pub fn warnings(&self, plan: &Plan) -> Vec<Warning> {
        if self.needed > self.granted && self.next_extension().is_none() {
            let message = format!(
                "a flow had not recovered or finished, but settle was not extended: {} events a second occurred after the \
             inputs had stopped, which suggests a request loop. If the service is only busy, make `settle` longer.",
                self.events_per_second
            );
            return vec![Warning::new("settle-not-extended", "flows", message)];
        }
        let (added, limit) = (self.added_ns, plan.max_extension());
        let (subject, reason) = match self.granted {
            Some(_) => ("flows", "a flow had not recovered or finished in time, so the run was repeated"),
            None => ("callers", "a caller had not recovered in time, so the run went on"),
        };
        let message = format!(
            "{reason} with {} more of settle. `phases.extension` adds at most {limit} to each half.",
            seconds(added)
        );
        (added > 0).then(|| Warning::new("settle-extended", subject, message)).into_iter().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_service_gets_an_extension_and_a_request_loop_does_not() {
        let needed = Some(Extension::SecondHalf);
        let next =
            |events_per_second| SettleRecord { needed, events_per_second, ..SettleRecord::default() }.next_extension();
        assert_eq!([2_000, 80_000].map(next), [needed, None]);
    }
}
