//! Finds the setting that has caused a run's failure, by repeating the run with that setting changed.
//!
//! Each kind of broker proposes candidates in its `Profile`. None is recommended unless a run has shown that it helps.

mod source_line;

use std::time::Duration;

use plan::Signature;
use runner::{Job, Worker};
use scenario::{Options, Plan, Scenario};
use sim::{Conclusion, RunRecord, ViolationRecord};

pub use self::source_line::line_of;

/// The oracle that finds lost records and messages.
pub const LOST_WRITE: &str = "lost-write";
/// The number of further runs for one failure. The last one has all candidates together.
const MAX_RUNS: usize = 3;

/// Returns the changes that may prevent a violation, the likeliest first.
pub type Propose = fn(&Plan, &ViolationRecord) -> Vec<Candidate>;

/// A change to one topic, queue or client that may prevent a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Candidate {
    /// The array of tables in the scenario, such as `producer`, and the name of its element.
    pub table: &'static str,
    pub name: String,
    /// The keys below the element, each with its new value as TOML.
    pub settings: Vec<(&'static str, &'static str)>,
    /// The sentence that explains the violation if this change prevents it.
    pub cause: String,
}

impl Candidate {
    pub fn new(table: &'static str, name: &str, setting: (&'static str, &'static str), cause: String) -> Candidate {
        Candidate { table, name: name.to_owned(), settings: vec![setting], cause }
    }

    /// The values of `--set`.
    fn changes(&self) -> impl Iterator<Item = String> {
        self.settings.iter().map(|(key, value)| format!("{}.{}.{key}={value}", self.table, self.name))
    }

    /// For example `acks = "all" for shop`.
    pub fn describe(&self) -> String {
        let settings =
            self.settings.iter().map(|(key, value)| format!("{} = {value}", key.trim_start_matches("config.")));
        format!("{} for {}", settings.collect::<Vec<_>>().join(" and "), self.name)
    }
}

/// The candidates with which the same seed lacks the violation.
pub struct Fix {
    pub candidates: Vec<Candidate>,
    /// The oracle of a violation that the changed run has, whether or not the first run had it.
    pub other_failure: Option<String>,
}

/// The unexpected violation that a result leads with. A loss comes before the broken invariant that led to it, unless flows judge the run.
pub fn worst_violation(record: &RunRecord) -> Option<&ViolationRecord> {
    let mut unexpected = record.violations.iter().filter(|violation| !violation.expected);
    let loss = unexpected.clone().find(|violation| violation.oracle == LOST_WRITE && record.flows.is_empty());
    loss.or(unexpected.next())
}

/// Tries the candidates for a run's [`worst_violation`]. `None` if there are none, or none helps.
pub fn find(plan: &Plan, record: &RunRecord, propose: Propose, timeout: Duration) -> Option<Fix> {
    // A historical bug is its own cause, and a run on an original takes minutes.
    if !plan.has_cluster() || !plan.cluster.flaws.is_empty() || plan.original.is_selected() {
        return None;
    }
    let violation = worst_violation(record)?;
    let mut candidates = Vec::new();
    for related in record.violations.iter().filter(|it| it.oracle == violation.oracle) {
        for candidate in propose(plan, related) {
            if plan.program(&candidate.name).is_none() && !candidates.contains(&candidate) {
                candidates.push(candidate);
            }
        }
    }
    let mut attempts: Vec<&[Candidate]> = candidates.chunks(1).take(MAX_RUNS - 1).collect();
    if candidates.len() > 1 {
        attempts.push(&candidates);
    }
    let mut worker = Worker::default();
    attempts.into_iter().find_map(|candidates| try_candidates(&mut worker, plan, violation, candidates, timeout))
}

fn try_candidates(
    worker: &mut Worker,
    plan: &Plan,
    violation: &ViolationRecord,
    candidates: &[Candidate],
    timeout: Duration,
) -> Option<Fix> {
    // The plan has the faults that the seed has drawn, which a changed scenario might draw differently.
    let options = Options { set: candidates.iter().flat_map(Candidate::changes).collect(), ..Options::default() };
    let scenario = Scenario::parse_with("plan.toml", &plan.to_toml(), &options).ok()?;
    let changed = scenario.resolve(plan.seed, Some(plan.schedule_seed)).ok()?;
    let record = worker.run(&Job::new(&changed, timeout)).ok()?.record;
    let other_failure = record.violations.iter().find(|it| !it.expected).map(|it| it.oracle.clone());
    let has_result =
        record.conclusion() == Conclusion::Pass || record.conclusion() == Conclusion::Fail && other_failure.is_some();
    let is_prevented = record.violations.iter().all(|it| it.oracle != violation.oracle || it.expected);
    (has_result && is_prevented).then(|| Fix { candidates: candidates.to_vec(), other_failure })
}

/// Whether a violation's signature begins with one of these.
pub fn is_one_of(violation: &ViolationRecord, signatures: &[&str]) -> bool {
    signatures.iter().any(|beginning| Signature(&violation.signature).begins_with(beginning))
}

/// The topic or queue that a violation is about, if it names one.
pub fn place_of(violation: &ViolationRecord) -> Option<&str> {
    let partition = violation.partition.as_deref()?;
    Some(partition.rsplit_once('/').map_or(partition, |(topic, _)| topic))
}
