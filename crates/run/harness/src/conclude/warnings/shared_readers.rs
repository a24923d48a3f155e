//! Warns about different services that share a group or a queue, and so each get only a part of its records.

use oracle::FateRow;

use super::{Plan, Recording, Subject, Warning};

pub(super) fn check(plan: &Plan, subject: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let warn = |row: &FateRow| {
        let (cluster, topic) = (subject.cluster?, row.topic.as_str());
        let readers = plan.consumers.iter().filter(|it| it.topics.iter().any(|name| name == topic));
        // A service without nodes at the start replaces or joins the others on purpose.
        let readers = readers.filter(|it| it.count > 0 && cluster.is_subscriber(plan, it, row));
        let names: Vec<&str> = readers.map(|it| it.name.as_str()).collect();
        let (last, others) = names.split_last().filter(|(_, others)| !others.is_empty())?;
        let (kind, name) = (cluster.wording().subscription, cluster.subscription(row).as_str());
        let message = format!(
            "{} and {last} share the {kind} {name}, so each gets only a part of {topic}, and their row counts \
             them together. If each needs everything, give each a {kind} of its own",
            others.join(", ")
        );
        Some(Warning::new(&format!("shared-{kind}"), name, message))
    };
    recording.results.fates.iter().filter_map(warn).collect()
}
