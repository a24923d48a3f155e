//! Lists all keys that a scenario may have, from the catalogues of crate `scenario`.

use plan::{Scope, Setting, System};
use toml::{Table, Value};

use super::case::{element, merge};

/// The catalogue that lists a key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Group {
    Table,
    Fault,
    Setting(Scope),
    QueueArgument,
}

/// A key of a table, a parameter of a kind of fault, a setting, or an argument of a queue.
#[derive(Clone, Copy)]
pub struct Key {
    pub group: Group,
    /// The section in `cases/` that holds the key's cases.
    pub section: &'static str,
    /// The dotted path of the key's table in a scenario.
    pub table: &'static str,
    pub name: &'static str,
}

impl Key {
    pub fn of_setting(setting: &Setting) -> Key {
        let (section, table) = match setting.scope {
            Scope::Cluster | Scope::Broker => ("broker", "cluster.config"),
            Scope::ZooKeeper => ("zookeeper", "cluster.config"),
            Scope::Topic => ("topic-config", "topic.config"),
            Scope::Producer => ("producer-config", "producer.config"),
            Scope::Consumer => ("consumer-config", "consumer.config"),
            Scope::Group => ("group-config", "group.config"),
        };
        Key { group: Group::Setting(setting.scope), section, table, name: setting.name }
    }

    /// Returns `SECTION/KEY`.
    pub fn id(&self) -> String {
        format!("{}/{}", self.section, self.name)
    }

    /// Sets this key in `document`. In an array of tables, changes the element named `of`, or else the first.
    pub fn set(&self, document: &mut Table, of: Option<&str>, value: &Value) {
        let mut path: Vec<&str> = self.table.split_terminator('.').chain(self.name.split('.')).collect();
        let last = path.pop().expect("a key has a name");
        let mut table = document;
        for part in path {
            table = match table.entry(part).or_insert(Table::new().into()) {
                Value::Array(elements) => element(elements, of),
                other => other.as_table_mut().unwrap_or_else(|| panic!("{}: `{part}` is not a table", self.id())),
            };
        }
        merge(table, &Table::from_iter([(last.to_owned(), value.clone())]));
    }
}

/// The tables and kinds of fault that every system has, but that each queue broker applies with code of its own.
const APPLIED_BY_QUEUE_BROKERS: [&str; 5] = ["chaos", "hold", "add-member", "remove-member", "slow-consumer"];

/// The sections whose keys are written in the table of a service.
const OF_PROGRAMS: [&str; 2] = ["program", "container"];

/// Returns the keys that need a case for this system. Kafka's cases cover the keys that all systems apply with the same code.
pub fn keys(system: System) -> Vec<Key> {
    let mut keys = accepted_keys(system);
    if system != System::Kafka {
        let shared: Vec<&str> = system.tables().map(|table| table.name).filter(|it| is_shared(system, it)).collect();
        let is_own = |key: &Key| !shared.contains(&key.table) && !OF_PROGRAMS.contains(&key.section);
        keys.retain(|key| is_own(key) || APPLIED_BY_QUEUE_BROKERS.contains(&key.section));
    }
    keys
}

/// Whether the system declares this table as Kafka does.
fn is_shared(system: System, table: &str) -> bool {
    let declaration = |system: System| {
        let form = system.tables().find(|it| it.name == table);
        format!("{form:?} {:?}", Vec::from_iter(system.keys_of(table)))
    };
    declaration(system) == declaration(System::Kafka)
}

/// Returns every key that the parser accepts.
pub fn accepted_keys(system: System) -> Vec<Key> {
    let of_tables = system.keys().map(|key| {
        let section = if key.table.is_empty() { "scenario" } else { key.table };
        let table = if OF_PROGRAMS.contains(&key.table) { "consumer" } else { key.table };
        Key { group: Group::Table, section, table, name: key.name }
    });
    let of_faults = plan::FAULTS.iter().flat_map(|form| {
        form.parameters.iter().map(|it| Key { group: Group::Fault, section: form.name, table: "fault", name: it.name })
    });
    let settings = system.catalogue().settings.iter().copied().flatten();
    let settings = settings.filter(|setting| setting.implemented()).map(Key::of_setting);
    let arguments = scenario::QUEUE_ARGUMENTS.iter().filter(|_| system == System::RabbitMq).map(|argument| Key {
        group: Group::QueueArgument,
        section: "arguments",
        table: "queue.arguments",
        name: argument.name,
    });
    of_tables.chain(of_faults).chain(settings).chain(arguments).collect()
}

/// Finds a key of Kafka by `SECTION/KEY`.
pub fn find(id: &str) -> Key {
    keys(System::Kafka).into_iter().find(|key| key.id() == id).unwrap_or_else(|| panic!("there is no key {id}"))
}
