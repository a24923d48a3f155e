//! Describes a plan by its derivation from a scenario.

use plan::{Plan, ScenarioError};
use scenario::{Continuation, Scenario};
use serde::{Deserialize, Serialize};

/// A seed, and the continuations that were applied to its plan.
///
/// A corpus stores this instead of the plan, so every plan that it gives obeys the scenario's current text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Lineage {
    /// The seed of the first plan, and of all plans that continue it.
    pub seed: u64,
    /// The continuations, in order.
    pub steps: Vec<Continuation>,
}

impl Lineage {
    /// The largest number of continuations. It limits the length of the command that repeats a run.
    pub const MAX_STEPS: usize = 16;

    /// The lineage of a seed's own plan.
    pub fn fresh(seed: u64) -> Lineage {
        Lineage { seed, steps: Vec::new() }
    }

    /// Derives the plan.
    ///
    /// # Errors
    /// As [`Scenario::resolve`] and [`Scenario::continue_plan`].
    pub fn resolve(&self, scenario: &Scenario) -> Result<Plan, ScenarioError> {
        scenario.continue_plan(scenario.resolve(self.seed, None)?, &self.steps)
    }
}

/// Writes `SEED,STEP,STEP`, as in `7,81@12345ms`.
impl From<Lineage> for String {
    fn from(lineage: Lineage) -> String {
        lineage.steps.iter().fold(lineage.seed.to_string(), |text, step| format!("{text},{step}"))
    }
}

impl TryFrom<String> for Lineage {
    type Error = String;

    fn try_from(text: String) -> Result<Lineage, String> {
        let mut parts = text.split(',');
        let seed = parts.next().and_then(|seed| seed.parse().ok()).ok_or("a lineage must begin with a seed")?;
        let steps: Vec<Continuation> = parts.map(str::parse).collect::<Result<_, _>>()?;
        if steps.len() > Lineage::MAX_STEPS {
            return Err(format!("a lineage has at most {} continuations", Lineage::MAX_STEPS));
        }
        Ok(Lineage { seed, steps })
    }
}
