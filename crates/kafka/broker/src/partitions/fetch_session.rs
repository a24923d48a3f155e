//! A follower's side of a fetch session (KIP-227): a request names only the partitions of which it asks something else than the last one.

use sorted::Map;
use trace::Partition;
use uuid::Uuid;
use wire::kafka::ErrorCode;

/// What is asked of a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Question {
    /// The offset that the log goes on with.
    pub offset: i64,
    /// Where it starts.
    pub log_start: i64,
    /// The leader epoch that is followed.
    pub leader_epoch: i32,
    /// The epoch of its last record, or -1.
    pub last_epoch: i32,
    /// The topic's id, where it is named.
    pub topic_id: Option<Uuid>,
}

/// See the module.
#[derive(Default)]
pub struct Session {
    /// As the leader gave it; 0 is none.
    pub id: i32,
    /// The next request's number; 0 names all, and asks for a new session.
    pub epoch: i32,
    named: Map<Partition, Question>,
}

impl Session {
    /// What the next request must name, and the partitions that it must forget, if these are asked for like that from now on, or not at all.
    /// The first request of a session names all.
    pub fn next(
        &mut self,
        asked: impl IntoIterator<Item = (Partition, Option<Question>)>,
    ) -> (Vec<(Partition, Question)>, Vec<Partition>) {
        if self.epoch == 0 {
            self.named.clear();
        }
        let (mut changed, mut forgotten) = (Vec::new(), Vec::new());
        for (partition, question) in asked {
            match question {
                Some(question) if self.named.insert(partition, question) != Some(question) => {
                    changed.push((partition, question));
                }
                None if self.named.remove(&partition).is_some() => forgotten.push(partition),
                _ => {}
            }
        }
        (changed, forgotten)
    }

    /// The leader has answered; returns whether the answer says anything of the partitions.
    pub fn answered(&mut self, error: ErrorCode, id: i32) -> bool {
        match error {
            ErrorCode::FetchSessionIdNotFound => *self = Session::default(),
            ErrorCode::InvalidFetchSessionEpoch | ErrorCode::FetchSessionTopicIdError => self.lost(),
            ErrorCode::None if self.epoch > 0 => self.epoch = self.epoch.checked_add(1).unwrap_or(1),
            ErrorCode::None => (self.id, self.epoch) = (id, i32::from(id != 0)),
            _ => {}
        }
        !matches!(
            error,
            ErrorCode::FetchSessionIdNotFound
                | ErrorCode::InvalidFetchSessionEpoch
                | ErrorCode::FetchSessionTopicIdError
        )
    }

    /// No answer came, or none that fits: the next request names all, and ends this session.
    pub fn lost(&mut self) {
        self.epoch = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// By partition, the offset that is asked for.
    fn asked<const N: usize>(offsets: [(i32, Option<i64>); N]) -> [(Partition, Option<Question>); N] {
        offsets.map(|(index, offset)| (Partition::new("a", index), offset.map(question)))
    }

    fn question(offset: i64) -> Question {
        Question { offset, ..Question::default() }
    }

    fn named<const N: usize>(offsets: [(i32, i64); N]) -> Vec<(Partition, Question)> {
        offsets.map(|(index, offset)| (Partition::new("a", index), question(offset))).into()
    }

    #[test]
    fn only_what_changed_is_named_until_an_answer_is_lost() {
        let mut session = Session::default();
        let first = asked([(0, Some(1)), (1, Some(1)), (2, Some(1)), (4, None)]);
        assert_eq!(session.next(first), (named([(0, 1), (1, 1), (2, 1)]), Vec::new()));
        assert!(session.answered(ErrorCode::None, 7));
        assert_eq!((session.id, session.epoch), (7, 1));
        let second = asked([(0, None), (1, Some(1)), (2, Some(5)), (3, Some(0))]);
        assert_eq!(session.next(second), (named([(2, 5), (3, 0)]), vec![Partition::new("a", 0)]));
        assert!(session.answered(ErrorCode::None, 7));
        assert_eq!(session.next(asked([(0, None), (2, Some(5))])), (Vec::new(), Vec::new()));
        session.lost();
        assert_eq!(session.next(asked([(1, Some(1))])), (named([(1, 1)]), Vec::new()));
        assert_eq!((session.id, session.epoch), (7, 0));
    }

    #[test]
    fn a_leader_that_knows_no_session_is_asked_for_all() {
        let mut session = Session { id: 7, epoch: 3, named: named([(0, 1)]).into_iter().collect() };
        assert!(!session.answered(ErrorCode::FetchSessionIdNotFound, 0));
        assert_eq!((session.id, session.epoch), (0, 0));
        assert_eq!(session.next(asked([(0, Some(1))])).0, named([(0, 1)]));
        assert!(session.answered(ErrorCode::None, 0));
        assert_eq!(session.epoch, 0, "it gave none: all is named again");
    }
}
