//! Parses selectors and conditions, with help for the names of other systems.

use plan::{Condition, NameKind, Problem, Selector};

use super::dialect::Help;
use super::foreign::Section;

pub(crate) fn parse_selector(help: &dyn Help, text: &str) -> Result<Selector, Problem> {
    Selector::parse(help.system(), text, Some(&|kind, name, problem| section(kind).explain(help, name, problem)))
}

pub(crate) fn parse_condition(help: &dyn Help, text: &str) -> Result<Condition, Problem> {
    Condition::parse(help.system(), text, Some(&|kind, name, problem| section(kind).explain(help, name, problem)))
}

fn section(kind: NameKind) -> Section {
    match kind {
        NameKind::Selector => Section::Selectors,
        NameKind::Function => Section::Functions,
        NameKind::Mark => Section::Marks,
    }
}
