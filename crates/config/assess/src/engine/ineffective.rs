//! Reports the lines that have no effect where they stand.

use std::collections::BTreeMap;

use deployment::Message;

use crate::{Finding, Severity};

const RULE: &str = "no-effect";

/// Returns one finding for the lines of each key, in the order of their first lines.
pub(super) fn findings(messages: &[Message]) -> Vec<Finding> {
    let mut groups: BTreeMap<String, Vec<&Message>> = BTreeMap::new();
    for message in messages {
        let id = message.subject.as_ref().map_or(RULE.to_owned(), |subject| format!("{RULE}/{subject}"));
        groups.entry(id).or_default().push(message);
    }
    let mut findings: Vec<Finding> = groups.into_iter().filter_map(|(id, lines)| finding(id, lines)).collect();
    findings.sort_by(|a, b| a.location.cmp(&b.location));
    findings
}

fn finding(id: String, mut lines: Vec<&Message>) -> Option<Finding> {
    lines.sort();
    lines.dedup_by_key(|message| message.location.clone());
    let (first, others) = lines.split_first()?;
    let others: Vec<String> = others.iter().map(|message| message.location.to_string()).collect();
    let also = (!others.is_empty()).then(|| format!("see also {}", others.join(", ")));
    Some(Finding {
        member_ids: vec![id.clone()],
        merged_ids: Vec::new(),
        id,
        rule: RULE,
        severity: Severity::NoEffect,
        title: first.text.clone(),
        location: Some(first.location.clone()),
        evidence: Vec::new(),
        fix: None,
        help: first.help.clone().into_iter().chain(also).reduce(|help, also| format!("{help}; {also}")),
        metric: None,
    })
}
