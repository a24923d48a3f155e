//! Draws the actions of operators during a long outage of a Kafka cluster.

use plan::keys::Section;
use plan::random::Stream;
use plan::{Chaos, Config, Core, Duration, Fault, FaultKind, FaultType, Plan, Scope, Topic, Trigger};

use super::chaos::FaultGenerator;
use crate::draw::generator::Generator;

/// Begins the name of a topic that no service uses, so that creating and deleting it changes no expectation.
const SCRATCH_PREFIX: &str = "odradek-scratch-";
const SCRATCH_PARTITIONS: u32 = 2;

/// Draws up to three actions between `at` and `at + lasts`.
pub(super) fn draw(
    generator: &mut FaultGenerator<'_>,
    chaos: &Chaos,
    plan: &Plan,
    outage: &str,
    (at, lasts): (Duration, Duration),
) -> Vec<Fault> {
    // A live core may lack the brokers that an action needs.
    if plan.phases.core != Core::All {
        return Vec::new();
    }
    let weight = |kind: FaultType| chaos.weights.get(kind.name()).copied();
    let is_on = |kind: &FaultType| match kind {
        FaultType::Reassign | FaultType::ElectPreferred => weight(*kind) != Some(0),
        FaultType::CreateTopic => !has_subscription_by_pattern(plan),
        // These change where keys go, or which records exist.
        _ => weight(*kind).is_some_and(|weight| weight > 0),
    };
    use FaultType::{AddPartitions, CreateTopic, DeleteTopic, ElectPreferred, Reassign};
    let kinds: Vec<FaultType> = [Reassign, Reassign, ElectPreferred, CreateTopic, AddPartitions, DeleteTopic]
        .into_iter()
        .filter(is_on)
        .collect();
    let mut stream = Stream::new(plan.seed, &format!("chaos/operators/{outage}"));
    let mut faults = Vec::new();
    for number in 1..=if kinds.is_empty() { 0 } else { stream.below(4) } {
        let id = format!("{outage}-admin-{number}");
        let offset_ms = stream.below(lasts.millis());
        let trigger_after = |offset_ms| Trigger::At(at.plus(Duration::from_millis(offset_ms)));
        let kind = *stream.pick(&kinds);
        if kind != CreateTopic {
            generator.begin(&id);
            faults.extend(generator.fault(plan, kind.name(), trigger_after(offset_ms)));
            continue;
        }
        let topic = format!("{SCRATCH_PREFIX}{id}");
        let action = |id, offset_ms, kind| Fault {
            id,
            trigger: trigger_after(offset_ms),
            step: None,
            kind,
            upgrade_to: None,
            optional: true,
            max_down: None,
        };
        faults.push(action(id.clone(), offset_ms, FaultKind::CreateTopic { topic: topic.clone() }));
        let next = match stream.below(3) {
            0 => FaultKind::AddPartitions { topic, partitions: SCRATCH_PARTITIONS + 1 },
            _ => FaultKind::DeleteTopic { topic, recreate: stream.one_in(2).then(|| stream.duration(1, 5_000)) },
        };
        let next_ms = offset_ms + stream.log_uniform(500, lasts.millis().max(500));
        if next_ms < lasts.millis() && weight(next.fault_type()) != Some(0) {
            faults.push(action(format!("{id}-next"), next_ms, next));
        }
    }
    faults
}

fn has_subscription_by_pattern(plan: &Plan) -> bool {
    plan.consumers.iter().any(|it| it.pattern.is_some() || it.regex.is_some())
}

/// Removes the scratch topics, so that no other fault is drawn for one.
pub(crate) fn remove_scratch_topics(plan: &mut Plan) {
    if let Some(topics) = plan.topics_mut() {
        topics.retain(|topic| !topic.name.starts_with(SCRATCH_PREFIX));
    }
}

/// Declares the scratch topics that the plan's faults name.
pub(crate) fn declare_scratch_topics(plan: &mut Plan) {
    let Some(plan::Cluster::Kafka { machines, topics, .. }) = &mut plan.cluster else { return };
    for name in plan.faults.iter().filter_map(|fault| fault.kind.operated_topic()) {
        if name.starts_with(SCRATCH_PREFIX) && topics.iter().all(|topic| topic.name != name) {
            // One broker may be fenced, and a topic cannot be created on fewer brokers than it has replicas.
            let replication = machines.brokers.saturating_sub(1).clamp(1, 3);
            let mut config = Config::new(Scope::Topic);
            config.set("min.insync.replicas", plan::Value::Integer(1));
            let (name, partitions) = (name.to_owned(), SCRATCH_PARTITIONS);
            topics.push(Topic { name, partitions, replication, config, ..Topic::blank() });
        }
    }
}
