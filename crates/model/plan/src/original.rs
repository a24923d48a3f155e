//! Models the choice of an original broker, which runs in place of the built-in one.

use std::collections::BTreeMap;

use crate::write::{Writer, inline_table, key, string_array, text};

/// The table `[original]`, and the faults that change a node's release.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Original {
    /// The folder of a release, or a version that `odradek install` has installed. `None` selects the built-in brokers.
    pub release: Option<String>,
    /// The broker settings that are passed through, as they are written in the original's own file.
    pub config: BTreeMap<String, String>,
    /// The topic settings that are passed through, by topic.
    pub topic_configs: BTreeMap<String, BTreeMap<String, String>>,
    /// The names or files of the plugins that every broker loads.
    pub plugins: Vec<String>,
    /// The `upgrade_to` of each fault that has one, by the fault's id. The values are like that of `release`.
    pub upgrades: BTreeMap<String, String>,
}

impl Original {
    /// Whether the run has an original broker.
    pub fn is_selected(&self) -> bool {
        self.release.is_some()
    }

    /// The first release, then those of the upgrades.
    pub fn releases(&self) -> impl Iterator<Item = &String> {
        self.release.iter().chain(self.upgrades.values())
    }
}

impl Writer {
    pub(crate) fn original(&mut self, original: &Original) {
        if *original == (Original { upgrades: original.upgrades.clone(), ..Original::default() }) {
            return;
        }
        let table = |settings: &BTreeMap<String, String>| {
            let entries = settings.iter().map(|(name, value)| format!("{} = {}", key(name), text(value)));
            inline_table(&entries.collect::<Vec<_>>())
        };
        let topics =
            original.topic_configs.iter().map(|(topic, settings)| format!("{} = {}", key(topic), table(settings)));
        let topics: Vec<String> = topics.collect();
        self.header("[original]");
        self.optional("release", original.release.as_deref().map(text));
        self.optional("config", (!original.config.is_empty()).then(|| table(&original.config)));
        self.optional("topic_config", (!topics.is_empty()).then(|| inline_table(&topics)));
        self.optional("plugins", (!original.plugins.is_empty()).then(|| string_array(&original.plugins)));
    }
}
