//! Names the known mistake that the order of a message's steps proves.
//!
//! A service may drop a message on purpose, and its steps then look like those of an early acknowledgement. So a rule for a lost
//! message also needs a failed request, a fault or the end of a process.

use std::ops::RangeInclusive;

use steps::labels::Mode;
use steps::{Role, Stream};

use super::activity::{Change, ProcessChange};
use super::catalogue::{Kind, Proof};
use super::lock::takes_lock;
use super::target::Target;
use super::trail::{Hop, Trail};
use super::words::Statement;
use super::{AFTERMATH, Evidence, has_word};
use crate::anomaly::Anomaly;
use crate::compare::Comparison;
use crate::item::{Item, Location, Progress};

/// The time for which an automatically acknowledged message may wait in a client's buffer, in nanoseconds.
const MAX_BUFFERING: u64 = 30_000_000_000;

pub struct Diagnosis<'a> {
    pub run: &'a Evidence<'a>,
    pub comparison: &'a Comparison<'a>,
    pub input: &'a Item,
    /// The steps of the failing message.
    pub trail: &'a Trail<'a>,
    /// The steps of a message that succeeded. Empty if there is none.
    pub usual: &'a Trail<'a>,
}

/// The last time that a service got the message, and the output that it then failed to write.
struct Work<'a> {
    input: &'a Hop<'a>,
    /// The name of the output's step, if any message shows it.
    output_name: Option<&'a str>,
    /// The last attempt to write the output.
    attempt: Option<&'a Hop<'a>>,
}

impl<'a> Diagnosis<'a> {
    pub fn find(&self, anomaly: Anomaly) -> Option<Proof> {
        match anomaly {
            Anomaly::Missing | Anomaly::Stuck => self
                .publish_without_confirms()
                .or_else(|| self.outbox_marked_before_confirm())
                .or_else(|| self.reject_without_requeue())
                .or_else(|| self.commit_without_outbox())
                .or_else(|| self.publish_before_commit(false))
                .or_else(|| self.lost_in_work(&self.last_work()?)),
            Anomaly::Dropped => self.reject_without_requeue(),
            Anomaly::Unfinished => self.no_resubscription(),
            Anomaly::Duplicate => self.repetition(),
            Anomaly::Wrong => self.repetition().filter(|_| matches!(self.run.targets[..], [Target::Rows { .. }])),
            Anomaly::Unexpected => self.publish_before_commit(true),
            Anomaly::Skipped | Anomaly::Lost | Anomaly::Reordered => None,
            // The service has taken another path on purpose.
            Anomaly::DeadLettered | Anomaly::Parked | Anomaly::EndedOtherwise | Anomaly::Waiting => None,
        }
    }

    // ---- the kinds of step

    pub(super) fn is_with_broker(&self, hop: &Hop<'_>) -> bool {
        hop.peer().is_some_and(|peer| self.run.brokers.contains(&peer))
    }

    fn is_delivery(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Input && self.is_with_broker(hop)
    }

    pub(super) fn is_publish(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Write && self.is_with_broker(hop)
    }

    pub(super) fn is_server_write(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Write && hop.peer().is_some_and(|peer| self.run.servers.contains(&peer))
    }

    pub(super) fn is_output(&self, hop: &Hop<'_>) -> bool {
        self.run.targets.iter().any(|target| target.is_written_by(hop, &self.run.brokers))
    }

    /// Whether the step writes an output, or passes the message on to a broker or to another program.
    pub(super) fn is_effect(&self, hop: &Hop<'_>) -> bool {
        let is_program = |peer| self.run.log.steps.iter().any(|step| step.node == peer);
        self.is_output(hop) || self.is_publish(hop) || (hop.role() == Role::Write && hop.peer().is_some_and(is_program))
    }

    fn is_input_fact(&self, hop: &Hop<'_>) -> bool {
        hop.role() == Role::Fact && self.input.location == Location::Fact(hop.logged.node) && !self.is_output(hop)
    }

    /// The steps of the failing message, and then those of the one that succeeded.
    fn known_hops(&self) -> impl Iterator<Item = &'a Hop<'a>> + Clone {
        self.trail.hops().chain(self.usual.hops())
    }

    /// Whether the service stores messages that a relay reads.
    fn has_outbox(&self, service: &str) -> bool {
        let is_outbox = |hop: &Hop| {
            let is_in_script = self.is_server_write(hop) && hop.items.iter().any(|it| has_word(&it.content, b"outbox"));
            is_in_script || hop.statement().is_some_and(|it| it.table.contains("outbox"))
        };
        self.known_hops().any(|hop| hop.is_of_relay || (hop.service() == service && is_outbox(hop)))
    }

    /// Whether the service should have published the message, and no broker is known to have it.
    fn lacks_publish(&self, service: &str) -> bool {
        let is_own = |hop: &&Hop| hop.service() == service && self.is_publish(hop);
        let is_expected = self.known_hops().any(|hop| is_own(&hop))
            || (self.run.workers == [service] && matches!(self.run.targets[..], [Target::Messages(_)]));
        is_expected && !self.trail.hops().filter(is_own).any(|publish| self.has_succeeded(publish))
    }

    /// Whether the write is known to be permanent: by its response, or since the broker has passed its message on.
    pub(super) fn has_succeeded(&self, write: &Hop<'a>) -> bool {
        // A delivery that the message has had before the write is a redelivery of the input.
        let is_redelivery = |hop: &Hop| {
            self.trail
                .hops()
                .any(|it| it.index < write.index && (it.service(), it.name()) == (hop.service(), hop.name()))
        };
        let is_passed_on = |hop: &Hop| hop.index > write.index && self.is_delivery(hop) && !is_redelivery(hop);
        let is_input = matches!(self.input.location, Location::Record(..) | Location::Message(_))
            && write.logged.event <= self.input.stored.event;
        self.trail.success(write).is_some()
            || (self.is_publish(write) && (is_input || self.trail.hops().any(is_passed_on)))
    }

    // ---- faults

    /// The end of the step's process before the final read.
    pub(super) fn process_end(&self, hop: &Hop<'_>) -> Option<&'a ProcessChange> {
        let is_end =
            |it: &&ProcessChange| it.is_end() && it.node == hop.logged.node && it.stamp.event > hop.logged.process;
        self.run.activity.changes.iter().find(is_end).filter(|end| end.stamp < self.run.verify)
    }

    /// Whether a fault on a node that the message passes is active. A publish may need any broker.
    fn has_fault(&self, times: &RangeInclusive<u64>) -> bool {
        let brokers = self.run.brokers.iter().copied().filter(|_| self.known_hops().any(|hop| self.is_publish(hop)));
        let nodes = self.known_hops().flat_map(|hop| [Some(hop.logged.node), hop.peer()]).flatten().chain(brokers);
        let nodes: Vec<trace::Name> = nodes.collect();
        let is_related = |target: &str| nodes.iter().any(|node| has_word(target.as_bytes(), node.as_str().as_bytes()));
        self.run.faults.iter().any(|fault| fault.overlaps(times) && is_related(fault.target.as_str()))
    }

    /// Whether such a fault is active, or the step's process ends, between the step and this time.
    fn is_disturbed(&self, hop: &Hop<'_>, until: u64) -> bool {
        self.has_fault(&(hop.logged.at..=until)) || self.process_end(hop).is_some_and(|end| end.stamp.at <= until)
    }

    // ---- words

    /// Names an output: `its invoice`, or the step that writes it.
    fn output(&self, step_name: Option<&str>) -> String {
        match (self.output_message(step_name), step_name) {
            (Some(target), _) => format!("its {}", target.noun()),
            (None, Some(name)) => format!("`{name}`"),
            (None, None) => "its output".to_owned(),
        }
    }

    /// The flow's only destination, if that is a topic or a queue and the step, if known, is a publish.
    fn output_message(&self, step_name: Option<&str>) -> Option<&Target> {
        let [target @ Target::Messages(destination)] = self.run.targets.as_slice() else { return None };
        let is_publish = |name| self.known_hops().any(|hop| hop.name() == name && self.is_publish(hop));
        // Among several publishes, the step may lead to another service first.
        let is_only = |name| self.known_hops().all(|hop| hop.name() == name || !self.is_publish(hop));
        let leads_there = |name: &str| has_word(name.as_bytes(), destination.as_bytes());
        step_name.is_none_or(|name| is_publish(name) && (is_only(name) || leads_there(name))).then_some(target)
    }

    /// For example `before its invoice was acknowledged`.
    fn before_output(&self, work: &Work<'_>) -> String {
        let output = self.output(work.output_name);
        let result = match self.input.location {
            _ if self.output_message(work.output_name).is_none() => "had succeeded",
            Location::Message(_) => "was confirmed",
            _ => "was acknowledged",
        };
        format!("before {output} {result}")
    }

    /// For example `billing committed the offset`.
    fn finished(&self, input: &Hop<'_>) -> String {
        let action = match input.role() {
            Role::Fact => "reported the message",
            _ if input.items.iter().any(|item| matches!(item.stream, Stream::Process(_))) => "committed the offset",
            _ if self.is_with_broker(input) => "acknowledged the message",
            _ => "responded with success",
        };
        format!("{} {action}", input.service())
    }

    // ---- publishers

    fn publish_without_confirms(&self) -> Option<Proof> {
        let publish = self.trail.hops().rfind(|hop| self.is_publish(hop))?;
        let is_proven = publish.has_mode(Mode::WithoutConfirms)
            && self.lacks_publish(publish.service())
            && self.is_disturbed(publish, publish.logged.at + AFTERMATH);
        is_proven.then(|| self.without_confirms(publish.service(), Some(publish.name())))
    }

    fn without_confirms(&self, service: &str, step_name: Option<&str>) -> Proof {
        let text = format!("{service} sent {} without confirms, so it did not notice the loss", self.output(step_name));
        Kind::PublishWithoutConfirms.with_text(text)
    }

    fn outbox_marked_before_confirm(&self) -> Option<Proof> {
        let polled = self.trail.hops().find(|hop| hop.is_of_relay).and_then(Hop::statement).map(|it| it.table);
        let is_outbox = |table: &String| table.contains("outbox") || polled.as_ref() == Some(table);
        let is_mark = |hop: &&Hop<'a>| {
            hop.statement().is_some_and(|it| it.changes_rows && is_outbox(&it.table))
                && self.trail.may_be_permanent(hop)
        };
        let mark = self.trail.hops().find(is_mark)?;
        let (service, table) = (mark.service(), mark.statement()?.table);
        // A relay that has stopped may have left the row in the table.
        let mut later = self.run.log.steps[mark.index + 1..].iter().filter(|later| !later.step.role.is_response());
        let polls_again = later.any(|later| Statement::of(&later.step).is_some_and(|it| it.table == table));
        let has_publish = |hop: &Hop<'a>| self.is_publish(hop) && self.has_succeeded(hop);
        let has_error = self.trail.hops().any(|hop| self.is_publish(hop) && self.trail.error(hop).is_some());
        let is_proven = polls_again
            && !self.trail.hops().any(has_publish)
            && (self.known_hops().any(|hop| self.is_publish(hop)) || self.lacks_publish(service))
            && (has_error || self.is_disturbed(mark, mark.logged.at + AFTERMATH));
        let text =
            format!("{service} finished the row with `{}` before the broker had confirmed its message", mark.name());
        is_proven.then(|| Kind::OutboxMarkedBeforeConfirm.with_text(text))
    }

    fn commit_without_outbox(&self) -> Option<Proof> {
        let is_stored = |hop: &Hop<'a>| {
            self.trail.success(hop).is_some() || (self.input.location.is_row() && self.trail.may_be_permanent(hop))
        };
        let write = self.trail.hops().find(|hop| self.is_server_write(hop) && is_stored(hop))?;
        let (service, server) = (write.service(), write.peer()?);
        let mut own = self.trail.hops().filter(|hop| hop.service() == service);
        // A consumer needs no outbox, since the broker repeats an input that it has not finished.
        if own.clone().any(|hop| self.is_delivery(hop)) || self.has_outbox(service) || !self.lacks_publish(service) {
            return None;
        }
        let has_error = own.any(|hop| self.is_publish(hop) && self.trail.error(hop).is_some());
        let text = format!("{service} committed to {server}, and its publish to the broker never succeeded");
        (has_error || self.is_disturbed(write, write.logged.at + AFTERMATH))
            .then(|| Kind::CommitWithoutOutbox.with_text(text))
    }

    /// `has_output` is true for an output without an input, which proves that the broker got the message.
    fn publish_before_commit(&self, has_output: bool) -> Option<Proof> {
        let publish = self.trail.hops().find(|hop| self.is_publish(hop))?;
        let service = publish.service();
        let is_own = |hop: &&Hop| hop.service() == service;
        let write = self.known_hops().filter(is_own).find(|hop| self.is_server_write(hop))?;
        let mut own = self.trail.hops().filter(is_own);
        let is_proven = (has_output || (self.is_output(write) && self.has_succeeded(publish)))
            && !own.any(|hop| self.is_delivery(hop) || (self.is_server_write(hop) && self.trail.may_be_permanent(hop)))
            && self.is_disturbed(publish, publish.logged.at + AFTERMATH);
        let text = format!("{service} published the message, and its commit to {} never succeeded", write.peer()?);
        is_proven.then(|| Kind::PublishBeforeCommit.with_text(text))
    }

    // ---- consumers

    fn no_resubscription(&self) -> Option<Proof> {
        let Progress::Unsubscribed(reason, ended) = self.input.progress else { return None };
        let [service] = self.run.readers[..] else { return None };
        if self.run.fails_to_connect(service, ended) {
            return None;
        }
        // A service that has begun to subscribe again has the code for it.
        let mut later = self.run.log.steps.iter().filter(|it| (ended.at..self.run.verify.at).contains(&it.at));
        if later.any(|it| it.step.role == Role::Control && !it.is_received && judge::service_of(it.node) == service) {
            return None;
        }
        let text = format!("{service} did not subscribe again after its subscription had ended ({reason})");
        Some(Kind::NoResubscription.with_text(text))
    }

    fn reject_without_requeue(&self) -> Option<Proof> {
        let delivery = self.trail.hops().rfind(|hop| self.is_delivery(hop))?;
        let rejection = self.trail.cover(delivery, Role::Reject).filter(|hop| hop.has_mode(Mode::NoRequeue))?;
        // A rejection is right for a message that can never succeed.
        let has_error = self.trail.hops().any(|hop| hop.role() == Role::Error && hop.index > delivery.index);
        let text = format!("{} rejected the message without requeue after a failure", delivery.service());
        (has_error || self.is_disturbed(delivery, rejection.logged.at))
            .then(|| Kind::RejectWithoutRequeue.with_text(text))
    }

    /// Finds the last service that got the message and must pass it on. Returns `None` if it has done so.
    fn last_work(&self) -> Option<Work<'a>> {
        let effects = |service| self.known_hops().filter(move |hop| hop.service() == service && self.is_effect(hop));
        let is_responsible = |service| self.run.workers.contains(&service) || effects(service).next().is_some();
        let mut hops = self.trail.hops().filter(|hop| is_responsible(hop.service()));
        let input = hops.clone().rfind(|hop| hop.role() == Role::Input);
        let input = input.or_else(|| hops.rfind(|hop| self.is_input_fact(hop)))?;
        let service = input.service();
        let own = self.trail.hops().filter(|hop| hop.service() == service);
        if self.has_outbox(service)
            && own.clone().any(|hop| self.is_server_write(hop) && self.trail.may_be_permanent(hop))
        {
            return None;
        }
        let is_open = |name: &&str| !own.clone().any(|hop| hop.name() == *name && self.has_succeeded(hop));
        let output_name = effects(service).map(Hop::name).find(is_open);
        let is_attempt = |hop: &&Hop| hop.index > input.index && Some(hop.name()) == output_name;
        let work = Work { input, output_name, attempt: own.clone().rfind(is_attempt) };
        (output_name.is_some() || effects(service).next().is_none()).then_some(work)
    }

    fn lost_in_work(&self, work: &Work<'a>) -> Option<Proof> {
        let (input, service, before) = (work.input, work.input.service(), self.before_output(work));
        let error = work.attempt.and_then(|attempt| self.trail.error(attempt));
        if input.has_mode(Mode::AutomaticallyAcknowledged) {
            let text = format!("{service} let the broker acknowledge the message automatically, {before}");
            let is_proven = error.is_some() || self.is_disturbed(input, input.logged.at + MAX_BUFFERING);
            return is_proven.then(|| Kind::AutomaticAcknowledgement.with_text(text));
        }
        // A service that never writes an output has another problem, and the step of an output may not show the id.
        let has_no_outputs = self.comparison.matched_ids() == 0 && self.comparison.groups.len() > 1;
        if work.output_name.is_none() && (has_no_outputs || self.usual.hops().next().is_some()) {
            return None;
        }
        let ack = if input.role() == Role::Fact { input } else { self.trail.cover(input, Role::Acknowledge)? };
        if ack.has_mode(Mode::InTransaction) && !self.trail.may_be_permanent(ack) {
            return None;
        }
        if self.may_have_passed_on(input, ack) || self.has_handed_over(ack) {
            return None;
        }
        let after_failure = || {
            let proof = self.skipped_after_failure(work, ack).or_else(|| self.acknowledged_after_failure(work, ack));
            proof.filter(|_| !self.exits_on_failure(work))
        };
        if let Some(mistake) = self.key_before_work(work).or_else(after_failure) {
            return Some(mistake);
        }
        let until = ack.logged.at + AFTERMATH;
        let was_pending_at_end = work.attempt.is_some() && self.process_end(input).is_some();
        if error.is_none() && !was_pending_at_end && !self.is_disturbed(input, until) {
            return None;
        }
        let is_terminated = self.process_end(input).is_some_and(|end| {
            matches!(end.change, Change::Exited { was_requested: true, .. }) && end.stamp.at <= until
        });
        // A printed fact promises nothing, so only a planned exit is the program's fault.
        if input.role() == Role::Fact && (!is_terminated || error.is_some()) {
            return None;
        }
        // A process that lives on has no output pending, so it has given up.
        let (has_given_up, finished) = (self.process_end(input).is_none(), self.finished(input));
        let never = format!("although {} never succeeded", self.output(work.output_name));
        let (kind, text) = match self.is_overtaken(work, ack) {
            true if has_given_up => (Kind::SkippedFailedRecord, format!("{finished} of a later record {never}")),
            // A request that found its peer down is no step, so the record may have failed or may still have waited.
            true if work.attempt.is_none() && self.has_fault_on_output(work, ack) => return None,
            true => (Kind::CommitPastUnfinishedRecord, format!("{finished} of a later record {before}")),
            // No timer sends a response, so a handler that usually waits has ignored its timeout.
            false if (has_given_up || !self.is_with_broker(input)) && error.is_none() && self.usually_waits(work) => {
                // After a fault on its database alone, no request for the output has failed. The service has skipped it.
                let is_on_server = self.has_fault_on(self.run.servers.iter().copied(), work, ack);
                if work.attempt.is_none() && is_on_server && !self.has_fault_on_output(work, ack) {
                    return None;
                }
                (Kind::AcknowledgedAfterFailure, format!("{finished} {never}"))
            }
            false if is_terminated && error.is_none() && !self.usually_acknowledges_first(work) => {
                (Kind::ExitWithoutFlush, format!("{finished}, and exited on SIGTERM {before}"))
            }
            // A reset connection has lost the publish, so it is no step.
            false if self.usually_lacks_confirms(work) && !self.usually_acknowledges_first(work) => {
                return Some(self.without_confirms(service, work.output_name));
            }
            false => (Kind::AcknowledgedBeforeOutput, format!("{finished} {before}")),
        };
        Some(kind.with_text(text))
    }

    /// Whether a Kafka consumer began no other output after the failed request, and then exited by itself. Such a service has
    /// noticed the failure, and its client has committed the offset on a timer or on closing.
    fn exits_on_failure(&self, work: &Work<'a>) -> bool {
        let Some(attempt) = work.attempt.filter(|it| !self.is_publish(it)) else { return false };
        let is_other = |index: &usize| self.trail.hops().all(|hop| hop.index != *index);
        let mut later = (attempt.index..self.run.log.steps.len()).filter(is_other).map(|it| &self.run.log.steps[it]);
        matches!(self.input.location, Location::Record(..))
            && self
                .process_end(attempt)
                .is_some_and(|end| matches!(end.change, Change::Exited { was_requested: false, .. }))
            && !later.any(|it| it.process == attempt.logged.process && it.step.name == attempt.name())
    }

    /// Whether the service stored the input in a table before it finished it, and usually takes it from there afterwards, as from a job queue.
    fn has_handed_over(&self, ack: &Hop<'a>) -> bool {
        let table = |hop: &Hop| hop.statement().filter(|_| hop.service() == ack.service()).map(|it| it.table);
        let stored = self
            .trail
            .hops()
            .filter(|hop| hop.index < ack.index && self.is_server_write(hop) && self.trail.success(hop).is_some());
        let later = self.usual.hops().skip_while(|hop| hop.key() != ack.key());
        stored.filter_map(table).any(|stored| later.clone().any(|hop| table(hop).as_ref() == Some(&stored)))
    }

    /// Whether the process passed on a message without an id that may have been this one.
    fn may_have_passed_on(&self, input: &Hop<'a>, ack: &Hop<'a>) -> bool {
        let others = (input.index..ack.index).filter(|index| self.trail.hops().all(|hop| hop.index != *index));
        let mut own = others.map(|index| &self.run.log.steps[index]).filter(|it| it.process == input.logged.process);
        own.any(|step| self.run.passes_on_without_id(step, self.comparison))
    }

    /// Whether a fault acted on the receiver of the output before the input was finished.
    fn has_fault_on_output(&self, work: &Work<'a>, ack: &Hop<'a>) -> bool {
        let peers = self.known_hops().filter(|hop| Some(hop.name()) == work.output_name).filter_map(Hop::peer);
        self.has_fault_on(peers, work, ack)
    }

    fn has_fault_on(&self, mut peers: impl Iterator<Item = trace::Name>, work: &Work<'a>, ack: &Hop<'a>) -> bool {
        let faults = self.run.faults.iter().filter(|it| it.overlaps(&(work.input.logged.at..=ack.logged.at)));
        peers.any(|peer| faults.clone().any(|it| has_word(it.target.as_str().as_bytes(), peer.as_str().as_bytes())))
    }

    /// Whether the program knew before the later step that the write had failed, or had stopped waiting for it.
    fn has_failed_before(&self, write: &Hop<'a>, later: &Hop<'a>) -> bool {
        self.trail.error(write).is_some_and(|error| error.index < later.index)
            || self.trail.success(write).is_none() && self.run.log.is_closed_before(write.logged, later.index)
    }

    /// A service that retries, or commits only a later record, has noticed the error. The clients of brokers retry by themselves.
    fn skipped_after_failure(&self, work: &Work<'a>, ack: &Hop<'a>) -> Option<Proof> {
        let last = work.attempt.filter(|it| !self.is_publish(it) && self.has_failed_before(it, ack))?;
        let attempts =
            self.trail.hops().filter(|hop| hop.index > work.input.index && hop.name() == last.name()).count();
        let times = if attempts > 1 { format!(" {attempts} times") } else { String::new() };
        let text = format!("{} although `{}` had failed{times}", self.finished(work.input), last.name());
        let is_record = matches!(self.input.location, Location::Record(..));
        (is_record && (attempts > 1 || self.is_overtaken(work, ack))).then(|| Kind::SkippedFailedRecord.with_text(text))
    }

    fn key_before_work(&self, work: &Work<'a>) -> Option<Proof> {
        let service = work.input.service();
        let own = self.trail.hops().filter(|hop| hop.service() == service);
        let first_input = own.clone().find(|hop| hop.role() == Role::Input)?;
        let mut keys = own.clone().filter(|hop| {
            hop.index > first_input.index && self.is_server_write(hop) && self.trail.may_be_permanent(hop)
        });
        let (key, occasion) = keys.find_map(|key| {
            // A retry within the process finds the key just as a second delivery does.
            let is_repeated = |hop: &Hop| hop.index > key.index && hop.name() == key.name();
            let is_usual = self.usual.hops().filter(|hop| hop.key() == key.key()).count() > 1;
            let is_retry =
                |hop: &Hop| is_repeated(hop) && !is_usual && work.attempt.is_none_or(|it| it.index < hop.index);
            let is_lookup =
                |hop: &Hop| hop.index > work.input.index && hop.peer() == key.peer() && work.attempt.is_none();
            match key.index < work.input.index {
                true => own.clone().any(is_lookup).then_some((key, "it came again")),
                false => own.clone().any(is_retry).then_some((key, "it repeated that request")),
            }
        })?;
        let (step, before) = (key.name(), self.before_output(work));
        // A row may be the service's data and no mere key, and no transaction of its database can include a publish.
        let is_dual_write = key.statement().is_some() && self.lacks_publish(service);
        let (kind, noun) =
            if is_dual_write { (Kind::CommitWithoutOutbox, "row") } else { (Kind::KeyBeforeWork, "key") };
        let text =
            format!("{service} stored a {noun} with `{step}` {before}, and so skipped the message when {occasion}");
        (Some(step) != work.output_name).then(|| kind.with_text(text))
    }

    fn acknowledged_after_failure(&self, work: &Work<'a>, ack: &Hop<'a>) -> Option<Proof> {
        let attempt = work.attempt.filter(|attempt| attempt.index < ack.index)?;
        let last_request = self.trail.commit(attempt).filter(|commit| commit.index < ack.index).unwrap_or(attempt);
        let result = match self.trail.error(attempt) {
            Some(error) if error.index > ack.index => return None,
            Some(error) if error.logged.step.detail.is_empty() => "had failed".to_owned(),
            Some(error) => format!("had failed ({})", error.logged.step.detail),
            None if self.trail.cover(attempt, Role::Rollback).is_some_and(|it| it.index < ack.index) => {
                "had been rolled back".to_owned()
            }
            // A publish is asynchronous, so it may only have been pending.
            None if self.is_publish(attempt) || self.trail.cover(last_request, Role::Response).is_some() => {
                return None;
            }
            // The request is still pending, so the service has not ignored a failure.
            None if !self.has_failed_before(attempt, ack) => return None,
            None => "had got no response".to_owned(),
        };
        let text = format!("{} although `{}` {result}", self.finished(work.input), attempt.name());
        Some(Kind::AcknowledgedAfterFailure.with_text(text))
    }

    fn usually_lacks_confirms(&self, work: &Work<'a>) -> bool {
        self.usual.hops().any(|hop| Some(hop.name()) == work.output_name && hop.has_mode(Mode::WithoutConfirms))
    }

    /// Whether the service finished the message that succeeded before it began that one's output.
    fn usually_acknowledges_first(&self, work: &Work<'a>) -> bool {
        let mut own = self.usual.hops().filter(|hop| hop.service() == work.input.service());
        let first = own.find(|hop| hop.role() == Role::Acknowledge || Some(hop.name()) == work.output_name);
        first.is_some_and(|hop| hop.role() == Role::Acknowledge)
    }

    /// Whether the service finished the message that succeeded only after that one's output had succeeded.
    fn usually_waits(&self, work: &Work<'a>) -> bool {
        let mut own = self.usual.hops().filter(|hop| hop.service() == work.input.service());
        let success =
            own.clone().filter(|hop| Some(hop.name()) == work.output_name).find_map(|hop| self.usual.success(hop));
        success
            .zip(own.find(|hop| hop.role() == Role::Acknowledge))
            .is_some_and(|(success, ack)| success.index < ack.index)
    }

    /// Whether the commit was that of a later record of the partition, whose output had succeeded.
    fn is_overtaken(&self, work: &Work<'a>, ack: &Hop<'a>) -> bool {
        let Location::Record(partition, offset) = self.input.location else { return false };
        let stream = Stream::Process(trace::Name::new(&partition.to_string()));
        let Some(cover) = ack.logged.step.covers.iter().find(|cover| cover.stream == stream) else { return false };
        let last = Location::Record(partition, *cover.indexes.end());
        let Some((id, _)) =
            self.comparison.groups.iter().find(|(_, it)| it.inputs.iter().any(|it| it.location == last))
        else {
            return false;
        };
        let later = self.run.follow(self.comparison, id, work.input.logged.at..u64::MAX);
        let is_done = |hop: &Hop| {
            Some(hop.name()) == work.output_name && later.success(hop).is_some_and(|success| success.index < ack.index)
        };
        // During a fault, a producer sends to some partitions and holds the records of others back.
        let is_held_back = self.known_hops().any(|hop| Some(hop.name()) == work.output_name && self.is_publish(hop))
            && self.has_fault(&(work.input.logged.at..=ack.logged.at.saturating_sub(1)));
        *cover.indexes.end() > offset && !is_held_back && later.hops().any(is_done)
    }

    // ---- duplicates

    fn repetition(&self) -> Option<Proof> {
        let mut outputs = self.trail.hops().filter(|hop| self.is_output(hop) && self.trail.may_be_permanent(hop));
        let second = outputs.next_back()?;
        let first = outputs.rfind(|hop| (hop.service(), hop.name()) == (second.service(), second.name()))?;
        let (service, output) = (second.service(), self.output(Some(second.name())));
        let is_pause =
            |it: &ProcessChange| {
                it.change == Change::Paused
                    && it.node == second.logged.node
                    && (second.logged.process..=first.logged.event).contains(&it.stamp.event)
                    && !self.run.activity.changes.iter().any(|next| {
                        next.node == it.node && next.stamp > it.stamp && next.stamp.event <= first.logged.event
                    })
            };
        // The lock of a leader lacks the message's id, so it is not in the trail.
        let mut earlier = self.run.log.steps[..first.index].iter().filter(|it| it.process == second.logged.process);
        let has_lock = earlier.any(|it| it.step.name != second.name() && takes_lock(&it.step));
        if has_lock && first.logged.node != second.logged.node && self.run.activity.changes.iter().any(is_pause) {
            let (paused, other) = (second.logged.node, first.logged.node);
            let text = format!("{paused} went on after a pause, and repeated {output} after {other} had taken over");
            return Some(Kind::PausedInstance.with_text(text));
        }
        // Each output needs an input of its own, or else it is the retry of a request.
        let input_of = |output: &Hop| {
            let mut own = self.trail.hops().filter(|hop| hop.logged.process == output.logged.process);
            own.rfind(|hop| hop.role() == Role::Input && hop.index < output.index)
        };
        let (earlier, again) = (input_of(first)?, input_of(second)?);
        let noun = if self.is_with_broker(again) { "message" } else { "request" };
        let text = format!("{service} got the {noun} a second time, and repeated {output}");
        // The remedy is in place if the input was finished in the transaction of its output.
        let ack = self.trail.cover(earlier, Role::Acknowledge).filter(|ack| ack.has_mode(Mode::InTransaction));
        let commit_of = |hop| self.trail.commit(hop).map(|commit| commit.index);
        let is_atomic = ack.is_some_and(|ack| commit_of(ack) == commit_of(first));
        (earlier.index != again.index && !is_atomic).then(|| Kind::RepeatedEffect.with_text(text))
    }
}
