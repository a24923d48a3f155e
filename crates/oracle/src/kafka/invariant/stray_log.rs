//! Names the violations that follow when a topic is created again on a broker that still has the deleted topic's log.
//!
//! With ZooKeeper nothing removes such a log. The broker rejects the new replica with `INCONSISTENT_TOPIC_ID`, or exits
//! because the partition is in two log directories, until an operator deletes the old one.

use crate::finding::ViolationDraft;
use crate::kafka::fold::World;

/// Puts `stray-log` before the signature if a broker of the violation's partition has such a log.
pub(super) fn name_stray_log(world: &World, draft: ViolationDraft) -> ViolationDraft {
    let Some(broker) = draft.partition.and_then(|partition| world.stray_log(partition)) else { return draft };
    let summary = format!("{}; broker {broker} still has the log of a deleted topic of this name", draft.summary);
    ViolationDraft { kind: format!("stray-log/{}", draft.kind), summary, ..draft }
}
