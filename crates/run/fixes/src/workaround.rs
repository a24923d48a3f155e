//! Tries the workaround of a library's known bug, with one further run. Only that run can show the bug to be the cause.

use std::time::Duration;

use outcome::causes::{BugStatus, LibraryBug, Workaround};
use outcome::{Conclusion, RunRecord};
use plan::Plan;
use runner::{Job, Worker};

/// Repeats a run with the workaround. `failures` are the signatures that the run has violated, and `signature` is the one to explain.
pub fn try_workaround(
    worker: &mut Worker,
    plan: &Plan,
    bug: &LibraryBug,
    (signature, failures): (&str, &[String]),
    timeout: Duration,
) -> BugStatus {
    let Some(changed) = with_workaround(plan, bug) else { return BugStatus::Possible };
    match worker.run(&Job::new(&changed, timeout)) {
        Ok(report) => {
            let record = &report.outcome.record;
            conclude(record.conclusion(), &failures_of(record), signature, failures)
        }
        Err(_) => BugStatus::Possible,
    }
}

/// The signatures of a run's unexpected violations.
pub fn failures_of(record: &RunRecord) -> Vec<String> {
    record.violations.iter().filter(|it| !it.expected).map(|it| it.signature.clone()).collect()
}

fn with_workaround(plan: &Plan, bug: &LibraryBug) -> Option<Plan> {
    // A run on an original takes minutes.
    if plan.original.is_selected() {
        return None;
    }
    let mut changed = plan.clone();
    let program = changed.all_programs_mut().find(|program| program.service == bug.service)?;
    match bug.change.clone()? {
        Workaround::Librdkafka(setting) => program.librdkafka = Some(setting),
        Workaround::RestartAfterError(step) => program.restart_after_error = Some(step),
    }
    Some(changed)
}

/// A run that has broken, or that has traded the harm for another, shows nothing.
fn conclude(conclusion: Conclusion, remaining: &[String], signature: &str, earlier: &[String]) -> BugStatus {
    match conclusion {
        Conclusion::Pass => BugStatus::Shown,
        Conclusion::Fail if remaining.iter().any(|it| it == signature) => BugStatus::RuledOut,
        Conclusion::Fail if !remaining.is_empty() && remaining.iter().all(|it| earlier.contains(it)) => {
            BugStatus::Shown
        }
        _ => BugStatus::Possible,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bug_is_shown_only_if_the_harm_is_gone_and_no_other_has_come() {
        let owned = |texts: &[&str]| Vec::from_iter(texts.iter().map(|text| (*text).to_owned()));
        let earlier = owned(&["stuck", "twice"]);
        let status = |conclusion, remaining: &[&str]| conclude(conclusion, &owned(remaining), "stuck", &earlier);
        assert_eq!(status(Conclusion::Pass, &[]), BugStatus::Shown);
        assert_eq!(status(Conclusion::Fail, &["twice"]), BugStatus::Shown);
        assert_eq!(status(Conclusion::Fail, &["twice", "stuck"]), BugStatus::RuledOut);
        assert_eq!(status(Conclusion::Fail, &["lost"]), BugStatus::Possible);
        assert_eq!(status(Conclusion::Incomplete, &[]), BugStatus::Possible);
        assert_eq!(status(Conclusion::Error, &["stuck"]), BugStatus::Possible);
    }
}
