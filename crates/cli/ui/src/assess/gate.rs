//! Decides which findings fail an assessment.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use assess::{Assessment, Effect, Evidence, Finding, Severity};
use deployment::Location;
use outcome::Conclusion;
use runner::Status;
use runner::error::CliError;

use crate::arguments::{Assess, FailOn};
use crate::input;

/// The options `--fail-on`, `--fail-on-limits`, `--allow-incomplete` and `--accept`.
pub struct Gate {
    pub fail_on: FailOn,
    pub includes_limits: bool,
    allows_incomplete: bool,
    /// The accepted ids, each with its line.
    accepted: BTreeMap<String, Location>,
}

impl Gate {
    /// Takes the options, and reads the file of accepted findings.
    pub fn read(arguments: &Assess) -> Result<Gate, CliError> {
        let accepted = arguments.accept.as_deref().map(read_accepted).transpose()?.unwrap_or_default();
        let allows_incomplete = arguments.allow_incomplete || matches!(arguments.fail_on, FailOn::Never);
        Ok(Gate { fail_on: arguments.fail_on, includes_limits: arguments.fail_on_limits, allows_incomplete, accepted })
    }

    /// A failure if a finding fails, and otherwise incomplete if one may be missing.
    pub fn conclusion(&self, assessment: &Assessment) -> Conclusion {
        if !self.failing(assessment).is_empty() {
            Conclusion::Fail
        } else if assessment.is_incomplete() {
            Conclusion::Incomplete
        } else {
            Conclusion::Pass
        }
    }

    /// The exit status.
    pub fn status(&self, assessment: &Assessment) -> Status {
        Status::of(self.conclusion(assessment), self.allows_incomplete)
    }

    pub fn is_accepted(&self, finding: &Finding) -> bool {
        finding.is_accepted_by(|id| self.accepted.contains_key(id))
    }

    /// The ids of a finding's topics or queues that are not accepted yet.
    pub fn open_ids<'a>(&self, finding: &'a Finding) -> Vec<&'a String> {
        finding.member_ids.iter().filter(|id| !self.accepted.contains_key(*id)).collect()
    }

    pub fn accepted_ids(&self) -> BTreeSet<String> {
        self.accepted.keys().cloned().collect()
    }

    /// The ids of the findings and limits that give status 1.
    pub fn failing<'a>(&self, assessment: &'a Assessment) -> Vec<&'a str> {
        let limits = assessment.limits.iter().filter(|_| self.includes_limits);
        let fails = |finding: &&Finding| self.reaches_threshold(finding) && !self.is_accepted(finding);
        assessment.findings.iter().chain(limits).filter(fails).map(|finding| finding.id.as_str()).collect()
    }

    fn reaches_threshold(&self, finding: &Finding) -> bool {
        let is_single_stop = |it: &Evidence| it.before.effect == Effect::Stops && it.before.failure.is_single();
        match self.fail_on {
            FailOn::Lost => finding.severity == Severity::Lost,
            FailOn::Stops => finding.severity == Severity::Lost || finding.evidence.iter().any(is_single_stop),
            FailOn::Twice => finding.severity >= Severity::Twice,
            FailOn::Waits => finding.severity >= Severity::Waits,
            FailOn::NoEffect => true,
            FailOn::Never => false,
        }
    }

    /// The lines of accepted ids that no finding or limit has, in order.
    pub fn unmatched(&self, assessment: &Assessment) -> BTreeSet<&Location> {
        let mut ids = BTreeSet::new();
        for finding in assessment.findings.iter().chain(&assessment.limits) {
            ids.extend(finding.member_ids.iter().chain(&finding.merged_ids).cloned());
            ids.insert(format!("{}/*", finding.rule));
        }
        self.accepted.iter().filter(|(id, _)| !ids.contains(*id)).map(|(_, location)| location).collect()
    }
}

/// Reads one id a line. A comment begins with `#`, at the start of a line or after the id.
fn read_accepted(path: &Path) -> Result<BTreeMap<String, Location>, CliError> {
    let text = input::file::text(path)?;
    let mut accepted = BTreeMap::new();
    for (line, content) in (1..).zip(text.lines()) {
        let location = Location { file: path.display().to_string().into(), line };
        let mut words = content.split_whitespace().take_while(|word| !word.starts_with('#'));
        let Some(id) = words.next() else { continue };
        if words.next().is_some() {
            return Err(CliError::input(format!(
                "error: {location}: expected the id of one finding\nhelp: write one id a line, and `#` before a comment"
            )));
        }
        accepted.insert(id.to_owned(), location);
    }
    Ok(accepted)
}
