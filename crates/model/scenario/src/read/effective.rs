//! Holds a scenario's document with all its overrides, to which `[chaos] swarm` adds its own.

use super::{Reader, apply_flag, apply_overrides, root};
use crate::document::{self, Item};
use crate::input::Files;
use crate::report::Report;
use crate::scenario::Source;
use crate::variants::{self, Layout};
use crate::{Plan, overrides};
use plan::Origin;

/// A valid scenario after `[control]`, `[chaos] vary`, the variant and `--set`.
pub(crate) struct Effective<'a> {
    file: &'a str,
    text: &'a str,
    files: &'a Files,
    /// The overrides that were applied as flags. Spans refer to them by number.
    flags: Vec<String>,
    document: Item,
}

impl<'a> Effective<'a> {
    /// Takes the arguments of a call of [`super::draft`] that succeeded.
    pub(crate) fn new(file: &'a str, source: &'a Source, drawn_settings: &[String]) -> Effective<'a> {
        let Source { text, options, files, .. } = source;
        let flags: Vec<String> = options.set.iter().chain(drawn_settings).cloned().collect();
        let mut report = Report::new(file, text, &flags, files);
        let mut document = document::parse(0, text, &mut report).expect("the text was parsed before");
        let layout = Layout::of(&document);
        let variant = layout.choose(options.variant.as_deref());
        variants::apply_tables(&mut document, variant);
        apply_overrides(&mut document, options, variant, drawn_settings, &mut report);
        Effective { file, text, files, flags, document }
    }

    /// Whether there is a value at this path.
    pub(crate) fn gives(&self, path: &str) -> bool {
        overrides::is_given(&self.document, path)
    }

    /// The scenario with further `PATH=VALUE` overrides, and its draft plan. `None` if it is invalid.
    pub(crate) fn with(&self, overrides: &[String]) -> Option<(Effective<'a>, Plan)> {
        let flags: Vec<String> = self.flags.iter().chain(overrides).cloned().collect();
        let (mut document, mut reader) =
            (self.document.clone(), Reader::new(Report::new(self.file, self.text, &flags, self.files)));
        for (index, flag) in flags.iter().enumerate().skip(self.flags.len()) {
            apply_flag(&mut document, index + 1, flag, &mut reader.report);
        }
        let mut draft = root(&mut reader, &document).filter(|_| reader.report.is_empty())?.draft;
        draft.origin = Origin { file: self.file.into(), locations: reader.locations };
        Some((Effective { flags, document, ..*self }, draft))
    }
}

/// Whether `[chaos] swarm` names this family. The cluster is read before `[chaos]`, and needs to know.
pub(crate) fn has_family(chaos: Option<&Item>, family: &str) -> bool {
    match chaos.and_then(|chaos| chaos.get("swarm")).map(|swarm| &swarm.node) {
        Some(document::Node::Array(names)) => names.iter().any(|name| name.text() == Some(family)),
        _ => false,
    }
}
