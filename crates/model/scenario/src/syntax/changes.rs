//! Applies the changes of `[control]`, a variant and the command line to a document.

use plan::Problem;

use super::document::{self, ErrorSink, Item, Node};
use super::span::Span;
use super::{overrides, variants};
use crate::options::Options;

/// All that changes a document before it is read.
#[derive(Clone, Copy)]
pub(crate) struct Changes<'a> {
    pub(crate) options: &'a Options,
    /// The file's variant that applies.
    pub(crate) variant: Option<&'a str>,
    /// The settings of `[chaos] vary`, as `PATH=VALUE`.
    pub(crate) drawn: &'a [String],
    /// The changes of a built-in variant, as `PATH=VALUE`.
    pub(crate) built_in: &'a [String],
}

/// One path with its new value.
pub(crate) struct Change {
    pub(crate) path: String,
    /// The place at which an error about the path is shown.
    span: Span,
    item: Item,
}

impl Changes<'_> {
    /// The changes of `[control]`, the drawn settings, the variants and `--set`, in this order.
    pub(crate) fn list(&self, document: &Item, report: &mut dyn ErrorSink) -> Vec<Change> {
        let Changes { options, variant, drawn, built_in } = *self;
        let mut changes = of_set_table(document.get("control").filter(|_| options.without_flaws));
        // Errors cite flags by number, and those of the command line come first.
        let first_drawn = options.set.len() + 1;
        changes
            .extend(drawn.iter().zip(first_drawn..).filter_map(|(flag, number)| Change::of_flag(number, flag, report)));
        changes.extend(of_set_table(variant.and_then(|name| variants::find(document, name))));
        changes.extend(built_in.iter().filter_map(|flag| Change::of_flag(Span::BUILT_IN, flag, report)));
        changes.extend(options.set.iter().zip(1..).filter_map(|(flag, number)| Change::of_flag(number, flag, report)));
        changes
    }
}

/// The paths and values in the `set` of a table.
fn of_set_table(table: Option<&Item>) -> Vec<Change> {
    let entries = table.and_then(|table| table.get("set")?.entries()).unwrap_or_default();
    overrides::flatten(entries)
        .into_iter()
        .map(|(path, span, item)| Change { path, span, item: item.clone() })
        .collect()
}

impl Change {
    /// Parses the `PATH=VALUE` flag with this number.
    pub(crate) fn of_flag(number: usize, flag: &str, report: &mut dyn ErrorSink) -> Option<Change> {
        let span = Span::new(number, 0..0);
        let Some((path, value)) = flag.split_once('=') else {
            let help = "write PATH=VALUE, such as topic.orders.partitions=6";
            report.error(span, Problem::with_help("a `=` is missing", help));
            return None;
        };
        Some(Change { path: path.trim().to_owned(), span, item: document::value(number, value.trim(), report) })
    }

    /// Returns whether the document has the change's path.
    pub(crate) fn try_on(&self, document: &mut Item) -> bool {
        overrides::apply(document, &self.path, self.item.clone()).is_ok()
    }

    pub(crate) fn apply(self, document: &mut Item, report: &mut dyn ErrorSink) {
        if let Err(problem) = overrides::apply(document, &self.path, self.item) {
            report.error(self.span, problem);
        }
    }
}

/// Makes a document that of a control run.
pub(crate) fn remove_flaws(document: &mut Item) {
    // The key stays, since its presence can select other defaults.
    if let Some(flaws) = document.get_mut("cluster").and_then(|cluster| cluster.get_mut("flaws")) {
        flaws.node = Node::Array(Vec::new());
    }
    if let Some(expect) = document.get_mut("expect") {
        expect.remove("violation");
    }
}
