//! Checks the settings of `rabbitmq.conf`, and keeps those that are simulated.

use std::ops::RangeInclusive;

use super::version::is_at_least;
use crate::part::Remarks;
use crate::{Message, Settings};

/// The simulated settings that are numbers, with the ranges that can be simulated.
const NUMBERS: [(&str, RangeInclusive<i64>); 5] = [
    ("heartbeat", 0..=65_535),
    ("consumer_timeout", 1..=i64::MAX),
    ("net_ticktime", 1..=600),
    (GROUP_SIZE, 1..=99),
    ("raft.adaptive_failure_detector.poll_interval", 100..=60_000),
];
const PARTITION_HANDLING: &str = "cluster_partition_handling";
pub(super) const DEFAULT_TYPE: &str = "default_queue_type";
pub(super) const GROUP_SIZE: &str = "quorum_queue.initial_cluster_size";

/// Whether a setting can change a result.
pub(crate) fn is_read(name: &str) -> bool {
    name == PARTITION_HANDLING || name == DEFAULT_TYPE || NUMBERS.iter().any(|(known, _)| *known == name)
}

/// Whether a version's `rabbit.schema` has a setting.
pub(super) fn exists(name: &str, version: &str) -> bool {
    let since = |first: &[u32]| is_at_least(version, first);
    match name {
        DEFAULT_TYPE => since(&[3, 13, 3]) || since(&[3, 12, 14]) && !since(&[3, 13]),
        GROUP_SIZE => since(&[4, 1]),
        _ => true,
    }
}

/// Removes and reports the settings that the version does not have.
pub(super) fn remove_unknown(all: &mut Settings, version: &str, remarks: &mut Remarks<'_>) {
    let helps = [
        (DEFAULT_TYPE, "upgrade to 3.13.3, or set the default queue type of each virtual host"),
        (GROUP_SIZE, "upgrade to 4.1, or give each queue x-quorum-initial-group-size"),
    ];
    for (name, help) in helps.into_iter().filter(|(name, _)| !exists(name, version)) {
        if let Some(location) = all.entries.remove(name).and_then(|entry| entry.origin.location().cloned()) {
            let text =
                format!("`{name}` is no setting of RabbitMQ {version}, which does not start with an unknown one");
            remarks.ineffective.push(Message::new(location, text).about(name).help(help));
        }
    }
}

/// Returns the simulated settings.
pub(super) fn simulated(all: &Settings, remarks: &mut Remarks<'_>) -> Result<Settings, Message> {
    let mut kept = Settings { site: all.site.clone(), ..Settings::default() };
    for (name, entry) in &all.entries {
        // The default of a chart or an operator is reported where it can be overridden.
        let site = entry.site.as_ref().or(all.site.as_ref());
        let Some(location) = entry.origin.location().or(site.map(|site| &site.location)) else { continue };
        let invalid = |expected: String| {
            Message::new(location.clone(), format!("{name} must be {expected}"))
                .help("write the value itself; if this is a template, pass the rendered file")
        };
        let mut entry = entry.clone();
        if let Some((_, range)) = NUMBERS.iter().find(|(known, _)| known == name) {
            if !entry.value.parse().is_ok_and(|number| range.contains(&number)) {
                return Err(invalid(format!("a number from {} to {}", range.start(), range.end())));
            }
        } else if name == PARTITION_HANDLING {
            match entry.value.as_str() {
                "ignore" | "pause_minority" => {}
                "autoheal" | "pause_if_all_down" => {
                    let text = format!("{} is simulated as ignore, with a restart of the minority", entry.value);
                    remarks.warnings.push(Message::new(location.clone(), text).ignoring(PARTITION_HANDLING));
                    entry.value = "ignore".into();
                }
                _ => return Err(invalid("ignore, pause_minority, pause_if_all_down or autoheal".into())),
            }
        } else {
            continue;
        }
        kept.insert(name, entry);
    }
    Ok(kept)
}
