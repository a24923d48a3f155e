//! Kafka's fuzz targets and their seed inputs. The sample messages are shared with the tests of crate `wire`.

#[path = "../../../brokers/kafka/wire/tests/wire/admin_samples.rs"]
mod admin_samples;
mod batches;
mod broker_core;
mod frames;
#[path = "../../../brokers/kafka/wire/tests/wire/group_samples.rs"]
mod group_samples;
mod jute;
#[path = "../../../brokers/kafka/wire/tests/wire/jute_samples.rs"]
#[allow(dead_code, reason = "shared with the tests of wire")]
mod jute_samples;
#[path = "../../../brokers/kafka/wire/tests/wire/quorum_samples.rs"]
mod quorum_samples;
#[path = "../../../brokers/kafka/wire/tests/wire/samples.rs"]
#[allow(dead_code, reason = "shared with the tests of wire")]
mod samples;
mod sasl;
pub mod seeds;
mod segment;
#[path = "../../../brokers/kafka/wire/tests/wire/share_samples.rs"]
mod share_samples;
#[path = "../../../brokers/kafka/wire/tests/wire/transaction_samples.rs"]
mod transaction_samples;

pub use batches::record_batches;
pub use broker_core::BrokerCore;
pub use frames::kafka_frames;
pub use jute::jute_frames;
pub use sasl::sasl_login;
pub use segment::LogSegment;
