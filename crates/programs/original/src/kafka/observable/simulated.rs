//! Lists the conditions and oracles that can be evaluated in simulated time, where the observer also reads the brokers'
//! files, log lines and responses. All lists are allowlists.

use ::plan::{Comparison, Condition, Plan, Target, Topic};

/// The functions in addition to those of real time.
const FUNCTIONS: [&str; 3] = ["leo", "cleaned", "refused"];
/// The marks in addition to those of real time.
const MARKS: [&str; 6] =
    ["unclean-election", "log-truncated", "session-expired", "retried", "recovered-unclean", "redelivered"];
/// The kinds of event that are reported as often as the built-in brokers report them.
const EVENTS: [&str; 35] = [
    "frame-held",
    "fact",
    "http-request",
    "quorum-election",
    "controller-election",
    "fencing",
    "become-leader",
    "become-follower",
    "append",
    "replication",
    "produce-ack",
    "truncation",
    "log-recovery",
    "log-cleaning",
    "reassignment",
    "partition-creation",
    "topic-deletion",
    "generation",
    "offset-commit",
    "transaction-init",
    "transaction-ongoing",
    "prepare-commit",
    "prepare-abort",
    "complete-commit",
    "complete-abort",
    "marker",
    "send",
    "ack",
    "poll",
    "process",
    "commit-ack",
    "assignment",
    "revocation",
    "transaction-end",
    "unfencing",
];
/// The oracles in addition to those that real time has without transactions.
const ORACLES: [&str; 16] = [
    "committed-durability",
    "log-matching",
    "log-shape",
    "one-leader-per-epoch",
    "visibility",
    "idempotence",
    "transaction-atomicity",
    "last-stable-offset",
    "producer-fencing",
    "exactly-once",
    "liveness",
    "client-contract",
    "aborted-read",
    "precommitted-read",
    "poll-skip",
    "skipped",
];

/// The reason why a condition cannot be evaluated, if any.
pub fn unsupported_reason(plan: &Plan, condition: &Condition) -> Option<String> {
    // Only a classic group tells its leader of each generation.
    let is_classic = || !plan.has_share_groups() && !plan.consumers.iter().any(|it| it.uses_consumer_protocol());
    let is_known = |comparison: &Comparison| match (comparison.function.name, &comparison.target) {
        ("generations", _) => is_classic(),
        ("reached", Target::Name(mark)) if mark == "rebalanced" => is_classic(),
        ("reached", Target::Name(mark)) => [super::MARKS, MARKS].as_flattened().contains(&mark.as_str()),
        (_, Target::Events(kind, _)) if kind == "unfencing" || kind == "topic-deletion" => {
            plan.quorum().controllers > 0
        }
        (_, Target::Events(kind, _)) => EVENTS.contains(&kind.as_str()),
        // The lag of a share group needs the state of each record, which only the memory of the partition's leader has.
        ("lag", Target::Name(name)) => {
            !plan.is_share_group(name) && plan.consumer(name).and_then(plan::Consumer::share_group).is_none()
        }
        (name, _) => super::FUNCTIONS.contains(&name) || FUNCTIONS.contains(&name),
    };
    let unknown = condition.comparisons().into_iter().find(|comparison| !is_known(comparison))?;
    Some(format!("`{unknown}` cannot be observed on the original Kafka"))
}

/// Whether an oracle can judge this plan, or would have nothing to judge on the built-in brokers either.
pub fn can_judge(plan: &Plan, oracle: &str) -> bool {
    let is_named = plan.expect.always.iter().chain(&plan.expect.violation).any(|slug| slug == oracle);
    let is_kraft = plan.quorum().controllers > 0;
    let topics = || plan.topics().iter().filter(|topic| !topic.is_internal()).flat_map(|topic| plan.versions(topic));
    let is_compacted = |topic: Topic| {
        topic.effective_config(plan.machines()).text("cleanup.policy").is_some_and(|policy| policy.contains("compact"))
    };
    let applies = match oracle {
        "one-holder" | "delivery" if plan.has_share_groups() => return true,
        "one-holder" | "delivery" | "share-window" => plan.has_share_groups(),
        // Only the latest values of keys are checked.
        "retention" if topics().any(is_compacted) => return true,
        "retention" => topics().any(|topic| kafka_harness::expires(plan, &topic)),
        "ensemble" | "control-fencing" => !is_kraft,
        "quorum" => is_kraft,
        "assignment" | "group-offsets" => plan.has_programs() || plan.consumers.iter().any(|it| it.group.is_some()),
        _ => {
            let lists = [&super::ORACLES[..], &super::ORACLES_WITHOUT_TRANSACTIONS, &ORACLES];
            return lists.iter().any(|list| list.contains(&oracle));
        }
    };
    !applies && !is_named
}

#[cfg(test)]
mod tests {
    use ::plan::System;

    use super::*;
    use crate::testing::plan;

    fn unchecked(cluster: &str, rest: &str) -> String {
        let plan = plan(cluster, rest);
        plan.oracles()
            .into_iter()
            .filter(|slug| !can_judge(&plan, slug) && *slug != "preconditions")
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn an_oracle_is_listed_as_unchecked_only_if_it_applies_or_is_named() {
        let rest = "assignment group-offsets recovery list-offsets";
        assert_eq!(unchecked("controllers = 3", ""), format!("high-watermark isr-safety {rest} quorum"));
        assert_eq!(
            unchecked("zookeepers = 1", ""),
            format!("high-watermark isr-safety control-fencing ensemble {rest}")
        );
        assert!(unchecked("controllers = 3", "[expect]\nalways = ['default', 'retention']").contains("retention"));
    }

    #[test]
    fn every_listed_function_mark_and_event_exists() {
        let plan = plan("controllers = 3", "");
        let functions = FUNCTIONS.map(|name| format!("{name}(orders/0) > 0"));
        let marks = MARKS.map(|mark| format!("reached({mark})"));
        for text in functions.into_iter().chain(marks).chain(EVENTS.map(|kind| format!("events({kind}) > 0"))) {
            let condition = Condition::parse(System::Kafka, &text, None).unwrap_or_else(|error| panic!("{error:?}"));
            assert_eq!(unsupported_reason(&plan, &condition), None);
        }
        let vote = Condition::parse(System::Kafka, "events(vote) > 0", None).unwrap();
        assert_eq!(
            unsupported_reason(&plan, &vote).unwrap(),
            "`events(vote) > 0` cannot be observed on the original Kafka"
        );
    }
}
