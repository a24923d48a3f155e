//! Decides who holds the lock, and when it ends.

use std::time::Duration;

use host::Time;
use trace::CloseReason;

/// The time without TCP acknowledgements after which the store ends a connection. The rest of the lease runs on the
/// store's clock, so that it does not depend on the growing pauses between retransmissions.
pub const USER_TIMEOUT: Duration = Duration::from_secs(5);
/// The time for which a reset leaves the lock in place. A process that dies with unread data also causes a reset.
const RESET_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Lock {
    lease: Duration,
    /// The number of times that the lock has been acquired.
    pub epoch: u64,
    holder: Option<(String, Contact)>,
}

#[derive(Clone, Copy, PartialEq)]
enum Contact {
    Connected(u32),
    /// The lock ends at this time and for this reason, unless the holder reclaims it.
    Lost(Time, &'static str),
}

impl Lock {
    /// The state after a start of the store. The earlier holder has a grace period of one lease.
    pub fn new(lease: Duration, epoch: u64, holder: Option<String>, now: Time) -> Lock {
        Lock { lease, epoch, holder: holder.map(|node| (node, Contact::Lost(now + lease, "lease-expired"))) }
    }

    pub fn holder(&self) -> Option<&str> {
        self.holder.as_ref().map(|(node, _)| node.as_str())
    }

    pub fn is_held_by(&self, connection: u32) -> bool {
        self.holder.as_ref().is_some_and(|(_, contact)| *contact == Contact::Connected(connection))
    }

    pub fn grant(&mut self, node: String, connection: u32) {
        assert!(self.holder.is_none(), "the lock has one holder");
        self.epoch += 1;
        self.holder = Some((node, Contact::Connected(connection)));
    }

    /// Returns whether `node` still holds the lock of `epoch`. Requests on its earlier connection then fail.
    pub fn reclaim(&mut self, node: String, epoch: u64, connection: u32) -> bool {
        let is_holder = self.epoch == epoch && self.holder() == Some(&node);
        if is_holder {
            self.holder = Some((node, Contact::Connected(connection)));
        }
        is_holder
    }

    pub fn release(&mut self) -> Option<String> {
        self.holder.take().map(|(node, _)| node)
    }

    pub fn on_closed(&mut self, connection: u32, reason: CloseReason, now: Time) {
        let Some((_, contact)) = self.holder.as_mut().filter(|it| it.1 == Contact::Connected(connection)) else {
            return;
        };
        *contact = match reason {
            CloseReason::TimedOut => Contact::Lost(now + self.lease.saturating_sub(USER_TIMEOUT), "lease-expired"),
            CloseReason::Reset => Contact::Lost(now + RESET_TIMEOUT, "released"),
            _ => Contact::Lost(now, "released"),
        };
    }

    /// The time at which the lock of a holder without a connection ends, and the reason for `StoreLockChanged`.
    pub fn expiry(&self) -> Option<(Time, &'static str)> {
        match self.holder.as_ref()?.1 {
            Contact::Connected(_) => None,
            Contact::Lost(at, reason) => Some((at, reason)),
        }
    }
}
