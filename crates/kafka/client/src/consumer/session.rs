//! A consumer's side of a fetch session with one broker (KIP-227): a request names what differs from the last one, and the answer
//! leaves out partitions without news.

use trace::Partition;
use wire::kafka::ErrorCode;

use super::position::Question;

/// A request for at most so many partitions begins no session: it would cost more than it saves.
const FEW: usize = 16;
/// The epoch of a request that wants no session, and ends the one that it names.
const FINAL: i32 = -1;

/// What a request says.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Asking {
    pub id: i32,
    pub epoch: i32,
    pub named: Vec<Question>,
    pub forgotten: Vec<Partition>,
}

/// What an answer covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Coverage {
    /// Every partition that was asked for.
    All,
    /// Only partitions with news.
    News,
    /// None: the broker does not know the session, and the next request begins another.
    Nothing,
}

/// See the module.
#[derive(Default)]
pub(super) struct Session {
    /// As the broker gave it; 0 is none.
    id: i32,
    /// The next request's number; 0 names all.
    epoch: i32,
    /// What the broker keeps, sorted by partition.
    asked: Vec<Question>,
}

impl Session {
    /// The next request, for these questions. They are sorted by partition.
    pub fn next(&mut self, questions: &[Question]) -> Asking {
        let changes = if self.epoch > 0 { self.changes(questions) } else { None };
        questions.clone_into(&mut self.asked);
        changes.unwrap_or_else(|| {
            self.epoch = 0;
            let epoch = if questions.len() > FEW { 0 } else { FINAL };
            Asking { id: self.id, epoch, named: questions.to_vec(), forgotten: Vec::new() }
        })
    }

    /// None if the consumer has dropped what it knew of a partition in the session: the broker would not repeat its high watermark.
    fn changes(&self, questions: &[Question]) -> Option<Asking> {
        let (mut named, mut forgotten) = (Vec::new(), Vec::new());
        let mut before = self.asked.iter().peekable();
        for question in questions {
            while let Some(gone) = before.next_if(|old| old.partition < question.partition) {
                forgotten.push(gone.partition);
            }
            match before.next_if(|old| old.partition == question.partition) {
                Some(old) if old == question => {}
                Some(old) if !question.continues(old) => return None,
                _ => named.push(*question),
            }
        }
        forgotten.extend(before.map(|gone| gone.partition));
        Some(Asking { id: self.id, epoch: self.epoch, named, forgotten })
    }

    /// The broker answered with this error and session id.
    pub fn answered(&mut self, error: ErrorCode, id: i32) -> Coverage {
        let epoch = std::mem::take(&mut self.epoch);
        match error {
            ErrorCode::None if epoch > 0 => {
                // Without an id the broker has ended the session.
                self.epoch = if id == 0 { 0 } else { epoch.checked_add(1).unwrap_or(1) };
                Coverage::News
            }
            ErrorCode::None => {
                (self.id, self.epoch) = (id, i32::from(id != 0));
                Coverage::All
            }
            ErrorCode::FetchSessionIdNotFound if epoch > 0 => {
                self.id = 0;
                Coverage::Nothing
            }
            ErrorCode::InvalidFetchSessionEpoch if epoch > 0 => Coverage::Nothing,
            _ => Coverage::All,
        }
    }

    /// No answer came: the next request names all, and ends this session.
    pub fn lost(&mut self) {
        self.epoch = 0;
    }
}

#[cfg(test)]
mod tests {
    use host::Time;

    use super::*;
    use crate::config::OffsetReset;
    use crate::consumer::position::{PartitionState, Want};
    use crate::metadata::Leadership;

    fn question(index: i32, assignment: u32) -> Question {
        let mut state = PartitionState::new(Partition::new("a", index), OffsetReset::Earliest, assignment);
        state.learn(Leadership { leader: Some(1), epoch: 0 });
        state.seek(0);
        state.question(Time::ZERO).unwrap()
    }

    /// A session with the id 7, and what it asks for.
    fn begun() -> (Session, Vec<Question>) {
        let (mut session, all) = (Session::default(), (0..20).map(|index| question(index, 1)).collect::<Vec<_>>());
        assert_eq!(session.next(&all), whole(0, &all));
        assert_eq!(session.answered(ErrorCode::None, 7), Coverage::All);
        (session, all)
    }

    fn whole(id: i32, all: &[Question]) -> Asking {
        Asking { id, epoch: 0, named: all.to_vec(), forgotten: Vec::new() }
    }

    #[test]
    fn a_request_names_what_has_changed_and_forgets_what_is_not_wanted() {
        let (mut session, mut all) = begun();
        all[5].want = Want::Records(9);
        let forgotten = vec![all[0].partition, all[19].partition];
        assert_eq!(session.next(&all[1..19]), Asking { id: 7, epoch: 1, named: vec![all[5]], forgotten });
        assert_eq!(session.answered(ErrorCode::None, 7), Coverage::News);
        assert_eq!(session.next(&all), Asking { id: 7, epoch: 2, named: vec![all[0], all[19]], forgotten: Vec::new() });
    }

    #[test]
    fn all_is_named_again_when_the_session_is_over() {
        for (error, coverage, id) in [
            (ErrorCode::FetchSessionIdNotFound, Coverage::Nothing, 0),
            (ErrorCode::InvalidFetchSessionEpoch, Coverage::Nothing, 7),
            (ErrorCode::UnknownServerError, Coverage::All, 7),
            (ErrorCode::None, Coverage::News, 7),
        ] {
            let (mut session, all) = begun();
            session.next(&all);
            assert_eq!(session.answered(error, 0), coverage);
            assert_eq!(session.next(&all), whole(id, &all));
        }
    }

    #[test]
    fn all_is_named_again_after_a_lost_answer_or_a_new_assignment() {
        let (mut session, mut all) = begun();
        session.lost();
        assert_eq!(session.next(&all), whole(7, &all));
        session.answered(ErrorCode::None, 8);
        all[3] = question(3, 2);
        assert_eq!(session.next(&all), whole(8, &all));
        assert_eq!(session.answered(ErrorCode::None, 9), Coverage::All);
    }

    #[test]
    fn a_few_partitions_need_no_session() {
        assert_eq!(Session::default().next(&[question(0, 1)]).epoch, FINAL);
    }
}
