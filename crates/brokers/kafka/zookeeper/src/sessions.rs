//! Tracks session deadlines. Only the leader expires sessions.
//!
//! Deadlines are rounded up to the next tick, so that sessions expire in buckets as in ZooKeeper: with 2 s ticks, a 6 s
//! session expires 6 to 8 s after its last activity reached the leader. A new leader restarts every session's timeout.

use sorted::{Map, Set};
use trace::EventId;

use crate::Nanos;

#[derive(Clone, Debug)]
struct TrackedSession {
    timeout: Nanos,
    deadline: Nanos,
    /// The session's last activity.
    cause: EventId,
    /// The member the session is attached to, once one has claimed it.
    owner: Option<u32>,
}

/// The leader's table of sessions and deadlines. Times are nanoseconds of the leader's monotonic clock.
pub struct Sessions {
    tick: Nanos,
    tracked: Map<u64, TrackedSession>,
    buckets: Map<Nanos, Set<u64>>,
}

impl Sessions {
    /// Creates an empty table with buckets one `tick` apart.
    pub fn new(tick: Nanos) -> Sessions {
        assert!(tick > 0, "ticks take time");
        Sessions { tick, tracked: Map::new(), buckets: Map::new() }
    }

    fn bucket(&self, at: Nanos) -> Nanos {
        (at / self.tick + 1) * self.tick
    }

    /// Tracks a session whose timeout starts now. A session that is already tracked keeps its owner.
    pub fn add(&mut self, session: u64, timeout_ms: u32, now: Nanos, cause: EventId) {
        let owner = self.untrack(session).and_then(|tracked| tracked.owner);
        let timeout = u64::from(timeout_ms) * 1_000_000;
        let deadline = self.bucket(now + timeout);
        self.tracked.insert(session, TrackedSession { timeout, deadline, cause, owner });
        self.buckets.entry(deadline).or_default().insert(session);
    }

    fn untrack(&mut self, session: u64) -> Option<TrackedSession> {
        let tracked = self.tracked.remove(&session)?;
        let bucket = self.buckets.get_mut(&tracked.deadline).expect("a tracked session is in its bucket");
        assert!(bucket.remove(&session), "a tracked session is in its bucket");
        if bucket.is_empty() {
            self.buckets.remove(&tracked.deadline);
        }
        Some(tracked)
    }

    /// Stops tracking a session that ended.
    pub fn remove(&mut self, session: u64) {
        self.untrack(session);
    }

    /// Records activity and extends the deadline. Returns false if the session is not tracked, so a late touch cannot
    /// revive it.
    pub fn touch(&mut self, session: u64, now: Nanos, cause: EventId) -> bool {
        let Some(mut tracked) = self.untrack(session) else { return false };
        tracked.deadline = self.bucket(now + tracked.timeout).max(tracked.deadline);
        tracked.cause = cause;
        self.buckets.entry(tracked.deadline).or_default().insert(session);
        self.tracked.insert(session, tracked);
        true
    }

    /// Makes `member` the session's owner, after the client has connected to it. Returns false if the session is not
    /// tracked.
    pub fn attach(&mut self, session: u64, member: u32) -> bool {
        self.tracked.get_mut(&session).map(|tracked| tracked.owner = Some(member)).is_some()
    }

    /// Whether `member` may submit requests for the session. A session without an owner is claimed by `member`. An
    /// untracked session passes; its requests fail when they are applied.
    pub fn check_owner(&mut self, session: u64, member: u32) -> bool {
        self.tracked.get_mut(&session).is_none_or(|tracked| *tracked.owner.get_or_insert(member) == member)
    }

    /// Removes and returns the expired sessions, each with the event of its last activity.
    pub fn expire(&mut self, now: Nanos) -> Vec<(u64, EventId)> {
        let mut expired = Vec::new();
        while let Some((deadline, bucket)) = self.buckets.first_key_value() {
            if *deadline > now {
                break;
            }
            let session = *bucket.first().expect("no bucket is empty");
            let tracked = self.untrack(session).expect("a bucket holds tracked sessions");
            expired.push((session, tracked.cause));
        }
        expired
    }

    /// The time at which the next bucket expires.
    pub fn deadline(&self) -> Option<Nanos> {
        self.buckets.first_key_value().map(|(deadline, _)| *deadline)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Nanos = 1_000_000_000;

    fn expired(sessions: &mut Sessions, now: Nanos) -> Vec<u64> {
        sessions.expire(now).into_iter().map(|(session, _)| session).collect()
    }

    #[test]
    fn a_session_expires_within_one_tick_after_its_timeout() {
        for offset in [0, 1, SECOND, 2 * SECOND - 1] {
            let mut sessions = Sessions::new(2 * SECOND);
            let start = 10 * SECOND + offset;
            sessions.add(1, 6000, start, EventId(1));
            assert!(sessions.expire(start + 6 * SECOND).is_empty(), "not before its timeout");
            assert_eq!(sessions.expire(start + 8 * SECOND), [(1, EventId(1))]);
        }
    }

    #[test]
    fn touch_extends_the_deadline_and_becomes_the_cause_of_expiry() {
        let mut sessions = Sessions::new(2 * SECOND);
        sessions.add(1, 6000, 0, EventId(1));
        sessions.add(2, 6000, 0, EventId(1));
        assert!(sessions.touch(1, 5 * SECOND, EventId(7)));
        assert_eq!(expired(&mut sessions, 8 * SECOND), [2]);
        assert_eq!(sessions.expire(14 * SECOND), [(1, EventId(7))]);
        assert!(!sessions.touch(1, 14 * SECOND, EventId(8)), "an expired session cannot be touched");
        assert_eq!(sessions.deadline(), None);
    }

    #[test]
    fn owner_check_fails_for_the_old_member_after_a_session_moves() {
        let mut sessions = Sessions::new(SECOND);
        sessions.add(1, 6000, 0, EventId(1));
        assert!(sessions.check_owner(1, 2), "the first to claim it owns it");
        assert!(!sessions.check_owner(1, 3));
        assert!(sessions.attach(1, 3));
        assert!(sessions.check_owner(1, 3));
        assert!(!sessions.check_owner(1, 2));
        assert!(!sessions.attach(9, 3), "no such session");
    }
}
