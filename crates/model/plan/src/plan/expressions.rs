//! Parses selectors and conditions with the names in a system's catalogue.

use crate::expressions::call::Call;
use crate::expressions::vocabulary::{NameKind, Vocabulary};
use crate::{Condition, Function, Mark, Problem, Selector, SelectorForm, System};

/// Replaces the help of a problem about a name that the system lacks, if the name has an equivalent.
pub type ExplainName<'a> = &'a dyn Fn(NameKind, &str, Problem) -> Problem;

impl Selector {
    /// Parses a selector such as `other(brokers)`. The names of nodes and topics are checked against the scenario elsewhere.
    ///
    /// # Errors
    /// If the text is not a valid selector of this system.
    pub fn parse(system: System, text: &str, explain: Option<ExplainName<'_>>) -> Result<Self, Problem> {
        Self::from_call(&SystemVocabulary { system, explain }, &Call::parse(text)?)
    }
}

impl Condition {
    /// Parses a condition such as `isr(orders/1) == 1 or blocked(orders) > 10s`. `done(cut)` is short for
    /// `done(cut) == 1`, and a mark such as `send-failed` is true once the run has reached it.
    ///
    /// # Errors
    /// If the text is not a valid condition of this system.
    pub fn parse(system: System, text: &str, explain: Option<ExplainName<'_>>) -> Result<Self, Problem> {
        Self::parse_in(&SystemVocabulary { system, explain }, text)
    }
}

/// The names in a system's catalogue, with the caller's help for other names.
struct SystemVocabulary<'a> {
    system: System,
    explain: Option<ExplainName<'a>>,
}

impl Vocabulary for SystemVocabulary<'_> {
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
        match self.explain {
            Some(explain) => explain(kind, name, problem),
            None => problem,
        }
    }
}
