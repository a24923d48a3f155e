//! The leader's work outside Zab: tracks session deadlines, rejects requests of sessions that have moved, and completes
//! `sync` requests.

use trace::EventId;

use crate::Nanos;
use crate::sessions::Sessions;
use crate::tree::{Applied, Tree};
use crate::txn::{Action, Origin, Txn};
use crate::types::{ErrorCode, Zxid};

/// A client's `sync` request, received by the leader itself or forwarded by a follower.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct PendingSync {
    /// The link to the forwarding follower, or `None` for a local client.
    pub(super) link: Option<u64>,
    /// The request's id on the member that received it.
    pub(super) tag: u64,
    /// The event that delivered the request.
    pub(super) cause: EventId,
}

/// The session state that exists only on an established leader.
pub(super) struct LeaderSessions {
    pub(super) tracker: Sessions,
    syncs: Vec<(Zxid, PendingSync)>,
}

impl LeaderSessions {
    /// Restarts every session's timeout, because a new leader does not know when clients were last active.
    pub(super) fn new(tick: Nanos, tree: &Tree, now: Nanos, cause: EventId) -> LeaderSessions {
        let mut tracker = Sessions::new(tick);
        for (session, timeout_ms) in tree.sessions() {
            tracker.add(session, timeout_ms, now, cause);
        }
        LeaderSessions { tracker, syncs: Vec::new() }
    }

    /// Builds the transaction for a request. It fails with `SessionMoved` if another member owns the session.
    pub(super) fn build_txn(&mut self, origin: Origin, session: u64, action: Action, time: i64) -> Txn {
        let creates_session = matches!(action, Action::CreateSession { .. });
        let is_owner = creates_session || self.tracker.check_owner(session, origin.member);
        let action = if is_owner { action } else { Action::Fail(ErrorCode::SessionMoved) };
        Txn { time, session, origin, action }
    }

    /// Starts or stops tracking the session that a delivered transaction opened or closed.
    pub(super) fn on_delivered(&mut self, txn: &Txn, applied: &Applied, now: Nanos, cause: EventId) {
        if applied.result.is_err() {
            return;
        }
        match txn.action {
            Action::CreateSession { timeout_ms } => {
                self.tracker.add(txn.session, timeout_ms, now, cause);
                self.tracker.attach(txn.session, txn.origin.member);
            }
            Action::CloseSession { .. } => self.tracker.remove(txn.session),
            Action::One(..) | Action::Multi(..) | Action::Fail(_) => {}
        }
    }

    /// Attaches a resumed session to `member`. Returns its timeout in milliseconds, or 0 if it has ended.
    pub(super) fn revalidate(&mut self, tree: &Tree, session: u64, member: u32, now: Nanos, cause: EventId) -> u32 {
        let alive = self.tracker.touch(session, now, cause) && self.tracker.attach(session, member);
        if alive { tree.session_timeout(session).unwrap_or(0) } else { 0 }
    }

    /// Registers a sync that completes once `zxid` is delivered.
    pub(super) fn add_sync(&mut self, zxid: Zxid, pending: PendingSync) {
        self.syncs.push((zxid, pending));
    }

    pub(super) fn take_completed_syncs(&mut self, delivered: Zxid) -> Vec<PendingSync> {
        let done = self.syncs.extract_if(.., |(zxid, _)| *zxid <= delivered);
        done.map(|(_, pending)| pending).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Nanos = 1_000_000_000;

    fn open_session(tree: &mut Tree, session: u64) -> (Txn, Applied) {
        let origin = Origin { member: 1, tag: 1 };
        let txn = Txn { time: 0, session, origin, action: Action::CreateSession { timeout_ms: 6000 } };
        let zxid = Zxid(tree.last_zxid().0 + 1);
        let applied = tree.apply(zxid, &txn);
        (txn, applied)
    }

    #[test]
    fn a_new_leader_restarts_every_session_timeout() {
        let mut tree = Tree::default();
        open_session(&mut tree, 5);
        let mut leader_sessions = LeaderSessions::new(2 * SECOND, &tree, 100 * SECOND, EventId(3));
        assert!(leader_sessions.tracker.expire(105 * SECOND).is_empty());
        assert_eq!(leader_sessions.tracker.expire(108 * SECOND), [(5, EventId(3))]);
        assert_eq!(
            leader_sessions.revalidate(&tree, 5, 1, 108 * SECOND, EventId(4)),
            0,
            "an expired session cannot be revalidated"
        );
    }

    #[test]
    fn a_request_through_the_old_member_fails_with_session_moved() {
        let mut tree = Tree::default();
        let mut leader_sessions = LeaderSessions::new(2 * SECOND, &tree, 0, EventId(1));
        let (txn, applied) = open_session(&mut tree, 5);
        leader_sessions.on_delivered(&txn, &applied, 0, EventId(2));
        assert_eq!(leader_sessions.revalidate(&tree, 5, 2, 0, EventId(3)), 6000);
        let close = Action::CloseSession { expired: false };
        let origin_at = |member| Origin { member, tag: 1 };
        assert_eq!(
            leader_sessions.build_txn(origin_at(1), 5, close.clone(), 0).action,
            Action::Fail(ErrorCode::SessionMoved)
        );
        assert_eq!(leader_sessions.build_txn(origin_at(2), 5, close.clone(), 0).action, close);
    }

    #[test]
    fn a_sync_completes_when_earlier_proposals_are_delivered() {
        let mut leader_sessions = LeaderSessions::new(SECOND, &Tree::default(), 0, EventId(1));
        let pending = |tag| PendingSync { link: None, tag, cause: EventId(1) };
        leader_sessions.add_sync(Zxid(5), pending(1));
        leader_sessions.add_sync(Zxid(6), pending(2));
        assert!(leader_sessions.take_completed_syncs(Zxid(4)).is_empty());
        assert_eq!(leader_sessions.take_completed_syncs(Zxid(5)), [pending(1)]);
        assert_eq!(leader_sessions.take_completed_syncs(Zxid(9)), [pending(2)]);
    }
}
