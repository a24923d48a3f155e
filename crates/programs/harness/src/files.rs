//! Reads the files whose lines are facts, at the end of a run.

// A program's files are real files.
#![allow(clippy::disallowed_methods)]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use harness::context::RunContext;
use processes::{Failure, Severity};
use trace::{EventId, EventKind, Name};

use crate::HasPrograms;
use crate::node::Node;

/// The size of a file that is read, in bytes.
const MAX_FILE_BYTES: u64 = 64 << 20;
/// The number of a node's written files that learning looks at.
pub const MAX_WRITTEN_FILES: usize = 100;

/// Records each line of each program's `files` as a fact. A file that several nodes share is read once.
pub fn read_all(run: &RunContext, cause: EventId) {
    let mut seen: BTreeSet<(String, PathBuf)> = BTreeSet::new();
    for node in run.programs().all_nodes().iter().filter(|node| node.owner.is_none()) {
        for (name, pattern) in &node.program.files {
            match lines(node, pattern, &mut |file| seen.insert((name.clone(), file.to_owned()))) {
                Ok(lines) => record(run, node.name, Name::new(name), &lines, cause),
                Err(error) => {
                    let message = format!("cannot read the file {pattern} of {}: {error}", node.name);
                    node.fail(run, cause, Failure::Run { problem: "query", severity: Severity::Error, message });
                }
            }
        }
        for path in node.written_files.take() {
            if let Ok(lines) = lines(node, &path, &mut |_| true) {
                run.state.inventory.borrow_mut().written_files.insert((
                    node.program.service.clone(),
                    path,
                    lines.len(),
                ));
            }
        }
    }
}

/// The lines that are not blank, in the files that match a pattern and that `is_new` accepts.
fn lines(node: &Node, pattern: &str, is_new: &mut dyn FnMut(&Path) -> bool) -> io::Result<Vec<String>> {
    let Some(folder) = node.created_folder() else { return Ok(Vec::new()) };
    let (parent, name) = pattern.split_at(pattern.rfind('/').map_or(0, |slash| slash + 1));
    let mut lines = Vec::new();
    for file in folder.overlay.find_files(Path::new(parent), &|candidate| matches(name, candidate))? {
        if file.metadata()?.len() > MAX_FILE_BYTES {
            return Err(io::Error::other(format!("it has more than {} MiB", MAX_FILE_BYTES >> 20)));
        }
        if is_new(&file) {
            let content = fs::read(&file)?;
            let text = encoding::decode_lossy(&content);
            lines.extend(text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned));
        }
    }
    Ok(lines)
}

fn matches(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => pattern == name,
    }
}

fn record(run: &RunContext, node: Name, name: Name, lines: &[String], cause: EventId) {
    let read = run.world.emit_for(node, cause, EventKind::QueryRan { query: name, rows: lines.len() as u64 });
    for line in lines {
        run.world.emit_for(node, read, EventKind::Did { what: name, id: line.as_str().into() });
    }
}
