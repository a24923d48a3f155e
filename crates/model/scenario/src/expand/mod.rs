//! Turns a document as it is written into the one that the reader takes, which has each topic and each service as a table.

mod brokers;
mod deployment;
mod lines;
mod merge;
mod rates;
mod services;

use std::collections::BTreeMap;

use plan::{Diagnostic, WrittenValue};

use self::services::Applications;
use crate::syntax::changes::{Changes, remove_flaws};
use crate::syntax::document::Item;
use crate::syntax::variants;
use crate::table::report::Report;

/// The knowledge about a document that its expanded form no longer shows.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Expansion {
    /// See [`plan::Origin::values`].
    pub(crate) values: BTreeMap<String, WrittenValue>,
    /// The files of `cluster.from`.
    pub(crate) files: Vec<String>,
    pub(crate) assumed: Vec<String>,
    pub(crate) warnings: Vec<Diagnostic>,
}

/// Adds the variant's tables and the deployment's, applies the changes, and expands the patterns. Returns `None` after an error
/// that would cause many others.
pub(crate) fn document(document: &mut Item, changes: Changes<'_>, report: &mut Report) -> Option<Expansion> {
    variants::apply_tables(document, changes.variant);
    let mut list = changes.list(document, report);
    let mut expansion = Expansion::default();
    let mut applications = Applications::default();
    if let Some(mut tables) = deployment::read(document, &list, &mut expansion, report)? {
        applications = Applications::take_from(&mut tables);
        merge::fill(document, &tables);
    }
    // A change that finds no path may name one of the services that a pattern gives.
    list.retain(|change| !change.try_on(document));
    brokers::fit(document);
    let has_parts = services::expand(document, &applications, &mut expansion.assumed, report)?;
    list.into_iter().for_each(|change| change.apply(document, report));
    for producer in document.list_mut("producer").into_iter().flatten() {
        rates::convert_bytes(producer, report)?;
    }
    if changes.options.without_flaws {
        remove_flaws(document);
    }
    if has_parts || report.imported.is_some() {
        expansion.values = lines::of_values(document, report);
    }
    Some(expansion)
}
