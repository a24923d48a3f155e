//! What a transactional producer may do next (KIP-98, KIP-360).

use trace::Name;
use wire::kafka::ErrorCode;

use crate::error::TransactionError;

/// How far a producer has come with its transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Stage {
    /// It has not asked for its producer id.
    New,
    /// It may begin a transaction.
    Ready,
    /// A transaction is open.
    Open,
    /// Something in the open transaction failed: it can only be aborted.
    Failed(Name),
    /// Its coordinator was asked to end it so, and has not answered.
    Ending {
        /// Whether it is to be committed.
        commit: bool,
    },
    /// Another producer has taken over, or the cluster refuses this one for good.
    Over(Name),
}

impl Stage {
    /// Begins a transaction.
    ///
    /// # Errors
    /// If this is no time for it.
    pub(crate) fn begin(self) -> Result<Stage, TransactionError> {
        match self {
            Stage::Ready => Ok(Stage::Open),
            Stage::Over(why) => Err(TransactionError::Over(why)),
            Stage::New => Err(TransactionError::Misused("init_transactions comes first")),
            Stage::Open | Stage::Failed(_) | Stage::Ending { .. } => {
                Err(TransactionError::Misused("the last transaction has not ended"))
            }
        }
    }

    /// Whether records and offsets may join the transaction.
    ///
    /// # Errors
    /// If there is none, or it can only be aborted.
    pub(crate) fn join(self) -> Result<(), TransactionError> {
        match self {
            Stage::Open => Ok(()),
            Stage::Failed(why) => Err(TransactionError::Failed(why)),
            Stage::Over(why) => Err(TransactionError::Over(why)),
            Stage::New | Stage::Ready | Stage::Ending { .. } => {
                Err(TransactionError::Misused("no transaction is open"))
            }
        }
    }

    /// Ends a transaction; one that was asked to end goes on with that.
    ///
    /// # Errors
    /// If there is none, it can only be aborted, or it was asked to end otherwise.
    pub(crate) fn end(self, commit: bool) -> Result<Stage, TransactionError> {
        match self {
            Stage::Open => Ok(Stage::Ending { commit }),
            Stage::Failed(_) if !commit => Ok(Stage::Ending { commit }),
            Stage::Ending { commit: asked } if asked == commit => Ok(self),
            Stage::Ending { .. } => Err(TransactionError::Misused("the transaction was asked to end otherwise")),
            _ => Err(self.join().expect_err("open ones are above")),
        }
    }

    /// Something in the transaction failed.
    pub(crate) fn fail(self, why: Name) -> Stage {
        if self == Stage::Open { Stage::Failed(why) } else { self }
    }

    /// The stage after a coordinator has refused a request for good, as in Java's `TransactionManager`.
    pub(crate) fn on_error(self, error: ErrorCode, has_transactions_v2: bool) -> Stage {
        use ErrorCode as E;
        let is_abortable = match error {
            // An abort that fails cannot be fixed by another abort.
            E::TransactionAbortable => self != Stage::Ending { commit: false },
            // Java's producer treats an expired `transactional.id` as fatal since 4.0, its first release with version 2.
            E::InvalidProducerIdMapping => !has_transactions_v2,
            // The group has other members now: the work is done again.
            E::UnknownMemberId | E::IllegalGeneration | E::FencedInstanceId | E::GroupAuthorizationFailed => true,
            _ => false,
        };
        let why = Name::new(error.name());
        match self {
            Stage::Over(_) => self,
            _ if !is_abortable => Stage::Over(why),
            Stage::Open | Stage::Ending { .. } => Stage::Failed(why),
            Stage::New | Stage::Ready | Stage::Failed(_) => self,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WHY: fn() -> Name = || Name::new("DELIVERY_TIMEOUT");

    #[test]
    fn a_transaction_begins_after_the_last_one_has_ended() {
        assert!(matches!(Stage::New.begin(), Err(TransactionError::Misused(_))));
        assert_eq!(Stage::Ready.begin(), Ok(Stage::Open));
        assert!(Stage::Open.begin().is_err() && Stage::Ending { commit: true }.begin().is_err());
        assert_eq!(Stage::Over(WHY()).begin(), Err(TransactionError::Over(WHY())));
    }

    #[test]
    fn a_transaction_in_which_something_failed_can_only_be_aborted() {
        let failed = Stage::Open.fail(WHY());
        assert_eq!(failed.join(), Err(TransactionError::Failed(WHY())));
        assert_eq!(failed.end(true), Err(TransactionError::Failed(WHY())));
        assert_eq!(failed.end(false), Ok(Stage::Ending { commit: false }));
        assert_eq!(Stage::Ready.fail(WHY()), Stage::Ready, "what failed was in no transaction");
    }

    #[test]
    fn an_abortable_error_in_response_to_a_commit_allows_an_abort() {
        let refused = Stage::Ending { commit: true }.on_error(ErrorCode::TransactionAbortable, true);
        let aborting = refused.end(false).unwrap();
        let why = Name::new("TRANSACTION_ABORTABLE");
        assert_eq!(refused.end(true), Err(TransactionError::Failed(why)));
        assert_eq!(aborting.on_error(ErrorCode::TransactionAbortable, true), Stage::Over(why));
    }

    #[test]
    fn an_expired_transactional_id_is_fatal_only_with_version_2() {
        let (error, why) = (ErrorCode::InvalidProducerIdMapping, Name::new("INVALID_PRODUCER_ID_MAPPING"));
        assert_eq!(Stage::Open.on_error(error, true), Stage::Over(why));
        assert_eq!(Stage::Open.on_error(error, false), Stage::Failed(why));
    }

    #[test]
    fn a_commit_that_was_asked_for_may_be_asked_for_again_but_not_turned_into_an_abort() {
        let ending = Stage::Open.end(true).unwrap();
        assert_eq!(ending.end(true), Ok(ending));
        assert!(matches!(ending.end(false), Err(TransactionError::Misused(_))));
    }
}
