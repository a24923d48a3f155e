//! Builds the rows of one message: its origin, its steps, the faults and the output of programs between them, and its end.

use std::ops::RangeInclusive;

use sorted::Set;
use steps::Role;
use steps::labels::Mode;
use trace::{JourneyMessage, JourneyRow, JourneyRowKind as Kind, Name, StopReason};

use super::activity::{Change, Line};
use super::trail::Hop;
use super::words::has_word;
use super::{AFTERMATH, Evidence, Message};
use crate::anomaly::Anomaly;
use crate::compare::Comparison;
use crate::describe::removal_reason;
use crate::item::{Item, Location, Progress, Stamp};

/// The participant that stands for all brokers.
const BROKER: &str = "broker";
/// The number of rows that are kept at each end of a long journey.
const ROWS_AT_EACH_END: usize = 24;
/// The number of a message's lines of output that name its id, and the number of other ones.
const MAX_LINES: usize = 4;
/// The number of lines between a message's steps that are examined.
const MAX_EXAMINED_LINES: usize = 200;
/// The number of characters at which a text is cut.
const MAX_TEXT_CHARS: usize = 200;

pub fn of_failure(
    run: &Evidence<'_>,
    comparison: &Comparison<'_>,
    message: &Message<'_>,
    anomaly: Anomaly,
    proof: &[Stamp],
) -> JourneyMessage {
    let (mut rows, noun) = (Rows::of(run, comparison, message), run.noun());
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

pub fn of_success(run: &Evidence<'_>, comparison: &Comparison<'_>, message: &Message<'_>) -> JourneyMessage {
    let mut rows = Rows::of(run, comparison, message);
    if let Some((first, last)) = rows.span() {
        rows.add_faults(first..=last);
    }
    rows.finish(format!("has its {}", run.noun()))
}

struct Rows<'a> {
    run: &'a Evidence<'a>,
    message: &'a Message<'a>,
    /// Each row with its position among those of its event. A step follows the event that it names.
    rows: Vec<(usize, JourneyRow)>,
}

impl<'a> Rows<'a> {
    fn of(run: &'a Evidence<'a>, comparison: &Comparison<'_>, message: &'a Message<'a>) -> Rows<'a> {
        let mut rows = Rows { run, message, rows: Vec::new() };
        // The line that has a fact stands for it.
        message.trail.hops().filter(|hop| hop.role() != Role::Fact).for_each(|hop| rows.add_step(hop));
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
        message.group.outputs.iter().filter(is_own).for_each(|output| rows.add_item(output, Kind::Output, "output"));
        rows
    }

    fn add(&mut self, stamp: Stamp, position: usize, kind: Kind, (from, to): (&str, &str), text: &str) {
        let mut row = JourneyRow::default();
        (row.at, row.event, row.kind, row.from, row.to) = (stamp.at, stamp.event, kind, from.into(), to.into());
        row.text = shorten(text);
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
        let (logged, trail) = (hop.logged, &self.message.trail);
        let is_request = matches!(hop.role(), Role::Read | Role::Write | Role::Commit);
        let is_unanswered = is_request && trail.is_unanswered(hop);
        let kind = match hop.role() {
            Role::Error | Role::Reject => Kind::Error,
            _ if is_unanswered => Kind::Error,
            Role::Response => Kind::Response,
            _ => Kind::Request,
        };
        let broker = hop.peer().filter(|peer| self.run.brokers.len() > 1 && self.run.brokers.contains(peer));
        let remarks = [
            logged.step.detail.as_str(),
            broker.filter(|_| !hop.role().is_response()).map_or("", |broker| broker.as_str()),
            if hop.is_of_relay { "presumably for this row" } else { "" },
            if hop.is_inferred { "without the id" } else { "" },
            if is_unanswered { "no response" } else { "" },
        ];
        let remarks = remarks.into_iter().filter(|it| !it.is_empty()).collect::<Vec<_>>().join(", ");
        let text = if remarks.is_empty() { hop.name().to_owned() } else { format!("{} ({remarks})", hop.name()) };
        let (node, peer) = (logged.node.as_str(), hop.peer().map_or("", |peer| self.participant(peer)));
        let ends = if logged.is_received { (peer, node) } else { (node, peer) };
        self.add(Stamp { event: logged.event, at: logged.at }, hop.index + 1, kind, ends, &text);
    }

    /// Adds the parts of the callers' requests that no step shows.
    fn add_calls(&mut self) {
        let Rows { run, message, .. } = *self;
        for (caller, url, attempt) in
            run.calls.attempts(|fact| run.id(message.id).is_in(fact)).filter(|_| message.is_unique)
        {
            let during = attempt.sent.at..=attempt.end.map_or(u64::MAX, |(end, ..)| end.at);
            let has_step = |is_received: bool| {
                let mut own = message.trail.hops().filter(|hop| hop.peer() == Some(caller));
                own.any(|hop| hop.logged.is_received == is_received && during.contains(&hop.logged.at))
            };
            if !has_step(true) {
                self.note(attempt.sent, Kind::Note, caller.as_str(), &format!("sends {} {url}", attempt.method));
            }
            match attempt.end {
                Some((end, 0, error)) => self.note(end, Kind::Error, caller.as_str(), &format!("no response: {error}")),
                Some((end, status, _)) if !has_step(false) => {
                    self.note(end, Kind::Note, caller.as_str(), &format!("gets status {status}"));
                }
                _ => {}
            }
        }
    }

    /// Adds the lines that name the id, and those between the steps of their program that name no other.
    fn add_lines(&mut self, comparison: &Comparison<'_>) {
        let Rows { run, message, .. } = *self;
        let start = if message.is_unique && (!run.id(message.id).is_number() || message.item.location.is_row()) {
            0
        } else {
            message.item.stored.at
        };
        let lines = run.activity.lines.iter().filter(|line| !run.servers.contains(&line.node));
        let has_id = |line: &&Line| run.id(message.id).is_in(line.text.as_bytes());
        // A number in a line long after the message's steps is another one.
        let last_step = message.trail.hops().next_back().filter(|_| run.id(message.id).is_number());
        let end = last_step.map_or(message.until, |hop| hop.logged.at + AFTERMATH);
        let named = lines.clone().filter(|line| (start..end).contains(&line.stamp.at)).filter(has_id);
        let is_between = |line: &&Line| {
            let mut own = message.trail.hops().filter(|hop| hop.logged.node == line.node);
            own.clone().any(|hop| hop.logged.event < line.stamp.event) && own.any(|hop| hop.logged.at >= line.stamp.at)
        };
        let has_no_id = |line: &&Line| !comparison.groups.keys().any(|id| has_word(line.text.as_bytes(), id));
        let others = lines.filter(is_between).take(MAX_EXAMINED_LINES).filter(has_no_id);
        for line in named.take(MAX_LINES).chain(others.take(MAX_LINES)) {
            self.note(line.stamp, Kind::Printed, line.node.as_str(), &line.text);
        }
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
        for it in run.activity.changes.iter().filter(|it| times.contains(&it.stamp.at) && it.stamp < run.verify) {
            let text = match it.change {
                Change::Stopped(StopReason::PowerLoss) => "loses power".to_owned(),
                Change::Stopped(_) => "is killed".to_owned(),
                Change::Exited { status, was_requested: true } => format!("ends with {status} after SIGTERM"),
                Change::Exited { status, .. } => format!("ends with {status}"),
                Change::Paused => "is paused".to_owned(),
                Change::Resumed => "resumes".to_owned(),
                Change::Restarted => "starts again".to_owned(),
            };
            if participants.contains(it.node.as_str()) {
                let kind =
                    if matches!(it.change, Change::Resumed | Change::Restarted) { Kind::Note } else { Kind::Fault };
                self.note(it.stamp, kind, it.node.as_str(), &format!("{} {text}", it.node));
            }
        }
    }

    fn finish(mut self, result: String) -> JourneyMessage {
        sorted::sort_by_key(&mut self.rows, |(position, row)| (row.at, row.event, *position));
        let mut message = JourneyMessage::default();
        (message.id, message.result) = (id_of(self.message), result);
        message.rows = self.rows.into_iter().map(|(_, row)| row).collect();
        let omitted = ROWS_AT_EACH_END..message.rows.len().saturating_sub(ROWS_AT_EACH_END);
        if omitted.len() > 1 {
            let (first, mut gap) = (&message.rows[omitted.start], JourneyRow::default());
            (gap.at, gap.event, gap.text) = (first.at, first.event, format!("... {} more rows", omitted.len()));
            message.rows.splice(omitted, [gap]);
        }
        message
    }
}

pub fn id_of(message: &Message<'_>) -> String {
    shorten(&String::from_utf8_lossy(message.id))
}

fn shorten(text: &str) -> String {
    let ellipsis = if text.chars().count() > MAX_TEXT_CHARS { "..." } else { "" };
    text.chars().take(MAX_TEXT_CHARS).chain(ellipsis.chars()).collect()
}
