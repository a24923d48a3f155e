//! Offsets that a producer commits within its transaction (KIP-98): they count once the transaction is committed.

use std::rc::Rc;

use trace::{EventId, EventKind};
use wire::batch::MarkerKind;

use super::deciding::decide;
use super::table::Groups;

/// A producer's transaction has ended in a partition of `__consumer_offsets`. Returns the last event of that.
pub fn settle(groups: &Rc<Groups>, index: i32, producer_id: i64, kind: MarkerKind, cause: EventId) -> EventId {
    let concerned: Vec<String> = {
        let shards = groups.shards.borrow();
        let all = shards.get(&index).into_iter().flat_map(|shard| &shard.groups);
        all.filter(|(_, group)| group.offsets.has_staged(producer_id)).map(|(name, _)| name.clone()).collect()
    };
    concerned.iter().fold(cause, |cause, name| {
        let decided = decide(groups, index, name, cause, |group, turn| {
            let name = group.name;
            for (partition, staged) in group.offsets.settle(producer_id, kind == MarkerKind::Commit) {
                let (offset, at) = (staged.committed.value.offset, staged.committed.at);
                let (member, generation) = (staged.member, staged.generation);
                turn.emit(EventKind::OffsetCommitted { group: name, partition, offset, member, generation, at });
            }
        });
        decided.map_or(cause, |((), event)| event)
    })
}
