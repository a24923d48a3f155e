//! Decides whether a consumer fails on a delivery, and when and how it settles the delivery.

use host::Entropy;
use scenario::{Ack, Failures, OnFailure, Subscriber};
use trace::Settlement;

/// A consumer's steps around the processing of one delivery.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Handling {
    /// The settlement to send before processing.
    pub before: Option<Settlement>,
    pub succeeds: bool,
    /// The settlement to send after processing.
    pub after: Option<Settlement>,
    /// Whether the process exits after processing.
    pub crashes: bool,
}

impl Handling {
    /// `number` is the message's number at its producer, if it has one.
    pub fn of(subscriber: &Subscriber, number: Option<u64>, entropy: &mut Entropy) -> Handling {
        let fails = match &subscriber.fails {
            Failures::Never => false,
            Failures::Share(share) => entropy.chance(share.0),
            Failures::Messages(numbers) => number.is_some_and(|number| numbers.contains(&number)),
        };
        let reaction = fails.then_some(subscriber.on_failure);
        let settlement = match reaction {
            None => Some(Settlement::Ack),
            Some(OnFailure::Requeue) => Some(Settlement::Requeue),
            Some(OnFailure::Reject) => Some(Settlement::Reject),
            Some(OnFailure::Crash) => None,
        };
        Handling {
            before: (subscriber.ack == Ack::BeforeProcessing).then_some(Settlement::Ack),
            succeeds: !fails,
            after: settlement.filter(|_| subscriber.ack == Ack::AfterProcessing),
            crashes: reaction == Some(OnFailure::Crash),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The handling of message `number` by a consumer that fails on message 7.
    fn handling(ack: Ack, on_failure: OnFailure, number: u64) -> (Option<Settlement>, bool, Option<Settlement>, bool) {
        let subscriber = Subscriber {
            name: "mailer".into(),
            prefetch: 10,
            ack,
            fails: Failures::Messages(vec![7]),
            on_failure,
            priority: None,
            brokers: Vec::new(),
            heartbeat: None,
        };
        let it = Handling::of(&subscriber, Some(number), &mut Entropy::new(1, &["test"]));
        (it.before, it.succeeds, it.after, it.crashes)
    }

    #[test]
    fn a_failure_decides_the_settlement_only_if_the_delivery_is_not_acknowledged_yet() {
        use Settlement as S;
        assert_eq!(handling(Ack::AfterProcessing, OnFailure::Crash, 6), (None, true, Some(S::Ack), false));
        assert_eq!(handling(Ack::AfterProcessing, OnFailure::Requeue, 7), (None, false, Some(S::Requeue), false));
        assert_eq!(handling(Ack::AfterProcessing, OnFailure::Reject, 7), (None, false, Some(S::Reject), false));
        assert_eq!(handling(Ack::AfterProcessing, OnFailure::Crash, 7), (None, false, None, true));
        assert_eq!(handling(Ack::BeforeProcessing, OnFailure::Reject, 7), (Some(S::Ack), false, None, false));
        assert_eq!(handling(Ack::Auto, OnFailure::Crash, 7), (None, false, None, true));
    }
}
