//! Keeps the output of a run's programs and the names of the files that they read, in every trace mode.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};

use crate::inputs::{STATUS, path_of};
use crate::installed::InstalledPaths;

/// The number of lines that [`NodeOutput::last_lines`] keeps.
const LAST_LINES: usize = 20;
/// The number of a node's lines after which further ones are omitted.
const MAX_LINES: u64 = 50_000;
/// The size of a node's lines after which further ones are omitted, in bytes.
const MAX_BYTES: usize = 8 << 20;
/// The number of files and other paths that are listed for one service.
const MAX_FILES: usize = 10_000;
/// The entry of [`ProgramLog::paths`] that stands for the omitted ones. No path has this state, so no result is reused.
const OMITTED: (&str, &str) = ("(too many files to compare)?", "unknown");

/// One line that a program wrote.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OutputLine {
    /// The time since the start of the run, in nanoseconds.
    pub at_ns: u64,
    /// The program's node.
    pub node: String,
    /// Whether the line went to standard error.
    pub is_stderr: bool,
    /// The line, without its line break and colour codes. Other control characters remain.
    pub text: String,
}

impl OutputLine {
    /// A line that a node has printed.
    pub fn new(at_ns: u64, node: String, is_stderr: bool, text: String) -> OutputLine {
        OutputLine { at_ns, node, is_stderr, text }
    }
}

/// The end and the size of one node's output.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct NodeOutput {
    /// The last 20 lines, oldest first, even if [`ProgramLog::lines`] omits them.
    pub last_lines: VecDeque<OutputLine>,
    /// The number of lines in [`ProgramLog::lines`].
    pub kept: u64,
    /// The number of later lines.
    pub omitted: u64,
    kept_bytes: usize,
}

/// Something that a program used and the simulation does not provide: a `ProgramWarned` event.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProgramWarning {
    /// The node of the program or the stub.
    pub node: String,
    /// The kind of problem: `address-refused`, `loopback-only`, `unreachable`,
    /// `unknown-call`, `unseeded-random`, `not-repeatable`, `bad-protocol`, `openwire`, `repeated-error`,
    /// `removed-request`, `unserved-request`, `sigterm-not-forwarded`,
    /// `hidden-path`, `old-temporary-file`, `output-omitted`, `killed-after-grace`, `mapped-file` or, for a stub, `unknown-route`,
    /// `bad-request`, `unknown-registry-route`, `unchecked-compatibility`, `unreadable-schema`, `unreadable-body`,
    /// `bad-mail` or `mail-over-tls`.
    pub problem: String,
    /// The address, system call, file, duration or request.
    pub subject: String,
}

impl ProgramWarning {
    /// A warning about a node.
    pub fn new(node: String, problem: &str, subject: String) -> ProgramWarning {
        ProgramWarning { node, problem: problem.into(), subject }
    }
}

/// The output, warnings and files of a run's programs. Empty for a run without programs.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ProgramLog {
    /// The lines of all nodes in the order of time: of each node the first 50,000 or 8 MiB.
    pub lines: Vec<OutputLine>,
    /// The nodes that wrote anything, by name.
    pub nodes: BTreeMap<String, NodeOutput>,
    /// The warnings in the order of time, each once for a node.
    pub warnings: Vec<ProgramWarning>,
    /// For each service, its own files that it executed or read, as paths relative to its `dir` or as in its command.
    /// Virtual environments and `node_modules` are left out.
    pub files: BTreeMap<String, BTreeSet<String>>,
    /// For each service, the state of its own folders that it listed, as `PATH/`, and of the paths that it only looked
    /// up, as `PATH?`.
    #[serde(default)]
    pub paths: BTreeMap<String, BTreeMap<String, String>>,
    /// The other paths that programs have read, listed or looked up, such as those of their runtimes and libraries.
    #[serde(skip)]
    pub installed: InstalledPaths,
    /// The real files that programs have changed, which are no inputs.
    #[serde(skip)]
    outputs: BTreeSet<String>,
    /// The kinds of step from the start of chaos on, in the order of their first steps.
    #[serde(skip)]
    pub steps: Vec<steps::StepKind>,
    /// Each service with each node that it has exchanged bytes with, from the start of chaos on.
    #[serde(skip)]
    pub peers: Vec<(String, String)>,
    /// The node whose failure has ended the run.
    #[serde(skip)]
    pub failed_node: Option<String>,
    /// Whether a program published a message without asking for a confirm.
    #[serde(skip)]
    pub lacks_confirms: bool,
    /// The services that connected to another program in a run with flows. Such a service may leave the use of the
    /// brokers to that program, and the flows have their own test of evidence.
    #[serde(skip)]
    pub indirect: BTreeSet<String>,
}

impl ProgramLog {
    /// Adds a line. Returns false if it is beyond the node's limit, and kept only among the last lines.
    pub fn add_line(&mut self, line: OutputLine) -> bool {
        let node = self.nodes.entry(line.node.clone()).or_default();
        let is_kept = node.kept < MAX_LINES && node.kept_bytes < MAX_BYTES;
        if is_kept {
            (node.kept, node.kept_bytes) = (node.kept + 1, node.kept_bytes + line.text.len());
            self.lines.push(line.clone());
        } else {
            node.omitted += 1;
        }
        if node.last_lines.len() == LAST_LINES {
            node.last_lines.pop_front();
        }
        node.last_lines.push_back(line);
        is_kept
    }

    /// Adds the name and the state of an [`Input`](super::inputs::Input). A file's content stands for its status too.
    pub fn add_input(&mut self, service: &str, name: String, state: Option<String>) {
        let files = self.files.entry(service.to_owned()).or_default();
        let paths = self.paths.entry(service.to_owned()).or_default();
        match state {
            _ if self.outputs.contains(path_of(&name)) || files.contains(path_of(&name)) => {}
            _ if files.len() + paths.len() >= MAX_FILES => _ = paths.insert(OMITTED.0.into(), OMITTED.1.into()),
            Some(state) => _ = paths.entry(name).or_insert(state),
            None => {
                paths.remove(&format!("{name}{STATUS}"));
                files.insert(name);
            }
        }
    }

    /// Notes that a program has changed the real file with this name.
    pub fn add_output(&mut self, name: String) {
        self.files.values_mut().for_each(|files| _ = files.remove(&name));
        self.paths.values_mut().for_each(|paths| _ = paths.remove(&format!("{name}{STATUS}")));
        self.outputs.insert(name);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_beyond_the_limit_are_counted_and_stay_among_the_last() {
        let line =
            |node: &str, at_ns| OutputLine { at_ns, node: node.into(), is_stderr: false, text: "x".repeat(1 << 20) };
        let mut log = ProgramLog::default();
        let kept = (0..30).filter(|at| log.add_line(line("a-0", *at))).count();
        assert!(log.add_line(line("b-0", 30)));
        let output = &log.nodes["a-0"];
        assert_eq!((kept, output.kept, output.omitted, log.lines.len()), (8, 8, 22, 9));
        assert!(output.last_lines.iter().map(|line| line.at_ns).eq(10..30));
    }
}
