//! Decides by its name whether a setting that is not simulated affects durability, replication or timeouts.
//!
//! Such a setting is in no catalogue, and may be a vendor's, so nothing but its name is known.

use crate::diagnostics::secrets::find::words;

/// The beginnings of the words in such names, by subject.
const STEMS: [&str; 3] = [
    "sync fsync flush durab persist journal storage retention ack idempot transaction commit offset dir",
    "replica insync isr quorum leader elect rack mirror federation promote",
    "timeout millis interval heartbeat session tick retry retries backoff lease ttl expir",
];
/// Words that count only as a whole.
const WORDS: [&str; 3] = ["ms", "ha", "seconds"];

/// Whether a run that ignores the setting with this name cannot pass.
pub fn affects_guarantees(name: &str) -> bool {
    // The number of a quorum queue's replicas, in a policy of RabbitMQ.
    if name == "target-group-size" {
        return true;
    }
    let mut stems = STEMS.iter().flat_map(|list| list.split(' '));
    let words = words(name);
    words.iter().any(|word| WORDS.contains(&word.as_str()))
        || stems.any(|stem| words.iter().any(|word| word.starts_with(stem)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_durability_replication_and_timeouts_count_in_every_spelling() {
        let names = "forceSync syncEnabled cnxTimeout num.replica.fetchers remote.storage.enable connections.max.idle.ms \
                     KAFKA_MIN_INSYNC_REPLICAS broker.rack ha-promote-on-failure journalMaxWriteBatchSize synchronous_commit";
        for name in names.split_whitespace() {
            assert!(affects_guarantees(name), "{name}");
        }
    }

    #[test]
    fn a_stem_inside_a_word_does_not_count() {
        for name in
            ["snapCount", "interceptor.classes", "login.callback.handler", "selector", "max.items", "queue-mode", ""]
        {
            assert!(!affects_guarantees(name), "{name}");
        }
    }
}
