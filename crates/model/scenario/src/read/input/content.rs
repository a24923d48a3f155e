//! Reads a key whose value is a file or the file's content.

use plan::{Problem, Size, limits};

use crate::syntax::document::{Item, Node};
use crate::table::Table;
use crate::table::report::Report;

/// Reads `"PATH"`, `{ file = "PATH" }` or `{ text = "CONTENT" }`, and returns the content with `\n` as its line ending.
/// `read_more` reads the further keys of a table.
pub(crate) fn content(
    item: &Item,
    key: &str,
    report: &mut Report,
    read_more: impl FnOnce(&mut Table<'_>, &mut Report),
) -> Option<String> {
    let text = match &item.node {
        Node::Text(name) => report.files.text(name),
        Node::Table(_) => {
            let mut table = Table::open(item, format!("`{key}`"), report)?;
            let [file, text] = ["file", "text"].map(|key| table.spanned::<String>(key, report));
            read_more(&mut table, report);
            table.finish(report);
            match (file, text) {
                (Some(name), None) => report.files.text(&name.value),
                (None, Some(text)) => Ok(text.value),
                _ => Err(Problem::new(format!("`{key}` needs either `file` or `text`"))),
            }
        }
        _ => Err(Problem::new(format!("`{key}` must be the path of a file, not {}", item.type_name()))),
    };
    let text = report.check(item.span, text)?.replace("\r\n", "\n").replace('\r', "\n");
    let too_large = || Problem::new(format!("`{key}` must have at most {}", Size(limits::INPUT_FILE_BYTES)));
    report.check(item.span, (text.len() as u64 <= limits::INPUT_FILE_BYTES).then_some(text).ok_or_else(too_large))
}
