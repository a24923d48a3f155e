//! Checks the settings of `rabbitmq.conf`, and keeps those that are simulated.

use std::ops::RangeInclusive;

use crate::reader::Reader;
use crate::{Message, Settings};

/// The simulated settings that are numbers, with the ranges that can be simulated.
const NUMBERS: [(&str, RangeInclusive<i64>); 5] = [
    ("heartbeat", 0..=65_535),
    ("consumer_timeout", 1..=i64::MAX),
    ("net_ticktime", 1..=600),
    ("quorum_queue.initial_cluster_size", 1..=99),
    ("raft.adaptive_failure_detector.poll_interval", 100..=60_000),
];
const PARTITION_HANDLING: &str = "cluster_partition_handling";

/// Returns the simulated settings.
pub(super) fn simulated(all: &Settings, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    let mut kept = Settings { site: all.site.clone(), ..Settings::default() };
    for (name, entry) in &all.entries {
        let Some(location) = entry.origin.location() else { continue };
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
                    reader.warnings.push(Message::new(location.clone(), text));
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
