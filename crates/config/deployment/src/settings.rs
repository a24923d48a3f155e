//! The settings of a node, a topic or a client, with their origins.

use std::collections::BTreeMap;

use crate::{Edit, EditSite, Sourced};

/// Settings under the broker's own names, such as `min.insync.replicas`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Settings {
    /// The values by name.
    pub entries: BTreeMap<String, Sourced<String>>,
    /// The place to add a setting that no line gives. Its template has the setting's name as a placeholder.
    pub site: Option<EditSite>,
}

impl Settings {
    /// The entry of a setting.
    pub fn get(&self, name: &str) -> Option<&Sourced<String>> {
        self.entries.get(name)
    }

    /// The value of a setting.
    pub fn value(&self, name: &str) -> Option<&str> {
        self.get(name).map(|entry| entry.value.as_str())
    }

    /// Sets a value, and replaces an earlier one.
    pub fn insert(&mut self, name: impl Into<String>, value: Sourced<String>) {
        self.entries.insert(name.into(), value);
    }

    /// Adds the entries of `later`, which replace those of the same name. The first site is kept.
    pub fn extend(&mut self, later: Settings) {
        self.entries.extend(later.entries);
        self.site = self.site.take().or(later.site);
    }

    /// The edit that gives a setting this value: in its line if it has one, and else as a new line.
    pub fn edit(&self, name: &str, value: &str) -> Option<Edit> {
        self.site_of(name).map(|site| site.edit(name, value))
    }

    /// The place to write a setting, in which only the value is left open.
    pub(crate) fn site_of(&self, name: &str) -> Option<EditSite> {
        let own_site = self.get(name).and_then(|entry| entry.site.as_ref());
        own_site.or(self.site.as_ref()).map(|site| site.for_setting(name))
    }
}
