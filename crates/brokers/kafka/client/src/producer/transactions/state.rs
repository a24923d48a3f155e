//! The state machine of a transactional producer (KIP-98, KIP-360).

use trace::Name;
use wire::kafka::ErrorCode;

use crate::error::TransactionError;

/// Determines which transactional calls are allowed, like Java's `TransactionManager.State`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TransactionState {
    /// `init_transactions` has not completed.
    Uninitialized,
    /// A transaction may begin.
    Ready,
    InTransaction,
    /// The open transaction has failed and can only be aborted.
    AbortableError(Name),
    /// A commit or abort has begun, and the coordinator has not confirmed it.
    Ending {
        commit: bool,
    },
    /// The producer was fenced or got another fatal error.
    FatalError(Name),
}

impl TransactionState {
    /// Begins a transaction.
    ///
    /// # Errors
    /// Unless the state is `Ready`.
    pub(crate) fn begin(self) -> Result<TransactionState, TransactionError> {
        match self {
            TransactionState::Ready => Ok(TransactionState::InTransaction),
            TransactionState::FatalError(reason) => Err(TransactionError::Over(reason)),
            TransactionState::Uninitialized => Err(TransactionError::Misused("init_transactions comes first")),
            TransactionState::InTransaction | TransactionState::AbortableError(_) | TransactionState::Ending { .. } => {
                Err(TransactionError::Misused("the last transaction has not ended"))
            }
        }
    }

    /// Checks that records and offsets may be added to the transaction.
    ///
    /// # Errors
    /// If no transaction is open, or it can only be aborted.
    pub(crate) fn check_open(self) -> Result<(), TransactionError> {
        match self {
            TransactionState::InTransaction => Ok(()),
            TransactionState::AbortableError(reason) => Err(TransactionError::Failed(reason)),
            TransactionState::FatalError(reason) => Err(TransactionError::Over(reason)),
            TransactionState::Uninitialized | TransactionState::Ready | TransactionState::Ending { .. } => {
                Err(TransactionError::Misused("no transaction is open"))
            }
        }
    }

    /// Begins a commit or abort. Repeating the same call continues it.
    ///
    /// # Errors
    /// If no transaction is open, it can only be aborted, or the opposite operation has already begun.
    pub(crate) fn end(self, commit: bool) -> Result<TransactionState, TransactionError> {
        match self {
            TransactionState::InTransaction => Ok(TransactionState::Ending { commit }),
            TransactionState::AbortableError(_) if !commit => Ok(TransactionState::Ending { commit }),
            TransactionState::Ending { commit: requested } if requested == commit => Ok(self),
            TransactionState::Ending { .. } => {
                Err(TransactionError::Misused("the transaction was asked to end otherwise"))
            }
            _ => Err(self.check_open().expect_err("the open state is matched above")),
        }
    }

    /// Records an abortable error if a transaction is open.
    pub(crate) fn fail(self, reason: Name) -> TransactionState {
        if self == TransactionState::InTransaction { TransactionState::AbortableError(reason) } else { self }
    }

    /// The state after a non-retriable error from a coordinator, as in Java's `TransactionManager`.
    pub(crate) fn on_error(self, error: ErrorCode, is_java_4: bool) -> TransactionState {
        use ErrorCode as E;
        let is_abortable = match error {
            // An abort that fails cannot be fixed by another abort.
            E::TransactionAbortable => self != TransactionState::Ending { commit: false },
            // Java's producer treats an expired `transactional.id` as fatal since 4.0, in both transaction versions.
            E::InvalidProducerIdMapping => !is_java_4,
            // The group has rebalanced, so the work must be redone.
            E::UnknownMemberId | E::IllegalGeneration | E::FencedInstanceId | E::GroupAuthorizationFailed => true,
            _ => false,
        };
        let reason = Name::new(error.name());
        match self {
            TransactionState::FatalError(_) => self,
            _ if !is_abortable => TransactionState::FatalError(reason),
            TransactionState::InTransaction | TransactionState::Ending { .. } => {
                TransactionState::AbortableError(reason)
            }
            TransactionState::Uninitialized | TransactionState::Ready | TransactionState::AbortableError(_) => self,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const REASON: fn() -> Name = || Name::new("DELIVERY_TIMEOUT");

    #[test]
    fn a_transaction_begins_after_the_last_one_has_ended() {
        assert!(matches!(TransactionState::Uninitialized.begin(), Err(TransactionError::Misused(_))));
        assert_eq!(TransactionState::Ready.begin(), Ok(TransactionState::InTransaction));
        assert!(
            TransactionState::InTransaction.begin().is_err()
                && TransactionState::Ending { commit: true }.begin().is_err()
        );
        assert_eq!(TransactionState::FatalError(REASON()).begin(), Err(TransactionError::Over(REASON())));
    }

    #[test]
    fn a_failed_transaction_can_only_be_aborted() {
        let failed = TransactionState::InTransaction.fail(REASON());
        assert_eq!(failed.check_open(), Err(TransactionError::Failed(REASON())));
        assert_eq!(failed.end(true), Err(TransactionError::Failed(REASON())));
        assert_eq!(failed.end(false), Ok(TransactionState::Ending { commit: false }));
        assert_eq!(
            TransactionState::Ready.fail(REASON()),
            TransactionState::Ready,
            "a failure outside a transaction changes nothing"
        );
    }

    #[test]
    fn an_abortable_error_in_response_to_a_commit_allows_an_abort() {
        let rejected = TransactionState::Ending { commit: true }.on_error(ErrorCode::TransactionAbortable, true);
        let aborting = rejected.end(false).unwrap();
        let reason = Name::new("TRANSACTION_ABORTABLE");
        assert_eq!(rejected.end(true), Err(TransactionError::Failed(reason)));
        assert_eq!(aborting.on_error(ErrorCode::TransactionAbortable, true), TransactionState::FatalError(reason));
    }

    #[test]
    fn an_expired_transactional_id_is_fatal_only_with_version_2() {
        let (error, reason) = (ErrorCode::InvalidProducerIdMapping, Name::new("INVALID_PRODUCER_ID_MAPPING"));
        assert_eq!(TransactionState::InTransaction.on_error(error, true), TransactionState::FatalError(reason));
        assert_eq!(TransactionState::InTransaction.on_error(error, false), TransactionState::AbortableError(reason));
    }

    #[test]
    fn a_pending_commit_can_be_retried_but_not_turned_into_an_abort() {
        let ending = TransactionState::InTransaction.end(true).unwrap();
        assert_eq!(ending.end(true), Ok(ending));
        assert!(matches!(ending.end(false), Err(TransactionError::Misused(_))));
    }
}
