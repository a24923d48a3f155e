//! Defines the ways in which a flow is violated, and the fate of an input that each implies.

use bytes::Bytes;
use plan::Times;

use super::overwrite::Overwrite;
use crate::item::{Item, Stamp};

/// A way in which a flow is violated, in the order of reports.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Anomaly {
    Missing,
    Skipped,
    Duplicate,
    Unexpected,
    Wrong,
    DeadLettered,
    Dropped,
    Lost,
    Stuck,
    Parked,
    EndedOtherwise,
    Reordered,
    Unfinished,
    Waiting,
}

/// The end of an input that is not done.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// The input is unfinished, or waits for a retry.
    Waiting,
    /// A topic or queue keeps the input, and nothing takes it from there.
    Parked,
    /// The service took another path.
    EndedOtherwise,
    /// The input has an output with other values.
    Wrong,
    /// The input will never get its output.
    Gone,
}

/// One input that is not done, or one output too many.
pub struct Case<'a> {
    pub anomaly: Anomaly,
    pub id: Bytes,
    pub item: &'a Item,
    /// The evidence for an anomaly that `follow` has found.
    pub last_effect: Option<LastEffect>,
    /// The write that has changed the input's row after the input was finished.
    pub overwrite: Option<Overwrite>,
    /// Whether a server, a topic or a queue still has the input, so that it may yet be finished.
    pub is_stored: bool,
}

/// The last thing that the services did for an input.
#[derive(Clone)]
pub struct LastEffect {
    pub sign: Sign,
    /// The topic, the queue or the name of the step.
    pub place: String,
    pub stamp: Stamp,
}

/// The way in which a [`LastEffect`] shows that its input has left the usual way.
#[derive(Clone)]
pub enum Sign {
    /// A message of the input is still in the topic or queue.
    StillStored,
    /// This service wrote a message that finished inputs do not have.
    OtherMessage(&'static str),
    /// This service sent a request that finished inputs do not have.
    OtherRequest(&'static str),
    /// The input lacks the write with this name, which finished inputs have.
    LacksWrite(String),
}

impl<'a> Case<'a> {
    pub fn new(anomaly: Anomaly, id: &Bytes, item: &'a Item) -> Case<'a> {
        Case { anomaly, id: id.clone(), item, last_effect: None, overwrite: None, is_stored: false }
    }
}

impl Anomaly {
    /// The second part of a violation's signature.
    pub fn slug(self) -> &'static str {
        match self {
            Anomaly::Missing => "missing",
            Anomaly::Skipped => "skipped",
            Anomaly::Duplicate => "duplicate",
            Anomaly::Unexpected => "unexpected",
            Anomaly::Wrong => "wrong",
            Anomaly::DeadLettered => "dead-lettered",
            Anomaly::Dropped => "dropped",
            Anomaly::Lost => "lost",
            Anomaly::Stuck => "stuck",
            Anomaly::Parked => "parked",
            Anomaly::EndedOtherwise => "ended-otherwise",
            Anomaly::Reordered => "reordered",
            Anomaly::Unfinished => "unfinished",
            Anomaly::Waiting => "waiting",
        }
    }

    /// The fate of the input. `None` for an anomaly that concerns only outputs.
    pub fn fate(self) -> Option<Fate> {
        match self {
            Anomaly::Missing | Anomaly::Skipped | Anomaly::Dropped | Anomaly::Lost => Some(Fate::Gone),
            Anomaly::Stuck | Anomaly::Unfinished | Anomaly::Waiting => Some(Fate::Waiting),
            Anomaly::DeadLettered | Anomaly::Parked => Some(Fate::Parked),
            Anomaly::EndedOtherwise => Some(Fate::EndedOtherwise),
            Anomaly::Wrong => Some(Fate::Wrong),
            Anomaly::Duplicate | Anomaly::Unexpected | Anomaly::Reordered => None,
        }
    }

    /// Whether the anomaly is an output too many, and not an input without output.
    pub fn is_surplus(self) -> bool {
        matches!(self, Anomaly::Duplicate | Anomaly::Unexpected)
    }

    /// Whether a flow with these `times` has no such violation.
    pub fn is_permitted_by(self, times: Times) -> bool {
        match times {
            Times::AtLeastOnce => self == Anomaly::Duplicate,
            Times::AtMostOnce => self.fate().is_some_and(|fate| fate != Fate::Wrong),
            Times::ExactlyOnce => false,
        }
    }

    /// The anomalies whose entries in `allow` permit this one. A scenario that accepts a loss also accepts the milder fates.
    pub fn allowed_as(self) -> Vec<Anomaly> {
        match self {
            Anomaly::Stuck | Anomaly::Parked | Anomaly::EndedOtherwise => vec![self, Anomaly::Missing],
            Anomaly::Waiting => vec![self, Anomaly::Missing, Anomaly::DeadLettered],
            _ => vec![self],
        }
    }
}

#[cfg(test)]
mod tests {
    use plan::{Consequence, Flow, Signature};

    use super::Anomaly::*;
    use super::Fate;

    #[test]
    fn allow_knows_each_anomaly_and_only_an_input_that_is_gone_counts_as_lost() {
        let outputs = [Duplicate, Unexpected, Reordered];
        let inputs =
            [Missing, Skipped, Wrong, DeadLettered, Dropped, Lost, Stuck, Parked, EndedOtherwise, Unfinished, Waiting];
        for anomaly in inputs.into_iter().chain(outputs) {
            let expected = match anomaly.fate() {
                Some(Fate::Gone) => Consequence::Lost,
                Some(Fate::Waiting) => Consequence::Stuck,
                Some(Fate::Parked) => Consequence::Parked,
                Some(Fate::EndedOtherwise) => Consequence::EndedOtherwise,
                None if anomaly == Duplicate => Consequence::Twice,
                Some(Fate::Wrong) | None => Consequence::Wrong,
            };
            let slug = format!("flow/{}", anomaly.slug());
            assert_eq!(Signature(&format!("{slug}/a/b")).consequence(), expected, "{slug}");
            assert!(Flow::ANOMALIES.iter().any(|it| it.slug == slug), "{slug}");
        }
    }
}
