//! Writes the brokers and their destinations as the tables of a scenario.

use std::collections::BTreeSet;

use super::{Cluster, Destination, Setting, Store};
use crate::table::{Table, Tables};
use crate::{Message, Settings, Sourced};

impl Cluster {
    /// `head` is the beginning of `[cluster]`.
    pub(crate) fn tables(&self, head: Table) -> Tables {
        let mut tables = Tables::default();
        tables.note(&self.brokers.origin, strings::counted(self.brokers.value, "broker"));
        let simulated = plan::tables::activemq::VERSION;
        if self.version.origin.is_assumed() || !self.version.value.starts_with(simulated) {
            tables.assume(format!("ActiveMQ {simulated}"));
        }
        if self.store.value == Store::Jdbc {
            tables.assume("a shared file store in place of the database");
        }
        let mut config = Settings::default();
        for setting in &self.settings {
            match of_brokers(setting.value) {
                Some((name, value)) => config.insert(name, setting.clone().map(|_| value)),
                None => leave_out(setting, &mut tables),
            }
        }
        let mut names = BTreeSet::new();
        for destination in self.destinations.iter().filter(|it| names.insert(name_of(it))) {
            let kind = if destination.is_topic { "topic" } else { "queue" };
            tables.note(&destination.origin, format!("the {kind} {}", name_of(destination)));
            tables.destinations.push(Table::of_destination(kind, &name_of(destination), &destination.origin));
            destination.policy.iter().for_each(|setting| leave_out(setting, &mut tables));
        }
        tables.nodes.push(head.sourced("brokers", self.brokers.value, &self.brokers).settings("config", config));
        tables
    }
}

/// The name and the value of the scenario's setting with the same effect.
fn of_brokers(setting: Setting) -> Option<(&'static str, String)> {
    Some(match setting {
        Setting::LockInterval(millis) => ("lockAcquireSleepInterval", millis.clamp(100, 1 << 31).to_string()),
        Setting::StoreLimit(bytes) => ("storeUsage.limit", bytes.to_string()),
        Setting::MemoryLimit(bytes) => ("memoryUsage.limit", bytes.to_string()),
        Setting::SendFailsIfNoSpace => ("sendFailIfNoSpace", true.to_string()),
        _ => return None,
    })
}

/// Reports a setting that a scenario does not have. One that can lose a message makes the runs incomplete.
fn leave_out(setting: &Sourced<Setting>, tables: &mut Tables) {
    // This is the simulated brokers' own limit, as in the activemq.xml of a release.
    if setting.value == Setting::PendingLimit(1_000) {
        return;
    }
    let Some(location) = setting.origin.location() else { return };
    let warning = Message::new(location.clone(), format!("it is not simulated that {}", setting.value));
    let warning = match setting.value {
        Setting::MemoryLimit(_) | Setting::MemoryCursor | Setting::NoFlowControl => warning,
        other => warning.ignoring(&format!("that {other}")),
    };
    if !tables.warnings.contains(&warning) {
        tables.warnings.push(warning);
    }
}

/// The name in a scenario. One destination stands for all that a wildcard matches.
fn name_of(destination: &Destination) -> String {
    let name = destination.label.split_once("://").map_or(destination.label.as_str(), |(_, name)| name);
    let name = name.trim().replace(['*', '>'], "any").replace(|it: char| it.is_control() || ",?".contains(it), "_");
    // A scenario cannot have a queue and a topic with one name, such as the wildcard that both policies use.
    if destination.is_topic && destination.label.contains(['*', '>']) { format!("{name}-topic") } else { name }
}
