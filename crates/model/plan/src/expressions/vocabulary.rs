//! Declares the names that a selector or a condition may use, which depend on the kind of broker.

use super::call::Call;
use crate::{Function, Mark, Problem, Selector, SelectorForm};

/// The names of one kind of broker, and the help for any other name.
pub(crate) trait Vocabulary {
    fn selectors(&self) -> &'static [SelectorForm];

    fn functions(&self) -> &'static [Function];

    fn marks(&self) -> &'static [Mark];

    /// Whether a mark or a buggify mark has this name.
    fn has_mark(&self, name: &str) -> bool;

    /// Parses a selector for a role, such as `leader(...)`; `None` if the system has no such role.
    fn parse_role(&self, call: &Call) -> Result<Option<Selector>, Problem>;

    /// Replaces the help of a problem about an unknown `name`, if the name has an equivalent in the system.
    fn explain(&self, kind: NameKind, name: &str, problem: Problem) -> Problem;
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
