//! The kinds of broker that a scenario can run on, and the catalogue of names that each one accepts.

use std::fmt;
use std::sync::LazyLock;

use crate::link::reader;
use crate::syntax::Call;
use crate::write::Writer;
use crate::{
    Allowance, AllowanceRule, Bound, Bounds, Buggify, Cluster, EventForm, FaultGroup, FaultType, Flaw, Function, Mark,
    NodeGroup, Oracle, Plan, Problem, Releases, Selector, SelectorForm, Setting, Target, Terms,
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
/// The private fields hold all else in which the plans of two systems differ.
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
    /// The outages that `sweep --crash-points` tries.
    #[doc(hidden)]
    pub long_outages: crate::LongOutages,
    /// See [`System::name`].
    pub(crate) name: &'static str,
    /// See [`System::title`].
    pub(crate) title: &'static str,
    /// See [`System::client_port`].
    pub(crate) client_port: u16,
    /// The value of a program's `{url}` for a broker's address; `None` if the protocol has no URLs.
    pub(crate) url: fn(&crate::Plan, &str) -> Option<String>,
    /// The placeholders that only this system has, each with its value.
    pub(crate) placeholders: &'static [crate::program::placeholders::Placeholder],
    /// Each plain port for clients with a customary port of the same protocol over TLS.
    pub(crate) tls_ports: &'static [(u16, u16)],
    /// See [`Plan::node_groups`].
    pub(crate) node_groups: &'static [fn(&Cluster) -> NodeGroup],
    /// See [`System::allowance_rules`].
    pub(crate) allowance_rules: &'static [AllowanceRule],
    /// See [`System::signatures`].
    pub(crate) signatures: &'static LazyLock<Vec<String>>,
    /// Whether a broker of the plan behaves like one of these releases, which are not [`Releases::All`].
    pub(crate) has_releases: fn(&Plan, Releases) -> bool,
    /// Describes releases of this system; `None` for those of another.
    pub(crate) describe_releases: fn(Releases) -> Option<String>,
    /// The maximum of a setting of this system, if it is below that of 64 bits.
    pub(crate) setting_max: fn(&str) -> Option<i64>,
    /// Parses a selector for a role, such as `leader(...)`; `None` if the system has no such role.
    pub(crate) parse_selector: fn(&Call) -> Result<Option<Selector>, Problem>,
    /// The maximum of a function, if more is known of it than its unit.
    pub(crate) bound: fn(&Bounds<'_>, &Function, &Target) -> Option<Bound>,
    /// Whether the plan says that a service writes to this topic or queue.
    pub(crate) has_writer: fn(&Plan, &str) -> bool,
    /// Writes the system's own keys of `[cluster]`.
    pub(crate) write_cluster_keys: fn(&mut Writer, &Plan),
    /// Writes the topics or queues, and the services.
    pub(crate) write_deployment: fn(&mut Writer, &Plan),
}

impl System {
    /// Every system.
    pub const ALL: &[System] = &[System::Kafka, System::RabbitMq, System::ActiveMq];

    /// The value of `[cluster] system`.
    pub const fn name(self) -> &'static str {
        self.catalogue().name
    }

    /// The product's name in sentences.
    pub const fn title(self) -> &'static str {
        self.catalogue().title
    }

    /// The TCP port on which brokers accept clients.
    pub const fn client_port(self) -> u16 {
        self.catalogue().client_port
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
    #[inline]
    pub const fn catalogue(self) -> &'static Catalogue {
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
