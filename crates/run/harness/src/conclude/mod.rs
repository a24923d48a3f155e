//! Concludes a run from its plan and its [`Recording`]: the checks, the verdict, the warnings and the tables.
//!
//! All functions here are pure. `final_checks` makes the checks that need the whole run, and [`conclude`] builds the results.

mod checks;
mod differences;
mod exemptions;
mod extension;
pub(crate) mod final_checks;
mod program_usage;
mod queries;
mod record_fates;
mod recording;
pub(crate) mod recovery;
mod reporter;
mod service_rows;
pub mod tables;
#[cfg(test)]
mod tests;
mod title;
mod unacknowledged;
mod unmade;
mod vacuous_checks;
pub mod verdict;
pub mod warnings;

use std::borrow::Borrow;
use std::collections::BTreeMap;

use judge::{Finding, GroupRow, OracleReport, RecordCounts, Summary, TopicRow};
use outcome::{
    CheckKind, CheckRecord, Conclusion, ErrorRecord, GroupRecord, OracleRecord, Percentiles, Records, RunRecord,
    ServiceRow, Verdict, ViolationRecord,
};
use plan::Plan;
use serde::{Deserialize, Serialize};
use sorted::Map;
use state::story::{ClosingLine, Story};

pub use self::differences::KnownDifference;
pub use self::exemptions::is_excused;
pub use self::extension::Extension;
pub(crate) use self::extension::SettleRecord;
pub use self::recording::{Abort, ComponentRecords, Recording};
pub(crate) use self::recording::{Effect, ServiceRecords, is_drawn};
pub use self::recovery::{CallerHistory, is_allowed};
pub use self::reporter::{Reporter, WithoutCluster};
pub use self::title::{abbreviate, new_digest, title};
use crate::judge::JudgeResults;
use crate::topology::Topology;

/// The kind of broker of a run, as far as its conclusion depends on it.
#[derive(Clone, Copy)]
pub struct Subject<'a> {
    /// `None` without a cluster.
    pub cluster: Option<&'a dyn Topology>,
    /// The source of the sentences and tables about the run as a whole.
    pub reporter: &'a dyn Reporter,
}

/// The results that follow from a [`Recording`].
pub struct Concluded {
    /// The verdict and the counts.
    pub record: RunRecord,
    /// The run's notable events.
    pub story: Story,
    /// `None` if the run ended before its final read.
    pub counts: Option<Counts>,
    /// The record counts of each service and topic.
    pub services: Vec<ServiceRow>,
}

/// The data of the detailed tables, besides the run's record.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Counts {
    /// The rows of topics, clients, groups and queues.
    pub summary: Summary,
    /// The oracles that do not apply to the run's programs.
    pub not_applicable: Vec<String>,
}

/// The value of [`RunRecord::schema`].
const RECORD_SCHEMA: u32 = 1;

/// Decides the verdict and assembles the record and the story.
pub fn conclude(plan: &Plan, subject: Subject<'_>, variant: Option<&str>, recording: Recording) -> Concluded {
    let Subject { cluster, reporter } = subject;
    let mut summary = recording.results.tally.summary();
    let violations = violations(plan, &recording);
    // A run that a program ended early has had no final read, without which each record would count as lost.
    let is_aborted = recording.abort.is_some();
    if is_aborted {
        (summary.total.lost, summary.total.unreadable) = (0, 0);
    }
    let vacuities = if is_aborted { Vec::new() } else { vacuous_checks::find(plan, cluster, &recording, &summary) };
    let checks = checks::list(plan, subject, &recording, &summary, &violations, &vacuities);
    let reason = verdict::describe(plan, subject, &recording, &checks, &violations, &vacuities, &summary);
    let idle_oracles =
        recording.results.reports.iter().filter(|report| report.vacuous).map(|report| report.slug.to_owned());
    let vacuous = vacuities.iter().filter_map(vacuous_checks::Vacuity::entry).chain(idle_oracles).collect();
    let mut record = RunRecord {
        kind: "run".into(),
        schema: RECORD_SCHEMA,
        scenario: plan.name.clone(),
        variant: variant.map(str::to_owned),
        seed: plan.seed,
        schedule_seed: plan.schedule_seed,
        verdict: checks.conclusion().verdict(),
        reason,
        incomplete: checks.conclusion() == Conclusion::Incomplete,
        checks,
        fingerprint: recording.fingerprint.map_or_else(String::new, |fingerprint| format!("{fingerprint:016x}")),
        records: records(&summary.total),
        violations,
        vacuous,
        excused: recording.results.exemptions.iter().map(|exemption| exemption.proof.clone()).collect(),
        original: recording.original.clone(),
        oracles: recording.results.reports.iter().map(oracle_record).collect(),
        unavailable_seconds: by_topic(&summary, |row| row.unavailable_ns),
        blocked_seconds: by_topic(&summary, |row| row.longest_ns),
        read_blocked_seconds: recording.results.folds.read_blocked_seconds.clone(),
        read_wait_seconds: BTreeMap::new(),
        fates: record_fates::records(&recording.results.fates),
        errors: errors(&summary),
        groups: summary.groups.iter().map(group_record).collect(),
        callers: recording.components.callers.iter().map(|it| (it.name.clone(), it.calls.result().record)).collect(),
        flows: recording.results.flows.iter().filter_map(|flow| flow.record.clone()).collect(),
        causes: recording
            .components
            .violations
            .iter()
            .map(|(it, cause)| (it.signature.clone(), cause.clone()))
            .collect(),
        odd_inputs: None,
        send_to_poll_ms: percentiles(&summary),
        hops: plan.producers.iter().filter_map(|producer| Some(cluster?.hops(plan, producer))).max().unwrap_or(0),
        marks: recording.results.marks.iter().map(|(mark, count)| ((*mark).to_owned(), *count)).collect(),
        faults: vacuous_checks::effects(plan, &recording).filter(|(_, effect)| *effect == Effect::Hit).count() as u64,
        events: recording.event_count,
        simulated_seconds: recording.simulated_ns as f64 / 1e9,
        wall_seconds: 0.0,
        again: String::new(),
    };
    let closing_lines = if is_aborted {
        vec![ClosingLine::Verdict(record.reason.clone())]
    } else {
        closing_lines(plan, reporter, &record, &summary, &recording.results)
    };
    let mut story = recording.results.digest.finish_story(&recording.results.state);
    story.title = title(plan, reporter, record.variant.as_deref(), record.original.as_ref());
    story.closing = closing_lines;
    story.fates = record_fates::summaries(&recording.results.fates);
    story.likely_cause.clone_from(&recording.components.likely_cause);
    if is_aborted {
        return Concluded { record, story, counts: None, services: Vec::new() };
    }
    let services = cluster.map_or_else(Vec::new, |cluster| {
        service_rows::rows(plan, cluster, &*recording.results.tally, &summary, &recording.results.fates)
    });
    record.read_wait_seconds = read_waits(&summary, &services);
    let not_applicable = recording.results.not_applicable.into_iter().map(str::to_owned).collect();
    Concluded { record, story, counts: Some(Counts { summary, not_applicable }), services }
}

fn records(counts: &RecordCounts) -> Records {
    Records {
        sent: counts.sent,
        acked: counts.acked,
        failed: counts.failed,
        unknown: counts.unknown,
        delivered: counts.delivered,
        duplicated: counts.duplicated,
        lost: counts.lost,
        out_of_order: counts.out_of_order,
        unreadable: counts.unreadable,
        aborted: counts.aborted,
        expired: counts.expired,
        compacted: counts.compacted,
        deleted: counts.deleted,
    }
}

fn oracle_record(report: &OracleReport) -> OracleRecord {
    let mut exemptions: BTreeMap<String, outcome::ExemptionRecord> = BTreeMap::new();
    for (kind, occasions) in &report.occasions {
        exemptions.entry(format!("{}/{kind}", report.slug)).or_default().add(occasions.total, occasions.excused);
    }
    OracleRecord { oracle: report.slug.to_owned(), facts: report.facts, violations: report.violations, exemptions }
}

fn violations(plan: &Plan, recording: &Recording) -> Vec<ViolationRecord> {
    let id = |finding: &Finding| {
        let mut journeys = recording.results.flows.iter().flat_map(|flow| &flow.journeys);
        let (_, journey) = journeys.find(|(signature, _)| *signature == finding.signature)?;
        Some(journey.messages.first()?.id.clone())
    };
    let record = |finding: &Finding| ViolationRecord {
        oracle: finding.oracle.to_owned(),
        expected: plan.expect.violation.iter().any(|it| queries::names(it, finding.oracle, &finding.signature))
            && !flows::is_unfinished(finding),
        signature: finding.signature.clone(),
        event: finding.event.0,
        at: format!("{:.3}s", finding.at as f64 / 1e9),
        at_ns: Some(finding.at),
        count: Some(finding.count),
        summary: finding.summary.clone(),
        headline: finding.headline.clone(),
        partition: finding.subject.partition().map(|partition| partition.to_string()),
        subject: finding.participant.map(|participant| participant.to_string()),
        id: id(finding),
    };
    recording.results.findings.iter().map(record).collect()
}

fn by_topic(summary: &Summary, time: impl Fn(&TopicRow) -> u64) -> BTreeMap<String, f64> {
    summary.topics.iter().map(|row| (row.topic.to_string(), seconds(time(row)))).collect()
}

/// See [`RunRecord::read_wait_seconds`]. A topic without a reader has no entry.
fn read_waits(summary: &Summary, services: &[ServiceRow]) -> BTreeMap<String, f64> {
    let polled = summary.topics.iter().filter(|row| row.end_to_end.count > 0);
    let mut waits: BTreeMap<String, f64> =
        polled.map(|row| (row.topic.to_string(), seconds(row.end_to_end.max))).collect();
    for row in services.iter().filter(|row| matches!(row.activity, outcome::Activity::Consumes { .. })) {
        let wait = waits.entry(row.topic.clone()).or_default();
        *wait = wait.max(seconds(row.longest_wait_ns));
    }
    waits
}

fn errors(summary: &Summary) -> BTreeMap<String, ErrorRecord> {
    let by_name = |errors: &Map<trace::Name, u64>| {
        errors.iter().map(|(name, count)| (name.to_string(), *count)).collect::<BTreeMap<_, _>>()
    };
    let record = |row: &TopicRow| ErrorRecord {
        failed: by_name(&row.failures),
        refused: by_name(&row.refusals),
        aborted: row.aborts.iter().map(|(reason, count)| (reason.to_string(), *count)).collect(),
    };
    let rows = summary.topics.iter().map(|row| (row.topic.to_string(), record(row)));
    rows.filter(|(_, record)| *record != ErrorRecord::default()).collect()
}

fn seconds(ns: u64) -> f64 {
    (ns / 1_000_000) as f64 / 1e3
}

fn group_record(row: &GroupRow) -> (String, GroupRecord) {
    let record = GroupRecord {
        generations: row.generations,
        members: row.members,
        reprocessed: row.reprocessed,
        unowned_seconds: seconds(row.unowned_longest_ns),
        unowned_seconds_total: seconds(row.unowned_total_ns),
    };
    (row.group.to_string(), record)
}

/// The send-to-poll latency in milliseconds of the topic with the highest median.
fn percentiles(summary: &Summary) -> Percentiles {
    let ms = |ns: u64| (ns / 1_000) as f64 / 1e3;
    let slowest = summary.topics.iter().map(|row| row.end_to_end).max_by_key(|latency| latency.p50);
    slowest.map_or_else(Percentiles::default, |it| Percentiles { p50: ms(it.p50), p99: ms(it.p99), max: ms(it.max) })
}

/// Rounds a duration to a coarse bucket, so that the digest does not change with the schedule.
pub fn bucket(ns: u64) -> &'static str {
    const SECOND: u64 = 1_000_000_000;
    match ns {
        0 => "0",
        ns if ns < SECOND => "<1s",
        ns if ns < 20 * SECOND => "<20s",
        ns if ns < 45 * SECOND => "<45s",
        ns if ns < 120 * SECOND => "<2m",
        _ => ">2m",
    }
}

/// The digest's last lines. Safety counts are exact, and durations are bucketed.
fn closing_lines(
    plan: &Plan,
    reporter: &dyn Reporter,
    record: &RunRecord,
    summary: &Summary,
    results: &JudgeResults,
) -> Vec<ClosingLine> {
    let mut lines = reporter.closing_lines(plan, summary);
    lines.extend(record.callers.iter().map(|(name, caller)| ClosingLine::Result(caller.digest_line(name))));
    lines.extend(record_fates::digest(&results.fates));
    lines.extend(record.excused.iter().map(|exemption| ClosingLine::Result(format!("excused  {exemption}"))));
    lines.push(ClosingLine::Coverage(coverage_line(record)));
    lines.extend(not_applicable(&results.not_applicable).map(ClosingLine::Coverage));
    lines.extend(not_checked(record).map(ClosingLine::Coverage));
    lines.push(ClosingLine::Verdict(match record.verdict {
        Verdict::Pass => "PASS".into(),
        Verdict::Fail | Verdict::Error => record.reason.clone(),
    }));
    lines
}

/// Lists the oracles that do not apply to the run's programs, if there are any.
fn not_applicable<S: Borrow<str>>(oracles: &[S]) -> Option<String> {
    (!oracles.is_empty()).then(|| format!("not applicable: {}", oracles.join(", ")))
}

/// Lists the checks that an original broker does not allow, if there are any.
fn not_checked(record: &RunRecord) -> Option<String> {
    let original = record.original.as_ref().filter(|original| !original.unchecked.is_empty())?;
    Some(format!("not checked on the original: {}", original.unchecked.join(", ")))
}

fn coverage_line(record: &RunRecord) -> String {
    let oracles = record.oracles.len();
    let vacuous: Vec<&str> =
        record.oracles.iter().filter(|oracle| oracle.facts == 0).map(|oracle| oracle.oracle.as_str()).collect();
    let others = record.checks.missing().filter(|check| check.kind != CheckKind::Always);
    let others: Vec<String> = others.map(CheckRecord::name).collect();
    if !others.is_empty() {
        format!("vacuous  {}", others.iter().map(String::as_str).chain(vacuous).collect::<Vec<_>>().join(", "))
    } else if oracles == 0 {
        // Only a run without a cluster can prove something without an oracle.
        "proved   its conditions, none vacuous".to_owned()
    } else if vacuous.is_empty() {
        format!("proved   {oracles} oracles, none vacuous")
    } else {
        format!("proved   {} oracles; saw nothing: {}", oracles - vacuous.len(), vacuous.join(", "))
    }
}
