//! Does the work of the methods of crate `plan` that need the reader. [`plan::link`] explains the connection.

use plan::link::{NameKind, Reader};

use crate::foreign::Section;
use crate::{Diagnostic, Key, Options, Plan, Problem, Scenario, ScenarioError, System, TableForm};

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
        crate::warnings::find(plan)
    }

    fn exceeds_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String> {
        crate::memory::exceeds_address_space(plan, limit, traced)
    }

    fn exceeds_resident_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String> {
        crate::memory::exceeds_resident(plan, limit, traced)
    }

    fn template(&self, system: System, name: &str) -> String {
        crate::dialect::of_system(system).template(name)
    }

    fn search_variant(&self, system: System, keeps_cluster: bool) -> String {
        crate::chaos::swarm_template::search_variant(system, keeps_cluster)
    }

    fn tables(&self, system: System) -> Vec<&'static TableForm> {
        crate::grammar::tables_for(system).collect()
    }

    fn keys(&self, system: System) -> Vec<&'static Key> {
        crate::grammar::keys_for(system).collect()
    }

    fn explain_unknown(&self, system: System, kind: NameKind, name: &str, problem: Problem) -> Problem {
        let section = match kind {
            NameKind::Selector => Section::Selectors,
            NameKind::Function => Section::Functions,
            NameKind::Mark => Section::Marks,
        };
        section.explain(system, name, problem)
    }
}
