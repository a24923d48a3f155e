//! Offers the text of a YAML scalar as a file: `server.properties` in a ConfigMap, or `definitions.json` in Helm's values.
//!
//! Pass the result of [`input`] to any reader of properties, `rabbitmq.conf`, JSON or YAML. For a `|` scalar, its
//! locations are lines of the outer file, and every [`Operation`](crate::edit::Operation) other than `splice` changes
//! the outer file. To add a line to a text that may be empty or missing, use `Operation::append_line` on the outer node.

use crate::Input;
use crate::syntax::yaml::Node;

/// The text of a scalar; `None` for any other value.
///
/// The lines of a quoted or folded scalar are not lines of the file. Such a text gets a path of its own, such as
/// `values.yaml (text in line 7)`, and [`Sources::apply`](crate::Sources::apply) refuses its operations.
pub(crate) fn input(node: &Node) -> Option<Input> {
    let (text, location) = (node.text()?, &node.location);
    let (path, text) = match node.is_literal {
        true => (location.file.to_string(), below_line(location.line, text)),
        false => (format!("{} (text in line {})", location.file, location.line), text.to_owned()),
    };
    Some(Input { path: path.into(), text, is_from_folder: false })
}

/// Puts empty lines before a text, so that it begins below `line`.
pub(crate) fn below_line(line: usize, text: &str) -> String {
    "\n".repeat(line) + text
}
