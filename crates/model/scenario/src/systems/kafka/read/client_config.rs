//! Checks a client's settings for the conflicts that Kafka's Java client rejects, and sets version-dependent defaults.

use crate::read::reader::Reader;
use plan::{ClientLibrary, Config, Problem, Value, is_idempotent};

/// Gives the clients of a KRaft cluster the default of Kafka 4.0: rebootstrap when no known broker responds.
pub(crate) fn apply_version_defaults(reader: &Reader, config: &mut Config) {
    const RECOVERY: &str = "metadata.recovery.strategy";
    if reader.names.controllers > 0 && !config.gives(RECOVERY) {
        config.set(RECOVERY, Value::Text("rebootstrap".into()));
    }
}

/// The number of the broker at an address of `bootstrap.servers`.
pub(crate) fn broker_at(address: &str) -> Option<u32> {
    let address = address.trim();
    address.strip_suffix(":9092").unwrap_or(address).strip_prefix("broker-")?.parse().ok()
}

/// Finds an address in `bootstrap.servers` that no broker has.
pub(crate) fn unknown_address(reader: &Reader, config: &Config) -> Option<(&'static str, Problem)> {
    let (addresses, brokers) = (config.text("bootstrap.servers")?, reader.names.brokers);
    let unknown = addresses.split(',').find(|it| !broker_at(it).is_some_and(|id| (1..=brokers).contains(&id)))?;
    let help = format!("the brokers are broker-1:9092 to broker-{brokers}:9092; separate several with commas");
    Some((
        "bootstrap.servers",
        Problem::with_help(format!("no broker has the address `{}`", unknown.trim().escape_debug()), help),
    ))
}

/// Finds the combinations of producer settings that Kafka's Java client rejects (KIP-91, KIP-679).
pub(crate) fn producer_conflicts(config: &Config) -> Vec<(&'static str, Problem)> {
    const IN_FLIGHT: &str = "max.in.flight.requests.per.connection";
    let mut found = Vec::new();
    let min = config.duration("request.timeout.ms").plus(config.duration("linger.ms"));
    // An unset delivery.timeout.ms is raised automatically instead.
    if config.gives("delivery.timeout.ms") && config.duration("delivery.timeout.ms") < min {
        let message = format!(
            "delivery.timeout.ms ({}) is below linger.ms + request.timeout.ms ({min})",
            config.duration("delivery.timeout.ms")
        );
        found.push(("delivery.timeout.ms", Problem::new(message)));
    }
    if !config.boolean("enable.idempotence") {
        return found;
    }
    if !config.gives("enable.idempotence") {
        // Java 3.x disables idempotence instead.
        if config.library() == ClientLibrary::Java4 && config.integer(IN_FLIGHT) > 5 {
            let message = format!("Java 4.x is idempotent by default, which needs {IN_FLIGHT} of at most 5");
            found.push((IN_FLIGHT, Problem::with_help(message, "lower it, or write enable.idempotence = false")));
        }
        return found;
    }
    let mut conflict = |name, needs| {
        let message = format!("enable.idempotence = true needs {name} {needs}");
        found.push((name, Problem::new(message)));
    };
    if config.text("acks").as_deref() != Some("all") {
        conflict("acks", "= \"all\"");
    }
    if config.integer(IN_FLIGHT) > 5 {
        conflict(IN_FLIGHT, "of at most 5");
    }
    if config.integer("retries") == 0 {
        conflict("retries", "above 0");
    }
    found
}

/// Finds producer settings that conflict with using, or not using, transactions.
pub(crate) fn transaction_conflicts(config: &Config, transactional: bool) -> Vec<(&'static str, Problem)> {
    if transactional && !is_idempotent(config) {
        let problem = Problem::with_help(
            "transactions need enable.idempotence",
            "leave out acks, retries, enable.idempotence and max.in.flight.requests.per.connection",
        );
        return vec![("enable.idempotence", problem)];
    }
    if !transactional && config.gives("transactional.id") {
        let help = "write exactly_once = true in a [[processor]], or transaction = 10 in a [[producer]]";
        return vec![("transactional.id", Problem::with_help("this service does not use transactions", help))];
    }
    Vec::new()
}

/// Finds consumer settings that conflict with each other or with the scenario's keys.
pub(crate) fn group_conflicts(config: &Config, in_group: bool) -> Vec<(&'static str, Problem)> {
    let mut found = Vec::new();
    if config.gives("enable.auto.commit") {
        let help = "write commit = \"auto\" for true; any other `commit` is false";
        let problem = Problem::with_help("enable.auto.commit must be set through `commit`", help);
        found.push(("enable.auto.commit", problem));
    }
    if in_group {
        let (heartbeat, session) = (config.duration("heartbeat.interval.ms"), config.duration("session.timeout.ms"));
        if heartbeat >= session {
            let message = format!("heartbeat.interval.ms ({heartbeat}) must be below session.timeout.ms ({session})");
            let setting =
                if config.gives("session.timeout.ms") { "session.timeout.ms" } else { "heartbeat.interval.ms" };
            found.push((setting, Problem::with_help(message, "a third of it is usual")));
        }
    } else if config.gives("group.instance.id") {
        found.push(("group.instance.id", Problem::new("only a consumer with a `group` can be a static member")));
    }
    found
}
