//! Defines a parsed scenario, and resolves it to a plan for a seed.

use crate::diagnostic::ScenarioError;
use crate::plan::SEED_LIMIT;
use crate::{Chaos, Plan, Variant, random};

/// A parsed and validated scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario {
    /// The seed, if the file is a plan.
    pub seed: Option<u64>,
    /// The schedule seed, if the file is a plan that names one.
    pub schedule_seed: Option<u64>,
    /// The `[chaos]` table, if there is one.
    pub chaos: Option<Chaos>,
    /// The `[[variant]]` tables, in file order.
    pub variants: Vec<Variant>,
    /// The plan without anything that is drawn. Its seeds are placeholders.
    pub(crate) draft: Plan,
    /// The input, which is parsed again with the settings that a seed draws.
    pub(crate) source: Source,
}

impl Scenario {
    /// Whether any consumer has a group. Does not depend on the seed.
    pub fn has_group(&self) -> bool {
        self.draft.consumers.iter().any(|consumer| consumer.group.is_some())
    }

    /// Whether any client uses transactions. Does not depend on the seed.
    pub fn has_transactions(&self) -> bool {
        let mut outputs = self.draft.consumers.iter().filter_map(|consumer| consumer.output.as_ref());
        outputs.any(|output| output.exactly_once)
            || self.draft.producers.iter().any(|producer| producer.transactions.is_some())
    }
}

/// The text of a scenario and its command-line overrides.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Source {
    pub(crate) text: String,
    pub(crate) options: Options,
}

/// Changes that the command line makes to a scenario before it is checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// `--set PATH=VALUE`, in order.
    pub set: Vec<String>,
    /// `--without-flaws`: applies `[control]`, drops `cluster.flaws` and `expect.violation`.
    pub without_flaws: bool,
    /// `--variant`: the variant to apply.
    pub variant: Option<String>,
}

impl Scenario {
    /// Parses a scenario or a plan. `file` is used only in diagnostics.
    ///
    /// # Errors
    /// If the text is invalid. All errors are reported together.
    pub fn parse(file: &str, text: &str) -> Result<Scenario, ScenarioError> {
        Scenario::parse_with(file, text, &Options::default())
    }

    /// Parses a scenario with overrides from the command line.
    ///
    /// # Errors
    /// As [`Scenario::parse`], and if an override is invalid. That error names the flag.
    pub fn parse_with(file: &str, text: &str, options: &Options) -> Result<Scenario, ScenarioError> {
        crate::read::scenario(file, text, options)
    }

    /// The scenario's name.
    pub fn name(&self) -> &str {
        &self.draft.name
    }

    /// The purpose of the scenario, in one sentence.
    pub fn intent(&self) -> &str {
        &self.draft.intent
    }

    /// The variant that was applied, if any.
    pub fn variant(&self) -> Option<&str> {
        self.source.options.variant.as_deref()
    }

    /// Whether the file was a plan: it has a `seed`.
    pub fn is_plan(&self) -> bool {
        self.seed.is_some()
    }

    /// Resolves the scenario to a plan. The default schedule seed is derived from `seed`.
    ///
    /// # Errors
    /// If a seed is 2^53 or more, or the settings that `[chaos] vary` draws conflict.
    pub fn resolve(&self, seed: u64, schedule_seed: Option<u64>) -> Result<Plan, ScenarioError> {
        let schedule_seed = schedule_seed.unwrap_or_else(|| random::schedule_seed(seed));
        for (name, value) in [("seed", seed), ("schedule seed", schedule_seed)] {
            if value >= SEED_LIMIT {
                let message = format!("the {name} {value} must be below 2^53");
                return Err(ScenarioError::single(crate::Diagnostic::of_file(&self.draft.origin.file, message, None)));
            }
        }
        let Some(chaos) = &self.chaos else {
            let mut plan = Plan { seed, schedule_seed, ..self.draft.clone() };
            crate::chaos::draw_core(&mut plan);
            return Ok(plan);
        };
        let varied = self.draft_with(&crate::chaos::draw_settings(chaos, seed))?;
        let mut plan = Plan { seed, schedule_seed, ..varied };
        crate::chaos::draw_core(&mut plan);
        crate::chaos::draw_faults(chaos, &mut plan);
        Ok(plan)
    }

    /// The draft with the settings that a seed drew. Variants and the command line override them.
    pub(crate) fn draft_with(&self, drawn: &[String]) -> Result<Plan, ScenarioError> {
        if drawn.is_empty() {
            return Ok(self.draft.clone());
        }
        crate::read::draft(&self.draft.origin.file, &self.source.text, &self.source.options, drawn)
    }
}
