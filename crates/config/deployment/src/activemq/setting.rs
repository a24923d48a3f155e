//! The settings of a broker or a policy that can change a result.

use std::fmt;

/// A setting that a line gives. Times are in milliseconds, and sizes in bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Setting {
    /// `persistent="false"`, or the `memoryPersistenceAdapter`.
    NotPersistent,
    /// `deleteAllMessagesOnStartup="true"`.
    DeletesOnStartup,
    /// KahaDB responds to a send before it has synced the journal.
    UnsyncedJournal,
    /// `lockAcquireSleepInterval`.
    LockInterval(u64),
    /// The limit of `storeUsage`.
    StoreLimit(u64),
    /// The limit of `memoryUsage`, or a policy's `memoryLimit`.
    MemoryLimit(u64),
    /// A send fails at a limit, instead of blocking.
    SendFailsIfNoSpace,
    /// The time to live that the `timeStampingBrokerPlugin` gives to messages without one.
    Expiry(u64),
    /// `offlineDurableSubscriberTimeout`.
    SubscriptionTimeout(u64),
    /// The dead-letter strategy `discarding`, or the `discardingDLQBrokerPlugin`.
    DiscardsDeadLetters,
    /// `processExpired="false"`.
    DiscardsExpired,
    /// A cursor that keeps the whole backlog in memory.
    MemoryCursor,
    /// `producerFlowControl="false"`.
    NoFlowControl,
    /// The number of messages that wait for a subscriber that is not durable.
    PendingLimit(u64),
}

impl fmt::Display for Setting {
    /// Writes the effect of the setting as a clause.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = |millis| scaled(millis, &[(3_600_000, "h"), (60_000, "min"), (1000, "s")], "ms");
        let size = |bytes| scaled(bytes, &[(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")], "bytes");
        formatter.write_str(&match *self {
            Setting::NotPersistent => "messages are kept only in memory".into(),
            Setting::DeletesOnStartup => "each start deletes all messages".into(),
            Setting::UnsyncedJournal => "sends are acknowledged before the journal is synced".into(),
            Setting::LockInterval(millis) => format!("a standby tries the lock every {}", time(millis)),
            Setting::StoreLimit(bytes) => format!("the store is limited to {}", size(bytes)),
            Setting::MemoryLimit(bytes) => format!("the memory for messages is limited to {}", size(bytes)),
            Setting::SendFailsIfNoSpace => "sends fail at a limit".into(),
            Setting::Expiry(millis) => format!("messages expire after {}", time(millis)),
            Setting::SubscriptionTimeout(millis) => {
                format!("a durable subscription is deleted after {} offline", time(millis))
            }
            Setting::DiscardsDeadLetters => "dead letters are discarded".into(),
            Setting::DiscardsExpired => "expired messages are discarded".into(),
            Setting::MemoryCursor => "the whole backlog is held in memory".into(),
            Setting::NoFlowControl => "a memory limit does not stop producers".into(),
            Setting::PendingLimit(count) => {
                format!("a subscriber that is not durable misses messages when it is {count} behind")
            }
        })
    }
}

/// Writes a number in the largest unit that divides it.
fn scaled(value: u64, units: &[(u64, &str)], smallest: &str) -> String {
    let (factor, unit) =
        units.iter().copied().find(|(it, _)| value > 0 && value.is_multiple_of(*it)).unwrap_or((1, smallest));
    format!("{} {unit}", value / factor)
}
