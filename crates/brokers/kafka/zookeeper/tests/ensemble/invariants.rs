//! Checks the invariants that must hold in the trace of every run.

use std::collections::{BTreeMap, BTreeSet};

use trace::{Event, EventId, EventKind, Name, ZabRole, ZnodeChange};

/// Asserts one order of transactions, one leader per epoch, monotonic session views, correct ephemerals, and no panics.
pub fn assert_invariants(events: &[Event]) {
    let mut digests: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    let mut last: BTreeMap<Name, u64> = BTreeMap::new();
    let mut order: Vec<u64> = Vec::new();
    let mut leaders: BTreeMap<u32, Name> = BTreeMap::new();
    let mut views: BTreeMap<u64, u64> = BTreeMap::new();
    let mut sessions = EphemeralChecker::default();
    for event in events {
        let node = event.node;
        sessions.check(event);
        match &event.kind {
            EventKind::NodePanicked { message } => panic!("{node} panicked: {message}"),
            EventKind::ZabSynchronized { zxid } => drop(last.insert(node, *zxid)),
            EventKind::ZabDelivered { zxid, digest, tree } => {
                let hashes = (*digest, *tree);
                assert_eq!(*digests.entry(*zxid).or_insert(hashes), hashes, "{zxid:x} differs on {node}");
                let before = last.insert(node, *zxid).expect("a member delivered before it synchronized");
                assert_next_in_order(&mut order, before, *zxid, node);
            }
            EventKind::ZabRoleChanged { role: ZabRole::Leading, epoch } => {
                assert_eq!(*leaders.entry(*epoch).or_insert(node), node, "epoch {epoch} has two leaders");
            }
            EventKind::SessionView { session, zxid } => {
                let before = views.insert(*session, *zxid).unwrap_or(0);
                assert!(before <= *zxid, "the view of {session:x} goes back from {before:x} to {zxid:x}");
            }
            _ => {}
        }
    }
}

/// Asserts that `zxid` directly follows `before` in the order that all members share.
fn assert_next_in_order(order: &mut Vec<u64>, before: u64, zxid: u64, node: Name) {
    let next =
        if before == 0 { 0 } else { order.binary_search(&before).expect("the previous zxid was never delivered") + 1 };
    match order.get(next) {
        Some(known) => assert_eq!(*known, zxid, "{node} delivers {zxid:x} after {before:x}"),
        None => order.push(zxid),
    }
}

/// Checks that no ephemeral znode outlives its session.
#[derive(Default)]
struct EphemeralChecker {
    /// The newest zxid and the event of its first delivery. Changes with any other cause are redeliveries.
    first_delivery: (u64, EventId),
    ended: BTreeSet<u64>,
    ephemerals: BTreeMap<Name, u64>,
}

impl EphemeralChecker {
    fn check(&mut self, event: &Event) {
        if let EventKind::ZabDelivered { zxid, .. } = event.kind
            && zxid > self.first_delivery.0
        {
            self.first_delivery = (zxid, event.id);
        }
        if event.cause != self.first_delivery.1 {
            return;
        }
        match event.kind {
            EventKind::ZnodeChanged { path, change: ZnodeChange::Created, owner, .. } if owner != 0 => {
                assert!(!self.ended.contains(&owner), "{path} is created for a session that ended");
                assert_eq!(self.ephemerals.insert(path, owner), None, "{path} is created twice");
            }
            EventKind::ZnodeChanged { path, change: ZnodeChange::Deleted, owner, .. } if owner != 0 => {
                assert_eq!(self.ephemerals.remove(&path), Some(owner), "{path} is deleted twice, or has another owner");
            }
            EventKind::SessionEnded { session, .. } => {
                assert!(self.ended.insert(session), "a session ends twice");
                let leftover: Vec<&Name> =
                    self.ephemerals.iter().filter(|(_, owner)| **owner == session).map(|(path, _)| path).collect();
                assert!(leftover.is_empty(), "{leftover:?} outlive their session");
            }
            _ => {}
        }
    }
}
