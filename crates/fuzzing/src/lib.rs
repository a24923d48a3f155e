//! Provides the fuzz targets. Each accepts arbitrary bytes and panics only on a bug. See README.md.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "a fuzzer drives simulations from outside of them"
)]

extern crate wire as odradek_wire;

mod activemq;
mod amqp;
mod amqp10;
mod kafka;
pub mod mutation;
mod rabbitmq;

pub use self::activemq::openwire::openwire_frames;
pub use self::activemq::stomp::stomp_frames;
pub use self::amqp::amqp_frames;
pub use self::amqp10::amqp10_frames;
pub use kafka::{BrokerCore, LogSegment, jute_frames, kafka_frames, record_batches, sasl_login, seeds};
pub use rabbitmq::management_requests;

/// The names of all targets, as accepted by [`Target::named`].
pub const TARGETS: &[&str] = &[
    "kafka-frames",
    "record-batches",
    "jute-frames",
    "log-segment",
    "broker-core",
    "sasl-login",
    "amqp-frames",
    "amqp10-frames",
    "openwire-frames",
    "stomp-frames",
    "management-requests",
];

/// A fuzz target, with any state that it keeps between inputs.
pub enum Target {
    /// Decoders of Kafka's frames.
    KafkaFrames,
    /// The parser of record batches.
    RecordBatches,
    /// Decoders of ZooKeeper's frames.
    JuteFrames,
    /// Log recovery from an arbitrary segment file.
    LogSegment(LogSegment),
    /// A running broker.
    BrokerCore(BrokerCore),
    /// Decoders of AMQP 0-9-1's frames.
    AmqpFrames,
    /// AMQP 1.0's codec and connection.
    Amqp10Frames,
    /// Kafka's SASL authenticator.
    SaslLogin,
    /// OpenWire's codec.
    OpenWireFrames,
    /// STOMP's frames.
    StompFrames,
    /// The parser of HTTP requests, and RabbitMQ's management API.
    ManagementRequests,
}

impl Target {
    /// Creates the target with this name, or returns `None` if it is not in [`TARGETS`].
    pub fn named(name: &str) -> Option<Target> {
        Some(match name {
            "kafka-frames" => Target::KafkaFrames,
            "record-batches" => Target::RecordBatches,
            "jute-frames" => Target::JuteFrames,
            "log-segment" => Target::LogSegment(LogSegment::default()),
            "broker-core" => Target::BrokerCore(BrokerCore::default()),
            "sasl-login" => Target::SaslLogin,
            "amqp-frames" => Target::AmqpFrames,
            "amqp10-frames" => Target::Amqp10Frames,
            "openwire-frames" => Target::OpenWireFrames,
            "stomp-frames" => Target::StompFrames,
            "management-requests" => Target::ManagementRequests,
            _ => return None,
        })
    }

    /// Runs the target on one input.
    ///
    /// # Panics
    /// If the input triggers a bug.
    pub fn feed(&mut self, input: &[u8]) {
        match self {
            Target::KafkaFrames => kafka_frames(input),
            Target::RecordBatches => record_batches(input),
            Target::JuteFrames => jute_frames(input),
            Target::LogSegment(segment) => segment.feed(input),
            Target::BrokerCore(core) => core.feed(input),
            Target::SaslLogin => sasl_login(input),
            Target::AmqpFrames => amqp_frames(input),
            Target::Amqp10Frames => amqp10_frames(input),
            Target::OpenWireFrames => openwire_frames(input),
            Target::StompFrames => stomp_frames(input),
            Target::ManagementRequests => management_requests(input),
        }
    }
}
