//! Words the cause that the signature of a violation and the plan show on Kafka.

use outcome::ViolationRecord;
use plan::{Plan, Producer, is_idempotent};
use state::story::{PartitionChange, Statement, Story};

use super::harm::Harms;
use super::place_of;

/// The parts of the signature of a lost record that say why nobody else had it.
const CONDITIONS: [(&str, &str); 2] = [
    ("acked-none", "With acks=0, the producer counted records as written that no broker had stored safely"),
    ("acked-one", "With acks=1, a leader acknowledged records that no follower had"),
];

/// The parts that say how the last copy went away.
const EVENTS: [(&str, &str); 10] = [
    ("after-election", "another broker then became the leader"),
    ("after-truncation", "the broker then truncated its log to match the new leader's"),
    ("after-power-loss", "a power loss destroyed the copies that were not synced to disk"),
    ("after-disk-replacement", "each disk with a copy was replaced"),
    ("after-restart", "the broker with the only copy restarted without them"),
    ("by-deposed-leader", "that broker had already been replaced as the leader"),
    ("after-unclean-election", "an unclean election made a replica the leader that lacked the records"),
    ("after-metadata-loss", "the cluster lost its metadata"),
    ("committed-then-aborted", "their transaction was reported as committed, and was aborted"),
    ("by-retention", "retention deleted them early, by the clock of their broker"),
];

/// `None` if the signature has no part that is known here, as on another kind of broker.
pub fn cause_of_loss(harms: Harms<'_>, violation: &ViolationRecord) -> Option<String> {
    let Harms { plan, record, story } = harms;
    let find = |table: &[(&str, &'static str)]| {
        let has_part = |part: &str| violation.signature.split('/').any(|own| own == part);
        table.iter().find(|(part, _)| has_part(part)).map(|(_, text)| *text)
    };
    // The value of `acks` is no cause if all in-sync replicas had the records.
    let was_committed =
        record.violations.iter().any(|it| it.oracle == "committed-durability" && it.partition == violation.partition);
    let condition = if was_committed { None } else { find(&CONDITIONS) };
    match (condition, find(&EVENTS)) {
        (Some(condition), Some(event)) => Some(format!("{condition}, and {event}.")),
        (Some(condition), None) => Some(format!("{condition}.")),
        (None, Some(event)) => Some(format!("{}, and {event}.", describe_copies(plan, story, violation))),
        (None, None) => None,
    }
}

/// Says how many brokers had a record that was written with `acks=all`.
fn describe_copies(plan: &Plan, story: &Story, violation: &ViolationRecord) -> String {
    let is_alone = |statement: &Statement| match statement {
        Statement::Partitions { change: PartitionChange::Updated { isr: Some(isr), .. }, .. } => {
            isr.smallest.unwrap_or(isr.new).len() == 1
        }
        _ => false,
    };
    let lines = story.chapters.iter().flat_map(|chapter| &chapter.lines);
    let had_single_isr = lines.flat_map(|line| line.statement.with_details()).any(is_alone);
    match plan.topics().iter().find(|topic| place_of(violation) == Some(&topic.name)) {
        Some(topic) if topic.replication == 1 => {
            format!("{} has replication = 1, so one broker had the records", topic.name)
        }
        Some(topic)
            if had_single_isr && topic.effective_config(plan.machines()).integer("min.insync.replicas") == 1 =>
        {
            "With min.insync.replicas=1, a leader acknowledged records while it was alone in the ISR".to_owned()
        }
        _ => "The in-sync replicas had the records".to_owned(),
    }
}

/// Names the producer whose retries a broker cannot recognise, if there is one.
pub fn describe_resender(plan: &Plan) -> Option<String> {
    let mut built_in = plan.producers.iter().filter(|producer| producer.program.is_none());
    let lacks_idempotence = |producer: &&Producer| producer.transactions.is_none() && !is_idempotent(&producer.config);
    if let Some(Producer { name, .. }) = built_in.clone().find(lacks_idempotence) {
        return Some(format!("{name} is not idempotent, and its client repeated requests that had got no response"));
    }
    let name = &built_in.find(|producer| producer.resends)?.name;
    Some(format!("{name} itself sent records again whose result was unknown, which idempotence does not cover"))
}
