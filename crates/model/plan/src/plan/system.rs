//! The kinds of broker that a scenario can run on.

use std::fmt;

/// A kind of broker: `[cluster] system`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum System {
    /// Apache Kafka, with ZooKeeper or KRaft.
    #[default]
    Kafka,
    /// RabbitMQ, with AMQP 0-9-1.
    RabbitMq,
    /// ActiveMQ Classic, with AMQP 1.0: a primary and its standbys over one store.
    ActiveMq,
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
}

impl fmt::Display for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
