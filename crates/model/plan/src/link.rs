//! Connects the methods that need the reader, such as [`Plan::parse`], to crate `scenario`.
//!
//! An inherent method must be defined in the crate of its type, but this crate must compile without the reader. It
//! therefore declares one function, which `scenario` defines and the linker finds, as the crates `critical-section` and
//! `getrandom` do.
//!
//! Every function that calls `reader`, directly or not, is `#[inline]`. Its code is then generated only where it is
//! used, and a program that uses none of them links without `scenario`. If the linker reports that
//! `odradek_plan_reader` is undefined, add `scenario` to the program's dependencies, and write `use scenario as _;`.

use crate::expressions::call::Call;
use crate::expressions::vocabulary::Vocabulary;
use crate::{
    Condition, Diagnostic, Function, Mark, Options, Plan, Problem, ScenarioError, Selector, SelectorForm, System,
};

pub use crate::expressions::vocabulary::NameKind;

/// The work that crate `scenario` does for methods of this crate.
pub trait Reader {
    /// See [`Plan::parse_with`].
    ///
    /// # Errors
    /// If the text is not a valid plan.
    fn parse_plan(&self, file: &str, text: &str, options: &Options) -> Result<Plan, ScenarioError>;
    /// See [`Plan::warnings`].
    fn warnings(&self, plan: &Plan) -> Vec<Diagnostic>;
    /// See [`Plan::unapplied`].
    fn unapplied(&self, plan: &Plan) -> Vec<(String, Problem)>;
    /// See [`Plan::exceeds_memory`].
    fn exceeds_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String>;
    /// See [`Plan::exceeds_resident_memory`].
    fn exceeds_resident_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String>;
    /// See [`System::template`].
    fn template(&self, system: System, name: &str) -> String;
    /// See [`System::search_variant`].
    fn search_variant(&self, system: System, keeps_cluster: bool) -> String;
    /// Replaces the help of a problem about a `name` that the system lacks, if the name has an equivalent.
    fn explain_unknown(&self, system: System, kind: NameKind, name: &str, problem: Problem) -> Problem;
}

// SAFETY: the only definition, in `scenario/src/link.rs`, is a safe function with this signature.
unsafe extern "Rust" {
    safe fn odradek_plan_reader() -> &'static dyn Reader;
}

/// The reader of crate `scenario`.
#[inline]
fn reader() -> &'static dyn Reader {
    odradek_plan_reader()
}

impl Plan {
    /// Parses a plan.
    ///
    /// # Errors
    /// If the text is not a valid scenario, or has no `seed`.
    #[inline]
    pub fn parse(file: &str, text: &str) -> Result<Plan, ScenarioError> {
        Plan::parse_with(file, text, &Options::default())
    }

    /// Parses a plan with overrides from the command line.
    ///
    /// # Errors
    /// As [`Plan::parse`], and if an override is invalid.
    #[inline]
    pub fn parse_with(file: &str, text: &str, options: &Options) -> Result<Plan, ScenarioError> {
        reader().parse_plan(file, text, options)
    }

    /// Warnings about legal but probably unintended input, such as a fault that is too short to have an effect.
    #[inline]
    pub fn warnings(&self) -> Vec<Diagnostic> {
        reader().warnings(self)
    }

    /// The parts of the plan that a run does not apply as they are written, each with its path. They make it incomplete.
    #[inline]
    pub fn unapplied(&self) -> Vec<(String, Problem)> {
        reader().unapplied(self)
    }

    /// Returns an error message if the run's estimated address space exceeds `limit` bytes, as `ulimit -v` counts them.
    /// `traced` means that the run keeps a full trace in memory.
    #[inline]
    pub fn exceeds_memory(&self, limit: u64, traced: bool) -> Option<String> {
        reader().exceeds_memory(self, limit, traced)
    }

    /// Returns an error message if the run's estimated resident memory exceeds `limit` bytes. `traced` is as in
    /// [`Plan::exceeds_memory`].
    #[inline]
    pub fn exceeds_resident_memory(&self, limit: u64, traced: bool) -> Option<String> {
        reader().exceeds_resident_memory(self, limit, traced)
    }
}

impl System {
    /// A commented example scenario with this name.
    #[inline]
    pub fn template(self, name: &str) -> String {
        reader().template(self, name)
    }

    /// Returns two variants to append to a new scenario: its default, and `search`, in which each seed draws faults and
    /// settings in place of the written faults. With `keeps_cluster`, no setting of the brokers is drawn.
    #[inline]
    pub fn search_variant(self, keeps_cluster: bool) -> String {
        reader().search_variant(self, keeps_cluster)
    }
}

impl Selector {
    /// Parses a selector of this system.
    ///
    /// # Errors
    /// If the text is not a valid selector.
    #[inline]
    pub fn parse_for(system: System, text: &str) -> Result<Self, Problem> {
        Self::from_call(&SystemVocabulary::of(system), &Call::parse(text)?)
    }
}

impl Condition {
    /// Parses a condition with the functions and marks of this system.
    ///
    /// # Errors
    /// As [`Condition::parse`].
    #[inline]
    pub fn parse_for(system: System, text: &str) -> Result<Self, Problem> {
        Self::parse_in(&SystemVocabulary::of(system), text)
    }
}

/// The names in a system's catalogue, with the reader's help for other names.
struct SystemVocabulary {
    system: System,
    reader: &'static dyn Reader,
}

impl SystemVocabulary {
    #[inline]
    fn of(system: System) -> SystemVocabulary {
        SystemVocabulary { system, reader: reader() }
    }
}

impl Vocabulary for SystemVocabulary {
    fn selectors(&self) -> &'static [SelectorForm] {
        self.system.catalogue().selectors
    }

    fn functions(&self) -> &'static [Function] {
        self.system.catalogue().functions
    }

    fn marks(&self) -> &'static [Mark] {
        self.system.catalogue().marks
    }

    fn has_mark(&self, name: &str) -> bool {
        self.system.catalogue().has_mark(name)
    }

    fn parse_role(&self, call: &Call) -> Result<Option<Selector>, Problem> {
        (self.system.catalogue().parse_selector)(call)
    }

    fn explain(&self, kind: NameKind, name: &str, problem: Problem) -> Problem {
        self.reader.explain_unknown(self.system, kind, name, problem)
    }
}
