//! Decides where a program's connections lead.

use std::cell::Cell;
use std::time::Duration;

use host::{Address, ConnectFailure, Connection, Framing, Host};
use trace::{EventId, Name};

use crate::component::Listener;
use crate::run_state::RunContext;

/// The time after which the load balancer at `localhost` tries the next node.
const BALANCER_TIMEOUT: Duration = Duration::from_secs(1);

/// The nodes that can take a connection, in the order in which they are tried.
pub struct Route {
    /// Never empty.
    addresses: Vec<Address>,
    pub framing: Framing,
    /// The index in the run's listeners.
    pub listener: usize,
}

impl Route {
    /// Returns `None` for an address that no listener has, or several. `turn` counts on, and selects the node that a load
    /// balancer tries first.
    pub fn find(run: &RunContext, (host, port): (&str, u16), turn: &Cell<usize>) -> Option<Route> {
        let is_local = host == "localhost";
        let address_at = |listener: &Listener| {
            let node = listener.nodes.iter().find(|node| is_local || node.as_str().eq_ignore_ascii_case(host))?;
            let address = Address::new(*node, port);
            let has_port =
                if is_local { port == listener.port } else { run.state.has_had_address(address, listener.port) };
            has_port.then_some(address)
        };
        let mut matching =
            run.listeners.iter().enumerate().filter_map(|(index, it)| Some((index, it, address_at(it)?)));
        let (index, listener, address) = matching.next()?;
        let addresses = match is_local && listener.is_balanced {
            true => balance(run, listener, turn),
            false => matching.next().is_none().then(|| vec![address])?,
        };
        Some(Route { addresses, framing: listener.framing, listener: index })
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

/// The addresses that the load balancer at `localhost` tries.
fn balance(RunContext { world, state, .. }: &RunContext, listener: &Listener, turn: &Cell<usize>) -> Vec<Address> {
    let mut names = listener.nodes.clone();
    names.rotate_left(turn.replace(turn.get() + 1) % listener.nodes.len());
    // The health check of a load balancer would have removed the others.
    let live: Vec<Name> = names.iter().copied().filter(|name| world.is_up(*name) && !world.is_paused(*name)).collect();
    let candidates = if live.is_empty() { &names[..1] } else { &live };
    candidates.iter().map(|name| state.address_at(*name, listener.port)).collect()
}
