//! Turns `bootstrap.servers` into addresses of the simulated cluster.

use std::net::IpAddr;

use host::Address;

use super::config::ClientConfig;
use super::error::{KafkaError, KafkaResult};
use super::simulation;

const DEFAULT_PORT: u16 = 9092;

/// Returns the addresses in `bootstrap.servers`, or in its alias `metadata.broker.list`, and warns about those that
/// are not in the cluster. A loopback address stands for all brokers.
pub(super) fn bootstrap(config: &ClientConfig) -> KafkaResult<Vec<Address>> {
    let servers = config.get("bootstrap.servers").or(config.get("metadata.broker.list")).unwrap_or_default();
    let brokers = simulation::brokers();
    let addresses = resolve(servers, &brokers).ok_or_else(|| {
        KafkaError::ClientCreation(format!("`bootstrap.servers` must be a list of HOST:PORT, and is `{servers}`"))
    })?;
    for address in addresses.iter().filter(|address| !brokers.is_empty() && !brokers.contains(address)) {
        let brokers = brokers.iter().map(Address::to_string).collect::<Vec<_>>().join(",");
        simulation::warn(&format!(
            "`bootstrap.servers` names `{address}`, which is not a broker of the simulated cluster; use \
             `localhost:9092` or `{brokers}`"
        ));
    }
    Ok(addresses)
}

/// Returns `None` if the list is empty or malformed.
fn resolve(servers: &str, brokers: &[Address]) -> Option<Vec<Address>> {
    let mut addresses = Vec::new();
    for server in servers.split([',', ' ']).filter(|server| !server.is_empty()) {
        let (host, port) = parse(server)?;
        let is_local = host.is_empty()
            || host.eq_ignore_ascii_case("localhost")
            || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback() || ip.is_unspecified());
        let targets = if is_local && !brokers.is_empty() { brokers } else { &[Address::new(host, port)] };
        for target in targets {
            if !addresses.contains(target) {
                addresses.push(*target);
            }
        }
    }
    Some(addresses).filter(|addresses| !addresses.is_empty())
}

/// Parses `[PROTOCOL://]HOST[:PORT]`, where an IPv6 address is in brackets.
fn parse(server: &str) -> Option<(&str, u16)> {
    let server = server.trim().rsplit("://").next()?;
    let (host, port) = server.rsplit_once(':').filter(|_| !server.ends_with(']')).unwrap_or((server, ""));
    let port = if port.is_empty() { DEFAULT_PORT } else { port.parse().ok()? };
    Some((host.trim_matches(['[', ']']), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loopback_address_stands_for_all_brokers_and_other_addresses_stay() {
        let brokers = [Address::new("broker-1", 9092), Address::new("broker-2", 9092)];
        for servers in ["localhost", "127.0.0.1:19292", "PLAINTEXT://[::1]:9092", "localhost:9092, localhost:9093"] {
            assert_eq!(resolve(servers, &brokers).as_deref(), Some(&brokers[..]), "{servers}");
        }
        assert_eq!(resolve("broker-2,kafka:29092", &brokers), Some(vec![brokers[1], Address::new("kafka", 29092)]));
        assert_eq!((resolve("", &brokers), resolve("kafka:port", &brokers)), (None, None));
    }
}
