//! Words what further runs have shown about a harm.

use figures::text::{counted, format_time, grouped};
use serde::{Deserialize, Serialize};
use state::story::FiredFault;

use super::{Explanation, Fix, Step, StepKind};

/// The length above which a fault's step leaves out the roles of its node, which the story has.
const MAX_ROLES_LENGTH: usize = 40;

/// The result of repeating a run with fewer faults.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NeededFaults {
    pub result: FaultsResult,
    /// The faults that suffice, and of which none can be left out. Empty unless they were shown.
    pub needed: Vec<FiredFault>,
    /// The number of all faults that began.
    pub total: usize,
    /// The [`Explanation::count`] of a run with only the needed faults.
    pub explained: Option<u64>,
    /// The number of further runs.
    pub runs: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultsResult {
    Shown,
    /// With other random numbers, the faults that suffice in this run no longer do.
    Chance,
    /// The further runs reached their limit, or one of them broke.
    #[default]
    Undecided,
}

impl Explanation {
    /// Takes the steps that a repetition of the run with a trace has observed, unless it has its own.
    pub fn adopt_steps(&mut self, of_trace: Explanation) {
        if self.steps.is_empty() {
            self.steps = of_trace.steps;
            self.add_fault_steps();
        }
    }

    /// Adds the results of further runs. `cause` is the one that `fix` has shown, and replaces the observation.
    /// `has_no_fix` says that all settings for a wait were tried in vain.
    #[must_use]
    pub fn with_experiments(
        mut self,
        faults: Option<NeededFaults>,
        cause: Option<String>,
        fix: Option<Fix>,
        has_no_fix: bool,
    ) -> Explanation {
        // The most certain sentence is the first, since a screen cuts the last ones.
        let is_shown = cause.is_some() || self.fix.is_some();
        let own = cause.unwrap_or(std::mem::take(&mut self.cause));
        let of_faults = faults.as_ref().map(|faults| self.describe_faults(faults, is_shown)).unwrap_or_default();
        let mut sentences = if is_shown { vec![own, of_faults] } else { vec![of_faults, own] };
        if has_no_fix {
            sentences.push("No timeout or other setting that was tried shortens the wait safely.".to_owned());
        }
        sentences.retain(|sentence| !sentence.is_empty());
        self.cause = sentences.join(" ");
        self.fix = fix.or(self.fix);
        self.faults = faults;
        self.add_fault_steps();
        self
    }

    fn describe_faults(&self, faults: &NeededFaults, has_other_cause: bool) -> String {
        let NeededFaults { needed, total, runs, .. } = faults;
        let none = if has_other_cause { "No fault was shown to trigger it" } else { "None was found" };
        match faults.result {
            FaultsResult::Chance => {
                return format!("{none}: the harm depends on chance, and other random numbers do not repeat it.");
            }
            FaultsResult::Undecided => return format!("{none} in {}.", counted(*runs as u64, "further run")),
            FaultsResult::Shown => {}
        }
        let names: Vec<String> = needed.iter().map(|it| format!("{} at {}", it.action, format_time(it.at))).collect();
        let (share, names) =
            (self.describe_share(faults.explained), names.join(if names.len() > 2 { "; " } else { ", and " }));
        match (needed.len(), *total) {
            (0, 0) if has_other_cause => String::new(),
            (0, 0) => "The run has no fault.".to_owned(),
            (0, _) => format!("A run without any fault still has {share}."),
            (1, 1) => format!("The fault {names} triggers it."),
            (1, _) => format!("Of the {total} faults, {names} alone triggers {share}."),
            (count, _) if count == *total => format!("The {total} faults together trigger it: {names}."),
            (count, _) => format!("Of the {total} faults, {count} together trigger {share}: {names}."),
        }
    }

    /// For example `83 of the 238`.
    fn describe_share(&self, explained: Option<u64>) -> String {
        let Some((explained, count)) = explained.zip(self.count) else { return "it".to_owned() };
        if explained >= count {
            return "all of it".to_owned();
        }
        let unit = if self.wait.is_some() { " s" } else { "" };
        format!("{}{unit} of the {}{unit}", grouped(explained), grouped(count))
    }

    /// Puts the needed faults among the observed steps. The steps of a program have no times, and have their fault already.
    pub(super) fn add_fault_steps(&mut self) {
        if self.steps.is_empty() || self.steps.iter().all(|step| step.at.is_none()) {
            return;
        }
        for fault in self.faults.iter().flat_map(|faults| &faults.needed) {
            let roles = if fault.roles.len() <= MAX_ROLES_LENGTH { fault.roles.as_str() } else { "" };
            let step = Step {
                kind: StepKind::Fault,
                text: format!("fault: {}{roles}", fault.action),
                remark: format!("at {}", format_time(fault.at)),
                at: Some(fault.at),
                event: Some(fault.event),
                ..Step::default()
            };
            let index = self
                .steps
                .iter()
                .position(|other| other.at > step.at || (other.at == step.at && other.kind != step.kind));
            self.steps.insert(index.unwrap_or(self.steps.len()), step);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(result: FaultsResult, needed: &[&str], total: usize, explained: u64) -> String {
        let fault =
            |action: &&str| FiredFault { action: (*action).into(), at: 15_000_000_000, ..FiredFault::default() };
        let faults = NeededFaults {
            result,
            needed: needed.iter().map(fault).collect(),
            total,
            explained: Some(explained),
            runs: 9,
        };
        let loss = Explanation { count: Some(238), cause: "A leader lacked them.".into(), ..Explanation::default() };
        loss.with_experiments(Some(faults), None, None, false).cause
    }

    #[test]
    fn needed_faults_are_named_with_their_share_before_the_observation() {
        assert_eq!(
            cause(FaultsResult::Shown, &["isolate broker-1", "crash broker-2"], 28, 83),
            "Of the 28 faults, 2 together trigger 83 of the 238: isolate broker-1 at 15.000s, and crash broker-2 at 15.000s. \
             A leader lacked them."
        );
    }

    #[test]
    fn a_harm_that_depends_on_chance_or_whose_search_has_ended_gets_no_cause() {
        assert!(cause(FaultsResult::Chance, &[], 3, 0).starts_with("None was found: the harm depends on chance"));
        assert!(cause(FaultsResult::Undecided, &[], 3, 0).starts_with("None was found in 9 further runs."));
    }
}
