//! Renders the detailed tables that `odradek run --verbose` prints.

use std::collections::BTreeMap;

use judge::{Latency, RecordCounts, Summary};
use outcome::{ErrorRecord, RunRecord, ViolationRecord};
use plan::Terms;
use state::Columns;
use trace::Name;

use super::{Counts, Reporter, not_applicable, not_checked, record_fates};
use crate::topology::Wording;

/// Renders the reporter's tables, and those of the oracles, the exemptions and the violations.
pub fn render(reporter: &dyn Reporter, record: &RunRecord, counts: &Counts) -> String {
    let mut text = reporter.tables(record, &counts.summary);
    // A run with neither a cluster nor a flow has no table.
    if !(text.is_empty() && record.oracles.is_empty()) {
        text += &oracles(record);
    }
    for exemption in &record.excused {
        text += &format!("\nexcused: {exemption}\n");
    }
    text += &violation_lines(&record.violations);
    for line in not_applicable(&counts.not_applicable).into_iter().chain(not_checked(record)) {
        text += &format!("\n{line}\n");
    }
    text
}

/// Renders the tables that every cluster has: counts, latencies, consumers, errors, groups and fates. The cluster's
/// `own_table` follows the counts.
pub fn of_cluster(record: &RunRecord, summary: &Summary, terms: Terms, wording: &Wording, own_table: &str) -> String {
    let mut text = [counts(summary, terms) + own_table, latencies(summary, terms, wording)].join("\n");
    text += &consumers(summary, terms, wording);
    text.extend(record.read_outage_lines().map(|line| format!("\n{line}\n")));
    text += &error_lines(&record.errors, wording);
    text += &groups(summary);
    text + &record_fates::table(record, terms)
}

fn counts(summary: &Summary, terms: Terms) -> String {
    let header = [terms.topic, "producer", "sent", terms.acked, "failed", "unknown", "delivered", "duplicated", "lost"];
    let mut table = Columns::new(&header, 2);
    let mut add = |topic: &str, producer: &str, it: &RecordCounts| {
        let counts = [it.sent, it.acked, it.failed, it.unknown, it.delivered, it.duplicated, it.lost];
        table.add([topic, producer].map(str::to_owned).into_iter().chain(counts.map(|count| count.to_string())));
    };
    for topic in &summary.topics {
        add(topic.topic.as_str(), "", &topic.records);
        let clients = summary.clients.iter().filter(|client| client.topic == topic.topic);
        clients.for_each(|client| add("", client.client.as_str(), &client.records));
    }
    table.render_to_fit()
}

fn latencies(summary: &Summary, terms: Terms, wording: &Wording) -> String {
    let (subject, clients) = match wording.lists_producer_latencies {
        true => ("topic or producer", summary.clients.as_slice()),
        false => (terms.topic, &[][..]),
    };
    let header = [subject, "blocked: max / sum", &send_to(terms.ack), &send_to(terms.poll)];
    let mut table = Columns::new(&header, 1);
    for it in &summary.topics {
        let blocked = max_and_sum(it.longest_ns, it.unavailable_ns);
        table.add([it.topic.to_string(), blocked, percentiles(&it.ack), percentiles(&it.end_to_end)]);
    }
    for it in clients {
        table.add([it.client.to_string(), String::new(), percentiles(&it.ack), percentiles(&it.end_to_end)]);
    }
    table.render_to_fit()
}

/// The header of a column of latencies.
fn send_to(end: &str) -> String {
    format!("send to {end}: p50 / p99 / max")
}

fn consumers(summary: &Summary, terms: Terms, wording: &Wording) -> String {
    let again = wording.received_again;
    let mut table = Columns::new(&["consumer", terms.polled, again, "processed", &send_to(terms.poll)], 1);
    for it in &summary.readers {
        let [polled, redelivered, processed] = [it.polled, it.redelivered, it.processed].map(|count| count.to_string());
        let processed =
            if summary.programs.iter().any(|program| program.node == it.client) { "-".into() } else { processed };
        table.add([it.client.to_string(), polled, redelivered, processed, percentiles(&it.end_to_end)]);
    }
    if summary.readers.is_empty() { String::new() } else { format!("\n{}", table.render_to_fit()) }
}

/// Whether a program is in the group. Its processing and its own view of its partitions are unknown.
pub fn has_program(summary: &Summary, group: Name) -> bool {
    summary.programs.iter().any(|program| program.groups.contains(&group))
}

fn groups(summary: &Summary) -> String {
    let rows = &summary.groups;
    let header = ["group", "generations", "members", "commits", "done twice", "without owner: max / sum"];
    let mut table = Columns::new(&header, 1);
    for it in rows {
        let counts = [it.generations, it.members.into(), it.commits].map(|count| count.to_string());
        let of_members = [it.reprocessed.to_string(), max_and_sum(it.unowned_longest_ns, it.unowned_total_ns)];
        let of_members = of_members.map(|cell| if has_program(summary, it.group) { "-".into() } else { cell });
        table.add([it.group.to_string()].into_iter().chain(counts).chain(of_members));
    }
    if rows.is_empty() { String::new() } else { format!("\n{}", table.render_to_fit()) }
}

fn oracles(record: &RunRecord) -> String {
    let mut table = Columns::new(&["oracle", "checks", "violations"], 1);
    for it in &record.oracles {
        table.add([it.oracle.clone(), it.facts.to_string(), it.violations.to_string()]);
    }
    format!("\n{}", table.render())
}

fn max_and_sum(max_ns: u64, sum_ns: u64) -> String {
    format!("{:.1} / {:.1} s", max_ns as f64 / 1e9, sum_ns as f64 / 1e9)
}

fn percentiles(latency: &Latency) -> String {
    let ms = |ns: u64| ns as f64 / 1e6;
    match latency.count {
        0 => String::new(),
        _ => format!("{:.1} / {:.1} / {:.1} ms", ms(latency.p50), ms(latency.p99), ms(latency.max)),
    }
}

/// Lists violations, those of user topics first. Shows three per signature, or one for internal topics.
fn violation_lines(violations: &[ViolationRecord]) -> String {
    let mut kinds: Vec<Vec<&ViolationRecord>> = Vec::new();
    for violation in violations {
        let is_same = |kind: &&mut Vec<&ViolationRecord>| {
            kind[0].signature == violation.signature && kind[0].is_internal() == violation.is_internal()
        };
        match kinds.iter_mut().find(is_same) {
            Some(kind) => kind.push(violation),
            None => kinds.push(vec![violation]),
        }
    }
    sorted::sort_by_key(&mut kinds, |kind| kind[0].is_internal());
    let mut text = String::new();
    for kind in kinds {
        let shown = if kind[0].is_internal() { 1 } else { 3 };
        for violation in kind.iter().take(shown) {
            let expected = if violation.expected { "expected" } else { "UNEXPECTED" };
            text +=
                &format!("\n{expected} violation of {} at {}: {}\n", violation.oracle, violation.at, violation.summary);
        }
        let more = match kind.len().saturating_sub(shown) {
            0 => String::new(),
            more => format!(" ({more} more like it)"),
        };
        text += &format!("   signature {}{more}\n", kind[0].signature);
    }
    text
}

/// Lists the write errors, which explain latencies and failures.
fn error_lines(errors: &BTreeMap<String, ErrorRecord>, wording: &Wording) -> String {
    let labels = [wording.failed_writes, wording.refused_writes];
    let format_counts = |errors: &BTreeMap<String, u64>| {
        errors.iter().map(|(error, count)| format!("{count} {error}")).collect::<Vec<_>>().join(", ")
    };
    let mut text = String::new();
    for (topic, ErrorRecord { failed, refused, aborted }) in errors {
        for (label, errors) in labels.into_iter().zip([failed, refused]) {
            if !errors.is_empty() {
                text += &format!("{topic}: {label}: {}\n", format_counts(errors));
            }
        }
        for (reason, count) in aborted {
            text += &format!("{topic}: {count} acknowledged records aborted: {reason}\n");
        }
    }
    if text.is_empty() { text } else { format!("\n{text}") }
}

#[cfg(test)]
mod tests {
    use super::violation_lines;
    use outcome::ViolationRecord;

    fn violation(summary: String) -> ViolationRecord {
        let (oracle, signature, at) = ("liveness".to_owned(), "liveness/leaderless".to_owned(), "80.000s".to_owned());
        let partition = summary.split(' ').next().map(str::to_owned);
        ViolationRecord { oracle, expected: false, signature, event: 1, at, summary, partition, ..Default::default() }
    }

    #[test]
    fn user_topic_violations_come_first_and_internal_topics_take_one_line() {
        let mut violations: Vec<_> =
            (0..50).map(|index| violation(format!("__consumer_offsets/{index} was never created"))).collect();
        violations.extend((0..5).map(|index| violation(format!("orders/{index} was never created"))));
        let text = violation_lines(&violations);
        let shown: Vec<&str> = text.lines().filter(|line| line.contains(" was never created")).collect();
        assert_eq!(shown.len(), 4, "{text}");
        assert!(shown[0].contains("orders/0") && shown[3].contains("__consumer_offsets/0"), "{text}");
        assert!(text.contains("(2 more like it)") && text.contains("(49 more like it)"), "{text}");
    }
}
