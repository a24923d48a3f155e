//! Checks that brokers and clients accept the smallest and largest values that a scenario allows for a setting.

use std::collections::BTreeMap;

use plan::{Kind, Scope, Setting, Value};

/// Whether a value is valid whatever the other settings are. The scenario parser compares the times of the newer groups with their bounds.
fn is_checked_alone(setting: &Setting) -> bool {
    let of_groups = ["group.consumer.", "group.share."].iter().any(|prefix| setting.name.starts_with(prefix));
    let is_bounded =
        ["timeout.ms", "heartbeat.interval.ms", "duration.ms"].iter().any(|end| setting.name.ends_with(end));
    setting.implemented() && !(of_groups && is_bounded)
}

#[test]
fn nodes_accept_the_largest_value_of_every_setting() {
    let numeric = plan::kafka::all_settings()
        .filter(|it| is_checked_alone(it) && matches!(it.kind, Kind::Count | Kind::Bytes | Kind::Milliseconds));
    for (setting, number) in numeric.map(|setting| (setting, setting.max())) {
        let given = BTreeMap::from([(setting.name.to_owned(), Value::Integer(number).to_string())]);
        // The scenario parser checks for conflicting client settings itself.
        let unless_conflict = |error: client::ConfigError| {
            (!matches!(error, client::ConfigError::Conflict(_))).then(|| error.to_string())
        };
        let error = match setting.scope {
            Scope::Broker => broker::Settings::parse(&given).err().map(|error| error.to_string()),
            Scope::Producer => client::ProducerConfig::from_settings(&given).err().and_then(unless_conflict),
            Scope::Consumer => client::ConsumerConfig::from_settings(&given).err().and_then(unless_conflict),
            Scope::ZooKeeper => i32::try_from(number).err().map(|error| error.to_string()),
            Scope::Topic | Scope::Cluster | Scope::Group => continue,
        };
        assert_eq!(error, None, "{} = {number}", setting.name);
    }
}

/// A broker panics at startup if it rejects a value that the scenario parser accepted.
#[test]
fn brokers_accept_the_smallest_value_of_every_setting() {
    use plan::Kind::{Bytes, Count, Milliseconds};
    let numbers = plan::kafka::all_settings()
        .filter(|it| is_checked_alone(it) && matches!(it.kind, Bytes | Count | Milliseconds));
    let failures = numbers.filter_map(|setting| {
        let given = BTreeMap::from([(setting.name.to_owned(), setting.least.to_string())]);
        let error = match setting.scope {
            Scope::Broker => broker::Settings::parse(&given).err(),
            Scope::Topic => broker::TopicSettings::parse(&broker::Settings::default(), &given).err(),
            _ => None,
        };
        error.map(|error| error.to_string())
    });
    let failures: Vec<String> = failures.collect();
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
}
