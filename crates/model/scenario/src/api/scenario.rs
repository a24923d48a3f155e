//! Defines a parsed scenario, and resolves it to a plan for a seed.

use std::collections::BTreeMap;

use plan::diagnostic::ScenarioError;
use plan::{Chaos, Diagnostic, Plan, SEED_LIMIT, System, random};

use super::effective::Effective;
use super::parse;
use super::source::Source;
use crate::draw::extend::Continuation;
use crate::expand::Expansion;
use crate::options::Options;
use crate::read::CrashPoints;
use crate::read::Sections;
use crate::read::variants::Variant;
use crate::syntax::variants::Layout;
use crate::table::files::Files;
use crate::{draw, systems};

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
    /// The parts that the files of `cluster.from` leave open, each as a phrase such as `3 zones`.
    pub assumed: Vec<String>,
    /// The lines of those files that have no effect, or are not applied.
    pub deployment_warnings: Vec<Diagnostic>,
    /// The plan without anything that is drawn. Its seeds are placeholders.
    pub(crate) draft: Plan,
    pub(crate) crash_points: CrashPoints,
    pub(crate) single_instances: Vec<String>,
    pub(crate) layout: Layout,
    /// The input, which is parsed again with the settings that a seed draws.
    pub(crate) source: Source,
}

impl Scenario {
    pub(super) fn new(sections: Sections, mut layout: Layout, expansion: Expansion) -> Scenario {
        let Sections { seed, schedule_seed, chaos, variants, mut draft, crash_points, single_instances } = sections;
        let Expansion { values, files, assumed, warnings: deployment_warnings } = expansion;
        if !files.is_empty() {
            // The text does not show which kind of broker the files describe.
            layout.systems.iter_mut().for_each(|(_, system)| *system = draft.system());
        }
        draft.origin.values = values.into();
        draft.origin.deployment_files = files;
        let source = Source::default();
        Scenario {
            seed,
            schedule_seed,
            chaos,
            variants,
            assumed,
            deployment_warnings,
            draft,
            crash_points,
            single_instances,
            layout,
            source,
        }
    }

    /// Whether any consumer has a group. Does not depend on the seed.
    pub fn has_group(&self) -> bool {
        self.draft.consumers.iter().any(|consumer| consumer.group.is_some())
    }

    /// The table `[original]`, with its paths as they are written.
    pub fn original(&self) -> &plan::Original {
        &self.draft.original
    }

    /// Whether any program or server runs from an image.
    pub fn has_images(&self) -> bool {
        self.draft.all_programs().any(|program| program.container.is_some())
    }

    /// Gives the image of a program or server this digest in all plans.
    pub fn set_digest(&mut self, service: &str, digest: &str) {
        self.source.digests.insert(service.to_owned(), digest.to_owned());
    }

    /// The programs for which the scenario itself says `count = 1`.
    pub fn single_instances(&self) -> &[String] {
        &self.single_instances
    }

    /// Whether `odradek test` also tries the crash points of the programs: `expect.crash_points`.
    pub fn tests_crash_points(&self) -> bool {
        self.crash_points != CrashPoints::None
    }

    /// Whether `odradek test` tries only the likeliest crash points: `expect.crash_points = "quick"`.
    pub fn has_quick_table(&self) -> bool {
        self.crash_points == CrashPoints::Quick
    }

    /// Whether any client uses transactions. Does not depend on the seed.
    pub fn has_transactions(&self) -> bool {
        let mut outputs = self.draft.consumers.iter().filter_map(|consumer| consumer.output.as_ref());
        outputs.any(|output| output.exactly_once)
            || self.draft.producers.iter().any(|producer| producer.transactions.is_some())
    }
}

impl Scenario {
    /// Parses a scenario or a plan. `file` is used only in diagnostics.
    ///
    /// # Errors
    /// If the text, an override or a file that the text names is invalid. All errors are reported together.
    pub fn parse(file: &str, text: &str, options: &Options) -> Result<Scenario, ScenarioError> {
        let files = Files::new(options);
        parse::scenario(file, Source { text: text.into(), options: options.clone(), files, ..Source::default() })
    }

    /// The scenario's name.
    pub fn name(&self) -> &str {
        &self.draft.name
    }

    /// The purpose of the scenario, in one sentence.
    pub fn intent(&self) -> &str {
        &self.draft.intent
    }

    /// The variant that [`Options::variant`] named, if any. The built-in [`WRITTEN`](crate::WRITTEN) is the scenario itself, so that its
    /// runs have the same names with and without it.
    pub fn variant(&self) -> Option<&str> {
        let is_unchanged = self.source.built_in.as_ref().is_some_and(Vec::is_empty);
        self.source.options.variant.as_deref().filter(|_| !is_unchanged)
    }

    /// The variant that applies if none is named. It then runs alone, as if the file had no variants.
    pub fn default_variant(&self) -> Option<&str> {
        self.layout.default.as_deref()
    }

    /// The same text and overrides with this variant.
    ///
    /// # Errors
    /// As [`Scenario::parse`].
    pub fn with_variant(&self, name: &str) -> Result<Scenario, ScenarioError> {
        let options = Options { variant: Some(name.to_owned()), ..self.source.options.clone() };
        parse::scenario(
            &self.draft.origin.file,
            Source { options, built_in: None, digests: BTreeMap::new(), ..self.source.clone() },
        )
    }

    /// Whether a variant has tables of its own, besides `set`.
    pub fn variants_have_tables(&self) -> bool {
        self.layout.has_tables
    }

    /// Whether the scenario is incomplete until a variant is named, because the variants have tables of their own.
    pub fn needs_variant(&self) -> bool {
        self.layout.has_tables && self.variant().or(self.default_variant()).is_none()
    }

    /// The name and the system of each variant, in file order.
    pub fn variant_systems(&self) -> &[(String, System)] {
        &self.layout.systems
    }

    /// Whether the variants run on different systems.
    pub fn compares_systems(&self) -> bool {
        self.layout.systems.windows(2).any(|pair| pair[0].1 != pair[1].1)
    }

    /// Whether the file was a plan: it has a `seed`.
    pub fn is_plan(&self) -> bool {
        self.seed.is_some()
    }

    /// Resolves the scenario to a plan. The default schedule seed is derived from `seed`.
    ///
    /// # Errors
    /// If a seed is 2^53 or more, the settings that `[chaos] vary` draws conflict, or the scenario
    /// [needs a variant](Scenario::needs_variant).
    pub fn resolve(&self, seed: u64, schedule_seed: Option<u64>) -> Result<Plan, ScenarioError> {
        if self.needs_variant() {
            let names: Vec<&str> = self.variants.iter().map(|variant| variant.name.as_str()).collect();
            let help = format!("choose one of {}, as with `odradek run --variant NAME`", names.join(", "));
            let message = "this scenario is complete only with one of its variants";
            return Err(ScenarioError::single(Diagnostic::of_file(&self.draft.origin.file, message, Some(&help))));
        }
        let schedule_seed = schedule_seed.unwrap_or_else(|| random::schedule_seed(seed));
        for (name, value) in [("seed", seed), ("schedule seed", schedule_seed)] {
            if value >= SEED_LIMIT {
                let message = format!("the {name} {value} must be below 2^53");
                return Err(ScenarioError::single(Diagnostic::of_file(&self.draft.origin.file, message, None)));
            }
        }
        let dialect = systems::of_plan(&self.draft);
        let Some(chaos) = &self.chaos else {
            let mut plan = Plan { seed, schedule_seed, ..self.draft.clone() };
            self.source.locate_programs(&mut plan);
            draw::draw_core(dialect, &mut plan);
            return Ok(plan);
        };
        // Settings apply in the warm-up too.
        let warmup_seed = self.draft.warmup_seed_of(seed);
        let drawn = draw::settings::draw_settings(chaos, warmup_seed);
        let mut varied = self.draft_with(&drawn)?;
        if !chaos.swarm.is_empty() {
            let scenario = Effective::new(&self.draft.origin.file, &self.source, &drawn);
            varied = draw::swarm::draw_swarm(dialect, chaos, warmup_seed, scenario, varied);
        }
        let mut plan = Plan { seed, schedule_seed, ..varied };
        plan.origin.values = self.draft.origin.values.clone();
        plan.origin.deployment_files.clone_from(&self.draft.origin.deployment_files);
        self.source.locate_programs(&mut plan);
        draw::draw_core(dialect, &mut plan);
        draw::draw_faults(dialect, chaos, &mut plan);
        Ok(plan)
    }

    /// Applies continuations, in order, to a plan that [`Scenario::resolve`] returned for this scenario.
    ///
    /// # Errors
    /// If there is a continuation and the scenario has no `[chaos]`, or the result is not a valid plan.
    pub fn continue_plan(&self, mut plan: Plan, continuations: &[Continuation]) -> Result<Plan, ScenarioError> {
        if continuations.is_empty() {
            return Ok(plan);
        }
        let file = &self.draft.origin.file;
        let Some(chaos) = &self.chaos else {
            let message = "a plan can be continued only if its scenario has [chaos]";
            return Err(ScenarioError::single(Diagnostic::of_file(file, message, None)));
        };
        draw::extend::apply(systems::of_plan(&plan), chaos, &mut plan, self.draft.faults.len(), continuations);
        // A fault that stays may name a node that only a removed fault would have added.
        Scenario::parse(&format!("a continued plan of {file}"), &plan.to_toml(), &Options::default())?;
        Ok(plan)
    }

    /// The draft with the settings that a seed drew. Variants and the command line override them.
    pub(crate) fn draft_with(&self, drawn: &[String]) -> Result<Plan, ScenarioError> {
        if drawn.is_empty() {
            return Ok(self.draft.clone());
        }
        parse::draft(&self.draft.origin.file, &self.source, drawn)
    }
}
