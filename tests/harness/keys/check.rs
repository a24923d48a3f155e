//! Checks one case: the baseline, the changed scenario, and the control run.

use std::collections::BTreeMap;
use std::rc::Rc;

use plan::{Plan, Scope};
use scenario::{Options, Scenario};
use sim::RunRequest;
use toml::{Table, Value};

use super::case::{Case, Cases, Mode};
use super::catalogue::{self, Group, Key};
use super::effect::{Effect, Run, require, require_gain};
use crate::support::{odradek_with_stdin, printed};

/// The schedule seed of control runs.
const OTHER_SCHEDULE: u64 = 77;

/// Checks cases, and caches the baseline runs that they share.
pub struct Checker<'a> {
    cases: &'a Cases,
    /// Finished runs, keyed by the plan's TOML.
    baselines: BTreeMap<String, Rc<Run>>,
    /// Whether each baseline also runs under another schedule, to find weak cases.
    pub runs_controls: bool,
}

impl<'a> Checker<'a> {
    pub fn new(cases: &'a Cases) -> Self {
        Checker { cases, baselines: BTreeMap::new(), runs_controls: true }
    }

    /// Checks a case in one mode.
    pub fn check(&mut self, key: &Key, case: &Case, mode: Mode) -> Result<(), String> {
        let change = |document: &Table| changed(document, key, case.of.as_deref(), &case.to);
        let plan = |document: &Table| resolve(document, case);
        if case.only.is_some_and(|only| only != mode) {
            // Other keys, and the settings of the newer groups and their members, are errors in the other mode.
            if !matches!(key.group, Group::Setting(scope) if !matches!(scope, Scope::Consumer | Scope::Group)) {
                return Ok(());
            }
            return require_warning(&plan(&change(&self.cases.base(mode)))?, key, true);
        }
        let baseline = self.cases.baseline(key, case, mode);
        let (before, after) = (plan(&baseline)?, plan(&change(&baseline)));
        match case.effect()? {
            Effect::Refused(text) => {
                let error = after.err().unwrap_or_default();
                require(error.contains(&text), || format!("not refused with \"{text}\": {error}"))
            }
            Effect::Warned(warned) => {
                require(warned, || "`warned = false` names no effect".into())?;
                require_warning(&after?, key, true)
            }
            // Without a run, so that no program is started in the test's own process.
            Effect::Plan(text) => {
                let after = after?;
                require_warning(&after, key, false)?;
                require_gain(&text, &before.to_toml(), &after.to_toml())
            }
            Effect::Sweep(text) => require_gain(&text, &sweep(&baseline), &sweep(&change(&baseline))),
            Effect::Overrides(assignment) => {
                let (name, number) = assignment.split_once('=').ok_or("`overrides` takes SETTING=NUMBER")?;
                let number = Value::Integer(number.parse().map_err(|_| format!("`{number}` is not a number"))?);
                let of_brokers = catalogue::find(&format!("broker/{name}"));
                let matters = |document: &Table| {
                    let fingerprint =
                        |document: &Table| plan(document).map(|plan| run(plan).outcome.record.fingerprint);
                    Ok::<_, String>(
                        fingerprint(document)? != fingerprint(&changed(document, &of_brokers, None, &number))?,
                    )
                };
                let overrides = matters(&baseline)? && !matters(&change(&baseline))?;
                require(overrides, || format!("no effect: does not override {name}"))
            }
            effect => {
                let after = after?;
                require_warning(&after, key, false)?;
                self.compare(&effect, before, after)
            }
        }
    }

    fn compare(&mut self, effect: &Effect, before: Plan, after: Plan) -> Result<(), String> {
        let mut control = before.clone();
        control.schedule_seed = OTHER_SCHEDULE;
        let (before, after) = (self.baseline(before), run(after));
        effect.compare(&before, &after).map_err(|shown| format!("no effect: expected {effect:?}, found {shown}"))?;
        if let Effect::More(_) | Effect::Fewer(_) | Effect::Sooner(_) | Effect::Later(_) = effect {
            Effect::Fingerprint("the events differ".into()).compare(&before, &after)?;
            if self.runs_controls {
                let by_chance = effect.compare(&before, &self.baseline(control)).is_ok();
                require(!by_chance, || format!("weak case: another schedule alone also shows {effect:?}"))?;
            }
        }
        Ok(())
    }

    fn baseline(&mut self, plan: Plan) -> Rc<Run> {
        self.baselines.entry(plan.to_toml()).or_insert_with(|| Rc::new(run(plan))).clone()
    }
}

fn changed(document: &Table, key: &Key, of: Option<&str>, value: &Value) -> Table {
    let mut document = document.clone();
    key.set(&mut document, of, value);
    document
}

/// Parses and resolves the document as the program does a scenario file.
fn resolve(document: &Table, case: &Case) -> Result<Plan, String> {
    let options = Options { variant: case.variant.clone(), without_flaws: case.without_flaws, ..Options::default() };
    let scenario = Scenario::parse("keys.toml", &document.to_string(), &options).map_err(|it| it.to_string())?;
    scenario.resolve(scenario.seed.unwrap_or(1), scenario.schedule_seed).map_err(|error| error.to_string())
}

fn run(plan: Plan) -> Run {
    let request = RunRequest { trace: trace::Mode::Full, ..RunRequest::default() };
    let outcome = sim::run(&plan, request).unwrap_or_else(|error| panic!("{error}\n{}", plan.to_toml()));
    Run { outcome }
}

/// Sweeps one seed and returns the output.
fn sweep(document: &Table) -> String {
    let folder = tempfile::tempdir().expect("a temporary folder can be created");
    let output = odradek_with_stdin(folder.path(), &["sweep", "-", "--seeds", "0..1"], document.to_string().as_bytes());
    printed(&output)
}

/// Checks that the plan has a "has no effect" warning for the key if and only if `expected` is true.
fn require_warning(plan: &Plan, key: &Key, expected: bool) -> Result<(), String> {
    let text = format!("`{}` has no effect", key.name);
    let is_warned = scenario::warnings(plan).iter().any(|warning| warning.message.contains(&text));
    let source = "crates/model/scenario/src/systems/kafka/warnings/unapplied.rs";
    require(is_warned == expected, || match expected {
        true => format!("not applied, and the parser does not warn: see {source}"),
        false => "the case names an effect, but the parser warns that there is none".into(),
    })
}
