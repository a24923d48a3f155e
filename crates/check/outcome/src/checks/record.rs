//! Defines one entry of a list of checks.

use serde::{Deserialize, Serialize};

use super::Conclusion;

/// The part of a scenario or of a command that asks for a check.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckKind {
    /// The run was carried out, and had work to judge.
    Run,
    /// An entry of `expect.flows`.
    Flow,
    /// An entry of a server's `checks`.
    Query,
    /// An entry of `expect.never`.
    Never,
    /// An entry of `expect.eventually`.
    Eventually,
    /// An oracle, or `default` for those that have no entry of their own.
    Always,
    /// An entry of `expect.violation`.
    Violation,
    /// An entry of `expect.sometimes`.
    Sometimes,
    /// A fault that is not `optional` hit something.
    Fault,
    /// A caller's requests could show whether their service works.
    Caller,
    /// A service kept running, and worked again after the faults.
    Service,
    /// A property of many runs, such as that none is missing.
    Sweep,
    /// A setting, load or failure that the user asked for was applied.
    Applied,
}

/// The result of one check.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckResult {
    /// The check was left out, or could not have failed.
    NotChecked,
    /// The check could have failed, and did not.
    Held,
    /// The check found a violation.
    Failed,
    /// The run could not be carried out.
    Error,
}

/// One check with its result.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct CheckRecord {
    /// The part of the scenario that asks for the check.
    pub kind: CheckKind,
    /// The name of the flow, oracle, fault or service, or the condition.
    pub subject: String,
    /// The result.
    pub result: CheckResult,
    /// Whether a pass needs this check to hold. False for an expected violation, and for a check that is another command's job.
    pub required: bool,
    /// The cause of any result but `held`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// Whether a part of the check proved nothing, which its result does not show.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
}

impl CheckRecord {
    /// A required check that held.
    pub fn held(kind: CheckKind, subject: impl ToString) -> CheckRecord {
        let subject = subject.to_string();
        CheckRecord {
            kind,
            subject,
            result: CheckResult::Held,
            required: true,
            reason: String::new(),
            is_partial: false,
        }
    }

    /// The entry of a run that could not be carried out.
    pub fn error(reason: impl Into<String>) -> CheckRecord {
        CheckRecord { result: CheckResult::Error, reason: reason.into(), ..CheckRecord::held(CheckKind::Run, "run") }
    }

    /// The same check, as failed.
    pub fn failed(self, reason: impl Into<String>) -> CheckRecord {
        CheckRecord { result: CheckResult::Failed, reason: reason.into(), ..self }
    }

    /// The same check, as not made.
    pub fn not_checked(self, reason: impl Into<String>) -> CheckRecord {
        CheckRecord { result: CheckResult::NotChecked, reason: reason.into(), ..self }
    }

    /// The same check, without an effect on the verdict.
    pub fn optional(self) -> CheckRecord {
        CheckRecord { required: false, ..self }
    }

    /// The conclusion of a list that has only this entry.
    pub fn conclusion(&self) -> Conclusion {
        match self.result {
            _ if !self.required => Conclusion::Pass,
            CheckResult::Held => Conclusion::Pass,
            CheckResult::NotChecked => Conclusion::Incomplete,
            CheckResult::Failed => Conclusion::Fail,
            CheckResult::Error => Conclusion::Error,
        }
    }

    /// The check's name for display, such as `flow orders to invoices`.
    pub fn name(&self) -> String {
        let prefix = match self.kind {
            CheckKind::Run | CheckKind::Always | CheckKind::Sweep if self.subject != super::of_plan::DEFAULT => "",
            CheckKind::Run | CheckKind::Always | CheckKind::Sweep => "always ",
            CheckKind::Applied => "",
            CheckKind::Flow => "flow ",
            CheckKind::Query => "query ",
            CheckKind::Never => "never ",
            CheckKind::Eventually => "eventually ",
            CheckKind::Violation => "violation ",
            CheckKind::Sometimes => "sometimes ",
            CheckKind::Fault => "fault ",
            CheckKind::Caller => "caller ",
            CheckKind::Service => "service ",
        };
        format!("{prefix}{}", self.subject)
    }

    /// The result for display, such as `not checked: REASON`.
    pub fn describe_result(&self) -> String {
        match self.result {
            CheckResult::Held => "held".into(),
            CheckResult::Failed if self.required => "failed".into(),
            CheckResult::Failed => "failed, as the scenario expects".into(),
            CheckResult::NotChecked => format!("not checked: {}", self.reason),
            CheckResult::Error => "error".into(),
        }
    }

    /// The signature of a run that this entry decides, and that has no unexpected violation.
    pub(crate) fn signature(&self) -> String {
        match (self.result, self.kind) {
            (CheckResult::Error, _) => "broken/setup".into(),
            (CheckResult::Failed, _) => "missing/expected-violation".into(),
            (_, CheckKind::Fault) => format!("vacuous/{}", self.subject),
            _ => format!("vacuous/{}", self.name()),
        }
    }

    pub(super) fn is_same_check(&self, other: &CheckRecord) -> bool {
        self.kind == other.kind && self.subject == other.subject
    }

    /// Orders the entries of one check. A mark that one run has reached outranks the runs that have not.
    pub(super) fn significance(&self) -> (Conclusion, CheckResult) {
        (self.conclusion(), self.result)
    }
}
