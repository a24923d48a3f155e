//! Defines everything that a run produces, and renders its digest and its tables.

use harness::conclude::{Concluded, Counts, Recording, tables};
use harness::coverage::Coverage;
use outcome::guarantees::Guarantees;
use outcome::{CheckKind, CheckRecord, Measures, RunRecord, ServiceRow, Warning};
use plan::{Plan, Problem, System};
use processes::ProgramLog;
use serde::{Deserialize, Serialize};
use state::Digest;
use state::story::Story;
use trace::Event;

use crate::RunRequest;
use crate::assemble::{components, reporter};
use crate::retry::Retry;

/// Everything that a run produces, as data. Its JSON is only for passing it between processes, and lacks the largest parts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Outcome {
    /// The verdict and the counts, as written to `verdict.json`.
    pub record: RunRecord,
    /// The kind of broker. `None` for a run without a cluster.
    pub system: Option<System>,
    /// The run's notable events.
    pub story: Story,
    /// The counts and latencies of each topic and client. `None` if the run ended before its final read.
    pub counts: Option<Counts>,
    /// The record counts of each service and topic.
    pub services: Vec<ServiceRow>,
    /// The facts that limit the meaning of the verdict.
    pub warnings: Vec<Warning>,
    /// The guarantees of the plan and of its programs.
    pub guarantees: Guarantees,
    /// The figures for a comparison with other systems, if the request asked for them.
    pub measures: Option<Measures>,
    /// The abstract states and transitions, if the request asked for them.
    pub coverage: Option<Coverage>,
    /// The flaws whose switch the run has read. Switching on any other flaw gives the same run.
    pub consulted_flaws: Vec<String>,
    /// `None` unless the plan has `learning`.
    pub inventory: Option<flows::inventory::Inventory>,
    /// The subscriptions without a message, and the declared outputs without a write. Only a run with programs and flows has any.
    #[serde(default)]
    pub unreached: Vec<flows::Unreached>,
    /// `None` unless the run has reached the moment of its request's inspection.
    pub inspected: Option<stacks::Inspected>,
    /// The inputs that `phases.odd_inputs` can change, in the order of time.
    #[serde(default)]
    pub odd_inputs: Vec<outcome::inputs::OddInput>,
    /// The reason for each attempt after the first.
    #[serde(skip)]
    pub retries: Vec<Retry>,
    /// The output, warnings and files of the plan's programs.
    #[serde(skip)]
    pub programs: ProgramLog,
    /// The records behind the counts of harms, if an oracle has found a violation.
    #[serde(skip)]
    pub harmed: Vec<judge::HarmedRecord>,
    /// The events that the trace mode kept.
    #[serde(skip)]
    pub events: Vec<Event>,
}

impl Outcome {
    /// Decides the verdict of a run that has ended.
    pub(crate) fn conclude(plan: &Plan, request: &RunRequest, mut recording: Recording) -> Outcome {
        for (path, Problem { message, help }) in scenario::unapplied(plan) {
            let reason = help.map_or(message.clone(), |help| format!("{message}; {help}"));
            recording.left_out.add(CheckRecord::held(CheckKind::Applied, path).not_checked(reason));
        }
        let mut events = std::mem::take(&mut recording.events);
        hide_secrets(plan)(&mut events);
        let guarantees = Guarantees::of(plan, &recording.results.guarantees);
        let measures = recording.measures;
        let coverage = recording.results.coverage.take();
        let harmed = std::mem::take(&mut recording.results.harmed);
        let odd_inputs = std::mem::take(&mut recording.components.odd_inputs);
        let Concluded { mut record, story, counts, services } =
            harness::conclude::conclude(plan, components(plan).subject(), request.variant.as_deref(), recording);
        record.again.clone_from(&request.again);
        let system = plan.has_cluster().then_some(plan.system());
        Outcome {
            record,
            system,
            story,
            counts,
            services,
            guarantees,
            measures,
            coverage,
            harmed,
            odd_inputs,
            events,
            ..Outcome::default()
        }
    }

    /// Renders the story.
    pub fn digest(&self) -> Digest {
        self.story.to_digest()
    }

    /// Renders the tables of topics, producers, consumers, latencies, errors, groups, fates, oracles and violations.
    pub fn tables(&self) -> String {
        match &self.counts {
            Some(counts) => tables::render(&*reporter(self.system), &self.record, counts),
            None => "The run ended before the final read, so it has no counts.\n".into(),
        }
    }

    /// The header of the run's trace file. `commit` is that of the program that writes it.
    pub fn trace_header(&self, plan: &Plan, commit: &str) -> trace::Header {
        let header = trace::Header::new(&plan.name, plan.seed, plan.document().masked(), commit);
        trace::Header { dropped: self.record.events - self.events.len() as u64, ..header }
    }

    /// The signatures of all violations, sorted and deduplicated. A replay must reproduce them.
    pub fn signature(&self) -> Vec<String> {
        let mut signatures: Vec<String> = self.record.violations.iter().map(|it| it.signature.clone()).collect();
        signatures.sort_unstable();
        signatures.dedup();
        signatures
    }
}

/// Returns a function that hides the plan's secrets in events. Those of an [`Outcome`] have none, but a sink gets them unchanged.
/// During the run they keep their secrets, since an id that is changed would not match.
pub fn hide_secrets(plan: &Plan) -> impl Fn(&mut [trace::Event]) + Send + use<> {
    let masker = plan.masker();
    // A program may have a URL with a password that the plan does not.
    let may_have_secrets = !masker.is_empty() || plan.has_processes();
    move |events| {
        if may_have_secrets {
            events.iter_mut().for_each(|event| masker.hide_in(event));
        }
    }
}
