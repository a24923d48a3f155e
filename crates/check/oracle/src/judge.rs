//! Chooses the judge of a run's cluster, and passes the run to it.

use judge::ClusterJudge;
use plan::Plan;
use trace::{Event, EventRange};

use crate::kafka::KafkaJudge;
use crate::no_cluster::NoCluster;
use crate::queue::QueueJudge;
use crate::{Context, EndOfRun, FateRow, Finding, LivenessExemption, OracleReport, Tally};

/// Judges one run.
pub struct Judge(Cluster);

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
        Judge(Cluster::new(context, &enabled.iter().map(S::as_ref).collect::<Vec<_>>()))
    }

    /// Limits the allowances and the named causes to the anomalies that the plan's release has.
    #[must_use]
    pub fn for_release_of(mut self, plan: &Plan) -> Judge {
        for rule in plan.system.allowance_rules().iter().filter(|rule| !rule.releases.include(plan)) {
            self.0.get_mut().withdraw_allowance(rule.slug);
        }
        self
    }

    /// Adds the deadlines that follow from the slowest rates which the plan's settings allow.
    #[must_use]
    pub fn with_timing_of(mut self, plan: &Plan) -> Judge {
        self.0.get_mut().add_timing_of(plan);
        self
    }

    /// Notes that the producers have stopped after this many nanoseconds of settle, and not halfway through it.
    #[doc(hidden)]
    pub fn set_input_time(&mut self, ns: u64) {
        self.0.get_mut().set_input_time(ns);
    }

    /// Checks the next event of the run, and appends its violations to `findings`.
    pub fn observe(&mut self, event: &Event, findings: &mut Vec<Finding>) {
        self.observe_range(EventRange::of(event), findings);
    }

    /// Checks a range of events together. Finds the same violations as [`Judge::observe`] would one by one, ordered by
    /// oracle.
    #[inline]
    pub fn observe_range(&mut self, range: EventRange<'_>, findings: &mut Vec<Finding>) {
        match &mut self.0 {
            Cluster::Kafka(judge) => judge.observe_range(range, findings),
            // Each event of a queue broker is a range of its own.
            Cluster::Queues(judge) => judge.observe(range.first(), findings),
            Cluster::Absent(_) => {}
        }
    }

    /// Runs the end-of-run checks, and appends their violations to `findings`.
    pub fn finish(&mut self, end: &EndOfRun, findings: &mut Vec<Finding>) {
        self.0.get_mut().finish(end, findings);
    }

    /// Takes the tally of the events so far. The judge cannot be used afterwards.
    pub fn take_tally(&mut self) -> Tally {
        Tally(self.0.get_mut().take_tally())
    }

    /// The fate of every acknowledged record. Call after [`Judge::finish`].
    pub fn fates(&self) -> &[FateRow] {
        self.0.get().fates()
    }

    /// The result of every oracle, in the order in which they were enabled, without those in [`Judge::not_applicable`].
    pub fn report(&self) -> Vec<OracleReport> {
        self.0.get().report()
    }

    /// The slugs of the oracles that had nothing to check in a run with programs, because they need a built-in client, or a feature
    /// that no program used. An oracle that the scenario names always counts as applicable.
    pub fn not_applicable(&self) -> Vec<&'static str> {
        self.0.get().not_applicable()
    }

    /// The liveness exemptions granted so far.
    pub fn exemptions(&self) -> impl Iterator<Item = &LivenessExemption> {
        self.0.get().exemptions().into_iter()
    }

    /// The client, group, broker or retry topic that a finding of these oracles is about, if it is unchanged and has one.
    #[doc(hidden)]
    pub fn subject_of(&self, finding: &Finding) -> Option<trace::Name> {
        self.0.get().stats().into_iter().find_map(|stats| stats.subject_of(finding))
    }
}
