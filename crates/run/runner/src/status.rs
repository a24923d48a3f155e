//! Defines the exit statuses, and derives them from the conclusion of checks.

use outcome::{Conclusion, Verdict};

/// The exit status of a command. Scripts rely on these values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Status {
    /// The command succeeded and all expectations held.
    Good = 0,
    /// An expectation failed, or was not checked.
    Failed = 1,
    /// Bad usage or input.
    BadInput = 2,
    /// A run ended without a result: it hung, aborted or hit an internal error.
    Broken = 3,
    /// Only from `confirm`: the simulated and the real run differ in a condition that may decide the result.
    NotComparable = 4,
}

impl From<Verdict> for Status {
    fn from(verdict: Verdict) -> Status {
        match verdict {
            Verdict::Pass => Status::Good,
            Verdict::Fail => Status::Failed,
            Verdict::Error => Status::Broken,
        }
    }
}

impl Status {
    /// The status of a result. `allows_incomplete` is `--allow-incomplete`.
    pub fn of(conclusion: Conclusion, allows_incomplete: bool) -> Status {
        if allows_incomplete && conclusion == Conclusion::Incomplete {
            Status::Good
        } else {
            conclusion.verdict().into()
        }
    }
}
