//! Holds the steps of a failed input beside those of one that succeeded, with the predicates that all searches for its cause share.

use std::ops::{Range, RangeInclusive};

use outcome::causes::Mark;
use state::printed::{ErrorLevel, PrintedError};
use steps::{LoggedStep, Role};
use trace::Name;

use crate::evidence::{AFTERMATH, Evidence, Hop, Trail};
use crate::history::{Line, ProcessChange};
use crate::item::Item;
use crate::matching::Comparison;

pub struct Diagnosis<'a> {
    pub run: &'a Evidence<'a>,
    pub comparison: &'a Comparison<'a>,
    pub input: &'a Item,
    /// The steps of the failing message.
    pub trail: &'a Trail<'a>,
    /// The steps of a message that succeeded. Empty if there is none.
    pub usual: &'a Trail<'a>,
}

/// The kinds of step.
impl<'a> Diagnosis<'a> {
    /// The last error of the highest level that a service has printed during its steps for the input. A warning is none.
    pub fn printed_error(&self) -> Option<(&'a Line, PrintedError)> {
        /// An error that is printed this long after an input's last step may still be about that input, in nanoseconds.
        const PRINT_DELAY: u64 = 100_000_000;
        let times = self.trail.hops().next()?.logged.at..=self.trail.hops().next_back()?.logged.at + PRINT_DELAY;
        let is_own =
            |line: &Line| times.contains(&line.stamp.at) && self.trail.hops().any(|hop| hop.logged.node == line.node);
        let errors = self.run.activity.errors(is_own).into_iter();
        errors.filter(|(_, error)| error.level > ErrorLevel::Warning).max_by_key(|(_, error)| error.level)
    }

    /// The steps of the failing message, and then those of the one that succeeded.
    pub fn known_hops(&self) -> impl Iterator<Item = &'a Hop<'a>> + use<'a> {
        self.trail.hops().chain(self.usual.hops())
    }

    /// The steps of the hop's process in this range of the log that do not belong to the failing message.
    pub fn other_steps_of_process(&self, hop: &Hop<'_>, indexes: Range<usize>) -> impl Iterator<Item = &'a LoggedStep> {
        let others = indexes.filter(|index| !self.trail.has_step(*index)).map(|index| &self.run.log.steps[index]);
        others.filter(|other| other.process == hop.logged.process)
    }

    pub fn is_delivery(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Input && self.run.is_with_broker(hop)
    }

    pub fn is_publish(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Write && self.run.is_with_broker(hop)
    }

    pub fn is_server_write(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Write && self.run.is_with_server(hop)
    }

    pub fn is_output(&self, hop: &Hop<'_>) -> bool {
        self.run.targets.iter().any(|target| target.is_written_by(hop, &self.run.brokers))
    }

    /// Whether the step writes an output, or passes the message on to a broker or to another program.
    pub fn is_effect(&self, hop: &Hop<'_>) -> bool {
        self.is_output(hop) || self.is_publish(hop) || self.is_write_to_program(hop)
    }

    fn is_write_to_program(&self, hop: &Hop<'_>) -> bool {
        let is_program = |peer| self.run.log.steps.iter().any(|step| step.node == peer);
        hop.role() == Role::Write && hop.peer().is_some_and(is_program)
    }

    /// Whether the failing message or the one that succeeded has a publish.
    pub fn knows_publish(&self) -> bool {
        self.known_hops().any(|hop| self.is_publish(hop))
    }
}

/// The results of the failing message's steps.
impl<'a> Diagnosis<'a> {
    /// Whether the step is a write to a server that has succeeded, or lacks only its response.
    pub fn is_lasting_server_write(&self, hop: &Hop<'a>) -> bool {
        self.is_server_write(hop) && self.trail.may_be_permanent(hop)
    }

    /// Whether the step writes an output, and has succeeded or lacks only its response.
    pub fn is_lasting_output(&self, hop: &Hop<'a>) -> bool {
        self.is_output(hop) && self.trail.may_be_permanent(hop)
    }

    /// Whether the write is known to be permanent: by its response, or since the broker has passed its message on.
    pub fn has_succeeded(&self, write: &Hop<'a>) -> bool {
        if self.trail.success(write).is_some() {
            return true;
        }
        self.is_publish(write) && (self.has_led_to_input(write) || self.is_delivered_after(write))
    }

    /// Whether the input is a message that a broker has stored after this publish.
    fn has_led_to_input(&self, publish: &Hop<'_>) -> bool {
        !self.input.location.is_fact() && publish.logged.event <= self.input.stored.event
    }

    fn is_delivered_after(&self, publish: &Hop<'_>) -> bool {
        // A delivery that the message has had before the publish is a redelivery of the input.
        let is_redelivery =
            |delivery: &Hop| self.trail.hops_like(delivery).any(|earlier| earlier.index < publish.index);
        self.trail.hops().any(|hop| hop.index > publish.index && self.is_delivery(hop) && !is_redelivery(hop))
    }

    /// Whether the program knew before the later step that the write had failed, or had stopped waiting for it.
    pub fn has_failed_before(&self, write: &Hop<'a>, later: &Hop<'a>) -> bool {
        if self.trail.error(write).is_some_and(|error| error.index < later.index) {
            return true;
        }
        self.trail.success(write).is_none() && self.run.log.is_closed_before(write.logged, later.index)
    }

    /// The last step that brought the input to a service.
    pub fn last_delivery(&self) -> Option<&'a Hop<'a>> {
        self.trail.hops().rfind(|hop| self.is_delivery(hop))
    }

    /// Whether a process made no attempt at the record's output after it last got the record, and committed it.
    pub fn is_skipped(&self) -> bool {
        let Some(last) = self.last_delivery() else { return false };
        let has_later_attempt = self.trail.hops().any(|hop| hop.index > last.index && hop.is_request());
        let is_committed = self.trail.cover(last, Role::Acknowledge).is_some();
        self.input.location.is_record() && !has_later_attempt && is_committed
    }

    /// Whether the process that last got the record had got it before.
    pub fn is_fetched_again(&self) -> bool {
        let Some(last) = self.last_delivery() else { return false };
        self.trail.hops_like(last).any(|hop| hop.index < last.index && hop.logged.process == last.logged.process)
    }

    /// Says how a request has failed, if it has.
    pub fn failure_of(&self, hop: &Hop<'a>) -> Option<String> {
        if let Some(error) = self.trail.cover(hop, Role::Error) {
            return Some(match error.logged.step.detail.as_str() {
                "" => Mark::FAILED.to_owned(),
                detail => format!("{} ({detail})", Mark::FAILED),
            });
        }
        if self.trail.cover(hop, Role::Rollback).is_some() {
            return Some("rolled back".to_owned());
        }
        if hop.is_request() && self.trail.is_unanswered(hop) && !self.has_succeeded(hop) {
            return Some("no response".to_owned());
        }
        None
    }
}

/// Faults and the ends of processes.
impl<'a> Diagnosis<'a> {
    /// The end of the step's process before the final read.
    pub fn process_end(&self, hop: &Hop<'_>) -> Option<&'a ProcessChange> {
        let mut of_node = self.run.activity.changes.iter().filter(|change| change.node == hop.logged.node);
        let end = of_node.find(|change| change.is_end() && change.stamp.event > hop.logged.process)?;
        if end.stamp < self.run.verify { Some(end) } else { None }
    }

    /// The end of a step's process, if that came soon after the step or while the step lacked its response.
    pub fn end_during(&self, hop: &Hop<'a>) -> Option<&'a ProcessChange> {
        let end = self.process_end(hop)?;
        let is_pending =
            has_effect(hop) && self.trail.is_unanswered(hop) && !self.run.log.is_closed_before(hop.logged, usize::MAX);
        if is_pending || end.stamp.at <= hop.logged.at + AFTERMATH { Some(end) } else { None }
    }

    /// Whether a fault on a node that the message passes is active. A publish may need any broker.
    pub fn has_fault(&self, times: &RangeInclusive<u64>) -> bool {
        let mut nodes = Vec::new();
        for hop in self.known_hops() {
            nodes.push(hop.logged.node);
            nodes.extend(hop.peer());
        }
        if self.knows_publish() {
            nodes.extend(self.run.brokers.iter().copied());
        }
        self.has_fault_on(&nodes, times)
    }

    /// Whether a fault on one of these nodes is active.
    pub fn has_fault_on(&self, nodes: &[Name], times: &RangeInclusive<u64>) -> bool {
        let mut active = self.run.faults.iter().filter(|fault| fault.overlaps(times));
        active.any(|fault| nodes.iter().any(|node| fault.target.contains(*node)))
    }

    /// Whether a fault on the message's way is active, or the step's process ends, between the step and this time.
    pub fn is_disturbed(&self, hop: &Hop<'_>, until: u64) -> bool {
        self.has_fault(&(hop.logged.at..=until)) || self.process_end(hop).is_some_and(|end| end.stamp.at <= until)
    }

    /// Whether the step [is disturbed](Diagnosis::is_disturbed) within [`AFTERMATH`].
    pub fn is_soon_disturbed(&self, hop: &Hop<'_>) -> bool {
        self.is_disturbed(hop, hop.logged.at + AFTERMATH)
    }
}

/// Whether the step is a write or a printed fact.
pub fn has_effect(hop: &Hop<'_>) -> bool {
    matches!(hop.role(), Role::Write | Role::Fact)
}
