//! The judge's results (violations, reports and exemptions), and its input at the end of a run.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use serde::Serialize;
use trace::{Event, EventId, EventKind, Name, Partition, Subject};

use crate::Context;

/// One violation, with its evidence.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// The slug of the oracle.
    pub oracle: &'static str,
    /// The oracle, the kind of evidence and the protocol step, such as `lost-write/acked-all/after-election`.
    /// Violations caused by the same bug have the same signature.
    pub signature: String,
    /// Names the records, replicas and offsets involved. No check depends on its wording.
    pub summary: String,
    /// The start of the summary, if [`Finding::add_detail`] has added to it.
    pub headline: Option<String>,
    /// The event that caused the violation.
    pub event: EventId,
    /// The time of that event, in nanoseconds.
    pub at: u64,
    /// Other events that prove the violation, oldest first.
    pub evidence: Vec<EventId>,
    /// The partition, queue or flow in which the violation occurred.
    pub subject: Subject,
    /// The client, group, broker or retry topic that is involved, if the oracle names one. `verdict.json` calls it `subject`.
    pub participant: Option<Name>,
    /// The number of records or inputs that it stands for; at least 1.
    pub count: u64,
}

impl Finding {
    /// A finding about the run as a whole, without evidence. `at` is in nanoseconds.
    pub fn new(oracle: &'static str, signature: String, summary: String, event: EventId, at: u64) -> Finding {
        Finding {
            oracle,
            signature,
            summary,
            headline: None,
            event,
            at,
            evidence: Vec::new(),
            subject: Subject::Run,
            participant: None,
            count: 1,
        }
    }

    /// Adds sentences to the summary, and leaves them out of the headline.
    pub fn add_detail(&mut self, detail: &str) {
        self.headline.get_or_insert_with(|| self.summary.clone());
        self.summary += &format!(". {detail}");
    }

    /// As [`Finding::add_detail`], for a finding under construction.
    pub fn with_detail(mut self, detail: &str) -> Finding {
        self.add_detail(detail);
        self
    }
}

/// The result of one oracle for a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct OracleReport {
    /// The oracle's name, as in `expect.always`.
    pub slug: &'static str,
    /// The number of checks that the oracle made.
    pub facts: u64,
    /// Whether the oracle made no check, and so proved nothing.
    pub vacuous: bool,
    /// The number of violations, including those merged into an earlier finding of the same signature.
    pub violations: u64,
    /// The number of further violations that `expect.allow` permits.
    pub allowed: u64,
    /// The occasions of each check that has an exemption, by the signature without the oracle's slug.
    pub occasions: BTreeMap<&'static str, Occasions>,
}

/// The occasions on which a check was due.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Occasions {
    /// The number of all occasions.
    pub total: u64,
    /// The number of those on which an exemption replaced the check.
    pub excused: u64,
}

/// An exemption from a liveness check, granted because recovery is provably impossible.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LivenessExemption {
    /// The partition that cannot recover, or a queue as its partition 0.
    pub partition: Partition,
    /// If set, the partition is healthy, and only this group cannot read it.
    pub group: Option<Name>,
    /// The reason, in one sentence.
    pub proof: String,
}

/// The contents of the disks and partitions at the end of a run.
#[derive(Clone, Debug, Default)]
pub struct EndOfRun {
    /// Simulated time in nanoseconds.
    pub now: u64,
    /// The last event of the run. Violations found at the end are reported at this event.
    pub last_event: EventId,
    /// All replicas' logs, read from the disks by an independent parser.
    pub disks: Vec<ScannedReplica>,
    /// The final read of every partition.
    pub reads: Vec<FreshRead>,
}

impl EndOfRun {
    /// A `RunEnded` event, for event-based checks that are still pending.
    pub fn event(&self) -> Event {
        let (id, at, node) = (self.last_event, self.now, Name::new("world"));
        Event { id, at, node, cause: EventId::ROOT, kind: EventKind::RunEnded }
    }
}

/// One replica's log as it is stored on disk.
#[derive(Clone, Debug)]
pub struct ScannedReplica {
    /// The broker that owns the disk.
    pub node: Name,
    /// The partition that the log belongs to.
    pub partition: Partition,
    /// The log's batches in offset order.
    pub batches: Vec<ScannedBatch>,
    /// The parser's errors, one sentence each.
    pub problems: Vec<String>,
}

/// One record batch on a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ScannedBatch {
    /// Offset of the first record.
    pub base_offset: i64,
    /// The number of offsets that the batch covers.
    pub records: u32,
    /// The epoch of the leader that appended the batch.
    pub leader_epoch: i32,
    /// The CRC in the batch header.
    pub crc: u32,
    /// Whether the batch's bytes match that CRC.
    pub crc_ok: bool,
}

/// The final read of one partition: a new consumer reads it from start to end in the verify phase.
#[derive(Clone, Debug)]
pub struct FreshRead {
    /// The partition that was read.
    pub partition: Partition,
    /// The offset, producer and sequence number of every record, in the order read.
    pub records: Vec<(i64, Name, u64)>,
    /// The error that stopped the read before the end, if any.
    pub error: Option<String>,
}

/// The maximum number of findings reported per signature and partition. Further ones are only counted.
const MAX_REPORTS_PER_SIGNATURE: u64 = 3;

/// An oracle's counts of checks and violations, and the exemptions that it granted.
#[derive(Default)]
pub struct OracleStats {
    slug: &'static str,
    /// The number of checks.
    pub facts: u64,
    /// The number of violations that the scenario does not allow.
    pub violations: u64,
    /// The number of violations that the scenario allows.
    pub allowed: u64,
    /// The liveness exemptions, in the order in which they were granted.
    pub exemptions: Vec<LivenessExemption>,
    occasions: BTreeMap<&'static str, Occasions>,
    reports_by_signature: IndexMap<(String, Option<Partition>), u64>,
}

impl OracleStats {
    /// The counts of an oracle that has checked nothing yet.
    pub fn new(slug: &'static str) -> OracleStats {
        OracleStats { slug, ..OracleStats::default() }
    }

    /// The oracle's result so far.
    pub fn report(&self) -> OracleReport {
        let OracleStats { slug, facts, violations, allowed, .. } = *self;
        OracleReport { slug, facts, vacuous: facts == 0, violations, allowed, occasions: self.occasions.clone() }
    }
}

/// The sink for an oracle's checks and violations.
pub struct Findings<'a> {
    /// The counts of the oracle that runs.
    pub stats: &'a mut OracleStats,
    /// The configuration and expectations of the run.
    pub context: &'a Context,
    /// The violations to report.
    pub out: &'a mut Vec<Finding>,
    /// The states of the cluster that may explain a violation.
    pub causes: &'a dyn KnownCauses,
}

/// A state in which the real broker breaks a guarantee.
pub struct KnownCause {
    /// The name that ends the violation's signature, and that `expect.allow` takes.
    pub name: &'static str,
    /// A clause for the violation's summary.
    pub explanation: String,
}

/// Recognises the [`KnownCause`]s of one kind of cluster.
pub trait KnownCauses {
    /// The cause of a violation of `oracle`, if it is a known one.
    fn find(&self, context: &Context, oracle: &str, draft: &ViolationDraft) -> Option<KnownCause>;
}

/// A violation under construction. [`Findings::raise`] adds the oracle's slug.
pub struct ViolationDraft {
    /// The signature without the oracle's slug.
    pub kind: String,
    /// As [`Finding::summary`].
    pub summary: String,
    /// The event that caused the violation.
    pub event: EventId,
    /// The time of that event, in nanoseconds.
    pub at: u64,
    /// Other events that prove the violation, oldest first.
    pub evidence: Vec<EventId>,
    /// The affected partition, if any.
    pub partition: Option<Partition>,
    /// The affected queue, if any.
    queue: Option<Name>,
    /// The node of the event at which the violation was found.
    pub reporter: Name,
    /// The client, group, broker or topic that the violation is about. A cause that concerns one of them needs it.
    pub participant: Option<Name>,
    /// The number of violations that this one represents.
    pub count: u64,
}

impl ViolationDraft {
    /// A violation caused by `event`.
    pub fn at(event: &Event, partition: Option<Partition>, kind: impl Into<String>, summary: String) -> ViolationDraft {
        ViolationDraft {
            kind: kind.into(),
            summary,
            event: event.id,
            at: event.at,
            evidence: Vec::new(),
            partition,
            queue: None,
            reporter: event.node,
            participant: None,
            count: 1,
        }
    }

    /// Attributes the violation to a later event of the same range, which has the same time.
    pub fn at_event(self, event: EventId) -> ViolationDraft {
        ViolationDraft { event, ..self }
    }

    /// A violation found at the end of the run.
    pub fn at_end(
        end: &EndOfRun,
        partition: Option<Partition>,
        kind: impl Into<String>,
        summary: String,
    ) -> ViolationDraft {
        ViolationDraft::at(&end.event(), partition, kind, summary)
    }

    /// Names the client, group, broker or topic that the violation is about.
    pub fn about(self, participant: impl Into<Option<Name>>) -> ViolationDraft {
        ViolationDraft { participant: participant.into(), ..self }
    }

    /// Makes the queue the violation's subject, and begins the summary with its name.
    pub fn in_queue(self, queue: Name) -> ViolationDraft {
        ViolationDraft { queue: Some(queue), summary: format!("{queue}: {}", self.summary), ..self }
    }

    /// Adds evidence. [`EventId::ROOT`] is ignored.
    pub fn with_evidence(mut self, events: impl IntoIterator<Item = EventId>) -> ViolationDraft {
        self.evidence.extend(events.into_iter().filter(|event| *event != EventId::ROOT));
        self.evidence.sort_unstable();
        self.evidence.dedup();
        self
    }

    /// Makes the draft represent `count` violations of the same kind.
    pub fn with_count(mut self, count: u64) -> ViolationDraft {
        self.count = count;
        self
    }

    /// Attributes the violation to the event that caused it instead of the one that revealed it. [`EventId::ROOT`] is
    /// ignored.
    pub fn caused_by(mut self, event: EventId, at: u64) -> ViolationDraft {
        if event != EventId::ROOT {
            (self.event, self.at) = (event, at);
        }
        self
    }
}

impl Findings<'_> {
    /// Counts one check. An oracle without any is vacuous.
    #[inline]
    pub fn count_check(&mut self) {
        self.stats.facts += 1;
    }

    /// Counts several checks.
    #[inline]
    pub fn count_checks(&mut self, count: usize) {
        self.stats.facts += count as u64;
    }

    /// Counts an occasion of the check with this signature, given without the oracle's slug. Returns `is_excused`.
    pub fn count_occasion(&mut self, kind: &'static str, is_excused: bool) -> bool {
        let occasions = self.stats.occasions.entry(kind).or_default();
        occasions.total += 1;
        occasions.excused += u64::from(is_excused);
        is_excused
    }

    /// Whether the scenario allows violations with this signature, given without the oracle's slug.
    pub fn allows(&self, kind: &str) -> bool {
        let slug = self.stats.slug;
        self.context.allow.iter().any(|pattern| permits(pattern, slug, &format!("{slug}/{kind}")))
    }

    /// Reports a violation, unless the scenario allows it or `MAX_REPORTS_PER_SIGNATURE` is reached.
    pub fn raise(&mut self, mut draft: ViolationDraft) {
        let slug = self.stats.slug;
        let cause = self.causes.find(self.context, slug, &draft);
        if let Some(cause) = &cause {
            draft.kind = format!("{}/{}", draft.kind, cause.name);
            draft.summary += &format!("; {}", cause.explanation);
        }
        let signature = format!("{slug}/{}", draft.kind);
        if self.allows(&draft.kind) || cause.is_some_and(|cause| self.context.allow.contains(cause.name)) {
            self.stats.allowed += draft.count;
            return;
        }
        self.stats.violations += draft.count;
        let report_count = self.stats.reports_by_signature.entry((signature.clone(), draft.partition)).or_default();
        *report_count += 1;
        if *report_count > MAX_REPORTS_PER_SIGNATURE {
            return;
        }
        let subject = match (draft.partition, draft.queue) {
            (Some(partition), _) => Subject::Partition(partition),
            (None, Some(queue)) => Subject::Queue(queue),
            (None, None) => Subject::Run,
        };
        let ViolationDraft { summary, event, at, evidence, participant, count, .. } = draft;
        self.out.push(Finding {
            evidence,
            subject,
            participant,
            count,
            ..Finding::new(slug, signature, summary, event, at)
        });
    }
}

/// Whether an entry of `expect.allow` is this oracle's slug, the signature, or a prefix of it that ends at a `/`.
fn permits(pattern: &str, slug: &str, signature: &str) -> bool {
    pattern == slug || plan::allowances::covers_signature(pattern, signature)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allow_matches_slugs_and_signature_prefixes_that_end_at_a_slash() {
        let signature = "lost-write/acked-one/after-election";
        assert!(permits("lost-write", "lost-write", signature));
        assert!(permits("lost-write/acked-one", "lost-write", signature));
        assert!(!permits("lost-write/acked-o", "lost-write", signature));
        assert!(!permits("lost", "lost-write", signature));
        assert!(!permits("redelivery", "lost-write", signature));
    }
}
