//! Finds the lines of a deployment's files that make a test differ from the base, and shows them in a pull request.

use std::collections::BTreeMap;
use std::path::Path;

use figures::review::Judgement;
use plan::{FileLine, Origin};
use serde::Serialize;

use super::against::TestReview;
use super::base::Base;
use crate::report::annotations;

/// GitHub shows ten annotations of a step.
const MAX_LINES: usize = 10;

/// A line of the files of `cluster.from` that gives another value than in the base.
#[derive(Serialize)]
pub struct ChangedLine {
    /// The path from the root of the repository.
    pub file: String,
    /// The line, from 1. For a value that is gone, that of its table.
    pub line: usize,
    /// The first value that the line changes, as `--set` names it.
    pub path: String,
}

/// Compares the origins of the base's plan and of the current one.
pub fn find(base: &Base, [old, new]: [&Origin; 2]) -> Vec<ChangedLine> {
    let is_imported = |origin: &Origin, line: &FileLine| *line.file != origin.file;
    // A change of the scenario's own load gives the services other names, with the same settings of their applications.
    let has_same = |origin: &Origin, path: &str, toml: &str| match origin.values.get(path) {
        Some(value) => value.toml == toml,
        None => is_of_missing_client(origin, path),
    };
    let mut lines: BTreeMap<&FileLine, &String> = BTreeMap::new();
    for (side, other) in [(new, old), (old, new)] {
        for (path, value) in
            side.values.iter().filter(|(_, value)| !value.toml.is_empty() && is_imported(side, &value.line))
        {
            if !has_same(other, path, &value.toml)
                && let Some(line) = new.line_of(path).filter(|line| is_imported(new, line))
            {
                lines.entry(line).or_insert(path);
            }
        }
    }
    let changed = lines.into_iter().take(MAX_LINES).map(|(FileLine { file, line }, path)| {
        let absolute = Path::new(&**file).canonicalize().unwrap_or_else(|_| file.as_ref().into());
        ChangedLine { file: base.name_of(&absolute), line: *line, path: path.clone() }
    });
    changed.collect()
}

/// Whether a path is that of a value of a producer or consumer that this side does not have.
fn is_of_missing_client(origin: &Origin, path: &str) -> bool {
    let mut tables = path.match_indices('.').skip(1).map(|(end, _)| &path[..end]);
    (path.starts_with("producer.") || path.starts_with("consumer.")) && !tables.any(|it| origin.values.contains_key(it))
}

/// For example `changed: deploy/kafka.yaml:12 (cluster.config.min.insync.replicas)`. `None` without a line.
pub fn describe(lines: &[ChangedLine]) -> Option<String> {
    let ChangedLine { file, line, path } = lines.first()?;
    let others = match lines.len() {
        1 => String::new(),
        MAX_LINES => ", and further lines".to_owned(),
        count => format!(", and {}", strings::counted(count - 1, "further line")),
    };
    Some(format!("changed: {file}:{line} ({path}){others}"))
}

/// The reason why a change to the deployment cannot show, if both sides have read the same file.
pub fn find_shared_file(base: &Base, origins: [&Origin; 2]) -> Option<String> {
    let canonical = |file: &String| Path::new(file).canonicalize().ok();
    let [of_base, current] = origins.map(|origin| Vec::from_iter(origin.deployment_files.iter().filter_map(canonical)));
    let shared = base.name_of(of_base.iter().find(|file| current.contains(file))?);
    Some(format!(
        "both sides have read the same {shared}. Commit it, and give `from` a path relative to the scenario; or render it in a \
         checkout of the base, and give that folder to --against"
    ))
}

/// In a job of GitHub Actions, marks the changed lines of each test that is worse.
pub fn annotate(reviews: &[TestReview], is_failure: bool) -> std::io::Result<()> {
    if std::env::var_os("GITHUB_ACTIONS").is_none_or(|value| value != "true") {
        return Ok(());
    }
    let level = if is_failure { "error" } else { "warning" };
    for test in reviews.iter().filter(|test| test.judgement == Judgement::Worse) {
        let message = super::terminal::review(test).render(false);
        let message = Vec::from_iter(message.trim().lines().take(MAX_LINES)).join("\n");
        for ChangedLine { file, line, .. } in &test.changed_lines {
            crate::output::print_workflow_commands(&annotations::command(level, file, *line, &test.name, &message))?;
        }
    }
    Ok(())
}
