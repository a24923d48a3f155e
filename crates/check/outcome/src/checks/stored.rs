//! Migrates the record of a release that stored no list of checks.

use std::borrow::Cow;

use super::{CheckKind, CheckRecord, Checks};
use crate::{RunRecord, Verdict};

impl RunRecord {
    /// [`RunRecord::checks`], or for a stored record without them one entry that gives its verdict and signature.
    pub fn checks_or_verdict(&self) -> Cow<'_, Checks> {
        if !self.checks.is_empty() {
            return Cow::Borrowed(&self.checks);
        }
        // Such a record has these facts only in its texts.
        let has_failed = self.violations.iter().any(|it| !it.expected) || self.reason.contains("expects a violation");
        let vacuous = self.vacuous.first().and_then(|entry| entry.split(':').next()).unwrap_or_default();
        let run = CheckRecord::held(CheckKind::Run, "run");
        Cow::Owned(Checks(vec![match (self.verdict, vacuous.strip_prefix("fault ")) {
            (Verdict::Pass, _) => run,
            (Verdict::Error, _) => CheckRecord::error(&self.reason),
            (Verdict::Fail, _) if has_failed => run.failed(&self.reason),
            (Verdict::Fail, Some(id)) => CheckRecord::held(CheckKind::Fault, id).not_checked(&self.reason),
            (Verdict::Fail, None) => CheckRecord::held(CheckKind::Run, vacuous).not_checked(&self.reason),
        }]))
    }
}
