//! Decides where a program's connections lead.

use std::cell::Cell;
use std::time::Duration;

use host::{Address, ConnectFailure, Connection, Framing, Host};
use trace::{EventId, Name, broker_name};

use super::stub;
use crate::run_state::RunContext;

/// The time after which the load balancer at `localhost` tries the next broker.
const BALANCER_TIMEOUT: Duration = Duration::from_secs(1);

/// The listener that each broker has for clients.
#[derive(Clone, Copy)]
pub struct Endpoint {
    pub port: u16,
    pub framing: Framing,
}

/// The nodes that can take a connection, in the order in which they are tried.
pub struct Route {
    /// Never empty.
    addresses: Vec<Address>,
    pub framing: Framing,
}

impl Route {
    /// Returns `None` for an address that the simulation does not have. `turn` counts on, and selects the broker that `localhost` tries first.
    pub fn find(run: &RunContext, brokers: Endpoint, (host, port): (&str, u16), turn: &Cell<usize>) -> Option<Route> {
        let mut stubs = run
            .plan
            .stubs
            .iter()
            .filter(|it| it.port == port && (host == "localhost" || it.name.eq_ignore_ascii_case(host)));
        let mut names: Vec<Name> = (1..=run.plan.cluster.brokers as i32).map(broker_name).collect();
        let addresses = if host == "localhost" && port == brokers.port {
            let first = turn.replace(turn.get() + 1) % names.len();
            names.rotate_left(first);
            // The health check of a load balancer would have removed the others.
            let live = names.iter().filter(|name| run.world.is_up(**name) && !run.world.is_paused(**name));
            let live: Vec<Name> = live.copied().collect();
            let candidates = if live.is_empty() { &names[..1] } else { &live };
            candidates.iter().map(|name| run.state.address_at(*name, brokers.port)).collect()
        } else if let Some(name) = names.into_iter().find(|name| name.as_str() == host) {
            vec![Some(Address::new(name, port)).filter(|it| run.state.has_had_address(*it, brokers.port))?]
        } else {
            let stub = stubs.next().filter(|_| stubs.next().is_none())?;
            return Some(Route { addresses: vec![Address::new(stub.name.as_str(), port)], framing: stub::framing() });
        };
        Some(Route { addresses, framing: brokers.framing })
    }

    /// Connects to the first node that accepts. A standby of ActiveMQ and a broker that is still starting refuse.
    pub async fn connect(self, host: Host, cause: EventId) -> Result<Connection, ConnectFailure> {
        let (last, others) = self.addresses.split_last().expect("a route has an address");
        for address in others {
            if let Ok(Ok(connection)) =
                host.timeout(BALANCER_TIMEOUT, host.connect(*address, self.framing, cause)).await
            {
                return Ok(connection);
            }
        }
        host.connect(*last, self.framing, cause).await
    }
}
