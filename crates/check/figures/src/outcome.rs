//! Reads the counts of a run's `verdict.json`, and words the headline that the report and the app lead with.

use std::collections::BTreeMap;

use judge::Fate;
use plan::{System, Terms};
use serde::Deserialize;

use crate::journey::is_flow;
use crate::text::{counted, grouped};

/// The fates, other than loss, in which a reader has missed a record for good.
pub(crate) const MISSED: [Fate; 8] = [
    Fate::DeletedUnread,
    Fate::Skipped,
    Fate::SkippedAfterFailure,
    Fate::CommittedOnly,
    Fate::AckedOnly,
    Fate::Dropped,
    Fate::Rejected,
    Fate::GivenUp,
];

/// Whether only a program's records have this fate. Its processing is not visible.
pub fn is_fate_of_program(fate: Fate) -> bool {
    matches!(fate, Fate::Committed | Fate::Uncommitted | Fate::Acknowledged | Fate::Unchecked)
}

/// The counts and the verdict of a run. Fields that another version of `verdict.json` lacks get their defaults.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct Outcome {
    verdict: String,
    incomplete: bool,
    records: Records,
    violations: Vec<Violation>,
    fates: Vec<Fates>,
    groups: BTreeMap<String, Group>,
    flows: Vec<Flow>,
    checks: Option<Vec<Check>>,
    vacuous: Vec<String>,
}

#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
struct Check {
    kind: String,
    subject: String,
    result: String,
}

#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
struct Flow {
    flow: String,
    inputs: u64,
    lost: u64,
    duplicates: u64,
    without_output: u64,
}

#[derive(Clone, Copy, Default, Debug, Deserialize)]
#[serde(default)]
struct Records {
    acked: u64,
    failed: u64,
    unknown: u64,
    duplicated: u64,
    lost: u64,
    unreadable: u64,
    aborted: u64,
}

#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
struct Violation {
    oracle: String,
    expected: bool,
    summary: String,
    headline: Option<String>,
}

/// The fates of one topic's records for one reader.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
struct Fates {
    reader: String,
    fates: BTreeMap<Fate, u64>,
}

impl Fates {
    /// Whether the reader is a program, whose processing is not visible.
    fn is_of_program(&self) -> bool {
        self.fates.keys().any(|fate| is_fate_of_program(*fate))
    }
}

#[derive(Clone, Copy, Default, Debug, Deserialize)]
#[serde(default)]
struct Group {
    generations: u64,
    reprocessed: u64,
}

/// One count of records or messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Figure {
    /// The text that follows the count, such as `lost`.
    pub label: &'static str,
    /// `None` if the run cannot tell.
    pub count: Option<u64>,
}

impl Figure {
    /// The label of the acknowledged records that the brokers lost.
    pub const LOST: &str = "lost";
    /// The label of the inputs of flows that have no output.
    pub const WITHOUT_OUTPUT: &str = "without output";

    /// The count with thousands separators, or `unknown`.
    pub fn count_text(&self) -> String {
        self.count.map_or("unknown".to_owned(), grouped)
    }
}

impl Outcome {
    /// Whether the run reached its final checks. A failed setup or program ends it before them.
    fn has_counts(&self) -> bool {
        let has_ended_early = self.fates.is_empty() && self.violations.iter().all(|it| it.oracle == "program");
        self.verdict == "pass" || (self.verdict == "fail" && !has_ended_early)
    }

    /// Whether anything was lost or violated, expected or not, or the run did not pass.
    pub fn has_trouble(&self) -> bool {
        self.verdict != "pass" || self.records.lost > 0 || !self.violations.is_empty()
    }

    /// The figures, in the words of the terminal's verdict: `lost` and `processed again`, then any others above zero. A run with
    /// flows begins with their counts, and has only the other figures that are above zero.
    pub fn figures(&self) -> Vec<Figure> {
        if self.flows.is_empty() {
            return self.record_figures();
        }
        let sum = |count: fn(&Flow) -> u64| Some(self.flows.iter().map(count).fold(0, u64::saturating_add));
        let of_flows = [
            // Older versions have only `lost`.
            Figure { label: Figure::WITHOUT_OUTPUT, count: sum(|flow| flow.without_output.max(flow.lost)) },
            Figure { label: "repeated", count: sum(|flow| flow.duplicates) },
        ];
        of_flows.into_iter().chain(self.record_figures().into_iter().filter(|it| it.count > Some(0))).collect()
    }

    fn record_figures(&self) -> Vec<Figure> {
        let Records { failed, unknown, duplicated, lost, unreadable, aborted, .. } = self.records;
        let sum =
            |fate: Fate| self.fates.iter().filter_map(|row| row.fates.get(&fate)).fold(0, |a, b| b.saturating_add(a));
        let again = sum(Fate::ProcessedAgain);
        let is_processing_known = !self.fates.is_empty() && !self.fates.iter().any(Fates::is_of_program);
        let mut figures = vec![
            Figure { label: Figure::LOST, count: self.has_counts().then_some(lost) },
            Figure { label: Fate::ProcessedAgain.label(), count: (is_processing_known || again > 0).then_some(again) },
        ];
        let others = [("stored twice", duplicated), ("aborted", aborted), ("unreadable", unreadable)].into_iter();
        let others = others.chain(MISSED.map(|fate| (fate.label(), sum(fate))));
        let others = others.chain([("failed or unanswered", failed.saturating_add(unknown))]);
        let others = others.filter(|(_, count)| *count > 0 && self.has_counts());
        figures.extend(others.map(|(label, count)| Figure { label, count: Some(count) }));
        figures
    }

    /// The number of a group's generations that had members.
    pub fn generations(&self, group: &str) -> Option<u64> {
        self.groups.get(group).map(|it| it.generations)
    }

    /// The number of times that a group repeated work, also on a second copy of a record. `None` for a group of programs.
    pub fn done_twice(&self, group: &str) -> Option<u64> {
        let is_program = self.fates.iter().any(|row| row.reader == group && row.is_of_program());
        self.groups.get(group).filter(|_| !is_program).map(|it| it.reprocessed)
    }

    /// Lists [`Outcome::done_twice`] by group: `Work done twice: none by accounting, 4 by billing.` `None` if there was none.
    pub fn describe_done_twice(&self) -> Option<String> {
        let counts: Vec<(&String, u64)> =
            self.groups.keys().filter_map(|it| Some((it, self.done_twice(it)?))).collect();
        let part = |(group, count): &(&String, u64)| match count {
            0 => format!("none by {group}"),
            count => format!("{} by {group}", grouped(*count)),
        };
        let parts: Vec<String> = counts.iter().map(part).collect();
        counts.iter().any(|(_, count)| *count > 0).then(|| format!("Work done twice: {}.", parts.join(", ")))
    }

    /// The result of the flows as a sentence without its full stop. `None` if no flow had anything to compare.
    pub fn describe_flows(&self) -> Option<String> {
        let violations = self.violations.iter().filter(|it| is_flow(&it.oracle));
        if let Some(first) = violations.clone().min_by_key(|it| it.expected) {
            let result = ::outcome::headline_of(first.headline.as_deref(), &first.summary);
            let expected = if first.expected { ", as the scenario expects" } else { "" };
            let more = violations.count() as u64 - 1;
            let more = if more > 0 { format!(" (and {})", counted(more, "more violation")) } else { String::new() };
            return Some(format!("Flow {result}{expected}{more}"));
        }
        let inputs = counted(self.flows.iter().map(|flow| flow.inputs).fold(0, u64::saturating_add), "input");
        Some(match (self.unchecked_flow(), self.flows.as_slice()) {
            (Some(flow), _) => format!("Flow {flow} proved nothing"),
            (None, []) => return None,
            (None, [only]) => format!("Flow {} holds for {inputs}", only.flow),
            (None, all) => format!("All {} flows hold for {inputs}", all.len()),
        })
    }

    /// The first flow that proved nothing. The files of releases without a list of checks name it only in a sentence.
    fn unchecked_flow(&self) -> Option<&str> {
        match &self.checks {
            Some(checks) => {
                checks.iter().find(|it| it.kind == "flow" && it.result == "not-checked").map(|it| &*it.subject)
            }
            None => self.vacuous.iter().find_map(|entry| Some(entry.strip_prefix("flow ")?.split_once(": ")?.0)),
        }
    }

    /// For example `3 of 1,658 acknowledged records were lost`. `None` without a loss.
    pub fn describe_loss(&self, system: System) -> Option<String> {
        let all = counted(self.records.acked, Terms::of(system).acked_record);
        match self.records.lost {
            0 => None,
            1 => Some(format!("1 of {all} was lost")),
            lost => Some(format!("{} of {all} were lost", grouped(lost))),
        }
    }

    /// The result in one sentence: the flows, the loss, the other figures above zero, and a check that failed or was not made.
    pub fn headline(&self, system: System) -> String {
        let flows = self.describe_flows();
        if !self.has_counts() && flows.is_none() {
            return "The run ended before its final checks, so losses are unknown.".to_owned();
        }
        let lost = self.records.lost;
        let loss = match self.describe_loss(system) {
            Some(loss) => loss,
            None if flows.is_some() => String::new(),
            None => format!("No {} was lost", Terms::of(system).acked_record),
        };
        let is_loss = |it: &&Violation| it.oracle == "lost-write" && lost > 0;
        let violations = self.violations.iter().filter(|it| !is_flow(&it.oracle));
        let (losses, others): (Vec<&Violation>, Vec<&Violation>) = violations.partition(is_loss);
        let is_expected = !losses.is_empty() && losses.iter().all(|it| it.expected);
        let loss = if is_expected { format!("{loss}, as the scenario expects") } else { loss };
        let mut parts: Vec<String> = flows.into_iter().chain((!loss.is_empty()).then_some(loss)).collect();
        let figures = self.record_figures().into_iter().skip(1).filter(|it| it.count > Some(0));
        let figures: Vec<String> = figures.map(|it| format!("{} {}", it.count_text(), it.label)).collect();
        parts.extend((!figures.is_empty()).then(|| figures.join(", ")));
        // An expected loss implies the other expected violations that matter.
        match others.iter().min_by_key(|it| it.expected).filter(|it| !(it.expected && is_expected)) {
            Some(it) => parts.push(format!("the {}", describe_check(&it.oracle, it.expected))),
            None if self.verdict == "fail" && !self.incomplete && self.violations.iter().all(|it| it.expected) => {
                parts.push("the run failed an expectation".to_owned())
            }
            None => {}
        }
        parts.extend(self.incomplete.then(|| "the run is incomplete, because a check was not made".to_owned()));
        parts.join("; ") + "."
    }
}

/// Describes a violation without an article: `check aborted-read failed as expected`.
pub fn describe_check(oracle: &str, is_expected: bool) -> String {
    format!("check {oracle} failed{}", if is_expected { " as expected" } else { "" })
}
