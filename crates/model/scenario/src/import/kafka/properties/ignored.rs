//! Lists the settings of a properties file that a run ignores, and without which it cannot pass.

use plan::settings::affects_guarantees;
use plan::write::string_array;

use super::{Destination, Properties};
use crate::Scenario;
use crate::systems::kafka::properties::format::Property;

/// The length above which a name is taken for a part of a value.
const MAX_NAME_LENGTH: usize = 100;

/// Whether a line that is not applied affects durability, replication or timeouts. A line of a key in base64 has no value.
pub(super) fn is_decisive(Property { name, value, .. }: &Property) -> bool {
    let is_name =
        name.len() <= MAX_NAME_LENGTH && name.chars().all(|it| it.is_ascii_alphanumeric() || ".-_[]".contains(it));
    is_name && !value.trim_matches('=').is_empty() && affects_guarantees(name)
}

impl Properties {
    /// The name and line of each setting that affects durability, replication or timeouts, and is not simulated.
    pub fn ignored(&self) -> impl Iterator<Item = (&str, usize)> {
        self.ignored.iter().map(|property| (property.name.as_str(), property.line))
    }

    /// The entries of `expect.ignored_settings` for a scenario that has this file's settings.
    pub fn ignored_in(&self, file: &str, destination: Destination<'_>, scenario: &Scenario) -> Vec<String> {
        let mut ignored: Vec<(&str, usize)> = self.ignored().collect();
        if scenario.original().is_selected() {
            ignored.retain(|(name, _)| self.passed(destination.scope).all(|(passed, _)| passed != name));
        }
        let conflicts = self.find_conflicts(destination.path, scenario);
        ignored.extend(conflicts.iter().filter_map(|conflict| Some((conflict.ignored?, conflict.line))));
        ignored.into_iter().map(|(name, line)| format!("{name} ({file}:{line})")).collect()
    }
}

impl Scenario {
    /// The override that adds entries to `expect.ignored_settings`, in the format of [`Options::set`](crate::Options::set).
    /// `None` if there are none.
    pub fn change_that_ignores(&self, entries: Vec<String>) -> Option<String> {
        if entries.is_empty() {
            return None;
        }
        let mut all = self.draft.expect.ignored_settings.clone();
        all.extend(entries.into_iter().filter(|entry| !self.draft.expect.ignored_settings.contains(entry)));
        Some(format!("expect.ignored_settings={}", string_array(&all)))
    }
}
