//! Reads the `verdict.json` next to a trace: the run's verdict and record counts.

use std::path::Path;

use figures::outcome::Outcome;
use figures::review::Side;
use figures::table::Figures;
use outcome::Verdict;
use results::explanation::{Explanation, Observed, report_of, worst_violation};
use serde::Deserialize;
use state::story::Story;
use trace::EventKind;

use super::Model;

/// The fields of `verdict.json` that the app shows. Fields that another version lacks get their defaults.
#[derive(Clone, PartialEq, Eq, Default, Debug, Deserialize)]
#[serde(default)]
pub struct RunRecord {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's variant, if it has any.
    pub variant: Option<String>,
    /// The run's seed.
    pub seed: u64,
    /// `pass`, `fail` and so on.
    pub verdict: String,
    /// The verdict in a sentence.
    pub reason: String,
    /// The counts of lost, duplicated and reordered records.
    pub records: RecordCounts,
    /// The id of the trace's last event. 0 if the file does not say.
    pub events: u64,
}

/// The counts of a run's record anomalies.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Deserialize)]
#[serde(default)]
pub struct RecordCounts {
    /// Acknowledged, but missing at the end.
    pub lost: u64,
    /// Stored more than once.
    pub duplicated: u64,
    /// Stored after a record that was sent later.
    pub out_of_order: u64,
}

impl RunRecord {
    /// Reads the `verdict.json` next to a trace. `None` if it is missing or invalid.
    pub fn beside(trace: &Path) -> Option<RunRecord> {
        RunRecord::in_folder(trace.parent()?)
    }

    /// Reads the `verdict.json` in a run directory. `None` if it is missing or invalid.
    pub fn in_folder(folder: &Path) -> Option<RunRecord> {
        serde_json::from_str(&read_verdict(folder)?).ok()
    }
}

/// The text of the `verdict.json` in a run directory.
pub(super) fn read_verdict(folder: &Path) -> Option<String> {
    std::fs::read_to_string(folder.join("verdict.json")).ok()
}

impl Model {
    /// Takes the text of a `verdict.json`. One that is invalid or belongs to another run becomes [`Model::verdict_problem`].
    pub(crate) fn set_verdict(&mut self, text: &str) {
        let record = self.read_own_record(text);
        self.verdict_problem = record.as_ref().err().map(|problem| {
            format!(
                "verdict.json is not used, because {problem}. Open the trace with the verdict.json of its own folder."
            )
        });
        self.record = record.ok();
        self.outcome = self.record.as_ref().and_then(|_| results::json::read_outcome(text).ok());
        self.verdict = self.record.as_ref().and(results::VerdictFile::from_json(text.as_bytes()).ok());
        self.figures = self.record.as_ref().and_then(|_| Some(Figures::of(&serde_json::from_str(text).ok()?)));
        self.losses = self.find_losses();
    }

    fn read_own_record(&self, text: &str) -> Result<RunRecord, String> {
        let record: RunRecord = serde_json::from_str(text).map_err(|error| format!("it is damaged ({error})"))?;
        if record.scenario != self.header.scenario || record.seed != self.header.seed {
            return Err(format!("it is of {:?} with seed {}", record.scenario, record.seed));
        }
        // The variants of a scenario have the same name and seed.
        let last = self.events.last().map_or(0, |event| event.id.0);
        let is_same_length = record.events == last || (self.problem.is_some() && record.events > last);
        if record.events != 0 && !is_same_length {
            return Err(format!("it is of a run with {} events, and this one has {last}", record.events));
        }
        Ok(record)
    }

    /// The reason why the `verdict.json` that came with the trace was refused.
    pub(crate) fn verdict_problem(&self) -> Option<&str> {
        self.verdict_problem.as_deref()
    }

    /// The harm, the cause and the fix. A run that passes has them too if its scenario expects or allows the harm.
    pub(crate) fn explanation(&self) -> Option<&Explanation> {
        self.verdict.as_ref()?.explanation.as_ref()
    }

    /// All figures of the verdict.
    pub(crate) fn verdict_record(&self) -> Option<&outcome::RunRecord> {
        Some(&self.verdict.as_ref()?.record)
    }

    /// The file or the built-in name of the run's scenario.
    pub(crate) fn source(&self) -> Option<&str> {
        self.verdict.as_ref()?.source.as_deref()
    }

    /// The explanation of a run that has failed.
    pub(crate) fn failure(&self) -> Option<&Explanation> {
        if self.verdict.as_ref()?.record.verdict == Verdict::Fail { self.explanation() } else { None }
    }

    /// The position in the outline of the violation that the verdict leads with. Without a verdict, that of the first.
    pub(crate) fn leading_violation(&self) -> Option<usize> {
        let violations = &self.outline().violations;
        let worst = self.verdict.as_ref().and_then(|verdict| worst_violation(&verdict.record));
        let report = worst.and_then(|worst| self.index_of(report_of(self.events(), worst)?.id));
        let position = violations.iter().position(|item| Some(item.index) == report);
        position.or(if violations.is_empty() { None } else { Some(0) })
    }

    /// Explains the violation that the event at `index` reports, as `odradek show --why violation:N` does.
    pub(crate) fn explain_violation(&self, index: usize) -> Option<Explanation> {
        let report = self.events().get(index).filter(|event| matches!(event.kind, EventKind::Violation { .. }))?;
        let story = Story { waits: self.story_waits(), ..Story::default() };
        let run = Observed { system: self.system(), events: self.events(), story: &story, harmed: &[] };
        Explanation::of_report(run, report, self.verdict.as_ref().and_then(results::VerdictFile::explained))
    }

    /// The run as one side of a review. `None` without a plan.
    pub(crate) fn side(&self) -> Option<Side> {
        Some(Side { runs: Vec::from_iter(self.figures.clone()), ..Side::of_trace(self.plan()?, self.events(), None) })
    }

    /// The `verdict.json` next to the trace, if there is one.
    pub fn record(&self) -> Option<&RunRecord> {
        self.record.as_ref()
    }

    /// The figures of that `verdict.json`. A trace alone does not tell what was lost, because it lacks the final read.
    pub fn outcome(&self) -> Option<&Outcome> {
        self.outcome.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use outcome::ViolationRecord;
    use trace::{Name, Subject};

    use super::*;
    use crate::model::tests::TraceBuilder;

    #[test]
    fn the_leading_violation_is_the_verdicts_and_only_it_has_the_stored_explanation() {
        let mut builder = TraceBuilder::new();
        let cause = builder.lead(2, 1);
        let mut record = outcome::RunRecord { verdict: Verdict::Fail, ..Default::default() };
        for oracle in ["inconsistent-offsets", "lost-write"] {
            let (name, evidence) = (Name::new(oracle), Box::default());
            let subject = Subject::Run;
            builder.emit(
                "world",
                cause,
                EventKind::Violation { oracle: name, signature: name, subject, summary: "".into(), evidence },
            );
            let (oracle, signature) = (oracle.to_owned(), oracle.to_owned());
            record.violations.push(ViolationRecord { oracle, signature, event: cause, ..Default::default() });
        }
        let mut model = builder.model();
        assert_eq!(model.leading_violation(), Some(0));
        (record.scenario, record.seed) = (model.header.scenario.clone(), model.header.seed);
        let mut verdict = serde_json::to_value(&record).unwrap();
        verdict["explanation"] = serde_json::json!({ "harm": "stored", "steps": [{ "text": "shown", "at": 5 }] });
        model.set_verdict(&verdict.to_string());
        assert_eq!(model.leading_violation(), Some(1));
        let explain = |position: usize| model.explain_violation(model.outline().violations[position].index).unwrap();
        assert_eq!((explain(1).harm.as_str(), explain(1).steps[0].text.as_str()), ("stored", "shown"));
        assert_eq!(explain(0).harm, "The check `inconsistent-offsets` failed");
    }
}
