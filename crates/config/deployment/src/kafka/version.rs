//! Decides the version of Apache Kafka.

use super::{Part, Role};
use crate::{Message, Sourced};

const PROTOCOL_VERSION: &str = "inter.broker.protocol.version";
const NEWEST: &str = "4.3";
const NEWEST_WITH_ZOOKEEPER: &str = "3.9";

/// Returns the version that the files give or imply. Removes the protocol version from the nodes' settings, because
/// the result replaces it.
pub(super) fn resolve(whole: &mut Part) -> Result<Sourced<String>, Message> {
    let has_zookeeper = whole.nodes.iter().any(|node| node.role == Role::ZooKeeper);
    let protocols = whole.nodes.iter_mut().filter_map(|node| node.settings.entries.remove(PROTOCOL_VERSION));
    // KRaft ignores the protocol version.
    let protocol = protocols.filter(|_| has_zookeeper).min_by_key(|version| numbers(&version.value));
    let given = whole.version.take().into_iter().chain(protocol).find(|version| numbers(&version.value).len() > 1);
    let Some(version) = given else {
        return Ok(match has_zookeeper {
            true => {
                Sourced::assumed(NEWEST_WITH_ZOOKEEPER.into(), "no file gives it, and it is the last with ZooKeeper")
            }
            false => Sourced::assumed(NEWEST.into(), "no file gives the version"),
        });
    };
    let numbers = numbers(&version.value);
    if has_zookeeper && numbers[0] >= 4 {
        let Some(location) = version.origin.location() else {
            return Ok(Sourced::assumed(NEWEST_WITH_ZOOKEEPER.into(), "it is the last version with ZooKeeper"));
        };
        let text = format!("Kafka {}.{} cannot use ZooKeeper, so the brokers do not start", numbers[0], numbers[1]);
        return Err(Message::new(location.clone(), text).help("use Kafka 3.9 or earlier, or KRaft controllers"));
    }
    Ok(version.map(|_| numbers.iter().map(u32::to_string).collect::<Vec<_>>().join(".")))
}

/// The leading numbers of a version such as `3.9.x` or `2.8-IV1`; at most three.
pub(super) fn numbers(version: &str) -> Vec<u32> {
    version.trim().split(['.', '-']).map_while(|number| number.parse().ok()).take(3).collect()
}
