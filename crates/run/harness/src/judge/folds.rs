//! Holds all that the judge has folded from the events so far, and turns it into results at the end.

use std::rc::Rc;

use flows::FlowResult;
use judge::{ClusterJudge, ClusterTally, FateRow, Finding};
use outcome::guarantees::{Guarantees, Requests};
use plan::{Condition, Plan};
use state::{ClusterState, DigestBuilder, Router};

use super::expectation::Expectations;
use super::history::{ConditionHistory, LoadHistory};
use super::served_readers::ServedReaders;
use super::{Fold, FoldResults, View};
use crate::coverage::{Collector, Coverage};
use crate::meter::Meter;
use crate::services::user::{Fact, UserServices};

pub(crate) struct Folds {
    pub state: ClusterState,
    pub oracles: Box<dyn ClusterJudge>,
    pub digest: DigestBuilder,
    pub expectations: Expectations,
    pub history: ConditionHistory,
    pub findings: Vec<Finding>,
    pub user_services: Rc<UserServices>,
    /// The facts that user services reported.
    pub facts: Vec<Fact>,
    /// `None` unless the plan has flows.
    pub flow_history: Option<flows::History>,
    pub served_readers: ServedReaders,
    pub flows: Vec<FlowResult>,
    /// `None` unless the checks of servers have run.
    pub queries: Option<judge::OracleReport>,
    /// `None` unless the plan has programs.
    pub requests: Option<Requests>,
    /// `None` unless the run is measured.
    pub meter: Option<Meter>,
    /// `None` unless the run collects its coverage.
    pub coverage: Option<Collector>,
    /// The number of findings already emitted as events.
    pub(super) emitted: usize,
}

/// The judge's results at the end of a run.
pub struct JudgeResults {
    /// The final cluster state.
    pub(crate) state: ClusterState,
    /// One report per oracle.
    pub(crate) reports: Vec<judge::OracleReport>,
    /// The oracles that do not apply to the run's programs, and have no report.
    pub(crate) not_applicable: Vec<&'static str>,
    /// The fates of acknowledged records, by topic and reader.
    pub fates: Vec<judge::FateRow>,
    /// The records behind the counts of harms, if an oracle has found a violation.
    pub harmed: Vec<judge::HarmedRecord>,
    /// Exemptions from the liveness check, with their proofs.
    pub(crate) exemptions: Vec<judge::LivenessExemption>,
    /// Record counts and latencies.
    pub tally: Box<dyn ClusterTally>,
    /// The digest without its closing lines, which need the verdict.
    pub(crate) digest: DigestBuilder,
    /// Violations of oracles and of the scenario's own conditions.
    pub(crate) findings: Vec<Finding>,
    /// The result of each flow. Its findings are in `findings`.
    pub(crate) flows: Vec<FlowResult>,
    /// The `never` conditions that had no value at any time.
    pub(crate) never_known: Vec<Condition>,
    /// The results of the components' folds.
    pub folds: FoldResults,
    /// The number of facts that services and stubs reported.
    pub(crate) fact_count: usize,
    /// Whether the caller has checks of those facts.
    pub(crate) has_user_checks: bool,
    /// The producers' load before the first fault, and their use of confirms.
    pub(crate) load: LoadHistory,
    /// The guarantees that the requests of programs show.
    pub guarantees: Guarantees,
    /// The number of times each mark was reached.
    pub(crate) marks: sorted::Map<&'static str, u64>,
    /// `None` unless the run collects its coverage.
    pub coverage: Option<Coverage>,
}

impl Folds {
    /// The state before the first event. `of_components` are the components' own folds.
    pub fn new(
        plan: &Plan,
        oracles: Box<dyn ClusterJudge>,
        digest: DigestBuilder,
        of_components: Vec<Box<dyn Fold>>,
        user_services: Rc<UserServices>,
    ) -> Folds {
        Folds {
            state: initial_state(plan),
            expectations: Expectations::new(plan),
            history: ConditionHistory::new(plan, of_components),
            flow_history: plan.keeps_contents().then(flows::History::default),
            requests: Requests::new(plan),
            oracles,
            digest,
            findings: Vec::new(),
            user_services,
            facts: Vec::new(),
            served_readers: ServedReaders::default(),
            flows: Vec::new(),
            queries: None,
            meter: None,
            coverage: None,
            emitted: 0,
        }
    }

    pub fn take_results(&mut self, plan: &Plan) -> JudgeResults {
        let Folds { state, history, oracles, findings, flows, .. } = self;
        // Every result leads with the flows. `violation:N` counts in the same order.
        sorted::sort_by_key(findings, |finding| finding.oracle != plan::Flow::SLUG);
        let view = View { plan, state, history, now: state.at };
        let mut of_components = FoldResults::default();
        view.folds().for_each(|fold| fold.finish(&view, &mut of_components));
        JudgeResults {
            never_known: self.expectations.never_known(),
            folds: of_components,
            guarantees: self.requests.as_ref().map(Requests::guarantees).unwrap_or_default(),
            fact_count: self.facts.len(),
            has_user_checks: !self.user_services.checks.is_empty(),
            state: std::mem::take(state),
            reports: oracles.report().into_iter().chain(flows::report(flows)).chain(self.queries.clone()).collect(),
            flows: std::mem::take(flows),
            not_applicable: oracles.not_applicable(),
            fates: without_retry_stages(plan, oracles.fates()),
            harmed: oracles.take_harmed(),
            exemptions: oracles.exemptions().into_iter().cloned().collect(),
            tally: oracles.take_tally(),
            digest: std::mem::replace(&mut self.digest, DigestBuilder::new(String::new(), Vec::new())),
            findings: std::mem::take(findings),
            load: std::mem::take(&mut history.load),
            marks: history.marks.counts(),
            coverage: self.coverage.take().map(Collector::finish),
        }
    }
}

/// The cluster's state before the first event of a run of `plan`.
pub fn initial_state(plan: &Plan) -> ClusterState {
    let mut state = ClusterState::default();
    state.queueing.router = Router::of(plan).into();
    state
}

/// Leaves out the rows of a consumer's own retry topics or queues. The fate of an original covers its copies there.
fn without_retry_stages(plan: &Plan, rows: &[FateRow]) -> Vec<FateRow> {
    let is_retry_stage = |row: &FateRow| {
        let is_reader = |it: &&plan::Consumer| it.group.as_ref().unwrap_or(&it.name) == row.reader.as_str();
        let policies = plan.consumers.iter().filter(is_reader).map(|it| &it.failures);
        policies.flat_map(|policy| &policy.retry_stages).any(|stage| stage.to == row.topic.as_str())
            && plan.producers.iter().all(|producer| producer.topic != row.topic.as_str())
    };
    rows.iter().filter(|row| !is_retry_stage(row)).cloned().collect()
}
