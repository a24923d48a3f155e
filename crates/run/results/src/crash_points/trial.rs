//! Defines a trial that has failed, with each of its violations and their causes.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use outcome::causes::{BugStatus, Cause, Mark};
use outcome::inputs::InputSearch;
use outcome::{Behaviour, CheckRecord, Conclusion, RunRecord};
use plan::{Flow, Signature};
use serde::{Deserialize, Serialize};

use super::{Inexact, Outcome};
use crate::explanation::Explanation;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FailedTrial {
    pub load: Load,
    /// The signature of the worst violation.
    pub signature: String,
    pub summary: String,
    /// The number of that violation in its run, from 1.
    pub violation: Option<usize>,
    /// The known mistake that the trial proves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mistake: Option<trace::Mistake>,
    /// The folder of the run.
    pub directory: PathBuf,
    /// Whether the trial has a second instance of the service, which the scenario lacks.
    #[serde(default)]
    pub adds_instance: bool,
    /// All violations, once for each of their causes. Older builds did not record them.
    #[serde(default)]
    pub violations: Vec<Violation>,
    /// The required checks that the run could not make, each as `not checked: NAME`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    unchecked: Behaviour,
}

/// The inputs that a service has when a failure hits it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Load {
    Single,
    Backlog,
    /// A backlog that no input follows, so that nothing repairs the state before the checks of servers.
    LastBacklog,
}

/// A violation with one of its causes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Violation {
    pub signature: String,
    pub summary: String,
    /// As [`outcome::ViolationRecord::headline`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    headline: Option<String>,
    /// The number in its run, from 1. `None` if the run has failed without a violation.
    pub number: Option<usize>,
    pub outcome: Outcome,
    /// A violation that no input's steps explain has a cause with only a name and a service.
    pub cause: Cause,
    /// The part of the explanation that needs no steps of programs. Older builds did not record it.
    #[serde(default, rename = "harm", skip_serializing_if = "Option::is_none")]
    pub of_run: Option<Explanation>,
    /// See [`RunRecord::odd_inputs`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub odd_inputs: Option<InputSearch>,
    /// The distinct behaviours of its inputs, or only its signature if it has no inputs. Older builds did not record them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub behaviours: BTreeSet<Behaviour>,
    /// The name of the accepted finding that covers it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepted_as: Option<String>,
    /// The permission that keeps it from failing, although it is not accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inexact: Option<Inexact>,
}

impl Violation {
    /// The unexpected violations of a failed run with this explanation. `service` is the one that the fault has hit, if there is one.
    pub fn all_of(record: &RunRecord, explanation: Option<&Explanation>, service: &str) -> Vec<Violation> {
        let mut all: Vec<Violation> = Vec::new();
        // The run's own explanation has the odd inputs already, which `explain` adds after the cause.
        let explanation = if record.odd_inputs.is_some() { None } else { explanation };
        for (number, it) in (1..).zip(&record.violations).filter(|(_, it)| !it.expected) {
            if all.iter().any(|known| known.signature == it.signature) {
                continue;
            }
            let outcome = Outcome::of_violation(record, &it.signature);
            let mut plain = Violation::new(service, &it.signature, &it.summary, Some(number), outcome);
            plain.headline = it.headline.clone().or(plain.headline);
            let behaviours = record.flows.iter().filter_map(|flow| flow.behaviours.get(&it.signature));
            plain.behaviours = behaviours.flatten().cloned().collect();
            plain.odd_inputs.clone_from(&record.odd_inputs);
            let causes = record.causes_of(&it.signature);
            plain.of_run = Some(match explanation {
                Some(known) if known.signature == it.signature && known.steps_title.is_empty() => known.clone(),
                Some(known) if known.signature == it.signature && !plain.is_of_flow() => {
                    Explanation { steps: Vec::new(), steps_title: String::new(), ..known.clone() }
                }
                _ => Explanation::of_record(record, it),
            });
            let explained: Vec<_> = causes.map(|cause| Violation { cause: cause.clone(), ..plain.clone() }).collect();
            all.extend(if explained.is_empty() { vec![plain] } else { explained });
        }
        if all.is_empty() {
            let signature = record.signature().unwrap_or_default();
            all.push(Violation::new(service, &signature, &record.reason, None, Outcome::of(record, &[])));
        }
        for violation in all.iter_mut().filter(|violation| violation.behaviours.is_empty()) {
            violation.behaviours.insert(Behaviour::from([violation.signature.clone()]));
        }
        all
    }

    fn new(service: &str, signature: &str, summary: &str, number: Option<usize>, outcome: Outcome) -> Violation {
        let mut cause = Cause {
            name: Cause::name_of(&Vec::from_iter([service].into_iter().chain(signature.split('/')))),
            service: service.to_owned(),
            ..Cause::default()
        };
        cause.marks.extend((outcome == Outcome::Stuck && !service.is_empty()).then(|| Mark::of_wait(service)));
        Violation {
            signature: signature.into(),
            summary: summary.into(),
            headline: Some(summary.into()),
            number,
            outcome,
            cause,
            of_run: None,
            odd_inputs: None,
            behaviours: BTreeSet::new(),
            accepted_as: None,
            inexact: None,
        }
    }

    /// The harm with the cause, the fix and the steps, but without a command.
    pub fn explain(&self) -> Explanation {
        let of_older_build =
            || Explanation { harm: self.title(), cause: self.summary.clone(), ..Explanation::default() };
        let explanation = self.of_run.clone().unwrap_or_else(of_older_build).with_cause(&self.cause);
        self.odd_inputs.iter().fold(explanation, Explanation::with_inputs)
    }

    /// The arguments of `odradek` that show the violation in the folder of its run.
    pub fn command(&self, directory: &Path) -> String {
        let run = crate::shell_quote(&directory.display().to_string());
        match self.number {
            Some(number) if self.outcome != Outcome::Error => format!("show {run} --why violation:{number}"),
            _ => format!("replay {run}"),
        }
    }

    pub fn is_of_flow(&self) -> bool {
        Signature(&self.signature).oracle() == Flow::SLUG
    }

    /// The violation of the same run that explains this one: itself if it has a known mistake, else the first of the same input.
    /// A violation without an input follows from any. One with a mistake is preferred, and then one that shows a failed request.
    pub fn leader<'a>(&'a self, all: &'a [Violation]) -> &'a Violation {
        let own = &self.cause.difference;
        let related = all.iter().filter(|it| own.failed.is_empty() || it.cause.difference.has_input_of(own));
        let rank = |Violation { cause, .. }: &&Violation| {
            let has_error = cause.marks.iter().any(|mark| mark.result.starts_with(Mark::FAILED));
            (!cause.is_identified(), cause.difference.failed.is_empty(), !has_error)
        };
        if self.cause.is_identified() { self } else { related.min_by_key(rank).unwrap_or(self) }
    }

    /// The mistake, or else the difference or the summary, in one sentence.
    pub fn title(&self) -> String {
        let Cause { service, step, mistake, marks, .. } = &self.cause;
        if let Some(bug) = self.cause.bug_that_is(BugStatus::Shown) {
            return format!("{} {}", bug.library, bug.symptom);
        }
        match (mistake, self.outcome) {
            (Some(mistake), _) => mistake.text.clone(),
            _ if step.is_empty() => outcome::headline_of(self.headline.as_deref(), &self.summary).to_owned(),
            _ if marks.iter().any(|mark| mark.result == Mark::REPEATED) => format!("{service} repeats `{step}`"),
            _ => format!("{service} leaves an input without its `{step}`"),
        }
    }
}

impl FailedTrial {
    /// `outcome` is that of the whole run.
    pub fn new(
        record: &RunRecord,
        explanation: Option<&Explanation>,
        outcome: Outcome,
        service: &str,
        load: Load,
        directory: PathBuf,
    ) -> FailedTrial {
        let mut violations = Violation::all_of(record, explanation, service);
        if outcome == Outcome::Error {
            violations.iter_mut().for_each(|it| it.outcome = outcome);
        }
        let worst = violations.iter().find(|it| it.outcome == outcome).unwrap_or(&violations[0]);
        let (signature, summary, violation) = (worst.signature.clone(), worst.summary.clone(), worst.number);
        let (violation, mistake) =
            (violation.filter(|_| outcome != Outcome::Error), record.mistake(&signature).cloned());
        let unchecked = record.checks.iter().filter(|check| was_not_made(check));
        FailedTrial {
            load,
            signature,
            summary,
            violation,
            mistake,
            directory,
            adds_instance: false,
            violations,
            unchecked: unchecked.map(|check| format!("not checked: {}", check.name())).collect(),
        }
    }

    /// The checks that the run could not make, if there are any. They are accepted like a behaviour.
    pub fn unchecked(&self) -> Option<&Behaviour> {
        if self.unchecked.is_empty() { None } else { Some(&self.unchecked) }
    }

    /// Gives the trial of an older build its one violation.
    pub(super) fn complete(&mut self, service: &str, outcome: Outcome) {
        if self.violations.is_empty() {
            let mut only = Violation::new(service, &self.signature, &self.summary, self.violation, outcome);
            only.cause.name.extend(self.mistake.iter().map(|it| format!("/{}", it.slug)));
            only.cause.mistake.clone_from(&self.mistake);
            self.violations.push(only);
        }
    }

    /// Whether accepted findings cover all its violations.
    pub fn is_known(&self) -> bool {
        !self.violations.is_empty() && self.violations.iter().all(|it| it.accepted_as.is_some())
    }

    /// Whether it has a violation that nothing covers, not even inexactly.
    pub fn is_new(&self) -> bool {
        self.violations.is_empty() || self.violations.iter().any(|it| it.accepted_as.is_none() && it.inexact.is_none())
    }
}

/// Whether a required check was left out, wholly or in part.
fn was_not_made(check: &CheckRecord) -> bool {
    check.conclusion() == Conclusion::Incomplete || check.is_partial
}
