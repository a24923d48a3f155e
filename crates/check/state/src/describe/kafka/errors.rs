//! Explains an error by the Kafka setting behind it.

use plan::{Config, Plan};

/// Appends the responsible settings to the name of one of Kafka's errors. `producer` and `topic` are the configurations involved, if
/// known.
pub fn explain_error(error: &str, plan: &Plan, producer: Option<&Config>, topic: Option<&Config>) -> String {
    let broker = plan.machines().broker_config(1);
    let duration_setting = |config: Option<&Config>, name: &str| {
        config.map_or(name.to_owned(), |it| format!("{name}={}", it.duration(name)))
    };
    let integer_setting = |config: Option<&Config>, name: &str| {
        config.map_or(name.to_owned(), |it| format!("{name}={}", it.integer(name)))
    };
    let reason = match error {
        "INVALID_TRANSACTION_TIMEOUT" => format!(
            "{} is above the brokers' {}",
            duration_setting(producer, "transaction.timeout.ms"),
            duration_setting(Some(&broker), "transaction.max.timeout.ms")
        ),
        "PRODUCER_FENCED" | "INVALID_PRODUCER_EPOCH" => format!(
            "another producer has its transactional.id, or its transaction exceeded {}",
            duration_setting(producer, "transaction.timeout.ms")
        ),
        "INVALID_PRODUCER_ID_MAPPING" => {
            format!("idle for longer than {}", duration_setting(Some(&broker), "transactional.id.expiration.ms"))
        }
        "OUT_OF_ORDER_SEQUENCE_NUMBER" | "UNKNOWN_PRODUCER_ID"
            if producer.is_some_and(|it| it.library() == plan::ClientLibrary::Librdkafka) =>
        {
            "the leader lacks earlier records of this producer, which is fatal in librdkafka with enable.idempotence"
                .into()
        }
        "FENCED_INSTANCE_ID" => "another member has its group.instance.id".into(),
        "UNRELEASED_INSTANCE_ID" => "the session of another member with its group.instance.id has not ended".into(),
        "UNSUPPORTED_ASSIGNOR" => "group.remote.assignor is not among the brokers' group.consumer.assignors".into(),
        "INVALID_SESSION_TIMEOUT" => format!(
            "session.timeout.ms is not between the brokers' {} and {}",
            duration_setting(Some(&broker), "group.min.session.timeout.ms"),
            duration_setting(Some(&broker), "group.max.session.timeout.ms")
        ),
        "INCONSISTENT_GROUP_PROTOCOL" => "the members have no partition.assignment.strategy in common".into(),
        "GROUP_MAX_SIZE_REACHED" => "the group has as many members as group.max.size permits".into(),
        "NO_OFFSET_FOR_PARTITION" => "no committed offset, and auto.offset.reset=none".into(),
        "OFFSET_OUT_OF_RANGE" => "the log does not have that offset, and auto.offset.reset=none".into(),
        "LOG_TRUNCATION" => "the log was truncated below that offset, and auto.offset.reset=none".into(),
        "CORRUPT_MESSAGE" => "a record batch is malformed or fails its CRC checksum, see check.crcs".into(),
        "NOT_ENOUGH_REPLICAS" | "NOT_ENOUGH_REPLICAS_AFTER_APPEND" => {
            format!("fewer replicas are in sync than {}", integer_setting(topic, "min.insync.replicas"))
        }
        "INVALID_TIMESTAMP" => {
            "a timestamp is further ahead of the broker's clock than message.timestamp.after.max.ms".into()
        }
        "UNKNOWN_MEMBER_ID" | "ILLEGAL_GENERATION" => {
            "the group went on without the member, see max.poll.interval.ms and session.timeout.ms".into()
        }
        "MESSAGE_TOO_LARGE" => format!("a batch is larger than {}", integer_setting(topic, "max.message.bytes")),
        "RECORD_LIST_TOO_LARGE" => format!("a batch is larger than {}", integer_setting(topic, "segment.bytes")),
        "RECORD_TOO_LARGE" => format!(
            "a record is larger than {} or {}",
            integer_setting(producer, "max.request.size"),
            integer_setting(producer, "buffer.memory")
        ),
        "DELIVERY_TIMEOUT" => {
            format!("no acknowledgement within {}", duration_setting(producer, "delivery.timeout.ms"))
        }
        "METADATA_TIMEOUT" => format!("no metadata of the topic within {}", duration_setting(producer, "max.block.ms")),
        "BUFFER_EXHAUSTED" => {
            format!(
                "{} stayed full for {}",
                integer_setting(producer, "buffer.memory"),
                duration_setting(producer, "max.block.ms")
            )
        }
        _ => return error.to_owned(),
    };
    format!("{error} ({reason})")
}
