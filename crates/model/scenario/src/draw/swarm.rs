//! Draws the settings of `[chaos] swarm` for a seed.
//!
//! A system lists its [`Step`]s. Each step sees the plan that the earlier ones left, and proposes [`Choice`]s. A choice is
//! applied only if the scenario gives none of its paths, and if the reader then has no error and no new warning. So a step
//! need not repeat the reader's rules, and the scenario's own values always win.

use std::fmt::Display;

use plan::random::Stream;
use plan::{Catalogue, Chaos, Duration, Plan};

use super::dialect::Drawing;

/// A family keeps its defaults in one of this many seeds, because some bugs appear only with those.
const DEFAULTS_ONE_IN: u64 = 5;

/// The family that lowers the brokers' thresholds of size, count and time.
pub(crate) const THRESHOLDS: &str = "thresholds";
/// The families that draw the buggify marks `FAMILY/…`. These families test the built-in brokers, and not a user's system.
pub(crate) const MARK_FAMILIES: [&str; 2] = [THRESHOLDS, "errors"];

/// A valid scenario, which can be read again with further overrides.
pub(crate) trait Overridable: Sized {
    /// Whether there is a value at this path.
    fn gives(&self, path: &str) -> bool;

    /// The scenario with further `PATH=VALUE` overrides, and its draft plan. `None` if it is invalid.
    fn with(&self, overrides: &[String]) -> Option<(Self, Plan)>;

    /// The number of warnings that a draft gets.
    fn count_warnings(draft: &Plan) -> usize;
}

/// One part of a family of settings.
pub(crate) struct Step {
    /// The family's name in `[chaos] swarm`.
    family: &'static str,
    /// The name of the step's random stream.
    name: &'static str,
    draw: fn(&Plan, &mut Draw<'_>),
    /// Whether the step also runs in seeds in which the family keeps its defaults.
    is_unconditional: bool,
}

impl Step {
    pub(crate) const fn new(family: &'static str, name: &'static str, draw: fn(&Plan, &mut Draw<'_>)) -> Step {
        Step { family, name, draw, is_unconditional: false }
    }

    /// Makes the step run in every seed, for a value that follows from the others.
    pub(crate) const fn in_every_seed(self) -> Step {
        Step { is_unconditional: true, ..self }
    }
}

/// Values that are consistent only together, and so are applied all or not at all.
#[derive(Default)]
pub(crate) struct Choice {
    /// Paths and values, as `--set` takes them.
    values: Vec<(String, String)>,
    allowed: Vec<&'static str>,
}

impl Choice {
    /// Adds a number, a boolean, or a value that is written as TOML.
    pub(crate) fn set(&mut self, path: impl Into<String>, value: impl Display) -> &mut Choice {
        self.values.push((path.into(), value.to_string()));
        self
    }

    /// Adds a text or a duration.
    pub(crate) fn set_text(&mut self, path: impl Into<String>, value: impl Display) -> &mut Choice {
        self.set(path, plan::write::text(&value.to_string()))
    }

    /// Names the entries of `expect.allow` for the guarantees that these values give up.
    pub(crate) fn allow(&mut self, anomalies: &[&'static str]) -> &mut Choice {
        self.allowed.extend(anomalies);
        self
    }

    fn overrides(&self) -> impl Iterator<Item = String> {
        self.values.iter().map(|(path, value)| format!("{path}={value}"))
    }
}

/// The random numbers of one step, and the choices that it has proposed.
pub(crate) struct Draw<'a> {
    pub(crate) stream: Stream,
    scenario_gives: &'a dyn Fn(&str) -> bool,
    choices: Vec<Choice>,
}

impl Draw<'_> {
    /// Begins a choice.
    pub(crate) fn choice(&mut self) -> &mut Choice {
        self.choices.push(Choice::default());
        self.choices.last_mut().expect("a choice was just added")
    }

    /// Whether the scenario or an earlier step gives a value at this path.
    pub(crate) fn gives(&self, path: &str) -> bool {
        (self.scenario_gives)(path)
    }

    /// Proposes the longest time that settle may need, unless the scenario gives a length.
    pub(crate) fn settle_within(&mut self, plan: &Plan, seconds: u64) {
        if !self.gives("phases.settle") {
            self.choice().set_text("phases.settle", plan::Duration::from_secs(seconds));
            self.choice().set("phases.ends_early", plan.expect.never.is_empty());
        }
    }

    /// Proposes a log-uniform number as a choice of its own.
    pub(crate) fn number(&mut self, path: impl Into<String>, low: u64, high: u64) {
        let number = self.stream.log_uniform(low, high + 1).min(high);
        self.choice().set(path, number);
    }

    /// Proposes a log-uniform duration as a choice of its own.
    pub(crate) fn duration(&mut self, path: impl Into<String>, low_ms: u64, high_ms: u64) {
        let duration: Duration = self.stream.duration(low_ms, high_ms);
        self.choice().set_text(path, duration);
    }

    /// Proposes one of these texts as a choice of its own.
    pub(crate) fn one_of(&mut self, path: impl Into<String>, texts: &[&str]) {
        let text = *self.stream.pick(texts);
        self.choice().set_text(path, text);
    }
}

/// Shortens the brokers' restarts, so that one can fall between two steps of a protocol, and more faults fit into a run.
pub(crate) const QUICK_RESTARTS: Step =
    Step::new(THRESHOLDS, "startup", |_, draw| draw.one_of("cluster.startup", &["0s", "0s", "300ms"]));

/// The names of a system's families.
pub(crate) fn families(dialect: &dyn Drawing) -> Vec<&'static str> {
    let names: indexmap::IndexSet<&str> =
        dialect.swarm_steps().iter().map(|step| step.family).chain(MARK_FAMILIES).collect();
    names.into_iter().collect()
}

/// The buggify marks of a family, or with `None` those of no family.
pub(crate) fn marks_of(catalogue: &Catalogue, family: Option<&str>) -> impl Iterator<Item = &'static str> {
    let family_of = |mark: &str| MARK_FAMILIES.into_iter().find(|it| mark.split('/').next() == Some(it));
    catalogue.buggify.iter().map(|mark| mark.name).filter(move |mark| family_of(mark) == family)
}

/// Draws the buggify marks of the scenario's families, each in half of the seeds that draw its family.
pub(super) fn draw_marks(chaos: &Chaos, plan: &Plan) -> Vec<String> {
    let families = chaos.swarm.iter().filter(|family| !keeps_defaults(plan.warmup_seed(), &plan.name, family));
    let marks = families.flat_map(|family| marks_of(plan.system().catalogue(), Some(family)));
    let is_drawn =
        |mark: &&str| Stream::new(plan.warmup_seed(), &format!("chaos/swarm/{}/{mark}", plan.name)).one_in(2);
    marks.filter(is_drawn).map(str::to_owned).collect()
}

fn keeps_defaults(seed: u64, scenario: &str, family: &str) -> bool {
    Stream::new(seed, &format!("chaos/swarm/{scenario}/{family}")).one_in(DEFAULTS_ONE_IN)
}

/// Returns `draft`, which was read from `scenario`, with the settings that the seed draws.
pub(crate) fn draw_swarm<S: Overridable>(
    dialect: &dyn Drawing,
    chaos: &Chaos,
    seed: u64,
    scenario: S,
    draft: Plan,
) -> Plan {
    // The name makes a sweep over several scenarios cover more combinations.
    let prefix = format!("chaos/swarm/{}", draft.name);
    let steps = dialect.swarm_steps().iter().filter(|step| chaos.swarm.iter().any(|family| family == step.family));
    let mut state = State { warnings: S::count_warnings(&draft), scenario, plan: draft, allowed: Vec::new() };
    for step in steps {
        if keeps_defaults(seed, &state.plan.name, step.family) && !step.is_unconditional {
            continue;
        }
        let stream = Stream::new(seed, &format!("{prefix}/{}/{}", step.family, step.name));
        let mut draw = Draw { stream, scenario_gives: &|path| state.scenario.gives(path), choices: Vec::new() };
        (step.draw)(&state.plan, &mut draw);
        let mut choices = draw.choices;
        choices.retain(|choice| state.is_open(choice));
        state.apply(&choices);
    }
    let State { mut plan, allowed, .. } = state;
    for anomaly in allowed {
        if !plan.expect.allow.iter().any(|known| known == anomaly) {
            plan.expect.allow.push(anomaly.to_owned());
        }
    }
    plan
}

/// The scenario with the choices so far.
struct State<S> {
    scenario: S,
    plan: Plan,
    /// The number of the plan's warnings.
    warnings: usize,
    allowed: Vec<&'static str>,
}

impl<S: Overridable> State<S> {
    /// Whether the scenario gives none of the choice's paths, and asks for none of the guarantees that it gives up.
    fn is_open(&self, choice: &Choice) -> bool {
        let expect = &self.plan.expect;
        let is_asked_for = |anomaly: &&str| {
            let mut named = expect.named_oracles().chain(expect.violation.iter().map(String::as_str));
            named.any(|oracle| anomaly.split('/').next() == Some(oracle))
        };
        !choice.values.iter().any(|(path, _)| self.scenario.gives(path)) && !choice.allowed.iter().any(is_asked_for)
    }

    /// Applies the choices that the reader accepts. Usually it accepts all, so they are tried together first.
    fn apply(&mut self, choices: &[Choice]) {
        if choices.is_empty() {
            return;
        }
        let overrides: Vec<String> = choices.iter().flat_map(Choice::overrides).collect();
        let read = self.scenario.with(&overrides).map(|(scenario, plan)| (S::count_warnings(&plan), scenario, plan));
        match read.filter(|(warnings, ..)| *warnings <= self.warnings) {
            Some(accepted) => {
                (self.warnings, self.scenario, self.plan) = accepted;
                self.allowed.extend(choices.iter().flat_map(|choice| &choice.allowed));
            }
            None if choices.len() > 1 => {
                let (first, second) = choices.split_at(choices.len() / 2);
                self.apply(first);
                self.apply(second);
            }
            None => {}
        }
    }
}
