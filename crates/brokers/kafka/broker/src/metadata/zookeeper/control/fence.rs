//! Rejects control requests with a stale controller epoch or broker epoch.

use wire::kafka::ErrorCode;

use crate::{Flaw, Flaws};

/// Remembers the highest controller epoch seen, to reject requests from older controllers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ControlFence {
    controller_epoch: i32,
}

impl ControlFence {
    /// The highest controller epoch accepted so far, or 0.
    pub fn controller_epoch(&self) -> i32 {
        self.controller_epoch
    }

    /// Checks a control request, and remembers its controller epoch if it passes. A *larger* broker epoch than this
    /// broker's passes, because the controller may learn of a registration before the broker does (KAFKA-9839).
    ///
    /// # Errors
    /// `STALE_BROKER_EPOCH` if the request is for an earlier incarnation (KIP-380), `STALE_CONTROLLER_EPOCH` if it is
    /// from an earlier controller.
    pub fn admit(
        &mut self,
        controller_epoch: i32,
        broker_epoch: i64,
        own_broker_epoch: i64,
        flaws: Flaws,
    ) -> Result<(), ErrorCode> {
        let newest = if flaws.is_on(Flaw::FutureEpochReject) { own_broker_epoch } else { i64::MAX };
        if broker_epoch != -1 && !(own_broker_epoch..=newest).contains(&broker_epoch) {
            return Err(ErrorCode::StaleBrokerEpoch);
        }
        if controller_epoch < self.controller_epoch && !flaws.is_on(Flaw::StaleLeaderAndIsr) {
            return Err(ErrorCode::StaleControllerEpoch);
        }
        self.controller_epoch = controller_epoch;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stale_epochs_are_rejected_and_a_future_broker_epoch_is_accepted() {
        let mut fence = ControlFence::default();
        assert_eq!(fence.admit(3, 100, 100, Flaws::NONE), Ok(()));
        assert_eq!(fence.admit(2, 100, 100, Flaws::NONE), Err(ErrorCode::StaleControllerEpoch));
        assert_eq!(fence.admit(3, 99, 100, Flaws::NONE), Err(ErrorCode::StaleBrokerEpoch));
        assert_eq!(fence.admit(3, 101, 100, Flaws::NONE), Ok(()), "KAFKA-9839");
        assert_eq!(fence.admit(9, 99, 100, Flaws::NONE), Err(ErrorCode::StaleBrokerEpoch));
        assert_eq!(fence.controller_epoch(), 3, "a rejected request does not change the epoch");
        let future = Flaws::NONE.with(Flaw::FutureEpochReject);
        assert_eq!(fence.admit(3, 101, 100, future), Err(ErrorCode::StaleBrokerEpoch));
        assert_eq!(fence.admit(2, 100, 100, Flaws::NONE.with(Flaw::StaleLeaderAndIsr)), Ok(()));
    }
}
