//! Recognises the ports on which an original broker serves a protocol that no built-in one has, and those of TLS.

use plan::{Plan, Stub};

const HTTPS_PORT: u16 = 443;

/// The usual ports of RabbitMQ's plugins and of ActiveMQ's connectors. A port that the run's brokers serve has a route,
/// and is never looked up here.
const PORTS: [(u16, &str); 11] = [
    (1883, "MQTT"),
    (8883, "MQTT over TLS"),
    (5552, "RabbitMQ's stream protocol"),
    (5551, "RabbitMQ's stream protocol over TLS"),
    (15674, "STOMP over WebSocket"),
    (15675, "MQTT over WebSocket"),
    (15692, "RabbitMQ's metrics for Prometheus"),
    (61613, "STOMP"),
    (61614, "WebSocket, or STOMP over TLS"),
    (8161, "ActiveMQ's web console"),
    (8162, "ActiveMQ's web console over TLS"),
];

/// The problem and the subject of the warning for an address that leads nowhere.
pub(super) fn refusal(plan: &Plan, host: &str, port: u16) -> (&'static str, String) {
    let name = host.to_ascii_lowercase();
    let is_broker = name == "localhost"
        || (1..=plan.machines().brokers as i32).any(|id| trace::broker_name(id).as_str() == name)
        || plan.machines().aliases.iter().any(|alias| alias.host == name);
    let has_name = |stub: &Stub| stub.name == name || stub.aliases.iter().any(|alias| alias.host == name);
    let is_plain_stub = plan.stubs.iter().any(|stub| !stub.tls && has_name(stub));
    let is_built_in = plan.machines().brokers > 0 && !plan.original.is_selected();
    match PORTS.iter().find(|(usual, _)| *usual == port) {
        Some((_, protocol)) if is_broker && is_built_in => {
            ("unserved-protocol", format!("{host}:{port}, the port of {protocol}"))
        }
        _ if plan.lacks_tls_at(port) || port == HTTPS_PORT && is_plain_stub => ("tls-port", format!("{host}:{port}")),
        _ => ("address-refused", format!("{host}:{port}")),
    }
}
