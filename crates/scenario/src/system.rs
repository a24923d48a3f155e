//! The kinds of broker that a scenario can run on, and the catalogue of names that each one accepts.

use std::fmt;

use crate::{Buggify, FaultGroup, FaultType, Flaw, Function, Mark, SelectorForm, Setting};

/// A kind of broker: `[cluster] system`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum System {
    /// Apache Kafka, with ZooKeeper or KRaft.
    #[default]
    Kafka,
    /// RabbitMQ, with AMQP 0-9-1.
    RabbitMq,
}

/// The names that a scenario can use with one [`System`]. The reader, `odradek explain` and `[chaos]` take them from here.
#[derive(Debug)]
#[non_exhaustive]
pub struct Catalogue {
    /// The settings, in one table for each scope.
    pub settings: &'static [&'static [Setting]],
    /// The selectors, other than plain node names.
    pub selectors: &'static [SelectorForm],
    /// The functions in conditions.
    pub functions: &'static [Function],
    /// The faults of [`FaultGroup::Operator`] that the system has. The other groups apply to every system.
    pub operator_actions: &'static [FaultType],
    /// The requests that a `hold` fault can delay.
    pub apis: &'static [&'static str],
    /// The historical bugs, implemented or not.
    pub flaws: &'static [Flaw],
    /// The marks that conditions and `expect.sometimes` can name.
    pub marks: &'static [Mark],
    /// The buggify marks.
    pub buggify: &'static [Buggify],
    /// The kinds that `[chaos]` can draw, each with its weight in a scenario that gives no `weights`.
    pub chaos_weights: &'static [(&'static str, u32)],
}

impl System {
    /// Every system.
    pub const ALL: &[System] = &[System::Kafka];

    /// The value of `[cluster] system`.
    pub const fn name(self) -> &'static str {
        match self {
            System::Kafka => "kafka",
            System::RabbitMq => "rabbitmq",
        }
    }

    /// The names that a scenario of this system can use.
    pub fn catalogue(self) -> &'static Catalogue {
        match self {
            System::Kafka => &crate::kafka::CATALOGUE,
            System::RabbitMq => &crate::rabbitmq::CATALOGUE,
        }
    }
}

impl fmt::Display for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Catalogue {
    /// The kinds of fault that a scenario of this system can inject.
    pub fn faults(&self) -> impl Iterator<Item = FaultType> {
        let applies = |it: &FaultType| it.group() != FaultGroup::Operator || self.operator_actions.contains(it);
        FaultType::ALL.iter().copied().filter(applies)
    }
}

/// The entries of one table of every system's catalogue.
pub(crate) fn all_catalogue_entries<T>(
    table: fn(&Catalogue) -> &'static [T],
) -> impl Iterator<Item = &'static T> + Clone {
    System::ALL.iter().flat_map(move |system| table(system.catalogue()))
}
