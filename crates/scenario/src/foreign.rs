//! Explains a key or a name that belongs to another kind of broker than the scenario's.

use crate::document::Entry;
use crate::table::child_path;
use crate::{Catalogue, Problem, System, activemq, rabbitmq};

/// The catalogue table in which a name is looked up.
#[derive(Clone, Copy)]
pub(crate) enum Section {
    Selectors,
    Functions,
    Marks,
    Flaws,
    Settings,
    Apis,
    Oracles,
}

impl Section {
    fn has(self, catalogue: &Catalogue, name: &str) -> bool {
        match self {
            Section::Selectors => catalogue.selectors.iter().any(|it| it.name == name),
            Section::Functions => catalogue.functions.iter().any(|it| it.name == name),
            Section::Marks => catalogue.has_mark(name),
            Section::Flaws => catalogue.flaws.iter().any(|it| it.name == name),
            Section::Settings => catalogue.all_settings().any(|it| it.name == name),
            Section::Oracles => catalogue.oracles.iter().any(|it| it.slug == name),
            Section::Apis => catalogue.apis.contains(&name),
        }
    }

    /// Replaces the help of a problem about the unknown `name`, if only another system has that name, or if it is one
    /// from ActiveMQ's own configuration.
    pub(crate) fn explain(self, system: System, name: &str, problem: Problem) -> Problem {
        let help = match (owner(system, |it| self.has(it.catalogue(), name)), system, self) {
            (Some(owner), ..) => Some(name_help(system, owner, name)),
            (None, System::ActiveMq, Section::Settings | Section::Marks) => own_name_help(name),
            _ => None,
        };
        Problem { help: help.or(problem.help), ..problem }
    }
}

/// The other system that has something that `system` lacks.
fn owner(system: System, has: impl Fn(System) -> bool) -> Option<System> {
    System::ALL.iter().copied().find(|other| has(*other)).filter(|_| !has(system))
}

/// Help for a name of the system `owner` in a scenario of `system`.
fn name_help(system: System, owner: System, name: &str) -> String {
    match system {
        System::RabbitMq if owner == System::Kafka => rabbitmq::equivalents::name_help(name),
        System::Kafka | System::RabbitMq => advise(owner, name, &format!("write system = \"{owner}\" in [cluster]")),
        System::ActiveMq => advise(owner, name, activemq::equivalents::name_advice(name)),
    }
}

fn own_name_help(name: &str) -> Option<String> {
    activemq::equivalents::own_name_advice(name).map(str::to_owned)
}

fn advise(owner: System, name: &str, advice: &str) -> String {
    format!("`{name}` is for {}: {advice}", owner.title())
}

/// Help for a key of `table` that only another system has.
pub(crate) fn key_help(system: System, table: &str, entry: &Entry) -> Option<String> {
    let path = child_path(table, &entry.key);
    let has_key = |it: System| it.keys_of(table).any(|key| key.name == entry.key) || it.has_table(&path);
    match system {
        System::Kafka => owner(system, has_key).map(|owner| name_help(system, owner, &entry.key)),
        System::RabbitMq => rabbitmq::equivalents::key_help(table, entry)
            .or_else(|| owner(system, has_key).map(|owner| name_help(system, owner, &entry.key))),
        System::ActiveMq => owner(system, has_key)
            .map(|owner| advise(owner, &entry.key, activemq::equivalents::key_advice(table, &entry.key)))
            .or_else(|| own_name_help(&entry.key)),
    }
}
