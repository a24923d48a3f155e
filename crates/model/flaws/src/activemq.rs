//! Flaws of ActiveMQ Classic. The references are issues in Apache's tracker.

declare_flaws! {
    (201, "lost-lock-not-checked", "AMQ-4705", "A primary that has lost the store's lock goes on writing, beside the standby that has taken it.", "one-primary") => LostLockNotChecked,
    (202, "no-producer-audit", "AMQ-2800", "A message that the failover client sends again after a lost response is stored twice.", "duplicate") => NoProducerAudit,
    (203, "redelivery-taken-for-duplicate", "AMQ-7298", "After a failover, the client takes messages that it had only prefetched for duplicates, and sends them to the DLQ unprocessed.", "unprocessed") => RedeliveryTakenForDuplicate,
}
