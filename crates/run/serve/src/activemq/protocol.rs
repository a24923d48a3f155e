//! The protocols that ActiveMQ's brokers serve besides AMQP, and their ports.

use activemq_broker::{OPENWIRE_PORT, STOMP_PORT};

/// A protocol with a port of its own on each broker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ActiveMqProtocol {
    /// The protocol of ActiveMQ's Java client.
    OpenWire,
    /// STOMP 1.0 to 1.2.
    Stomp,
}

impl ActiveMqProtocol {
    /// The option of `odradek serve` that moves the ports.
    pub fn option(self) -> &'static str {
        match self {
            ActiveMqProtocol::OpenWire => "--openwire-port",
            ActiveMqProtocol::Stomp => "--stomp-port",
        }
    }

    /// The customary port of the first broker, and those of the others. STOMP's count down, away from OpenWire's.
    pub fn default_ports(self, brokers: u16) -> Vec<u16> {
        let port = |offset| match self {
            ActiveMqProtocol::OpenWire => OPENWIRE_PORT.saturating_add(offset),
            ActiveMqProtocol::Stomp => STOMP_PORT.saturating_sub(offset),
        };
        (0..brokers).map(port).collect()
    }

    pub(super) fn logical_port(self) -> u16 {
        self.default_ports(1)[0]
    }
}

#[cfg(test)]
mod tests {
    use super::ActiveMqProtocol::{OpenWire, Stomp};

    #[test]
    fn the_default_ports_of_the_two_protocols_never_meet() {
        assert_eq!([OpenWire.default_ports(2), Stomp.default_ports(2)], [[61616, 61617], [61613, 61612]]);
        assert!(Stomp.default_ports(8).iter().all(|port| !OpenWire.default_ports(8).contains(port)));
    }
}
