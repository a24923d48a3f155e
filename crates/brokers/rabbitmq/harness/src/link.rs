//! Keeps a service connected: after a broken connection it tries the next of its brokers.

use host::{Address, Host};
use queue_harness::services::{CONNECT_TIMEOUT, RECONNECT_DELAY};
use rabbitmq_broker::AMQP_PORT;
use rabbitmq_client::{ClientConfig, Connection};
use trace::EventId;

/// The address on which broker `id` accepts clients.
pub fn address(id: u32) -> Address {
    Address::new(trace::broker_name(id as i32), AMQP_PORT)
}

/// The configuration of a client with the plan's first user and virtual host.
pub fn login(plan: &plan::Plan) -> ClientConfig {
    let [user, password, virtual_host] = plan.machines().amqp_login();
    let (user, password) = plan.users.first().map_or((user, password), |it| (it.name.clone(), it.password.clone()));
    ClientConfig { user, password, virtual_host: virtual_host.as_str().into(), heartbeat: None }
}

/// Like [`login`], for the virtual host of the plan's queue or exchange `name`.
pub fn login_for(plan: &plan::Plan, name: &str) -> ClientConfig {
    let config = login(plan);
    ClientConfig { virtual_host: plan.definitions().split(name).0.map_or(config.virtual_host, Into::into), ..config }
}

/// The name of the plan's queue or exchange within its virtual host.
pub fn local_name<'a>(plan: &plan::Plan, name: &'a str) -> &'a str {
    plan.definitions().split(name).1
}

/// The brokers of one service process, and its position among them.
pub struct Link {
    host: Host,
    brokers: Vec<u32>,
    config: ClientConfig,
    attempts: usize,
}

impl Link {
    pub fn new(host: &Host, config: ClientConfig, brokers: Vec<u32>, heartbeat: Option<plan::Duration>) -> Link {
        let heartbeat = heartbeat.map(|it| u16::try_from(it.millis() / 1000).unwrap_or(u16::MAX));
        Link { host: host.clone(), brokers, config: ClientConfig { heartbeat, ..config }, attempts: 0 }
    }

    /// Tries the brokers in turn, from the one after the last attempt, until one accepts the connection.
    pub async fn connect(&mut self, cause: EventId) -> Connection {
        loop {
            if self.attempts > 0 {
                self.host.sleep(RECONNECT_DELAY).await;
            }
            let broker = address(self.brokers[self.attempts % self.brokers.len()]);
            self.attempts += 1;
            if let Ok(connection) =
                Connection::open(&self.host, broker, self.config.clone(), CONNECT_TIMEOUT, cause).await
            {
                return connection;
            }
        }
    }
}
