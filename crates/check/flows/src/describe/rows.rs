//! Builds the rows of one message: its origin, its steps, the faults and the output of programs between them, and its end.

use std::ops::{Range, RangeInclusive};

use sorted::Set;
use steps::Role;
use steps::labels::Mode;
use trace::{JourneyMessage, JourneyRow, JourneyRowKind as Kind, Name, StopReason};

use super::phrases::removal_reason;
use crate::cause::{FollowedInput, shorten};
use crate::evidence::{AFTERMATH, Evidence, Hop};
use crate::fate::Anomaly;
use crate::history::{Call, CallAttempt, Change, Line};
use crate::ids::has_word;
use crate::item::{Item, Location, Progress, Stamp};
use crate::matching::Comparison;

/// The participant that stands for all brokers.
const BROKER: &str = "broker";
/// The number of rows that are kept at each end of a long journey.
const ROWS_AT_EACH_END: usize = 24;
/// The number of a message's lines of output that name its id, and the number of other ones.
const MAX_LINES: usize = 4;
/// The number of lines between a message's steps that are examined.
const MAX_EXAMINED_LINES: usize = 200;

pub fn of_failure(
    run: &Evidence<'_>,
    comparison: &Comparison<'_>,
    message: &FollowedInput<'_>,
    anomaly: Anomaly,
    proof: &[Stamp],
) -> JourneyMessage {
    let mut rows = Rows::of(run, comparison, message);
    let noun = output_noun(run);
    if let Some((first, last)) = rows.span() {
        let proven = proof.iter().filter(|stamp| **stamp < run.verify).map(|stamp| stamp.at).max().unwrap_or(0);
        rows.add_faults(first..=proven.max(if anomaly.is_surplus() { last } else { last + AFTERMATH }));
    }
    let result = match anomaly {
        Anomaly::Duplicate => format!("{noun} {} times", message.group.outputs.len()),
        Anomaly::Unexpected => format!("{noun} without an input"),
        Anomaly::Reordered => format!("{noun} out of order"),
        Anomaly::Unfinished | Anomaly::Stuck | Anomaly::Waiting => format!("no {noun} yet"),
        Anomaly::Wrong => format!("{noun} with a wrong value"),
        _ => format!("no {noun}"),
    };
    let end = rows.rows.iter().map(|(_, row)| Stamp { event: row.event, at: row.at }).fold(run.verify, Stamp::max);
    rows.add(end, usize::MAX, Kind::Violation, ("", ""), &format!("{result} at the end of the run"));
    rows.finish(result)
}

pub fn of_success(run: &Evidence<'_>, comparison: &Comparison<'_>, message: &FollowedInput<'_>) -> JourneyMessage {
    let mut rows = Rows::of(run, comparison, message);
    if let Some((first, last)) = rows.span() {
        rows.add_faults(first..=last);
    }
    rows.finish(format!("has its {}", output_noun(run)))
}

struct Rows<'a> {
    run: &'a Evidence<'a>,
    message: &'a FollowedInput<'a>,
    /// Each row with its position among those of its event. A step follows the event that it names.
    rows: Vec<(usize, JourneyRow)>,
}

impl<'a> Rows<'a> {
    fn of(run: &'a Evidence<'a>, comparison: &Comparison<'_>, message: &'a FollowedInput<'a>) -> Rows<'a> {
        let mut rows = Rows { run, message, rows: Vec::new() };
        // The line that has a fact stands for it.
        for hop in message.trail.hops().filter(|hop| hop.role() != Role::Fact) {
            rows.add_step(hop);
        }
        rows.add_calls();
        rows.add_lines(comparison);
        if !message.group.inputs.is_empty() {
            rows.add_item(message.item, Kind::Note, "input");
            rows.add_progress();
        }
        let is_own = |output: &&&Item| {
            message.is_unique
                || output.location.is_row()
                || (message.item.stored.at..message.until).contains(&output.stored.at)
        };
        for output in message.group.outputs.iter().filter(is_own) {
            rows.add_item(output, Kind::Output, "output");
        }
        rows
    }

    fn add(&mut self, stamp: Stamp, position: usize, kind: Kind, (from, to): (&str, &str), text: &str) {
        let row = JourneyRow {
            at: stamp.at,
            event: stamp.event,
            kind,
            from: from.into(),
            to: to.into(),
            text: shorten(text),
        };
        self.rows.push((position, row));
    }

    fn note(&mut self, stamp: Stamp, kind: Kind, participant: &str, text: &str) {
        self.add(stamp, 0, kind, (participant, ""), text);
    }

    fn participant(&self, node: Name) -> &'static str {
        if self.run.brokers.contains(&node) { BROKER } else { node.as_str() }
    }

    /// The times of the first row, and of the last one before the final read.
    fn span(&self) -> Option<(u64, u64)> {
        let times = self.rows.iter().map(|(_, row)| row.at).filter(|at| *at < self.run.verify.at);
        times.clone().min().zip(times.max())
    }

    fn add_step(&mut self, hop: &Hop<'_>) {
        let is_unanswered = hop.is_request() && self.message.trail.is_unanswered(hop);
        let kind = match hop.role() {
            Role::Error | Role::Reject => Kind::Error,
            Role::Response => Kind::Response,
            _ if is_unanswered => Kind::Error,
            _ => Kind::Request,
        };
        let remarks = self.remarks(hop, is_unanswered).join(", ");
        let text = if remarks.is_empty() { hop.name().to_string() } else { format!("{} ({remarks})", hop.name()) };
        let node = hop.logged.node.as_str();
        let peer = hop.peer().map_or("", |peer| self.participant(peer));
        let ends = if hop.logged.is_received { (peer, node) } else { (node, peer) };
        self.add(hop.logged.into(), hop.index + 1, kind, ends, &text);
    }

    fn remarks<'h>(&self, hop: &Hop<'h>, is_unanswered: bool) -> Vec<&'h str> {
        let mut remarks = Vec::new();
        if !hop.logged.step.detail.is_empty() {
            remarks.push(hop.logged.step.detail.as_str());
        }
        let is_with_one_of_several_brokers = self.run.brokers.len() > 1 && self.run.is_with_broker(hop);
        if is_with_one_of_several_brokers && !hop.role().is_response() {
            remarks.extend(hop.peer().map(|broker| broker.as_str()));
        }
        if hop.is_of_relay {
            remarks.push("presumably for this row");
        }
        if hop.is_inferred {
            remarks.push("without the id");
        }
        if is_unanswered {
            remarks.push("no response");
        }
        remarks
    }

    /// Adds the parts of the callers' requests that no step shows.
    fn add_calls(&mut self) {
        let Rows { run, message, .. } = *self;
        if !message.is_unique {
            return;
        }
        let has_id = |call: &&Call| call.fact.as_ref().is_some_and(|(_, id)| run.id(message.id).is_in(id));
        for call in run.calls.iter().filter(has_id) {
            for attempt in &call.attempts {
                self.add_attempt(call, attempt);
            }
        }
    }

    fn add_attempt(&mut self, call: &Call, attempt: &CallAttempt) {
        let trail = &self.message.trail;
        let during = attempt.sent.at..=attempt.end.map_or(u64::MAX, |(end, ..)| end.at);
        let steps = || trail.hops().filter(|hop| hop.peer() == Some(call.caller) && during.contains(&hop.logged.at));
        let shows_request = steps().any(|hop| hop.logged.is_received);
        let shows_response = steps().any(|hop| !hop.logged.is_received);
        let caller = call.caller.as_str();
        if !shows_request {
            self.note(attempt.sent, Kind::Note, caller, &format!("sends {} {}", attempt.method, call.url));
        }
        match attempt.end {
            Some((end, 0, error)) => self.note(end, Kind::Error, caller, &format!("no response: {error}")),
            Some((end, status, _)) if !shows_response => {
                self.note(end, Kind::Note, caller, &format!("gets status {status}"))
            }
            _ => {}
        }
    }

    /// Adds the lines that name the id, and those between the steps of their program that name no other.
    fn add_lines(&mut self, comparison: &Comparison<'_>) {
        let Rows { run, message, .. } = *self;
        let times = self.times_of_lines();
        let lines = || run.activity.lines.iter().filter(|line| !run.servers.contains(&line.node));
        let named =
            lines().filter(|line| times.contains(&line.stamp.at) && run.id(message.id).is_in(line.text.as_bytes()));
        let has_no_id = |line: &&Line| !comparison.groups.keys().any(|id| has_word(line.text.as_bytes(), id));
        let others = lines().filter(|line| is_between_steps(line, message)).take(MAX_EXAMINED_LINES).filter(has_no_id);
        for line in named.take(MAX_LINES).chain(others.take(MAX_LINES)) {
            self.note(line.stamp, Kind::Printed, line.node.as_str(), &line.text);
        }
    }

    /// The times at which a line with the id is about the message, in nanoseconds.
    fn times_of_lines(&self) -> Range<u64> {
        let message = self.message;
        let is_number = self.run.id(message.id).is_number();
        let may_be_earlier = message.is_unique && (!is_number || message.item.location.is_row());
        let start = if may_be_earlier { 0 } else { message.item.stored.at };
        // A number in a line long after the message's steps is another one.
        let end = match message.trail.hops().next_back() {
            Some(last_step) if is_number => last_step.logged.at + AFTERMATH,
            _ => message.until,
        };
        start..end
    }

    fn add_item(&mut self, item: &Item, kind: Kind, noun: &str) {
        let (participant, text) = match item.location {
            Location::Record(partition, offset) => (BROKER, format!("{noun} in {partition} at offset {offset}")),
            Location::Message(queue) => (BROKER, format!("{noun} in {queue}")),
            Location::Fact(node) => (node.as_str(), format!("{noun} reported")),
            Location::Request(_) => return,
            Location::Row { server, .. } => {
                let stamp = item.stored.max(self.run.verify);
                return self.note(stamp, kind, server.as_str(), &format!("{noun} found by the final query"));
            }
        };
        self.note(item.stored, kind, participant, &text);
    }

    /// Adds the broker's view of the input, unless a step shows it.
    fn add_progress(&mut self) {
        let is_shown = self
            .message
            .trail
            .hops()
            .any(|hop| hop.role() == Role::Acknowledge || hop.has_mode(Mode::AutomaticallyAcknowledged));
        let (stamp, kind, text) = match self.message.item.progress {
            Progress::Done(stamp) if !is_shown => (stamp, Kind::Note, "input committed or acknowledged".to_owned()),
            Progress::Skipped(stamp) => (stamp, Kind::Error, "a later offset is committed".to_owned()),
            Progress::Unsubscribed(why, stamp) => (stamp, Kind::Error, format!("the last subscription ends ({why})")),
            Progress::Removed(why, _, stamp) => (stamp, Kind::Error, format!("input removed: {}", removal_reason(why))),
            Progress::DeadLettered(to, stamp) => (stamp, Kind::Error, format!("input dead-lettered to {to}")),
            _ => return,
        };
        self.note(stamp, kind, BROKER, &text);
    }

    /// Adds the faults that are active within these times, and the changes of the participants' processes.
    fn add_faults(&mut self, times: RangeInclusive<u64>) {
        let run = self.run;
        let ends = self.rows.iter().flat_map(|(_, row)| [row.from.clone(), row.to.clone()]);
        let participants: Set<String> = ends.collect();
        for fault in run.faults.iter().filter(|fault| fault.overlaps(&times)) {
            let duration = fault.ended.map(|ended| ended - fault.began.at).filter(|ns| *ns > 0);
            let duration = duration.map(|ns| format!(", for {:.1} s", ns as f64 / 1e9)).unwrap_or_default();
            self.note(fault.began, Kind::Fault, "", &format!("fault: {} {}{duration}", fault.kind, fault.target));
        }
        for change in run.activity.changes.iter().filter(|change| participants.contains(change.node.as_str())) {
            if !times.contains(&change.stamp.at) || change.stamp >= run.verify {
                continue;
            }
            let kind =
                if matches!(change.change, Change::Resumed | Change::Restarted) { Kind::Note } else { Kind::Fault };
            let node = change.node.as_str();
            self.note(change.stamp, kind, node, &format!("{node} {}", describe_change(change.change)));
        }
    }

    fn finish(mut self, result: String) -> JourneyMessage {
        sorted::sort_by_key(&mut self.rows, |(position, row)| (row.at, row.event, *position));
        let mut message = JourneyMessage::default();
        message.id = self.message.label();
        message.result = result;
        message.rows = self.rows.into_iter().map(|(_, row)| row).collect();
        let omitted = ROWS_AT_EACH_END..message.rows.len().saturating_sub(ROWS_AT_EACH_END);
        if omitted.len() > 1 {
            let first = &message.rows[omitted.start];
            let gap = JourneyRow {
                at: first.at,
                event: first.event,
                text: format!("... {} more rows", omitted.len()),
                ..JourneyRow::default()
            };
            message.rows.splice(omitted, [gap]);
        }
        message
    }
}

/// Whether the line's program has a step of the message before the line, and another after it.
fn is_between_steps(line: &Line, message: &FollowedInput<'_>) -> bool {
    let steps = || message.trail.hops().filter(|hop| hop.logged.node == line.node);
    steps().any(|hop| hop.logged.event < line.stamp.event) && steps().any(|hop| hop.logged.at >= line.stamp.at)
}

fn describe_change(change: Change) -> String {
    match change {
        Change::Stopped(StopReason::PowerLoss) => "loses power".to_owned(),
        Change::Stopped(_) => "is killed".to_owned(),
        Change::Exited { status, was_requested: true } => format!("ends with {status} after SIGTERM"),
        Change::Exited { status, .. } => format!("ends with {status}"),
        Change::Paused => "is paused".to_owned(),
        Change::Resumed => "resumes".to_owned(),
        Change::Restarted => "starts again".to_owned(),
    }
}

/// The noun for one output of the flow.
fn output_noun(run: &Evidence<'_>) -> String {
    match run.targets.as_slice() {
        [only] => only.noun(),
        _ => "output".to_owned(),
    }
}
