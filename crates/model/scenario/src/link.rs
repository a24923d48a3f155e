//! Does the work of the methods of crate `plan` that need the reader. [`plan::link`] explains the connection.

use plan::link::{NameKind, Reader};
use plan::{Diagnostic, Options, Plan, Problem, ScenarioError, System};

use crate::help::foreign::Section;
use crate::{Scenario, lint, systems};

// SAFETY: no other crate defines this symbol, and `plan/src/link.rs` declares it with the same signature.
#[unsafe(no_mangle)]
fn odradek_plan_reader() -> &'static dyn Reader {
    &ScenarioReader
}

struct ScenarioReader;

impl Reader for ScenarioReader {
    fn parse_plan(&self, file: &str, text: &str, options: &Options) -> Result<Plan, ScenarioError> {
        let scenario = Scenario::parse_with(file, text, options)?;
        let Some(seed) = scenario.seed else {
            let message = "this is a scenario, not a plan: it has no `seed`";
            let help = "resolve it first: `odradek plan SCENARIO --seed N`";
            return Err(ScenarioError::single(Diagnostic::of_file(file, message, Some(help))));
        };
        let schedule_seed = scenario.schedule_seed;
        scenario.resolve(seed, schedule_seed)
    }

    fn warnings(&self, plan: &Plan) -> Vec<Diagnostic> {
        lint::find(systems::of_plan(plan), plan).diagnostics
    }

    fn unapplied(&self, plan: &Plan) -> Vec<(String, Problem)> {
        lint::find(systems::of_plan(plan), plan).unapplied
    }

    fn exceeds_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String> {
        lint::memory::exceeds_address_space(&systems::of_plan(plan).estimate(plan), limit, traced)
    }

    fn exceeds_resident_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String> {
        lint::memory::exceeds_resident(&systems::of_plan(plan).estimate(plan), limit, traced)
    }

    fn template(&self, system: System, name: &str) -> String {
        systems::of_system(system).template(name)
    }

    fn search_variant(&self, system: System, keeps_cluster: bool) -> String {
        crate::templates::search::search_variant(system, keeps_cluster)
    }

    fn explain_unknown(&self, system: System, kind: NameKind, name: &str, problem: Problem) -> Problem {
        let section = match kind {
            NameKind::Selector => Section::Selectors,
            NameKind::Function => Section::Functions,
            NameKind::Mark => Section::Marks,
        };
        section.explain(systems::of_system(system), name, problem)
    }
}
