//! Warns about different services that share a group or a queue, and so each get only a part of its records.

use oracle::FateRow;
use scenario::Plan;

use super::RunWarning;
use crate::phases::RunData;
use crate::run_state::RunState;
use crate::service_rows::is_reading_member;

pub(super) fn check(plan: &Plan, run_data: &RunData, _: &RunState) -> Vec<RunWarning> {
    let warn = |row: &FateRow| {
        let topic = row.topic.as_str();
        let readers = plan.consumers.iter().filter(|it| it.topics.iter().any(|name| name == topic));
        // A service without nodes at the start replaces or joins the others on purpose.
        let readers = readers.filter(|it| it.count > 0 && (plan.has_queues() || is_reading_member(plan, it, row)));
        let names: Vec<&str> = readers.map(|it| it.name.as_str()).collect();
        let (last, others) = names.split_last().filter(|(_, others)| !others.is_empty())?;
        let (kind, name) = if plan.has_queues() { ("queue", topic) } else { ("group", row.reader.as_str()) };
        let message = format!(
            "{} and {last} share the {kind} {name}, so each gets only a part of {topic}, and their row counts \
             them together. If each needs everything, give each a {kind} of its own",
            others.join(", ")
        );
        Some(RunWarning::new(&format!("shared-{kind}"), name, message))
    };
    run_data.results.fates.iter().filter_map(warn).collect()
}
