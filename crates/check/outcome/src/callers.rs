//! The results of a run's callers, and their lines in the digest.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The requests of one caller. Each is counted once, by its last attempt.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct CallerRecord {
    /// The requests with a 2xx response, or with a status of the caller's `accepted`.
    pub accepted: u64,
    /// The requests with any other response, by status.
    #[serde(with = "by_status")]
    pub refused: BTreeMap<u16, u64>,
    /// The requests without a connection or without a complete response.
    pub unanswered: u64,
    /// The attempts after a request's first.
    pub retries: u64,
    /// The requests that were left out, because their node had too many open ones.
    pub skipped: u64,
    /// The longest time from the beginning of a request to its end; after a failed one, to the next accepted one.
    pub longest_wait_seconds: f64,
}

/// Stores the statuses as texts. Serde cannot read numeric keys of JSON in a record that is flattened into another.
mod by_status {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    use super::BTreeMap;

    pub fn serialize<S: Serializer>(counts: &BTreeMap<u16, u64>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(counts.iter().map(|(status, count)| (status.to_string(), count)))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<u16, u64>, D::Error> {
        let counts = BTreeMap::<String, u64>::deserialize(deserializer)?.into_iter();
        counts.map(|(status, count)| Ok((status.parse().map_err(D::Error::custom)?, count))).collect()
    }
}

impl CallerRecord {
    /// The headers of a table of callers.
    pub const HEADERS: [&str; 6] = ["caller", "accepted", "refused", "unanswered", "retries", "longest wait"];

    /// The row of the caller with this name, below [`CallerRecord::HEADERS`].
    pub fn cells(&self, name: &str) -> [String; 6] {
        let refused: Vec<String> =
            self.refused.iter().map(|(status, count)| format!("{count} with {status}")).collect();
        let refused = if refused.is_empty() { "0".to_owned() } else { refused.join(", ") };
        let [accepted, unanswered, retries] = [self.accepted, self.unanswered, self.retries].map(|it| it.to_string());
        [name.to_owned(), accepted, refused, unanswered, retries, format!("{:.1} s", self.longest_wait_seconds)]
    }

    /// The caller's line in the digest. It has no counts, since they depend on the machine's runtimes.
    pub fn digest_line(&self, name: &str) -> String {
        let counts = [self.accepted, self.refused.values().sum(), self.unanswered];
        let [accepted, refused, unanswered] = counts.map(|count| if count == 0 { "none" } else { "some" });
        format!("{name:<8} accepted {accepted}, refused {refused}, unanswered {unanswered}")
    }
}
