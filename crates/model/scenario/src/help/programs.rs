//! Suggests the way to describe a program, for keys and tables that the grammar does not have.

use plan::diagnostic::nearest;

use crate::syntax::document::{Entry, Node};
use crate::syntax::programs::SERVICE_TABLES;

/// The names that Docker Compose, Kubernetes and systemd use, with the key to write instead.
const SYNONYMS: [(&[&str], &str); 4] = [
    (&["cmd", "run", "exec", "program"], "did you mean `command`?"),
    (&["args", "arguments"], "the arguments follow the program in `command`"),
    (&["environment", "envs"], "did you mean `env`?"),
    (&["cwd", "working_dir", "directory"], "did you mean `dir`?"),
];

/// Help for an unknown key of `table`.
pub(crate) fn key_help(table: &str, entry: &Entry) -> Option<&'static str> {
    let key = entry.key.as_str();
    let has_command = || match &entry.item.node {
        Node::Array(items) => items.iter().any(crate::syntax::programs::is_program),
        _ => crate::syntax::programs::is_program(&entry.item),
    };
    match (table, key) {
        ("", "processor") if has_command() => {
            Some("a program is a [[consumer]] with `queues`, and may publish to any queue as well")
        }
        ("", _) if has_command() => {
            Some("a program is a [[service]], or a [[consumer]] or [[producer]] with `command`")
        }
        ("", "flows" | "flow") => Some("write flows = [{ ... }] in [expect]"),
        ("stub", "method" | "path" | "status" | "body") => {
            Some("it belongs to a route: write routes = [{ path = \"/charge\", status = 200 }]")
        }
        ("service", "topic" | "topics" | "group" | "queue" | "queues") => {
            Some("leave it out: a [[service]] may read and write anywhere; or make the program a [[consumer]]")
        }
        ("service", "ports") => Some("write the one `port` that others use; the program may listen on more"),
        _ if !SERVICE_TABLES.contains(&table) => None,
        _ if nearest(key, &["command"]).is_some() => Some(SYNONYMS[0].1),
        _ => SYNONYMS.iter().find(|(keys, _)| keys.contains(&key)).map(|(_, help)| *help),
    }
}
