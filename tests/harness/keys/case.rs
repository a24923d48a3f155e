//! Reads the cases, and builds their scenarios from `setups.toml`.

use std::collections::BTreeMap;
use std::path::Path;

use plan::System;
use serde::Deserialize;
use toml::{Table, Value};

use super::catalogue::Key;
use super::effect::Effect;
use crate::support::file;

/// The cluster's metadata store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    ZooKeeper,
    Kraft,
    /// RabbitMQ's.
    Khepri,
    /// ActiveMQ's.
    Store,
}

impl Mode {
    pub const BOTH: [Mode; 2] = [Mode::ZooKeeper, Mode::Kraft];

    pub fn of(system: System) -> &'static [Mode] {
        match system {
            System::Kafka => &Mode::BOTH,
            System::RabbitMq => &[Mode::Khepri],
            System::ActiveMq => &[Mode::Store],
        }
    }
}

/// One change of one key, and its effect.
#[derive(Deserialize)]
pub struct Case {
    /// Space-separated names of setups.
    #[serde(default)]
    with: String,
    /// Further values of the scenario, applied after the setups.
    #[serde(default)]
    set: Table,
    /// The name of the element to change, in an array of tables. Defaults to the first element.
    pub of: Option<String>,
    /// The value before the change. If absent, the scenario's value or the default applies.
    from: Option<Value>,
    /// The value after the change.
    pub to: Value,
    /// The only mode in which the key applies. For a setting, the parser must warn in the other mode.
    pub only: Option<Mode>,
    /// Same as `--variant`.
    pub variant: Option<String>,
    /// Same as `--without-flaws`.
    #[serde(default)]
    pub without_flaws: bool,
    /// The remaining fields. There must be exactly one, which names the effect.
    #[serde(flatten)]
    effect: Table,
}

impl Case {
    pub fn parse(text: &str) -> Case {
        toml::from_str(text).unwrap_or_else(|error| panic!("{error}"))
    }

    pub fn effect(&self) -> Result<Effect, String> {
        Value::from(self.effect.clone()).try_into().map_err(|error| format!("a case names exactly one effect: {error}"))
    }
}

/// The setups and values that all cases of a section share. A case's own `with` and `set` are applied after these.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Shared {
    with: String,
    set: Table,
}

/// The folder with a system's `setups.toml` and `cases/`.
pub fn folder(system: System) -> &'static str {
    match system {
        System::Kafka => "tests/harness/keys",
        System::RabbitMq => "tests/harness/keys/rabbitmq",
        System::ActiveMq => "tests/harness/keys/activemq",
    }
}

/// All cases and setups of one system.
pub struct Cases {
    setups: Table,
    shared: BTreeMap<String, Shared>,
    by_id: BTreeMap<String, Vec<Case>>,
}

impl Cases {
    pub fn load(system: System) -> Cases {
        let folder = file(folder(system));
        let setups = read(&folder.join("setups.toml"));
        let (mut shared, mut by_id) = (BTreeMap::new(), BTreeMap::new());
        let files = std::fs::read_dir(folder.join("cases")).expect("the folder of cases exists");
        for (section, entries) in files.flat_map(|entry| read(&entry.expect("the folder can be listed").path())) {
            for (name, entry) in entries.as_table().expect("a section is a table").clone() {
                let id = format!("{section}/{name}");
                if name == "*" {
                    shared.insert(section.clone(), entry.try_into().unwrap_or_else(|error| panic!("{id}: {error}")));
                    continue;
                }
                let list = if entry.is_array() { entry } else { Value::Array(vec![entry]) };
                let cases: Vec<Case> = list.try_into().unwrap_or_else(|error| panic!("{id}: {error}"));
                assert!(!cases.is_empty(), "{id} has an empty list of cases");
                assert!(by_id.insert(id.clone(), cases).is_none(), "{id} is in two files");
            }
        }
        Cases { setups, shared, by_id }
    }

    pub fn ids(&self) -> impl Iterator<Item = String> {
        self.by_id.keys().cloned()
    }

    pub fn of(&self, key: &Key) -> &[Case] {
        self.by_id.get(&key.id()).map_or(&[], Vec::as_slice)
    }

    /// Returns the setup `base` for this mode.
    pub fn base(&self, mode: Mode) -> Table {
        let mut document = self.setup("base").clone();
        let nodes = match mode {
            Mode::ZooKeeper => "zookeepers",
            Mode::Kraft => "controllers",
            Mode::Khepri | Mode::Store => return document,
        };
        document["cluster"].as_table_mut().expect("[cluster] is a table").insert(nodes.into(), 1.into());
        document
    }

    /// Builds the scenario of a case before the change.
    pub fn baseline(&self, key: &Key, case: &Case, mode: Mode) -> Table {
        let mut document = self.base(mode);
        let shared = self.shared.get(key.section).map(|shared| (&shared.with, &shared.set));
        for (with, set) in shared.into_iter().chain([(&case.with, &case.set)]) {
            with.split_whitespace().for_each(|name| merge(&mut document, self.setup(name)));
            merge(&mut document, set);
        }
        if let Some(from) = &case.from {
            key.set(&mut document, case.of.as_deref(), from);
        }
        document
    }

    fn setup(&self, name: &str) -> &Table {
        self.setups.get(name).and_then(Value::as_table).unwrap_or_else(|| panic!("setups.toml has no [{name}]"))
    }
}

fn read(path: &Path) -> Table {
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    text.parse().unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Merges `changes` into `document` key by key. A table merged into an array changes the elements named by its keys.
/// Any other value replaces the old one.
pub fn merge(document: &mut Table, changes: &Table) {
    for (name, change) in changes {
        match (document.get_mut(name), change) {
            (Some(Value::Table(table)), Value::Table(changes)) => merge(table, changes),
            (Some(Value::Array(elements)), Value::Table(by_name)) => {
                for (name, changes) in by_name {
                    merge(element(elements, Some(name)), changes.as_table().expect("an element is a table"));
                }
            }
            _ => {
                document.insert(name.clone(), change.clone());
            }
        }
    }
}

/// Finds the element with this `name`, `id` or `kind`, or the first element if `name` is `None`.
pub fn element<'a>(elements: &'a mut [Value], name: Option<&str>) -> &'a mut Table {
    let is_named = |table: &Table, name: &str| {
        let mut labels = ["name", "id", "kind"].into_iter().filter_map(|key| table.get(key));
        labels.any(|label| label.to_string().trim_matches('"') == name)
    };
    let mut tables = elements.iter_mut().filter_map(Value::as_table_mut);
    tables.find(|table| name.is_none_or(|name| is_named(table, name))).unwrap_or_else(|| panic!("no element {name:?}"))
}
