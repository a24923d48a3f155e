//! Writes SARIF 2.1.0, which code scanning shows as annotations of files: the parts that all results share, and a sweep's findings.

use std::path::{Component, Path, PathBuf};

use results::page::{CodeRow, Entry, Page};
use serde_json::{Value, json};

use crate::output;

pub const SARIF: output::Kind = output::Kind("a SARIF report", |file| {
    serde_json::from_str::<Value>(&output::text_of(file))
        .is_ok_and(|it| it["runs"][0]["tool"]["driver"]["name"] == "Odradek")
});

/// Renders a document with one run, which gets its tool.
pub fn document(rules: Vec<Value>, mut run: Value) -> String {
    run["tool"] =
        json!({ "driver": { "name": "Odradek", "semanticVersion": env!("CARGO_PKG_VERSION"), "rules": rules } });
    let document =
        json!({ "$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": [run] });
    state::printable(&format!("{document:#}\n"))
}

/// Renders the new findings. Accepted ones are left out, because GitHub ignores a result's `suppressions`.
pub fn of_pages(pages: &[Page]) -> String {
    const RULE: &str = "finding";
    let rule = json!({
        "id": RULE,
        "shortDescription": { "text": "A failure makes the service lose, repeat or hold up its work" },
        "fullDescription": { "text": "A finding of `odradek sweep`, which simulates failures." },
        "help": { "text": "Follow the remedy in the message, or accept the finding with `odradek accept`." },
        "properties": { "tags": ["reliability"] },
    });
    let result = |(page, entry): (&Page, &Entry)| {
        let lines: Vec<Value> = entry.code.iter().filter_map(line_location).collect();
        // Code scanning rejects a result without a location.
        let first = lines.first().cloned().unwrap_or_else(|| location(&page.file, 1, 0));
        json!({
            "ruleId": RULE,
            "ruleIndex": 0,
            "level": "error",
            "message": { "text": plain_text(&message(entry)) },
            "locations": [first],
            "relatedLocations": Vec::from_iter(lines.into_iter().skip(1)),
            "partialFingerprints": { "findingId/v1": entry.name },
        })
    };
    let entries = pages.iter().flat_map(|page| page.entries.iter().map(move |entry| (page, entry)));
    document(
        vec![rule],
        json!({ "results": Vec::from_iter(entries.filter(|(_, it)| it.accepted.is_none()).map(result)) }),
    )
}

fn line_location(row: &CodeRow) -> Option<Value> {
    let line = row.line.as_ref().filter(|it| !row.is_caller && !it.text.is_empty())?;
    let mut location = location(&line.file, line.line as usize, line.text.encode_utf16().count());
    location["message"] = json!({ "text": plain_text(&row.remark) });
    Some(location)
}

fn message(entry: &Entry) -> String {
    let code = entry
        .code
        .iter()
        .filter(|row| !row.is_caller)
        .map(|row| format!("{} {}: {}", row.place(), row.text, row.remark));
    let again = entry.commands.first().map(|(label, arguments)| format!("{label}: odradek {arguments}"));
    let lines = [format!("{}: {}.", entry.label(), entry.title)]
        .into_iter()
        .chain(code)
        .chain([format!("example: {}", entry.example)]);
    lines
        .chain(entry.advice.iter().cloned())
        .chain(again)
        .chain([format!("name: {}", entry.name)])
        .collect::<Vec<_>>()
        .join("\n")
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

/// Returns the URI of a file relative to a folder. Both must exist.
pub fn uri_from(folder: &Path, file: &Path) -> String {
    let (folder, file) = (canonical(folder), canonical(file));
    let shared = folder.components().zip(file.components()).take_while(|(one, other)| one == other).count();
    encode(&PathBuf::from_iter(
        folder.components().skip(shared).map(|_| Component::ParentDir).chain(file.components().skip(shared)),
    ))
}

fn encode(path: &Path) -> String {
    path.as_os_str()
        .as_encoded_bytes()
        .split(|byte| *byte == b'/')
        .map(strings::percent_encode)
        .collect::<Vec<_>>()
        .join("/")
}
