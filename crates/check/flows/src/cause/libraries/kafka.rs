//! Lists the known bugs of Kafka's client libraries.

use outcome::causes::Workaround;
use steps::RequestResult;

use super::{KnownBug, Library, Symptom};

const LIBRDKAFKA: Library = Library { name: "librdkafka", version_in: librdkafka_version };

/// Most wrappers append the library's version to their own. Those for Go and .NET have the same version as the library.
fn librdkafka_version<'a>(name: &str, version: &'a str) -> Option<&'a str> {
    match version.rsplit_once("rdkafka-") {
        Some((_, of_library)) => Some(of_library),
        None if name == "librdkafka" || name.starts_with("confluent-kafka-") => Some(version),
        None => None,
    }
}

/// The version since which librdkafka closes the connections of brokers that its metadata lacks, and bootstraps again (KIP-899).
const REMOVES_BROKERS: [u32; 3] = [2, 10, 0];

pub(super) const BUGS: &[KnownBug] = &[
    KnownBug {
        id: "librdkafka-5586",
        library: &LIBRDKAFKA,
        since: [0, 0, 0],
        fixed_in: None,
        symptom: Symptom::Stops { after: "OffsetFetch", result: RequestResult::Failed, missing: "OffsetFetch" },
        text: "does not repeat a failed OffsetFetch, so the consumer stays in its group and reads nothing",
        workaround: "Exit when the consumer reports an error, so that the service is restarted.",
        change: Some(|| Workaround::RestartAfterError("OffsetFetch".into())),
        report: Some("https://github.com/confluentinc/librdkafka/issues/5586"),
    },
    KnownBug {
        id: "librdkafka-waits-for-metadata",
        library: &LIBRDKAFKA,
        since: REMOVES_BROKERS,
        fixed_in: None,
        symptom: Symptom::NeverBegins { sent: "FindCoordinator", cancelled: "Metadata", missing: "JoinGroup" },
        text: "does not repeat a Metadata request that it has cancelled, so the consumer joins its group only at the next \
               refresh, after five minutes",
        workaround: "Give the consumer a short topic.metadata.refresh.interval.ms, such as 30000.",
        change: Some(|| Workaround::Librdkafka("topic.metadata.refresh.interval.ms=30000".into())),
        report: None,
    },
    KnownBug {
        id: "librdkafka-waits-for-coordinator",
        library: &LIBRDKAFKA,
        since: REMOVES_BROKERS,
        fixed_in: None,
        symptom: Symptom::Stops {
            after: "AddOffsetsToTxn",
            result: RequestResult::Answered,
            missing: "TxnOffsetCommit",
        },
        text: "discards its brokers after losing all connections, and send_offsets_to_transaction then waits for one of \
               them for ever",
        workaround: "Give the producer metadata.recovery.strategy=none.",
        change: Some(|| Workaround::Librdkafka("metadata.recovery.strategy=none".into())),
        report: None,
    },
    KnownBug {
        id: "librdkafka-skips-after-seek",
        library: &LIBRDKAFKA,
        since: [0, 0, 0],
        fixed_in: Some([2, 1, 0]),
        symptom: Symptom::SkipsAfterSeek,
        text: "drops records from a batch of `consume` after a seek, a pause or a resume",
        workaround: "Upgrade to version 2.1.0 or later.",
        change: None,
        report: Some("https://github.com/confluentinc/confluent-kafka-python/issues/1443"),
    },
];
