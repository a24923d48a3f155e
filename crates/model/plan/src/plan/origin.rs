//! Records where the parts of a plan are written: in the scenario, or in the files of `cluster.from`.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::diagnostics::location::Location;

/// The source locations of a scenario's parts. Ignored by equality.
#[derive(Clone, Debug, Default)]
pub struct Origin {
    /// The file's name.
    pub file: String,
    /// The location of each part in that file, by its path, such as `fault.cut`.
    pub locations: BTreeMap<String, Location>,
    /// The tables and values of the cluster and its clients, by the paths that `--set` takes. Empty unless the scenario has
    /// `cluster.from` or a pattern, so that its own text lacks some of them.
    pub values: Arc<BTreeMap<String, WrittenValue>>,
    /// The files that `cluster.from` has read.
    pub deployment_files: Vec<String>,
}

impl PartialEq for Origin {
    fn eq(&self, _: &Origin) -> bool {
        true
    }
}

/// A value or a table, with its line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenValue {
    /// The line that gives the value, or that begins the table.
    pub line: FileLine,
    /// The value as TOML; empty for a table.
    pub toml: String,
}

/// A line of a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileLine {
    /// The path, as messages show it.
    pub file: Arc<str>,
    /// The line, from 1.
    pub line: usize,
}

impl fmt::Display for FileLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

impl Origin {
    /// The line at which the value with this path is changed: its own, that of the cluster's setting which a topic inherits, or
    /// else that of the nearest enclosing table.
    pub fn line_of(&self, path: &str) -> Option<&FileLine> {
        let of_topic = path.strip_prefix("topic.").and_then(|rest| rest.rsplit_once(".config."));
        let inherited = of_topic.map(|(_, setting)| format!("cluster.config.{setting}"));
        let tables = path.rmatch_indices('.').map(|(end, _)| &path[..end]);
        let mut candidates = [path].into_iter().chain(inherited.as_deref()).chain(tables);
        candidates.find_map(|path| self.values.get(path)).map(|value| &value.line)
    }
}
