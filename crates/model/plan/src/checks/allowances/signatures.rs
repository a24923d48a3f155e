//! Expands a system's table of the signatures that its oracles can report, against which `expect.allow` is checked.
//!
//! A test in which an oracle reports any other signature fails.

use super::AllowanceRule;

/// Beginnings and endings, each separated by white space. Every beginning can have every ending.
pub(crate) type Row = (&'static str, &'static str);

/// The signatures of the rows, each also with the name of every cause among `rules` that can have it.
pub(crate) fn expand(rows: &[Row], rules: &[AllowanceRule]) -> Vec<String> {
    let mut signatures = Vec::new();
    for (beginnings, endings) in rows {
        for beginning in beginnings.split_whitespace() {
            for signature in endings.split_whitespace().map(|ending| format!("{beginning}/{ending}")) {
                let causes = rules.iter().filter(|rule| rule.effects_with(&signature).next().is_some());
                signatures.extend(causes.map(|cause| format!("{signature}/{}", cause.slug)));
                signatures.push(signature);
            }
        }
    }
    signatures
}
