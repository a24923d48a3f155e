//! Decides when and how a consumer settles a delivery.

use harness::services::failing::Reaction;
use plan::Ack;
use trace::Settlement;

/// The settlement to send before processing.
pub fn settlement_before(ack: Ack) -> Option<Settlement> {
    (ack == Ack::BeforeProcessing).then_some(Settlement::Ack)
}

/// The settlement to send after the last attempt. `reaction` is `None` if that succeeded.
pub fn settlement_after(ack: Ack, reaction: Option<Reaction>) -> Option<Settlement> {
    let settlement = match reaction {
        None | Some(Reaction::Skip | Reaction::Defer(_) | Reaction::DeadLetter(_)) => Some(Settlement::Ack),
        Some(Reaction::Requeue) => Some(Settlement::Requeue),
        Some(Reaction::Reject) => Some(Settlement::Reject),
        Some(Reaction::Crash | Reaction::RetryAfter(_)) => None,
    };
    settlement.filter(|_| ack == Ack::AfterProcessing)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_decides_the_settlement_only_if_the_delivery_is_not_acknowledged_yet() {
        use Settlement as S;
        let settlements = |ack, reaction| (settlement_before(ack), settlement_after(ack, reaction));
        assert_eq!(settlements(Ack::AfterProcessing, None), (None, Some(S::Ack)));
        assert_eq!(settlements(Ack::AfterProcessing, Some(Reaction::Skip)), (None, Some(S::Ack)));
        assert_eq!(settlements(Ack::AfterProcessing, Some(Reaction::Requeue)), (None, Some(S::Requeue)));
        assert_eq!(settlements(Ack::AfterProcessing, Some(Reaction::Reject)), (None, Some(S::Reject)));
        assert_eq!(settlements(Ack::AfterProcessing, Some(Reaction::Crash)), (None, None));
        assert_eq!(settlements(Ack::BeforeProcessing, Some(Reaction::Reject)), (Some(S::Ack), None));
        assert_eq!(settlements(Ack::Auto, Some(Reaction::Crash)), (None, None));
    }
}
