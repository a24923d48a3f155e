//! Lists each check of a scenario as held, failed or not checked. Every verdict, of one run or of many, follows from such a list.

mod of_plan;
mod record;
mod stored;

use serde::{Deserialize, Serialize};

pub use self::of_plan::{declared_checks, open_entries};
pub use self::record::{CheckKind, CheckRecord, CheckResult};
use crate::Verdict;

/// The result of a list of checks, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Conclusion {
    /// Every required check held.
    Pass,
    /// No check failed, and a required one was not made.
    Incomplete,
    /// A check failed.
    Fail,
    /// A run could not be carried out.
    Error,
}

impl Conclusion {
    /// The word with which the line of a verdict begins.
    pub fn label(self) -> &'static str {
        match self {
            Conclusion::Pass => "PASS",
            Conclusion::Incomplete => "INCOMPLETE",
            Conclusion::Fail => "FAIL",
            Conclusion::Error => "ERROR",
        }
    }

    /// The value of the field `verdict`, whose readers know only three.
    pub fn verdict(self) -> Verdict {
        match self {
            Conclusion::Pass => Verdict::Pass,
            Conclusion::Incomplete | Conclusion::Fail => Verdict::Fail,
            Conclusion::Error => Verdict::Error,
        }
    }
}

/// The checks of a result, each with one entry.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Checks(Vec<CheckRecord>);

impl Checks {
    /// Adds an entry. Of two entries for one check the more significant stays, or else the first.
    pub fn add(&mut self, check: CheckRecord) {
        match self.0.iter_mut().find(|known| known.is_same_check(&check)) {
            Some(known) if known.significance() < check.significance() => *known = check,
            Some(_) => {}
            None => self.0.push(check),
        }
    }

    /// Records that a part of `check` proved nothing, if its entry has another result.
    pub fn mark_partial(&mut self, check: &CheckRecord) {
        if let Some(known) = self.0.iter_mut().find(|known| known.is_same_check(check)) {
            known.is_partial = known.conclusion() != Conclusion::Incomplete;
        }
    }

    /// Adds the entries of another run. The result does not depend on the order of the runs.
    pub fn merge(&mut self, other: &Checks) {
        for check in other.iter() {
            match self.0.iter_mut().find(|known| known.is_same_check(check)) {
                Some(known) if (known.significance(), check) < (check.significance(), &*known) => {
                    known.clone_from(check)
                }
                Some(_) => {}
                None => self.0.insert(self.0.partition_point(|known| known < check), check.clone()),
            }
        }
    }

    /// The entries.
    pub fn iter(&self) -> std::slice::Iter<'_, CheckRecord> {
        self.0.iter()
    }

    /// The entries for a reader. `always default` gets the result of the worst of its oracles, though its stored entry is only
    /// about those that have no entry of their own.
    pub fn for_display(&self) -> impl Iterator<Item = CheckRecord> {
        let has_not_held =
            |check: &&CheckRecord| check.result == CheckResult::Failed || check.conclusion() != Conclusion::Pass;
        let oracles = self.iter().filter(|check| of_plan::is_in_default(check)).filter(has_not_held);
        let worst = oracles.max_by_key(|check| check.significance());
        self.iter().map(move |check| match worst {
            Some(worst) if of_plan::is_default(check) && check.significance() < worst.significance() => {
                let reason = format!("it includes {}", worst.subject);
                CheckRecord { result: worst.result, required: worst.required, reason, ..check.clone() }
            }
            _ => check.clone(),
        })
    }

    /// Whether the list has no entry.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The worst result among the required checks. An empty list proves nothing.
    pub fn conclusion(&self) -> Conclusion {
        self.iter().map(CheckRecord::conclusion).max().unwrap_or(Conclusion::Incomplete)
    }

    /// The first entry that causes the conclusion, unless that is a pass.
    pub fn decisive(&self) -> Option<&CheckRecord> {
        let conclusion = self.conclusion();
        self.iter().find(|check| conclusion != Conclusion::Pass && check.conclusion() == conclusion)
    }

    /// The required checks that were not made.
    pub fn missing(&self) -> impl Iterator<Item = &CheckRecord> {
        self.iter().filter(|check| check.conclusion() == Conclusion::Incomplete)
    }
}

impl Extend<CheckRecord> for Checks {
    fn extend<I: IntoIterator<Item = CheckRecord>>(&mut self, checks: I) {
        checks.into_iter().for_each(|check| self.add(check));
    }
}

impl FromIterator<CheckRecord> for Checks {
    fn from_iter<I: IntoIterator<Item = CheckRecord>>(entries: I) -> Checks {
        let mut checks = Checks::default();
        checks.extend(entries);
        checks
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flow(name: &str) -> CheckRecord {
        CheckRecord::held(CheckKind::Flow, name)
    }

    #[test]
    fn only_a_list_whose_required_checks_all_held_passes() {
        let with = |check| Checks::from_iter([flow("a"), check]).conclusion();
        assert_eq!(with(flow("b").not_checked("").optional()), Conclusion::Pass);
        assert_eq!(with(flow("b").not_checked("")), Conclusion::Incomplete);
        assert_eq!(with(flow("a").not_checked("")), Conclusion::Incomplete);
        assert_eq!(with(flow("a").failed("")), Conclusion::Fail);
        assert_eq!(Checks::default().conclusion(), Conclusion::Incomplete);
    }

    #[test]
    fn only_a_check_whose_result_hides_that_it_proved_nothing_is_partial() {
        let mut checks = Checks::from_iter([flow("a").failed(""), flow("b").not_checked(""), flow("c").failed("")]);
        checks.mark_partial(&flow("a"));
        checks.mark_partial(&flow("b"));
        assert_eq!(checks.iter().map(|check| check.is_partial).collect::<Vec<_>>(), [true, false, false]);
    }

    #[test]
    fn always_default_is_shown_with_the_result_of_its_worst_oracle() {
        let always = |name| CheckRecord::held(CheckKind::Always, name);
        let shown_beside = |other| {
            let checks = Checks::from_iter([always("default"), other]);
            checks.for_display().map(|check| check.describe_result()).next().unwrap()
        };
        assert_eq!(shown_beside(always("lost-write").failed("")), "failed");
        assert_eq!(shown_beside(always("one-holder").failed("")), "failed");
        assert_eq!(shown_beside(always("lost-write").failed("").optional()), "failed, as the scenario expects");
        assert_eq!(shown_beside(always("lost-write").not_checked("")), "not checked: it includes lost-write");
        assert_eq!(shown_beside(always("lost-write").not_checked("").optional()), "held");
        assert_eq!(shown_beside(always("no oracle").failed("")), "held");
        assert_eq!(shown_beside(flow("lost-write").failed("")), "held");
    }

    #[test]
    fn merged_runs_keep_the_worst_entry_of_each_check_in_any_order() {
        let entries =
            [flow("b").failed("2"), flow("a").not_checked("").optional(), flow("b").failed("1"), flow("a"), flow("b")];
        for first in 0..entries.len() {
            let mut merged = Checks::default();
            let runs = entries.iter().cycle().skip(first).take(entries.len());
            runs.for_each(|entry| merged.merge(&Checks::from_iter([entry.clone()])));
            assert_eq!(merged, Checks::from_iter([flow("a"), flow("b").failed("1")]));
        }
    }
}
