//! Declares topics and queues, and finds the names of those that programs report as missing.

use std::collections::BTreeSet;

use plan::write::text;
use plan::{Plan, Terms};
use regex_lite::Regex;

use crate::RunResult;
use crate::document::Document;
use crate::names::has_any;

/// The errors of client libraries and brokers for a topic or queue that does not exist. `NAME` stands for its name.
const MISSING: [&str; 6] = [
    r#"[Uu]nknown topic:? ['"`]?NAME['"`]?\.?(?:"|$)"#,
    r"Subscribed topic not available: NAME",
    r"NAME=UNKNOWN_TOPIC_OR_PARTITION",
    r#"(?:[Tt]opic|[Qq]ueue) ['"`]?NAME['"`]? (?:does not exist|not present in metadata|not found|is missing)"#,
    r"Topic\(s\) \[NAME[\],]",
    r"no queue \\?'NAME\\?' in vhost",
];
const NAME: &str = r"([A-Za-z0-9][\w.-]*\w)";
/// The words that follow "topic" or "queue" in errors without a name.
const NO_NAMES: [&str; 7] = ["error", "id", "name", "partition", "metadata", "leader", "configuration"];

pub fn has_topics(plan: &Plan) -> bool {
    Terms::of(plan.system()).topic == "topic"
}

/// Whether a declaration of the scenario could contradict that of a program.
pub fn programs_declare_queues(plan: &Plan) -> bool {
    plan.system().keys_of("queue").any(|key| key.name == "provisional")
}

/// Declares a queue, or a topic with as many replicas as the others have, and otherwise as the broker would create it. Returns false if
/// the scenario has it.
pub fn declare(document: &mut Document, plan: &Plan, name: &str, comment: &str) -> bool {
    let kind = Terms::of(plan.system()).topic;
    let is_planned = plan.topics().iter().any(|topic| topic.name == name) || plan.queueing().queue(name).is_some();
    if is_planned || document.has_table(kind, name) {
        return false;
    }
    let mut keys = format!("name = {}\n", text(name));
    if has_topics(plan) {
        let [partitions, replication] =
            ["num.partitions", "default.replication.factor"].map(|it| plan.machines().broker_config(1).integer(it));
        let replication = plan.topics().iter().map(|topic| i64::from(topic.replication)).max().unwrap_or(replication);
        keys += &format!("partitions = {partitions}\nreplication = {replication}\n");
    } else if programs_declare_queues(plan) {
        keys += "provisional = true\n";
    }
    document.add_table(kind, comment, &keys);
    true
}

/// The topics or queues that a program has reported as missing, and that nothing has created by the end of the run.
pub fn missing(RunResult { output, inventory, .. }: &RunResult) -> BTreeSet<String> {
    let pattern = Regex::new(&MISSING.join("|").replace("NAME", NAME)).expect("the patterns are valid");
    // The search for a word is much faster than the pattern.
    let lines = output.lines().filter(|line| ["opic", "OPIC", "ueue"].iter().any(|word| line.contains(word)));
    let found = BTreeSet::from_iter(lines).into_iter().flat_map(|line| pattern.captures_iter(line));
    let names = found.filter_map(|groups| Some(groups.iter().skip(1).flatten().next()?.as_str()));
    let is_lasting =
        |name: &&str| !steps::labels::stable_name(name).contains('*') && !has_any(name, "changelog repartition");
    let is_absent = |name: &&str| !NO_NAMES.contains(name) && inventory.places.iter().all(|it| it.name != *name);
    names.filter(is_lasting).filter(is_absent).map(str::to_owned).collect()
}

/// Declares these results of [`missing`]. Returns whether the scenario has changed.
pub fn declare_missing(document: &mut Document, plan: &Plan, names: &BTreeSet<String>) -> bool {
    let before = document.notes.len();
    for name in names.iter().filter(|_| plan.has_cluster()) {
        if declare(document, plan, name, "Learned: a service reported that this was missing.") {
            let kind = Terms::of(plan.system()).topic;
            document.notes.push(format!("the {kind} {name} is declared, because a program has reported it as missing"));
        }
    }
    document.notes.len() > before
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing_in(output: &str) -> Vec<String> {
        missing(&RunResult { output: output.into(), ..RunResult::default() }).into_iter().collect()
    }

    #[test]
    fn the_errors_of_common_clients_give_the_name() {
        for line in [
            "UserError: Unknown topic shop.bills.",
            r#"{"msg":"Unknown topic shop.bills.","level":50}"#,
            "Subscribed topic not available: shop.bills: Broker: Unknown topic or partition",
            "Error while fetching metadata with correlation id 7 : {shop.bills=UNKNOWN_TOPIC_OR_PARTITION}",
            "TimeoutException: Topic shop.bills not present in metadata after 60000 ms.",
            "Topic(s) [shop.bills] is/are not present and missingTopicsFatal is true",
            r#"ChannelClosedByBroker: (404, "NOT_FOUND - no queue 'shop.bills' in vhost '/'")"#,
        ] {
            assert_eq!(missing_in(line), ["shop.bills"], "{line}");
        }
    }

    #[test]
    fn an_error_without_a_name_or_with_a_generated_one_gives_none() {
        let output = "Local: Unknown topic\nUnknown topic or partition\nUnknown topic id\ntopic partition not found\n\
                      no queue 'reply-1767225600' in vhost\n{app-sums-changelog=UNKNOWN_TOPIC_OR_PARTITION}";
        assert_eq!(missing_in(output), [""; 0]);
    }
}
