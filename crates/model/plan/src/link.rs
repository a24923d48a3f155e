//! Connects the methods that need the reader, such as [`Plan::parse`], to crate `scenario`.
//!
//! An inherent method must be defined in the crate of its type, but this crate must compile without the reader. It
//! therefore declares one function, which `scenario` defines and the linker finds, as the crates `critical-section` and
//! `getrandom` do.
//!
//! Every function that calls `reader`, directly or not, is `#[inline]`. Its code is then generated only where it is
//! used, and a program that uses none of them links without `scenario`. If the linker reports that
//! `odradek_plan_reader` is undefined, add `scenario` to the program's dependencies, and write `use scenario as _;`.

use crate::{Diagnostic, Key, Options, Plan, Problem, ScenarioError, System, TableForm};

/// The work that crate `scenario` does for methods of this crate.
pub trait Reader {
    /// See [`Plan::parse_with`].
    ///
    /// # Errors
    /// If the text is not a valid plan.
    fn parse_plan(&self, file: &str, text: &str, options: &Options) -> Result<Plan, ScenarioError>;
    /// See [`Plan::warnings`].
    fn warnings(&self, plan: &Plan) -> Vec<Diagnostic>;
    /// See [`Plan::exceeds_memory`].
    fn exceeds_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String>;
    /// See [`Plan::exceeds_resident_memory`].
    fn exceeds_resident_memory(&self, plan: &Plan, limit: u64, traced: bool) -> Option<String>;
    /// See [`System::template`].
    fn template(&self, system: System, name: &str) -> String;
    /// See [`System::search_variant`].
    fn search_variant(&self, system: System, keeps_cluster: bool) -> String;
    /// See [`System::tables`].
    fn tables(&self, system: System) -> Vec<&'static TableForm>;
    /// See [`System::keys`].
    fn keys(&self, system: System) -> Vec<&'static Key>;
    /// Replaces the help of a problem about a `name` that the system lacks, if the name has an equivalent.
    fn explain_unknown(&self, system: System, kind: NameKind, name: &str, problem: Problem) -> Problem;
}

/// The kind of a name in a selector or a condition.
#[derive(Clone, Copy, Debug)]
pub enum NameKind {
    /// A selector, such as `leader`.
    Selector,
    /// A function, such as `isr`.
    Function,
    /// A mark, such as `send-failed`.
    Mark,
}

// SAFETY: the only definition, in `scenario/src/link.rs`, is a safe function with this signature.
unsafe extern "Rust" {
    safe fn odradek_plan_reader() -> &'static dyn Reader;
}

/// The reader of crate `scenario`.
#[inline]
pub(crate) fn reader() -> &'static dyn Reader {
    odradek_plan_reader()
}
