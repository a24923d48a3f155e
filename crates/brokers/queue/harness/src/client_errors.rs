//! Tracks the errors with which brokers closed the channels and connections of services.

use plan::Machines;
use sorted::Map;
use state::ClusterState;
use trace::{Event, EventKind, Name, broker_id};

/// The reply code of a broker that shuts down, which is no fault of the client.
const CONNECTION_FORCED: u16 = 320;
/// The reply code of a refused login, if it closes the connection.
const ACCESS_REFUSED: u16 = 403;
/// The end of RabbitMQ's text for a refused login.
const SEE_LOG: &str = " For details see the broker logfile.";

/// The last error of each client, with the value of [`progress`] at that time.
#[derive(Default)]
pub struct QueueClientErrors(Map<Name, (String, u64)>);

/// Counts a client's confirmed and received messages.
fn progress(state: &ClusterState, node: Name) -> u64 {
    state.clients.get(&node).map_or(0, |client| client.acked + client.polled)
}

impl QueueClientErrors {
    /// Applies an event. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        match &event.kind {
            EventKind::AmqpException { code, text, peer, closes_connection } if *code != CONNECTION_FORCED => {
                // Without the capability `authentication_failure_close`, only the broker's event has a refused login.
                let refuses_login = *code == ACCESS_REFUSED && *closes_connection && broker_id(event.node).is_some();
                for node in [event.node].into_iter().chain(refuses_login.then_some(*peer)) {
                    self.0.insert(node, (format!("{code} {text}"), progress(before, node)));
                }
            }
            // A primary that shuts down closes its connections with a decode error.
            EventKind::AmqpError { condition, text, .. } if condition.as_str() != "amqp:decode-error" => {
                self.0.insert(event.node, (format!("{condition} {text}"), progress(before, event.node)));
            }
            EventKind::SubscriptionStarted { .. } => drop(self.0.remove(&event.node)),
            _ => {}
        }
    }

    /// Describes the errors after which one of these nodes made no progress.
    pub fn unresolved(&self, nodes: &[Name], state: &ClusterState, cluster: &Machines) -> Vec<String> {
        let errors = self.0.iter().filter(|(node, _)| nodes.contains(node));
        let unresolved = errors.filter(|(node, (_, before))| progress(state, **node) == *before);
        unresolved
            .map(|(node, (error, _))| format!("the broker refused {node}: {}", with_remedy(error, cluster)))
            .collect()
    }
}

/// Adds the settings that decide a login to an error of one. A run has no log file, to which RabbitMQ's text refers.
fn with_remedy(error: &str, cluster: &Machines) -> String {
    let [_, _, virtual_host] = cluster.amqp_login();
    if let Some(error) = error.strip_suffix(SEE_LOG) {
        format!("{error} Pass {{url}} to the program, or declare its user with [[user]]")
    } else if error.starts_with("530 NOT_ALLOWED - vhost ") && error.ends_with(" not found") {
        format!(
            "{error}. The default virtual host is `{virtual_host}`: set `default_vhost` in [cluster.config], or add to `vhosts` in [cluster]"
        )
    } else {
        error.to_owned()
    }
}
