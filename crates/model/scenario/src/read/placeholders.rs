//! Checks the placeholders in a template.

use plan::diagnostic::unknown;
use plan::input::Placeholders;

use crate::syntax::span::Span;
use crate::table::report::Report;

/// Reports unknown placeholders, because a typo would otherwise be sent literally.
pub(crate) fn check_placeholders(text: &str, span: Span, known: &[&str], report: &mut Report) {
    for part in text.split('{').skip(1) {
        let Some((word, _)) = part.split_once('}') else { continue };
        // A template that cannot have `{uuid}` is not filled by `Placeholders`.
        let is_generated = known.contains(&"uuid");
        if !is_generated && Placeholders::cycle_of(word).is_some() {
            report.error(span, unknown("placeholder", "{cycle:...}", known.iter().copied()));
        }
        let is_known = known.contains(&word) || word == Placeholders::BRACE && is_generated;
        if !word.is_empty() && word.chars().all(|c| c.is_ascii_lowercase()) && !is_known {
            report.error(span, unknown("placeholder", &format!("{{{word}}}"), known.iter().copied()));
        }
    }
}
