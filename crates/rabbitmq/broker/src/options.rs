//! The parts of a node's configuration that are no settings of `rabbitmq.conf`.

use std::sync::Arc;

use rabbitmq_definitions::Definitions;
use rabbitmq_metadata::User;

/// The options of [`run_broker_with`](crate::run_broker_with).
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct StartOptions {
    /// The users that replace `default_user`. They are not stored, and have every permission in every virtual host.
    pub users: Option<Vec<User>>,
    /// The definitions that the node imports at each start, before it accepts clients: `load_definitions`.
    pub definitions: Option<Arc<Definitions>>,
    /// A peer that needs no login and no permission, such as a readiness probe in the node's own process.
    pub trusted_peer: Option<&'static str>,
    /// The port of the management HTTP API. With `None` the API is not served.
    pub management_port: Option<u16>,
    /// The ports and the encryption that the API reports, if clients see others than the node listens on.
    pub advertised: Option<AdvertisedPorts>,
}

/// A node's ports as its clients see them.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct AdvertisedPorts {
    /// The port for AMQP.
    pub amqp: u16,
    /// The port of the management API.
    pub management: u16,
    /// Whether both ports require TLS.
    pub tls: bool,
}

impl AdvertisedPorts {
    /// Creates the ports for AMQP and for the management API.
    pub fn new(amqp: u16, management: u16, tls: bool) -> AdvertisedPorts {
        AdvertisedPorts { amqp, management, tls }
    }
}
