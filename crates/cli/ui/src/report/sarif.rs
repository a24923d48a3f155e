//! Writes SARIF 2.1.0, which code scanning shows as annotations of files: the parts that all results share, and a sweep's findings.

use std::path::{Path, PathBuf};

use outcome::causes::SourceLine;
use results::page::{CodeRow, Entry, Page};
use serde_json::{Value, json};

use crate::output;

pub const SARIF: output::Kind = output::Kind("a SARIF report", |file| {
    serde_json::from_str::<Value>(&output::text_of(file))
        .is_ok_and(|it| it["runs"][0]["tool"]["driver"]["name"] == "Odradek")
});

/// The rule of a finding that is no known mistake.
const OTHER_RULE: &str = "finding";
const FINDING_ID: &str = "findingId/v1";

/// Renders a document with one run, which gets its tool.
pub fn document(rules: Vec<Value>, mut run: Value) -> String {
    run["results"].as_array_mut().into_iter().for_each(|results| keep_apart(results));
    run["tool"] =
        json!({ "driver": { "name": "Odradek", "semanticVersion": env!("CARGO_PKG_VERSION"), "rules": rules } });
    let document =
        json!({ "$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": [run] });
    state::printable(&format!("{document:#}\n"))
}

/// Renders the new findings. Accepted ones are left out, because GitHub ignores a result's `suppressions`.
///
/// Code scanning closes each alert that an upload lacks, so the run counts as successful only if all tables are complete.
pub fn of_pages(pages: &[Page]) -> String {
    let (mut rule_ids, mut results) = (Vec::new(), Vec::new());
    for entry in new_findings(pages) {
        let rule_id = entry.mistake.as_deref().unwrap_or(OTHER_RULE);
        if !rule_ids.contains(&rule_id) {
            rule_ids.push(rule_id);
        }
        let lines: Vec<Value> = entry.code.iter().filter_map(line_location).collect();
        // Code scanning rejects a result without a location.
        let first = lines.first().cloned().unwrap_or_else(|| location(&entry.file, 1, 0));
        results.push(json!({
            "ruleId": rule_id,
            "ruleIndex": rule_ids.iter().position(|it| *it == rule_id),
            "level": "error",
            "message": { "text": plain_text(&message(entry)) },
            "locations": [first],
            "relatedLocations": Vec::from_iter(lines.into_iter().skip(1)),
            "partialFingerprints": fingerprints(&entry.name),
        }));
    }
    let partial = pages.iter().filter(|page| !page.is_complete);
    let notifications = Vec::from_iter(partial.map(|page| {
        let text = format!(
            "{} does not have all crash points, so a finding that it lacks may still exist. {}",
            page.title, page.verdict
        );
        json!({ "level": "warning", "message": { "text": plain_text(&text) } })
    }));
    let invocation =
        json!({ "executionSuccessful": notifications.is_empty(), "toolExecutionNotifications": notifications });
    document(rule_ids.into_iter().map(rule).collect(), json!({ "invocations": [invocation], "results": results }))
}

/// Identifies a result by its name.
pub fn fingerprints(name: &str) -> Value {
    json!({ FINDING_ID: name })
}

/// GitHub identifies a result by its rule and `primaryLocationLineHash`. Its upload computes that from the line, and warns of any
/// other value. So only results that would otherwise become one alert get their names as that hash.
fn keep_apart(results: &mut [Value]) {
    let place = |result: &Value| {
        let location = &result["locations"][0]["physicalLocation"];
        json!([result["ruleId"], location["artifactLocation"], location["region"]["startLine"]])
    };
    let places: Vec<Value> = results.iter().map(place).collect();
    for (result, own) in results.iter_mut().zip(&places) {
        if places.iter().filter(|other| *other == own).count() > 1 {
            let fingerprints = &mut result["partialFingerprints"];
            fingerprints["primaryLocationLineHash"] = fingerprints[FINDING_ID].clone();
        }
    }
}

fn rule(id: &str) -> Value {
    let (title, help) = match id {
        OTHER_RULE => {
            ("A fault makes the service lose, repeat or hold up its work".to_owned(), "Follow the message".to_owned())
        }
        mistake => (
            format!("A mistake of the service: {}", mistake.replace('-', " ")),
            format!("See `odradek explain {mistake}`"),
        ),
    };
    json!({
        "id": id,
        "shortDescription": { "text": title },
        "fullDescription": { "text": "A finding of `odradek sweep`, which injects faults." },
        "help": { "text": format!("{help}, or accept the finding with `odradek accept`.") },
        "properties": { "tags": ["reliability"] },
    })
}

pub(super) fn new_findings(pages: &[Page]) -> impl Iterator<Item = &Entry> {
    pages.iter().flat_map(|page| &page.entries).filter(|entry| entry.accepted.is_none())
}

/// The line of the user's code that a row shows, unless it only leads to another.
pub(super) fn line_of(row: &CodeRow) -> Option<&SourceLine> {
    row.line.as_ref().filter(|line| !row.is_caller && !line.text.is_empty())
}

fn line_location(row: &CodeRow) -> Option<Value> {
    let line = line_of(row)?;
    let mut location = location(&line.file, line.line as usize, line.text.encode_utf16().count());
    location["message"] = json!({ "text": plain_text(&row.remark) });
    Some(location)
}

pub(super) fn message(entry: &Entry) -> String {
    let explanation = &entry.explanation;
    let mut lines = vec![format!("{}: {}", entry.label, explanation.headline()), format!("when: {}", entry.example)];
    let code = entry.code.iter().filter(|row| !row.is_caller);
    lines.extend(code.map(|row| format!("{} {}: {}", row.place(), row.text, row.remark)));
    if !explanation.possibility.is_empty() {
        lines.push(format!("maybe: {}", explanation.possibility));
    }
    if let Some(fix) = &explanation.fix {
        lines.push(format!("fix: {}", fix.text));
        lines.extend(fix.setting.iter().map(|line| format!("{} {}: {}", line.place(), line.code(), line.note)));
    }
    lines.extend(entry.caveats.iter().cloned());
    // The folder of a run is on the machine of the CI job.
    let again = entry.commands.iter().find(|(label, _)| *label == "again");
    lines.push(format!("again: odradek {}", again.map_or(&explanation.command, |(_, arguments)| arguments)));
    lines.push(format!("name: {}", entry.name));
    lines.join("\n")
}

/// Keeps users' text from being read as a placeholder (section 3.11.5 of SARIF) or as a link (3.11.6).
pub fn plain_text(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}").replace("](", "] (")
}

/// `length` is that of the line in UTF-16 code units, which SARIF counts by default.
pub fn location(file: &str, line: usize, length: usize) -> Value {
    // GitHub requires all four bounds. The end column is exclusive.
    let region = json!({ "startLine": line.max(1), "startColumn": 1, "endLine": line.max(1), "endColumn": length + 1 });
    json!({ "physicalLocation": { "artifactLocation": { "uri": uri(Path::new(file)) }, "region": region } })
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Returns a URI that is relative to the current folder, or a `file:` URI for a path outside it.
fn uri(path: &Path) -> String {
    let path = canonical(path);
    let path = std::env::current_dir().ok().and_then(|current| path.strip_prefix(current).ok()).unwrap_or(&path);
    if path.is_absolute() { format!("file://{}", encode(path)) } else { encode(path) }
}

fn encode(path: &Path) -> String {
    path.as_os_str()
        .as_encoded_bytes()
        .split(|byte| *byte == b'/')
        .map(strings::percent_encode)
        .collect::<Vec<_>>()
        .join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_results_with_the_same_rule_and_line_have_a_hash_of_their_own() {
        let result = |(name, line)| json!({ "ruleId": "a", "locations": [location("app.py", line, 0)], "partialFingerprints": fingerprints(name) });
        let mut results = [("one", 1), ("two", 1), ("three", 2)].map(result);
        keep_apart(&mut results);
        let hashes = results.map(|it| it["partialFingerprints"]["primaryLocationLineHash"].clone());
        assert_eq!(hashes, [json!("one"), json!("two"), Value::Null]);
    }
}
