//! The warnings of a finished run, as callers get them.

use harness::conclude::warnings::of_empty_chaos;
use outcome::Warning;
use plan::Plan;
use scenario::Scenario;
use serde::{Deserialize, Serialize};

/// A fact about a finished run that limits the meaning of its verdict.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct RunWarning {
    /// The key by which a sweep counts equal warnings: `KIND/SUBJECT`, without figures that depend on the seed.
    pub signature: String,
    /// The fact and its remedy.
    pub message: String,
}

impl RunWarning {
    pub(crate) fn of(Warning { signature, message }: Warning) -> RunWarning {
        RunWarning { signature, message }
    }

    /// The warning for a plan for which the scenario's `[chaos]` drew no fault. The run itself cannot find that, because a
    /// plan does not contain `[chaos]`.
    pub fn of_empty_chaos(scenario: &Scenario, plan: &Plan) -> Option<RunWarning> {
        of_empty_chaos(plan).filter(|_| scenario.chaos.is_some()).map(RunWarning::of)
    }
}

impl From<RunWarning> for Warning {
    fn from(RunWarning { signature, message }: RunWarning) -> Warning {
        Warning { signature, message }
    }
}
