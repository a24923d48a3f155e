//! Completes transactional offset commits (KIP-98), which take effect when their transaction commits.

use std::rc::Rc;

use trace::{EventId, EventKind};
use wire::batch::MarkerKind;

use super::coordinator::GroupCoordinator;
use super::runtime::update_group;

/// Applies a transaction marker to the groups of a partition of `__consumer_offsets`. Returns the last event.
pub fn complete_transaction(
    groups: &Rc<GroupCoordinator>,
    index: i32,
    producer_id: i64,
    kind: MarkerKind,
    cause: EventId,
) -> EventId {
    let affected_groups: Vec<String> = {
        let shards = groups.shards.borrow();
        let all = shards.get(&index).into_iter().flat_map(|shard| &shard.groups);
        all.filter(|(_, group)| group.offsets.has_staged(producer_id)).map(|(name, _)| name.clone()).collect()
    };
    affected_groups.iter().fold(cause, |cause, name| {
        let result = update_group(groups, index, name, cause, |group, context| {
            let name = group.name;
            for (partition, staged) in group.offsets.end_transaction(producer_id, kind == MarkerKind::Commit) {
                let (offset, at) = (staged.committed.value.offset, staged.committed.at);
                let (member, generation) = (staged.member, staged.generation);
                context.emit(EventKind::OffsetCommitted { group: name, partition, offset, member, generation, at });
            }
        });
        result.map_or(cause, |((), event)| event)
    })
}
