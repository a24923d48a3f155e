//! Holds a scenario's document with all its overrides, to which `[chaos] swarm` adds its own.

use std::sync::Arc;

use plan::Plan;

use super::parse::new_report;
use super::source::Source;
use crate::draw::swarm::Overridable;
use crate::syntax::changes::Change;
use crate::syntax::document::{self, Item};
use crate::syntax::overrides;
use crate::syntax::span::Span;
use crate::syntax::variants::Layout;
use crate::table::imported::Imported;
use crate::{expand, read, systems};

/// A valid scenario after `[control]`, `[chaos] vary`, the variant and `--set`.
pub(crate) struct Effective<'a> {
    file: &'a str,
    source: &'a Source,
    /// The overrides that were applied as flags. Spans refer to them by number.
    flags: Vec<String>,
    document: Item,
    /// See [`Report::imported`](crate::table::report::Report::imported).
    imported: Option<(Arc<Imported>, Span)>,
}

impl<'a> Effective<'a> {
    /// Takes the arguments of a call of [`super::parse::draft`] that succeeded.
    pub(crate) fn new(file: &'a str, source: &'a Source, drawn_settings: &[String]) -> Effective<'a> {
        let Source { text, options, .. } = source;
        let flags: Vec<String> = options.set.iter().chain(drawn_settings).cloned().collect();
        let mut report = new_report(file, source, &flags);
        let mut document = document::parse(0, text, &mut report).expect("the text was parsed before");
        let layout = Layout::of(&document);
        expand::document(&mut document, source.changes(options, &layout, drawn_settings), &mut report);
        Effective { file, source, flags, document, imported: report.imported }
    }
}

impl Overridable for Effective<'_> {
    fn gives(&self, path: &str) -> bool {
        overrides::is_given(&self.document, path)
    }

    fn with(&self, overrides: &[String]) -> Option<(Self, Plan)> {
        let flags: Vec<String> = self.flags.iter().chain(overrides).cloned().collect();
        let mut document = self.document.clone();
        let mut report = new_report(self.file, self.source, &flags);
        report.imported.clone_from(&self.imported);
        for (index, flag) in flags.iter().enumerate().skip(self.flags.len()) {
            Change::of_flag(index + 1, flag, &mut report)?.apply(&mut document, &mut report);
        }
        let (sections, report) = read::document(self.file, &document, systems::of_document, report);
        if !report.is_empty() {
            return None;
        }
        Some((Effective { flags, document, imported: report.imported, ..*self }, sections?.draft))
    }

    fn count_warnings(draft: &Plan) -> usize {
        crate::lint::find(systems::of_plan(draft), draft).diagnostics.len()
    }
}
