//! The kinds of broker that a scenario can run on, and the catalogue of names that each one accepts.

use std::fmt;

use crate::link::reader;
use crate::{
    Allowance, Buggify, EventForm, FaultGroup, FaultType, Flaw, Function, Mark, Oracle, SelectorForm, Setting, Terms,
};

/// A kind of broker: `[cluster] system`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum System {
    /// Apache Kafka, with ZooKeeper or KRaft.
    #[default]
    Kafka,
    /// RabbitMQ, with AMQP 0-9-1.
    RabbitMq,
    /// ActiveMQ Classic, with AMQP 1.0: a primary and its standbys over one store.
    ActiveMq,
}

/// The names that a scenario can use with one [`System`]. The reader, `odradek explain` and `[chaos]` take them from here.
#[derive(Debug)]
#[non_exhaustive]
pub struct Catalogue {
    /// The words in which results are reported.
    pub terms: Terms,
    /// The settings, in one table for each scope.
    pub settings: &'static [&'static [Setting]],
    /// The selectors, other than plain node names.
    pub selectors: &'static [SelectorForm],
    /// The functions in conditions.
    pub functions: &'static [Function],
    /// The kinds of protocol event that `events(KIND)` counts, without those of programs; see [`System::events`].
    pub events: &'static [EventForm],
    /// The faults of [`FaultGroup::Operator`] that the system has.
    pub operator_actions: &'static [FaultType],
    /// The faults of the other groups that the system does not have, each with the reason and an alternative.
    pub refused_faults: &'static [(FaultType, &'static str)],
    /// The requests that a `hold` fault can delay.
    pub apis: &'static [&'static str],
    /// The historical bugs, implemented or not.
    pub flaws: &'static [Flaw],
    /// The oracles, implemented or not, in the order of reports.
    pub oracles: &'static [Oracle],
    /// The anomalies that `expect.allow` can permit.
    pub allowances: &'static [Allowance],
    /// The marks that conditions and `expect.sometimes` can name.
    pub marks: &'static [Mark],
    /// The buggify marks.
    pub buggify: &'static [Buggify],
    /// The kinds that `[chaos]` can draw, each with its weight in a scenario that gives no `weights`.
    pub chaos_weights: &'static [(&'static str, u32)],
}

impl System {
    /// Every system.
    pub const ALL: &[System] = &[System::Kafka, System::RabbitMq, System::ActiveMq];

    /// The value of `[cluster] system`.
    pub const fn name(self) -> &'static str {
        match self {
            System::Kafka => "kafka",
            System::RabbitMq => "rabbitmq",
            System::ActiveMq => "activemq",
        }
    }

    /// The product's name in sentences.
    pub const fn title(self) -> &'static str {
        match self {
            System::Kafka => "Kafka",
            System::RabbitMq => "RabbitMQ",
            System::ActiveMq => "ActiveMQ",
        }
    }

    /// The system with this value of `[cluster] system`.
    pub fn parse(name: &str) -> Option<System> {
        System::ALL.iter().copied().find(|system| system.name() == name)
    }

    /// A commented example scenario with this name.
    #[inline]
    pub fn template(self, name: &str) -> String {
        reader().template(self, name)
    }

    /// Returns two variants to append to a new scenario: its default, and `search`, in which each seed draws faults and
    /// settings in place of the written faults. With `keeps_cluster`, no setting of the brokers is drawn.
    #[inline]
    pub fn search_variant(self, keeps_cluster: bool) -> String {
        reader().search_variant(self, keeps_cluster)
    }

    /// The names that a scenario of this system can use.
    pub fn catalogue(self) -> &'static Catalogue {
        match self {
            System::Kafka => &crate::kafka::CATALOGUE,
            System::RabbitMq => &crate::rabbitmq::CATALOGUE,
            System::ActiveMq => &crate::activemq::CATALOGUE,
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
        FaultType::ALL
            .iter()
            .copied()
            .filter(applies)
            .filter(|it| self.refused_faults.iter().all(|(refused, _)| refused != it))
    }

    /// Whether a mark or a buggify mark has this name.
    #[doc(hidden)]
    pub fn has_mark(&self, name: &str) -> bool {
        self.marks.iter().any(|mark| mark.slug == name) || self.buggify.iter().any(|mark| mark.name == name)
    }

    /// Every setting.
    #[doc(hidden)]
    pub fn all_settings(&self) -> impl Iterator<Item = &'static Setting> + use<> {
        self.settings.iter().copied().flatten()
    }
}
