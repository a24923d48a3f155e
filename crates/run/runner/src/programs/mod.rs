//! Keeps and presents what the user's own programs leave after a run: their output, their warnings and the hashes of their files.

pub mod files;
pub mod output;

use std::collections::BTreeMap;
use std::mem::take;
use std::time::SystemTime;

use outcome::{RunRecord, Verdict};
use plan::Plan;
use processes::ProgramLog;
pub use processes::{BaseCheckout, has_dependencies};
use results::programs::{ProgramSummary, Warnings};
use serde::{Deserialize, Serialize};
use trace::NodeName;

use self::files::Hashes;
use crate::error::CliError;

/// The explanation for two runs of one plan with programs that differ.
pub const CAUSES_OF_DIFFERENCE: &str = "\
a program repeats its run only if all that it reads is the same. Likely causes:
   - it writes to one of its `shared_folders`, or reads a file that another process changes
   - it reads something that differs between runs, such as a file's times or /proc
   - its files, its libraries or its runtime have changed, or PATH leads to others
   - the runs were on different kinds of processor";

/// Explains why two runs of a plan with processes may differ.
pub fn causes_of_difference(plan: &Plan) -> String {
    let of_original = "\n   - the original's release, its plugins, or the installed Java or Erlang have changed";
    CAUSES_OF_DIFFERENCE.to_owned() + if plan.original.is_selected() { of_original } else { "" }
}

/// Names the plan's processes in a sentence about their failure.
pub fn subject(plan: &Plan) -> &'static str {
    match (plan.all_programs().next(), plan.original.is_selected()) {
        (_, false) => "the program",
        (None, true) => "the original broker",
        (Some(_), true) => "the program or the original broker",
    }
}

/// The part of a worker's report that is about programs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ProgramReport {
    /// The plan with the hashes of the programs' files, as TOML. It has the secrets, so it is not stored as it is.
    pub plan: String,
    /// The content of the run's file of output.
    pub output: String,
    /// The part that a sweep stores.
    pub summary: ProgramSummary,
    /// The project's files that each service has read.
    pub files_by_service: BTreeMap<String, Hashes>,
    /// See [`files::installed`].
    pub installed: Hashes,
    /// The kinds of step that the programs made from the start of chaos on.
    pub steps: Vec<steps::StepKind>,
    /// Each service with each node that it exchanged bytes with in that time.
    #[serde(default)]
    pub peers: Vec<(String, String)>,
}

impl ProgramReport {
    /// Builds the report for a plan that has its hashes. `None` for a run without programs.
    pub fn of(plan: &Plan, record: &RunRecord, log: &ProgramLog, started: SystemTime) -> Option<ProgramReport> {
        if !plan.has_processes() {
            return None;
        }
        let mut warnings = Warnings::default();
        log.warnings.iter().for_each(|it| warnings.add(&it.problem, NodeName::of(&it.node).group(), &it.subject));
        let summary = ProgramSummary {
            // Such a failure is often cured elsewhere, for example by installing a library.
            files: if fails_at_start(record) { Hashes::new() } else { files::with_original(plan) },
            last_lines: output::last_lines(plan, record, log),
            warnings,
        };
        Some(ProgramReport {
            plan: plan.to_toml(),
            output: output::file_content(log),
            summary,
            files_by_service: plan.programs().map(|it| (it.service.clone(), files::recorded_by(it))).collect(),
            installed: files::installed(log, started),
            steps: log.steps.clone(),
            peers: log.peers.clone(),
        })
    }

    /// Removes the parts that are not masked. The output has been masked line by line.
    pub(crate) fn take_unmasked(&mut self) -> Unmasked {
        Unmasked {
            plan: take(&mut self.plan),
            output: take(&mut self.output),
            files: take_existing(&mut self.summary.files),
            files_by_service: take(&mut self.files_by_service),
            installed: take_existing(&mut self.installed),
        }
    }

    pub(crate) fn restore(&mut self, Unmasked { plan, output, files, files_by_service, installed }: Unmasked) {
        self.plan = plan;
        self.output = output;
        self.summary.files.extend(files);
        self.files_by_service = files_by_service;
        self.installed.extend(installed);
    }
}

/// Leaves the paths that a program has looked for in vain, since it may have tried any text as a path.
fn take_existing(paths: &mut Hashes) -> Hashes {
    paths.extract_if(.., |_, state| state != processes::ABSENT).collect()
}

/// See [`ProgramReport::take_unmasked`].
pub(crate) struct Unmasked {
    plan: String,
    output: String,
    files: Hashes,
    files_by_service: BTreeMap<String, Hashes>,
    installed: Hashes,
}

/// Whether the programs of this run never began to work, for a reason that no fault explains.
pub fn fails_at_start(record: &RunRecord) -> bool {
    let signatures = record.violations.iter().filter(|it| !it.expected).map(|it| plan::Signature(&it.signature));
    let mut of_programs =
        signatures.filter(|it| it.oracle() == plan::Program::SLUG && !it.begins_with(plan::Program::PROTOCOL_ERROR));
    // A run that hung or aborted has no events, and its faults are unknown.
    let is_early = record.faults == 0 && record.events > 0;
    of_programs.any(|it| is_early || it.kind().starts_with("never-")) || (is_early && record.verdict == Verdict::Error)
}

/// Refuses a run that [fails at the start](fails_at_start), for a command that studies faults. `consequence` ends the sentence.
pub fn refuse_failure_at_start(plan: &Plan, record: &RunRecord, consequence: &str) -> Result<(), CliError> {
    if !plan.has_processes() || !fails_at_start(record) {
        return Ok(());
    }
    let (reason, subject) = (state::one_line(&record.reason), subject(plan));
    Err(CliError::input(format!("error: {subject} fails regardless of faults, {consequence}\n{reason}")))
}

/// Refuses a plan without a cluster, or with programs or stubs, for a command that runs in real time.
pub fn refuse_in_real_time(plan: &Plan, command: &str, help: &str) -> Result<(), CliError> {
    if !plan.has_cluster() {
        return Err(CliError::input(format!(
            "error: {} has no cluster, and `{command}` runs a cluster in real time\nhelp: use `odradek run`",
            plan.name
        )));
    }
    let program = plan.all_programs().next().map(|program| format!("the program `{}`", program.service));
    match program.or(plan.stubs.first().map(|stub| format!("the stub `{}`", stub.name))) {
        Some(subject) => Err(CliError::input(format!(
            "error: {subject} runs only in simulated time, and `{command}` runs in real time\nhelp: {help}"
        ))),
        None => Ok(()),
    }
}
