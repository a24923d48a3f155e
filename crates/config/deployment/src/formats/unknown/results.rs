//! Recognises diffs and the results of earlier assessments. They quote configuration, and are none themselves.

use serde_json::Value;

use crate::Input;

/// The beginnings of patches and scenarios, of pages in HTML, and of the text of `--understood`, in lower case.
const STARTS: [&str; 3] = ["# written by `odradek assess`", "<!doctype html", "understood\n  files "];

/// Whether a file is a diff, a report, or something else that `odradek assess` wrote.
pub(crate) fn is_result(input: &Input) -> bool {
    let text = &input.text;
    let has_start = |start: &&str| text.get(..start.len()).is_some_and(|it| it.eq_ignore_ascii_case(start));
    STARTS.iter().any(has_start)
        || input.path.extension().is_some_and(|it| it == "patch" || it == "diff" || it == "rej")
        || is_diff(text)
        || is_report(text)
}

/// Whether a text has the header of a unified diff.
fn is_diff(text: &str) -> bool {
    let mut pairs = text.lines().zip(text.lines().skip(1));
    text.starts_with("diff --git ") || pairs.any(|(file, hunk)| file.starts_with("+++ ") && hunk.starts_with("@@ -"))
}

/// Whether a text is SARIF, or the JSON of an assessment.
fn is_report(text: &str) -> bool {
    let is_candidate = text.starts_with('{') && (text.contains("\"schema\"") || text.contains("\"driver\""));
    let Some(Ok(root)) = is_candidate.then(|| serde_json::from_str::<Value>(text)) else { return false };
    root["runs"][0]["tool"]["driver"].is_object()
        || root["schema"].is_number() && (root["type"] == "assessment" || root["type"] == "understood")
}
