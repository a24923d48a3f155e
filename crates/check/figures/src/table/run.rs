//! Takes the figures from one run. A figure that the run cannot tell is absent, and never zero.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ::outcome::{Conclusion, Measures, RunRecord, Verdict};
use judge::Fate;

use super::{Figure, Measure, Metric};
use crate::outcome::{MISSED, is_fate_of_program};

/// The numbers of groups with which each gets a figure of its own.
const FEW_GROUPS: std::ops::RangeInclusive<usize> = 2..=3;

/// The figures of one run, or of one table of crash points.
#[derive(Clone, Debug, Default)]
pub struct Figures {
    pub(crate) seed: u64,
    pub(crate) values: BTreeMap<Figure, f64>,
    /// The waits of each topic or queue. `values` has the longest.
    pub(crate) by_topic: BTreeMap<Metric, BTreeMap<String, f64>>,
}

impl Figures {
    /// The figures of a run.
    pub fn of(record: &RunRecord) -> Figures {
        let mut figures = Figures::of_verdict(record);
        if has_counts(record) {
            figures.add_records(record);
            figures.add_readers(record);
            figures.add_groups(record);
        }
        for flow in &record.flows {
            let without_output = flow.without_output.max(flow.lost).saturating_sub(flow.ended_otherwise);
            figures.set_of(&flow.flow, Metric::WithoutOutput, without_output as f64);
            figures.set_of(&flow.flow, Metric::Repeated, flow.duplicates as f64);
            if let Some(ms) = flow.longest_delay_ms {
                figures.set_of(&flow.flow, Metric::FlowDelay, ms as f64 / 1e3);
            }
        }
        for (name, caller) in &record.callers {
            let failed = caller.refused.values().fold(caller.unanswered, |sum, count| sum.saturating_add(*count));
            figures.set_of(name, Metric::FailedRequests, failed as f64);
            figures.set_of(name, Metric::CallerWait, caller.longest_wait_seconds);
        }
        figures
    }

    /// The figures of a variant's run. It has `measures` if it is compared with runs on other kinds of broker, and those replace its counts.
    pub fn of_variant(record: &RunRecord, measures: Option<&Measures>) -> Figures {
        let Some(measures) = measures else { return Figures::of(record) };
        let mut figures = Figures::of_verdict(record);
        figures.set(Metric::NeverProcessed, measures.lost as f64);
        figures.set(Metric::NotAccepted, measures.not_accepted as f64);
        figures.set(Metric::Waiting, measures.waiting as f64);
        figures.set(Metric::SentTwice, measures.sent_twice as f64);
        figures.set(Metric::OutOfOrder, measures.out_of_order as f64);
        figures.set(Metric::SenderWait, measures.longest_sender_wait_ms as f64 / 1e3);
        figures.set(Metric::WithoutMail, measures.longest_without_mail_ms as f64 / 1e3);
        figures.set(Metric::SlowestMail, measures.slowest_mail_ms as f64 / 1e3);
        figures.set(Metric::Accepted, measures.accepted as f64);
        figures.set(Metric::ReadableAgain, measures.readable_again as f64);
        figures
    }

    /// The figures of a table of crash points.
    pub fn of_table(has_failed: bool, failed_cells: usize, cells_with_repeats: usize) -> Figures {
        let mut figures = Figures::default();
        figures.set(Metric::FailedRuns, f64::from(has_failed));
        figures.set(Metric::FailedCrashPoints, failed_cells as f64);
        figures.set(Metric::RepeatingCrashPoints, cells_with_repeats as f64);
        figures
    }

    /// Orders runs by their most harmful figure, then by the next.
    pub(super) fn severity(&self) -> Severity {
        let harms = self.values.iter().filter(|(it, value)| it.metric.measure() != Measure::Context && **value > 0.0);
        harms.map(|(figure, value)| (Reverse(figure.metric), value.to_bits())).collect()
    }

    fn of_verdict(record: &RunRecord) -> Figures {
        let conclusion = record.conclusion();
        let mut figures = Figures { seed: record.seed, ..Figures::default() };
        figures.set(Metric::FailedRuns, f64::from(conclusion >= Conclusion::Fail));
        figures.set(Metric::IncompleteRuns, f64::from(conclusion == Conclusion::Incomplete));
        figures
    }

    fn add_records(&mut self, record: &RunRecord) {
        let records = record.records;
        self.set(Metric::Lost, records.lost as f64);
        self.set(Metric::FailedWrites, records.failed as f64 + records.unknown as f64);
        self.set(Metric::StoredTwice, records.duplicated as f64);
        self.set(Metric::StoredOutOfOrder, records.out_of_order as f64);
        self.set(Metric::Acknowledged, records.acked as f64);
        self.set_waits(Metric::WriteWait, &record.blocked_seconds);
        // Hops are counted only from a `[[producer]]`.
        if record.hops > 0 {
            self.set(Metric::Hops, f64::from(record.hops));
        }
    }

    fn add_readers(&mut self, record: &RunRecord) {
        let latency = record.send_to_poll_ms;
        if latency.max > 0.0 {
            self.set(Metric::MedianLag, latency.p50 / 1e3);
            // Releases up to 0.5.0 recorded no `read_wait_seconds`.
            self.set(Metric::ReadWait, latency.max / 1e3);
        }
        self.set_waits(Metric::ReadWait, &record.read_wait_seconds);
        if record.fates.is_empty() {
            return;
        }
        let counts = || record.fates.iter().flat_map(|row| &row.fates);
        let is_read_by_program = counts().any(|(fate, _)| is_fate_of_program(*fate));
        let metrics: [(Metric, &[Fate]); 5] = [
            (Metric::Missed, &MISSED),
            (Metric::Unread, &[Fate::Unread]),
            (Metric::ProcessedAgain, &[Fate::ProcessedAgain]),
            (Metric::DeadLettered, &[Fate::DeadLettered]),
            (Metric::NeverRead, &[Fate::SentBeforeStart]),
        ];
        for (metric, fates) in metrics {
            let count: f64 = counts().filter(|(fate, _)| fates.contains(fate)).map(|(_, count)| *count as f64).sum();
            let is_unknown = metric == Metric::ProcessedAgain && is_read_by_program && count == 0.0;
            if !is_unknown {
                self.set(metric, count);
            }
        }
    }

    fn add_groups(&mut self, record: &RunRecord) {
        if record.groups.is_empty() {
            return;
        }
        let groups = || record.groups.values();
        self.set(Metric::WithoutOwner, groups().map(|group| group.unowned_seconds).fold(0.0, f64::max));
        self.set(Metric::WithoutOwnerInAll, groups().map(|group| group.unowned_seconds_total).sum());
        self.set(Metric::Generations, groups().map(|group| group.generations as f64).sum());
        if !FEW_GROUPS.contains(&record.groups.len()) {
            return;
        }
        for (name, group) in &record.groups {
            let mut fates = record.fates.iter().filter(|row| row.reader == *name).flat_map(|row| row.fates.keys());
            if !fates.any(|fate| is_fate_of_program(*fate)) {
                self.set_of(name, Metric::DoneTwice, group.reprocessed as f64);
            }
        }
    }

    fn set_waits(&mut self, metric: Metric, by_topic: &BTreeMap<String, f64>) {
        if let Some(longest) = by_topic.values().copied().reduce(f64::max) {
            self.set(metric, longest);
            self.by_topic.insert(metric, by_topic.clone());
        }
    }

    pub(crate) fn set(&mut self, metric: Metric, value: f64) {
        self.values.insert(metric.into(), non_negative(value));
    }

    fn set_of(&mut self, subject: &str, metric: Metric, value: f64) {
        self.values.insert(Figure { metric, subject: Some(subject.to_owned()) }, non_negative(value));
    }
}

/// The figures above zero, the most harmful first, each with the bits of its value.
pub(super) type Severity = Vec<(Reverse<Metric>, u64)>;

/// The bits of such values have the order of the values.
pub(super) fn non_negative(value: f64) -> f64 {
    if value > 0.0 { value } else { 0.0 }
}

/// Whether the run had records, and reached the final read. A run that broke or that a program ended has only zeros.
fn has_counts(record: &RunRecord) -> bool {
    let has_records = record.records.sent > 0 || !record.blocked_seconds.is_empty() || !record.fates.is_empty();
    let is_aborted = record.fates.is_empty() && record.violations.iter().any(|it| it.oracle == "program");
    has_records && record.verdict != Verdict::Error && !is_aborted
}
