//! Finds the changes of text that set a value, or add an entry to a map, a block or a text.

use std::collections::BTreeMap;

use hcl::edit::Span;
use hcl::edit::expr::{Expression, Object};
use hcl::edit::structure::Block;

use super::source::Source;
use crate::edit::Operation;
use crate::kafka::Part;
use crate::{EditKind, EditSite, Input, Location, Settings};

/// An entry of a map of settings.
pub(super) const ENTRY: &str = "\"{name}\" = \"{value}\"";
/// The indentation that `terraform fmt` adds for each level.
const INDENT: &str = "  ";

/// The way to change a value that a file has as it is. A value that is computed from others has none.
pub(super) enum Editor {
    /// Replaces a number, a string or a switch.
    Scalar(Operation),
    /// Overrides the default of a variable in another place.
    Override(EditSite),
    /// Adds an entry to a map.
    Map(Operation),
    /// Adds a line to a heredoc or a file. A verbatim text is the whole file, without interpolation.
    Lines { operation: Operation, is_verbatim: bool },
    /// Adds an argument to a block.
    Block(BlockEnd),
}

/// The closing brace of a block, which is the first character of its line.
#[derive(Clone)]
pub(super) struct BlockEnd {
    start: Location,
    /// The offset of the line with the brace.
    offset: usize,
    indent: String,
}

impl BlockEnd {
    pub fn of(block: &Block, source: &Source) -> Option<BlockEnd> {
        let (offset, indent) = source.line_before(block.span()?.end.checked_sub(1)?, '}')?;
        Some(BlockEnd { start: source.location(block), offset, indent: indent.to_owned() })
    }

    /// The site that adds `argument`, such as `size = {value}`.
    pub fn addition(&self, argument: &str) -> EditSite {
        let (line, range) = (format!("{}{INDENT}{argument}\n", self.indent), self.offset..self.offset);
        EditSite::new(self.start.clone(), EditKind::Add, argument).edited_by([Operation::splice(
            &self.start.file,
            range,
            &line,
        )])
    }

    /// Adds a map with an entry. The start and the end replace the characters around the entry, so that several entries
    /// share one map.
    pub fn add_map(&self, start: &str, end: &str) -> [Operation; 3] {
        let BlockEnd { offset, indent, .. } = self;
        [
            (offset - 1..*offset, format!("\n{indent}{INDENT}{start}\n")),
            (*offset..*offset, format!("{indent}{INDENT}{INDENT}{ENTRY}\n")),
            (*offset..offset + indent.len() + 1, format!("{indent}{INDENT}{end}\n{indent}}}")),
        ]
        .map(|(range, text)| Operation::splice(&self.start.file, range, &text))
    }
}

impl Editor {
    /// The editor of an expression that is itself the value, and does not only choose or compute one.
    pub fn of(expression: &Expression, source: &Source) -> Option<Editor> {
        let (file, span) = (source.editable_file()?, expression.span()?);
        let scalar = |text| Some(Editor::Scalar(Operation::splice(file, span.clone(), text)));
        match expression {
            Expression::String(_) | Expression::Null(_) => scalar("\"{value}\""),
            Expression::Object(object) => Editor::of_object(object, source),
            Expression::HeredocTemplate(heredoc) => {
                let delimiter = heredoc.delimiter.as_str();
                let start = span.start + source.text.get(span.clone())?.rfind(delimiter)?;
                let (offset, _) = source.line_before(start, delimiter.chars().next()?)?;
                let indent = source.indentation(source.location(expression).line + 1);
                let operation = Operation::splice(file, offset..offset, &format!("{indent}{{name}} = {{value}}\n"));
                Some(Editor::Lines { operation, is_verbatim: false })
            }
            _ if is_constant(expression) => scalar("{value}"),
            _ => None,
        }
    }

    fn of_object(object: &Object, source: &Source) -> Option<Editor> {
        let span = object.span()?;
        let (offset, text) = match source.line_before(span.end.checked_sub(1)?, '}') {
            Some((offset, indent)) => (offset, format!("{indent}{INDENT}{ENTRY}\n")),
            None => (span.start + 1, format!(" {ENTRY},{}", if span.len() == 2 { " " } else { "" })),
        };
        Some(Editor::Map(Operation::splice(source.editable_file()?, offset..offset, &text)))
    }
}

/// Adds a line to the end of a file.
pub(super) fn last_line(input: &Input, line: &str) -> Operation {
    let (end, is_complete) = (input.text.len(), input.text.is_empty() || input.text.ends_with('\n'));
    let text = if is_complete { format!("{line}\n") } else { format!("\n{line}") };
    Operation::splice(&input.at(1).file, end..end, &text)
}

/// Whether an expression is a number or a switch that refers to nothing, such as `7 * 24`.
fn is_constant(expression: &Expression) -> bool {
    match expression {
        Expression::Number(_) | Expression::Bool(_) => true,
        Expression::Parenthesis(inner) => is_constant(inner.inner()),
        Expression::UnaryOp(operation) => is_constant(&operation.expr),
        Expression::BinaryOp(operation) => is_constant(&operation.lhs_expr) && is_constant(&operation.rhs_expr),
        _ => false,
    }
}

/// Leaves a value to a person if it has several meanings, as a variable that gives both the number of replicas and
/// `min.insync.replicas`: the fix of one would change the other.
pub(super) fn keep_unambiguous<'a>(parts: impl Iterator<Item = &'a mut Part>) {
    fn of_settings(settings: &mut Settings) -> impl Iterator<Item = (&str, &mut Option<EditSite>)> {
        settings.entries.iter_mut().map(|(name, entry)| match name.trim_start_matches("log.") {
            name if name.ends_with("replication.factor") => ("replicas", &mut entry.site),
            name if name.ends_with("min.isr") => ("min.insync.replicas", &mut entry.site),
            name => (name, &mut entry.site),
        })
    }
    let mut uses = Vec::new();
    for part in parts {
        for node in &mut part.nodes {
            uses.extend(of_settings(&mut node.settings).chain([("brokers", &mut node.count_site)]));
        }
        for topic in &mut part.topics {
            uses.extend(of_settings(&mut topic.settings));
            uses.extend(topic.partitions.as_mut().map(|count| ("partitions", &mut count.site)));
            uses.extend(topic.replication.as_mut().map(|count| ("replicas", &mut count.site)));
        }
    }
    let mut by_operations: BTreeMap<_, Vec<(&str, &mut EditSite)>> = BTreeMap::new();
    for (meaning, site) in uses {
        if let Some(site) = site {
            by_operations.entry(site.operations.clone()).or_default().push((meaning, site));
        }
    }
    for uses in by_operations.into_values().filter(|uses| uses.iter().any(|(meaning, _)| *meaning != uses[0].0)) {
        uses.into_iter().for_each(|(_, site)| site.operations = Default::default());
    }
}
