//! Derives from the plan when retention may delete a topic's records.

use plan::{Config, Payload, Plan, Topic};
use trace::Name;

/// An upper bound of the bytes that a record takes in a log besides its key and value: its headers, a batch header and a transaction marker.
const RECORD_OVERHEAD: u64 = 1024;

/// The setting that makes records of the topic expire, as the first broker sees it.
pub(crate) fn setting(plan: &Plan, topic: &Topic) -> Option<Name> {
    let broker = plan.machines().broker_config(1);
    let config = topic.config.over_broker(&broker);
    let bytes = config.integer("retention.bytes");
    let by_time = config.gives("retention.ms").then(|| format!("retention.ms={}", config.duration("retention.ms")));
    let by_size = (bytes >= 0).then(|| format!("retention.bytes={bytes}"));
    let parts: Vec<String> = by_time.into_iter().chain(by_size).collect();
    (!parts.is_empty()).then(|| Name::new(&parts.join(" and ")))
}

/// The retention limits of a topic on one broker. `None` means unlimited.
struct Limits {
    age_ms: Option<u64>,
    bytes: Option<u64>,
}

fn limits<'a>(plan: &'a Plan, topic: &'a Topic) -> impl Iterator<Item = Limits> + 'a {
    // Brokers only compact their internal topics, whatever their default cleanup policy is.
    let is_compact_only = topic.is_internal() && !topic.config.gives("cleanup.policy");
    let of_broker = move |broker: Config| {
        let config = topic.config.over_broker(&broker);
        let age_ms = match config.gives("retention.ms") {
            true => config.integer("retention.ms"),
            false if broker.gives("log.retention.minutes") => {
                broker.integer("log.retention.minutes").saturating_mul(60_000)
            }
            false => broker.integer("log.retention.hours").saturating_mul(3_600_000),
        };
        let has_delete_policy =
            !is_compact_only && config.text("cleanup.policy").is_some_and(|policy| policy.contains("delete"));
        has_delete_policy.then(|| Limits {
            age_ms: age_ms.try_into().ok(),
            bytes: config.integer("retention.bytes").try_into().ok(),
        })
    };
    (1..=plan.machines().brokers).map(|id| plan.machines().broker_config(id)).filter_map(of_broker)
}

/// Whether retention on any broker may delete records of the topic before the run ends. Allows a minute for the final
/// read.
pub fn expires(plan: &Plan, topic: &Topic) -> bool {
    let run_ms = plan.latest_end().millis() + 60_000;
    limits(plan, topic).any(|it| it.bytes.is_some() || it.age_ms.is_some_and(|age| age < run_ms))
}

/// The age below which no broker may delete a record, in nanoseconds; 0 if the run may reach `retention.bytes`.
pub(crate) fn min_age(plan: &Plan, topic: &Topic) -> u64 {
    let age = |limits: Limits| match limits.bytes {
        Some(bytes) if max_bytes(plan, topic).is_none_or(|max| max >= bytes) => 0,
        _ => limits.age_ms.map_or(u64::MAX, |age| age.saturating_mul(1_000_000)),
    };
    limits(plan, topic).map(age).min().unwrap_or(u64::MAX)
}

/// An upper bound of the bytes that the plan's producers write to the topic. `None` if a processor or the brokers write
/// to it too.
fn max_bytes(plan: &Plan, topic: &Topic) -> Option<u64> {
    let mut outputs = plan.consumers.iter().filter_map(|consumer| consumer.output.as_ref());
    if topic.is_internal() || outputs.any(|output| output.to == topic.name) {
        return None;
    }
    let bytes = plan.producers.iter().filter(|producer| producer.topic == topic.name).map(|producer| {
        // A placeholder such as `{client}` may be replaced by a longer text.
        let text = |template: &str| template.len() as u64 * 10;
        let value = match &producer.payload {
            Payload::Bytes(size) => size.0,
            Payload::Template(template) => text(template),
            Payload::Fields(fields) => fields.iter().map(|(name, template)| text(name) + text(template)).sum(),
        };
        let headers = producer.input.iter().flat_map(|input| &input.headers);
        let schema = producer.input.as_ref().and_then(|input| input.schema.as_ref());
        // A schema's defaults add to the value.
        let value = value + schema.map_or(0, |schema| text(&schema.text));
        let value = value + headers.map(|(name, template)| text(name) + text(template)).sum::<u64>();
        let records = plan.latest_end().nanos() / producer.rate.interval().nanos().max(1) + 1;
        let records = records + producer.burst_records();
        // Doubled to allow for duplicates from retries.
        let size = (value + text(&producer.key) + RECORD_OVERHEAD).saturating_mul(2);
        records.saturating_mul(producer.count.into()).saturating_mul(size)
    });
    Some(bytes.fold(0, u64::saturating_add))
}
