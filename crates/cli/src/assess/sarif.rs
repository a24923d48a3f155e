//! Renders the findings as SARIF 2.1.0, which code scanning shows as annotations of the files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use assess::{Finding, Severity};
use deployment::Location;
use serde_json::{Value, json};

use super::{Report, text};

/// The number of edits of one change that a message lists.
const MAX_EDITS: usize = 10;

/// Renders the document. The limits are included only if they may fail the assessment.
pub fn render(report: &Report) -> String {
    let Report { assessment, gate, .. } = report;
    let limits = assessment.limits.iter().filter(|_| gate.includes_limits);
    let findings: Vec<&Finding> = assessment.findings.iter().chain(limits).collect();
    let failing: BTreeSet<&str> = gate.failing(assessment).into_iter().collect();
    let (mut rules, mut rule_indices, mut results) = (Vec::new(), BTreeMap::new(), Vec::new());
    for finding in findings {
        let rule_index = *rule_indices.entry(finding.rule).or_insert_with(|| {
            rules.push(rule(finding.rule));
            rules.len() - 1
        });
        let is_accepted = gate.is_accepted(finding);
        let level = match failing.contains(finding.id.as_str()) {
            true => "error",
            false if is_accepted || finding.severity == Severity::Waits => "note",
            false => "warning",
        };
        // Code scanning rejects a result without a location.
        let first_file = assessment.files.first().map(|file| Location { file: file.path.as_str().into(), line: 1 });
        results.push(json!({
            "ruleId": finding.rule,
            "ruleIndex": rule_index,
            "level": level,
            "message": { "text": plain_text(&message(report, finding)) },
            "locations": Vec::from_iter(finding.location.clone().or(first_file).map(location)),
            "partialFingerprints": { "findingId/v1": finding.id },
            "suppressions": Vec::from_iter(is_accepted.then(|| json!({ "kind": "external", "status": "accepted" }))),
        }));
    }
    let driver = json!({ "name": "Odradek", "semanticVersion": env!("CARGO_PKG_VERSION"), "rules": rules });
    let document = json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{ "tool": { "driver": driver }, "results": results }],
    });
    state::printable(&format!("{document:#}\n"))
}

/// Describes a rule without the names and figures of one finding, since all findings of the rule share the text.
fn rule(id: &str) -> Value {
    let name = id.replace('-', " ");
    json!({
        "id": id,
        "shortDescription": { "text": format!("Broker configuration: {name}") },
        "fullDescription": { "text": format!("A finding of `odradek assess`, which simulates failures: {name}.") },
        "help": { "text": "Apply the change in the message, or add the finding's id to the file of --accept." },
        "properties": { "tags": ["reliability"] },
    })
}

fn message(report: &Report, finding: &Finding) -> String {
    let mut lines = vec![format!("{} ({}).", finding.title, text::severity(finding.severity))];
    let evidence = text::worst_by_failure(finding);
    lines.extend(evidence.first().map(|it| format!("Seen in {}: {}", it.before.failure.label(), it.before.detail)));
    if let Some(fix) = &finding.fix {
        for change in &fix.changes {
            lines.push(format!("Change: {}", change.summary));
            let edits = change.edits.iter().take(MAX_EDITS);
            lines.extend(edits.map(|edit| format!("{} {}", text::edit_heading(edit), edit.text)));
        }
        lines.extend(text::together_with(fix).map(|others| format!("Simulated with {others}")));
        lines.extend(fix.caveat.iter().map(|caveat| format!("Note: {caveat}")));
    }
    for (label, cells) in [("Result", text::proved_cells(finding)), ("Also seen", text::other_cells(finding))] {
        lines.extend((!cells.is_empty()).then(|| format!("{label}: {}", cells.join(", "))));
    }
    lines.extend(finding.help.iter().map(|help| format!("Help: {help}")));
    lines.extend(finding.metric.iter().map(|metric| format!("Metric: {metric}")));
    lines.extend(evidence.first().map(|it| format!("Again: {}", report.repeat.command(&it.before.run))));
    lines.push(format!("Id: {}", finding.id));
    lines.join("\n")
}

/// Keeps users' text from being read as a placeholder (section 3.11.5 of SARIF) or as a link (3.11.6).
fn plain_text(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}").replace("](", "] (")
}

fn location(Location { file, line }: Location) -> Value {
    let artifact = json!({ "uri": uri(Path::new(&*file)) });
    json!({ "physicalLocation": { "artifactLocation": artifact, "region": { "startLine": line.max(1) } } })
}

/// Returns a URI that is relative to the current folder, or a `file:` URI for a path outside it.
fn uri(path: &Path) -> String {
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let path = std::env::current_dir().ok().and_then(|current| path.strip_prefix(current).ok()).unwrap_or(&path);
    let encode = |byte: &u8| match byte.is_ascii_alphanumeric() || b"/-._~".contains(byte) {
        true => char::from(*byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    let encoded: String = path.as_os_str().as_encoded_bytes().iter().map(encode).collect();
    if path.is_absolute() { format!("file://{encoded}") } else { encoded }
}
