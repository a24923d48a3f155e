//! Chooses the judge of a run's cluster, and passes the run to it.

use judge::{ClusterJudge, Context, EndOfRun, FateRow, LivenessExemption, OracleReport};
use plan::Plan;
use trace::{Event, EventRange, Name};

use crate::kafka::KafkaJudge;
use crate::no_cluster::NoCluster;
use crate::queue::QueueJudge;
use crate::{Finding, Tally};

/// Judges one run.
pub struct Judge {
    cluster: Cluster,
    /// The stable findings that have a participant, each with it.
    pub(crate) participants: Vec<(Finding, Name)>,
}

/// The judge of the run's cluster. This is an enum and no trait object, so that events are dispatched statically.
enum Cluster {
    Kafka(Box<KafkaJudge>),
    Queues(Box<QueueJudge>),
    Absent(Box<NoCluster>),
}

impl Cluster {
    fn new(context: Context, enabled: &[&str]) -> Cluster {
        match context.queues {
            Some(_) => Cluster::Queues(Box::new(QueueJudge::new(context, enabled))),
            None if NoCluster::fits(&context, enabled) => Cluster::Absent(Box::new(NoCluster(context))),
            None => Cluster::Kafka(Box::new(KafkaJudge::new(context, enabled))),
        }
    }

    fn get(&self) -> &dyn ClusterJudge {
        match self {
            Cluster::Kafka(judge) => &**judge,
            Cluster::Queues(judge) => &**judge,
            Cluster::Absent(judge) => &**judge,
        }
    }

    fn get_mut(&mut self) -> &mut dyn ClusterJudge {
        match self {
            Cluster::Kafka(judge) => &mut **judge,
            Cluster::Queues(judge) => &mut **judge,
            Cluster::Absent(judge) => &mut **judge,
        }
    }
}

impl Judge {
    /// Creates a judge with those of the `enabled` oracles that apply to this context. A context with nothing but
    /// [`Context::programs`], and without oracles, is that of a run without a cluster: nothing is checked or counted.
    ///
    /// # Panics
    /// If a slug is unknown. [`select`](crate::select) returns known slugs only. With [`Context::queues`], the
    /// slugs are those of [`plan::QUEUE_ORACLES`].
    pub fn new<S: AsRef<str>>(context: Context, enabled: &[S]) -> Judge {
        let enabled: Vec<&str> = enabled.iter().map(S::as_ref).collect();
        Judge { cluster: Cluster::new(context, &enabled), participants: Vec::new() }
    }

    /// Limits the allowances and the named causes to the anomalies that the plan's release has.
    #[must_use]
    pub fn for_release_of(mut self, plan: &Plan) -> Judge {
        for rule in plan.system.allowance_rules().iter().filter(|rule| !rule.releases.include(plan)) {
            self.cluster.get_mut().withdraw_allowance(rule.slug);
        }
        self
    }

    /// Adds the deadlines that follow from the slowest rates which the plan's settings allow.
    #[must_use]
    pub fn with_timing_of(mut self, plan: &Plan) -> Judge {
        self.cluster.get_mut().add_timing_of(plan);
        self
    }

    /// Notes that the producers have stopped after this many nanoseconds of settle, and not halfway through it.
    pub fn set_input_time(&mut self, ns: u64) {
        self.cluster.get_mut().set_input_time(ns);
    }

    /// Notes a delivery with a changed body, which `preconditions` reports at the end of the run.
    pub fn add_changed_body(&mut self, delivery: judge::ChangedBody) {
        self.cluster.get_mut().add_changed_body(delivery);
    }

    /// Checks the next event of the run, and appends its violations to `findings`.
    pub fn observe(&mut self, event: &Event, findings: &mut Vec<Finding>) {
        self.observe_range(EventRange::of(event), findings);
    }

    /// Checks a range of events together. Finds the same violations as [`Judge::observe`] would one by one, ordered by
    /// oracle.
    #[inline]
    pub fn observe_range(&mut self, range: EventRange<'_>, findings: &mut Vec<Finding>) {
        let mut found = Vec::new();
        self.check_range(range, &mut found);
        if !found.is_empty() {
            self.add_stable(found, findings);
        }
    }

    /// Like [`Judge::observe_range`], with the internal form of the findings.
    #[inline]
    pub fn check_range(&mut self, range: EventRange<'_>, findings: &mut Vec<judge::Finding>) {
        match &mut self.cluster {
            Cluster::Kafka(judge) => judge.observe_range(range, findings),
            // Each event of a queue broker is a range of its own.
            Cluster::Queues(judge) => judge.observe(range.first(), findings),
            Cluster::Absent(_) => {}
        }
    }

    /// Runs the end-of-run checks, and appends their violations to `findings`.
    pub fn finish(&mut self, end: &EndOfRun, findings: &mut Vec<Finding>) {
        let mut found = Vec::new();
        self.check_end(end, &mut found);
        self.add_stable(found, findings);
    }

    /// Like [`Judge::finish`], with the internal form of the findings.
    pub fn check_end(&mut self, end: &EndOfRun, findings: &mut Vec<judge::Finding>) {
        self.cluster.get_mut().finish(end, findings);
    }

    fn add_stable(&mut self, found: Vec<judge::Finding>, findings: &mut Vec<Finding>) {
        for finding in found {
            let participant = finding.participant;
            let finding = Finding::of(finding);
            if let Some(participant) = participant {
                self.participants.push((finding.clone(), participant));
            }
            findings.push(finding);
        }
    }

    /// Takes the tally of the events so far. The judge cannot be used afterwards.
    pub fn take_tally(&mut self) -> Tally {
        Tally(self.cluster.get_mut().take_tally())
    }

    /// The fate of every acknowledged record. Call after [`Judge::finish`].
    pub fn fates(&self) -> &[FateRow] {
        self.cluster.get().fates()
    }

    /// The result of every oracle, in the order in which they were enabled, without those in [`Judge::not_applicable`].
    pub fn report(&self) -> Vec<OracleReport> {
        self.cluster.get().report()
    }

    /// The slugs of the oracles that had nothing to check in a run with programs, because they need a built-in client, or a feature
    /// that no program used. An oracle that the scenario names always counts as applicable.
    pub fn not_applicable(&self) -> Vec<&'static str> {
        self.cluster.get().not_applicable()
    }

    /// The liveness exemptions granted so far.
    pub fn exemptions(&self) -> impl Iterator<Item = &LivenessExemption> {
        self.cluster.get().exemptions().into_iter()
    }
}
