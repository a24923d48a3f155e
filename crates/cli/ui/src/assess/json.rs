//! Renders an assessment as JSON.

use assess::{Cell, Finding, Row};
use deployment::Deployment;
use serde_json::{Value, json};

use super::Report;

/// The version of the fields. Adding a field does not change it.
const SCHEMA: u32 = 1;

/// Renders the fields of the assessment, the verdict, and each cell's command.
pub fn assessment(report: &Report) -> Value {
    let Report { assessment, gate, .. } = report;
    let failing = gate.failing(assessment);
    let mut object = json!(assessment);
    object["type"] = json!("assessment");
    object["schema"] = json!(SCHEMA);
    object["verdict"] = json!(gate.conclusion(assessment).verdict());
    object["incomplete"] = json!(gate.conclusion(assessment) == outcome::Conclusion::Incomplete);
    object["failing"] = json!(failing);
    object["fail_on"] = json!(gate.fail_on);
    object["fail_on_limits"] = json!(gate.includes_limits);
    add_commands(report, &mut object["table"], &assessment.table);
    for (key, changes) in [("changes", &assessment.changes), ("patch", &assessment.patch)] {
        let Some(changes) = changes else { continue };
        add_commands(report, &mut object[key]["table"], &changes.table);
        object[key]["files"] = changes.files.iter().map(|file| file.path.display().to_string()).collect();
    }
    if let Some(patch) = &report.patch {
        object["patch"]["command"] = json!(patch.command);
    }
    object["findings"] = assessment.findings.iter().map(|it| finding(report, it)).collect();
    object["limits"] = assessment.limits.iter().map(|it| finding(report, it)).collect();
    object
}

/// Renders the result of `--understood`.
pub fn understood(deployment: &Deployment) -> Value {
    json!({
        "type": "understood",
        "schema": SCHEMA,
        "files": deployment.files,
        "understood": assess::understood(deployment),
        "ineffective": deployment.ineffective,
        "assumed": assess::assumed(deployment),
        "warnings": assess::warnings(deployment),
        "skipped": deployment.skipped,
    })
}

fn add_commands(report: &Report, object: &mut Value, table: &[Row]) {
    for (index, row) in table.iter().enumerate() {
        object[index]["cells"] = row.cells.iter().map(|it| cell(report, it)).collect();
    }
}

fn cell(report: &Report, cell: &Cell) -> Value {
    let mut object = json!(cell);
    object["command"] = json!(report.repeat.command(&cell.run));
    object
}

fn finding(report: &Report, finding: &Finding) -> Value {
    let mut object = json!(finding);
    object["accepted"] = json!(report.gate.is_accepted(finding));
    for (index, evidence) in finding.evidence.iter().enumerate() {
        object["evidence"][index]["before"] = cell(report, &evidence.before);
        object["evidence"][index]["after"] = json!(evidence.after.as_ref().map(|after| cell(report, after)));
    }
    object
}
