//! Share sessions, like Kafka's `ShareSessionCache`: the partitions that each member fetches from this broker. No I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::kafka::share::FINAL_EPOCH;

/// A topic id and a partition index.
pub type TopicIdPartition = (Uuid, i32);

/// A member of a share group. The broker does not check the membership.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SessionKey {
    pub group: Rc<str>,
    pub member: Rc<str>,
}

/// One member's session.
#[derive(Debug)]
pub struct Session {
    /// The epoch that the next request must have.
    epoch: i32,
    /// The connection that opened the session, and with which it ends.
    connection: u32,
    pub partitions: BTreeSet<TopicIdPartition>,
}

/// All share sessions of a broker.
#[derive(Debug, Default)]
pub struct Sessions(BTreeMap<SessionKey, Session>);

impl Sessions {
    /// Opens a session. An earlier session of the member is replaced, and its records stay acquired.
    ///
    /// # Errors
    /// `SHARE_SESSION_LIMIT_REACHED` at `limit`, which is `group.share.max.share.sessions`.
    pub fn open(&mut self, key: &SessionKey, connection: u32, limit: usize) -> Result<&mut Session, ErrorCode> {
        self.0.remove(key);
        if self.0.len() >= limit {
            return Err(ErrorCode::ShareSessionLimitReached);
        }
        Ok(self.0.entry(key.clone()).or_insert(Session { epoch: 1, connection, partitions: BTreeSet::new() }))
    }

    /// Checks the epoch of a request in an open session, and advances it.
    ///
    /// # Errors
    /// `SHARE_SESSION_NOT_FOUND`, `INVALID_SHARE_SESSION_EPOCH`.
    pub fn advance(&mut self, key: &SessionKey, epoch: i32) -> Result<&mut Session, ErrorCode> {
        let session = self.0.get_mut(key).ok_or(ErrorCode::ShareSessionNotFound)?;
        if epoch != FINAL_EPOCH && epoch != session.epoch {
            return Err(ErrorCode::InvalidShareSessionEpoch);
        }
        session.epoch = session.epoch.checked_add(1).unwrap_or(1);
        Ok(session)
    }

    pub fn remove(&mut self, key: &SessionKey) -> Option<Session> {
        self.0.remove(key)
    }

    /// The members whose sessions this connection opened.
    pub fn opened_by(&self, connection: u32) -> Vec<SessionKey> {
        self.0.iter().filter(|(_, session)| session.connection == connection).map(|(key, _)| key.clone()).collect()
    }

    pub fn has_group(&self, group: &str) -> bool {
        self.0.keys().any(|key| *key.group == *group)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(member: &str) -> SessionKey {
        SessionKey { group: "mail".into(), member: member.into() }
    }

    #[test]
    fn a_request_needs_an_open_session_and_its_next_epoch() {
        let mut sessions = Sessions::default();
        assert_eq!(sessions.advance(&key("a"), 1).err(), Some(ErrorCode::ShareSessionNotFound));
        sessions.open(&key("a"), 7, 1).unwrap();
        let errors = [1, 1, 3, 2, FINAL_EPOCH].map(|epoch| sessions.advance(&key("a"), epoch).err());
        let invalid = Some(ErrorCode::InvalidShareSessionEpoch);
        assert_eq!(errors, [None, invalid, invalid, None, None]);
    }

    #[test]
    fn at_the_limit_only_a_member_with_a_session_can_open_one() {
        let mut sessions = Sessions::default();
        sessions.open(&key("a"), 7, 1).unwrap();
        assert_eq!(sessions.open(&key("b"), 8, 1).err(), Some(ErrorCode::ShareSessionLimitReached));
        sessions.open(&key("a"), 9, 1).unwrap();
        assert_eq!((sessions.opened_by(7), sessions.opened_by(9)), (vec![], vec![key("a")]));
    }
}
