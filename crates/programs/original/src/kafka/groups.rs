//! Finds the groups of a plan and their types.

use plan::{Consumer, Plan};
use sorted::Map;
use trace::{GroupType, Name};

/// The consumer's group, and the type that the consumer gives it.
pub fn group_of(consumer: &Consumer) -> Option<(Name, GroupType)> {
    let group_type = match consumer.share_group() {
        Some(_) => GroupType::Share,
        None if consumer.uses_consumer_protocol() => GroupType::Consumer,
        None => GroupType::Classic,
    };
    Some((Name::new(consumer.group.as_deref()?), group_type))
}

/// The type of each group. A group with members of both protocols counts as a consumer group.
pub fn group_types(plan: &Plan) -> Map<Name, GroupType> {
    let mut types = Map::new();
    for (group, group_type) in plan.consumers.iter().filter_map(group_of) {
        let stored = types.entry(group).or_insert(group_type);
        *stored = group_type.max(*stored);
    }
    types
}
