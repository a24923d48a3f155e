//! The tables `[cluster]` and `[[cluster.broker]]`.

use super::rabbitmq::definitions::PlanDefinitions;
use crate::keys::{Custom, declare_keys};
use crate::{Alias, Config, Duration, Group, Queueing, Quorum, Scope, Topic};

/// The brokers of a run, with the topics or queues that the scenario declares on them.
#[derive(Clone, Debug, PartialEq)]
pub enum Cluster {
    /// Apache Kafka.
    Kafka {
        /// The table `[cluster]`.
        machines: Machines,
        /// The keys of `[cluster]` that choose between ZooKeeper and controllers.
        quorum: Quorum,
        /// The declared topics, in file order.
        topics: Vec<Topic>,
        /// The groups that have settings, in file order.
        groups: Vec<Group>,
    },
    /// RabbitMQ.
    RabbitMq {
        /// The table `[cluster]`.
        machines: Machines,
        /// The queues, exchanges and bindings.
        queueing: Queueing,
        /// The further virtual hosts, the policies and the content of the definitions file.
        definitions: PlanDefinitions,
    },
    /// ActiveMQ Classic.
    ActiveMq {
        /// The table `[cluster]`.
        machines: Machines,
        /// The queues, the topics and their subscriptions.
        queueing: Queueing,
    },
}

declare_keys! {
    /// The machines and their settings.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Machines {
        /// Per-broker racks and settings.
        pub overrides: Vec<BrokerOverride>,
    }

    /// The kind and the number of the brokers.
    pub mod machines {
        /// The files or folders that describe the cluster, as `odradek assess` takes them. They give its nodes, zones, version,
        /// settings, topics or queues, and the clients' settings; other keys override them. A table has `paths`, `profile`, `var`
        /// and `cluster`.
        FROM("from", example = r#""../deploy""#): Custom;
        /// The kind of broker: "kafka", the default, "rabbitmq" or "activemq", which have other tables and keys.
        SYSTEM("system", example = r#""kafka""#): Custom;
        /// The number of brokers: broker-1, broker-2 and so on.
        BROKERS("brokers", example = "3"): u32 => brokers;
    }

    /// The keys that only RabbitMQ has.
    pub mod rabbitmq {
        /// The version of RabbitMQ that the brokers behave like: "4.2", the default, or "3.10".
        VERSION("version", example = r#""3.10""#): String;
        /// Virtual hosts besides `default_vhost`. A queue or exchange there is named VHOST/NAME.
        VHOSTS("vhosts", example = r#"["billing"]"#): Vec<String>;
        /// A file that RabbitMQ has exported, with virtual hosts, users, permissions, policies, queues, exchanges and
        /// bindings.
        DEFINITIONS("definitions", example = r#""definitions.json""#): Custom;
    }

    /// The keys that every kind of broker has.
    pub mod keys {
        /// The delay before a supervisor restarts a broker that exited, for example because its previous session has
        /// not expired; or "never". Default: 2s.
        RESTART("restart", example = r#""2s""#):
            Option<Duration> = Some(Machines::RESTART), or_words(&[("never", None)]) => restart;
        /// The time from the restart of a broker's or a controller's process until it is up. Meanwhile it refuses connections,
        /// and the fault that stopped it goes on. Default: the original's, 2.2s for Kafka, 2.6s for RabbitMQ and 0.6s for ActiveMQ.
        STARTUP("startup", example = r#""30s""#): Option<Duration> = None => startup;
        /// Host names, as HOST or HOST:PORT, that lead programs to the brokers as `localhost` does.
        ALIASES("aliases", example = r#"["kafka:29092"]"#): Vec<Alias> = Vec::new() => aliases;
        /// Whether programs must use TLS to reach the brokers. `{ca}` and `{truststore}` name the files with the
        /// certificate authority. Default: false.
        TLS("tls", example = "true"): bool = false => tls;
        /// Settings of all brokers and of the ensemble.
        CONFIG("config", example = r#"{ replica.lag.time.max.ms = "10s" }"#):
            Config = Config::new(Scope::Cluster) => config;
        /// Historical bugs that are switched on.
        FLAWS("flaws", example = r#"["hw-truncation-loss"]"#): Vec<String> = Vec::new() => flaws;
        /// The racks and settings of single brokers; also written [[cluster.broker]].
        BROKER("broker", example = r#"[{ id = 1, rack = "a" }, { id = 2, rack = "b" }, { id = 3, rack = "c" }]"#):
            Custom;
    }
}

declare_keys! {
    /// The rack and settings of a single broker.
    #[derive(Clone, Debug, PartialEq)]
    pub struct BrokerOverride {}

    /// The keys of `[[cluster.broker]]`.
    pub mod broker {
        /// The broker's id, from 1.
        ID("id", example = "2"): u32, required => id;
        /// Settings that override the cluster's for this broker.
        CONFIG("config", example = "{ log.flush.interval.messages = 1 }"):
            Config = Config::new(Scope::Broker) => config;
        /// The broker's zone, for the selector `zone(b)`, for replica placement and for consumers that read from the
        /// nearest replica. Either all brokers have a rack, or none.
        RACK("rack", example = r#""b""#): Option<String> = None => rack;
    }
}

impl Machines {
    /// Whether brokers behave like this version of Kafka or a later one, by `inter.broker.protocol.version`.
    pub fn is_at_least(&self, major: u32, minor: u32) -> bool {
        Machines::has_version(&self.config, major, minor)
    }

    /// Whether a broker with these settings behaves like this version of Kafka or a later one.
    pub(crate) fn has_version(config: &Config, major: u32, minor: u32) -> bool {
        let version = config.text("inter.broker.protocol.version").unwrap_or_default();
        version.split('.').filter_map(|part| part.parse::<u32>().ok()).ge([major, minor])
    }

    /// The default of [`Machines::restart`].
    pub const RESTART: Duration = Duration::from_secs(2);

    /// The settings of broker `id`: the cluster's broker settings, overridden by its own.
    pub fn broker_config(&self, id: u32) -> Config {
        let common = self.config.only(crate::Scope::Broker);
        match self.overrides.iter().find(|broker| broker.id == id) {
            Some(broker) => broker.config.over(&common),
            None => common,
        }
    }

    /// The number of log directories of each broker.
    pub fn log_dirs(&self) -> u32 {
        let paths = self.config.only(crate::Scope::Broker).text("log.dirs").unwrap_or_default();
        paths.split(',').filter(|path| !path.trim().is_empty()).count().max(1) as u32
    }

    /// The rack of broker `id`.
    pub fn rack(&self, id: u32) -> Option<&str> {
        self.overrides.iter().find(|broker| broker.id == id)?.rack.as_deref()
    }
}
