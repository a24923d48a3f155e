//! What clients may send and fetch, where Kafka keeps it in ZooKeeper: `/config/users/U`, `/config/clients/C`, `/config/users/U/clients/C`,
//! `/config/ips/A`.

use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use trace::EventId;
use wire::kafka::messages::DescribeClientQuotasRequest;
use zookeeper::{CreateMode, ZkError};

use super::settings::{announce, stored, unreachable_zookeeper, write};
use super::shared::ZooKeeper;
use super::znodes;
use crate::metadata::quotas::{self, CLIENT_ID, Changes, Entity, IP, Limits, Quotas, USER};
use crate::metadata::store::{Own, Owner};
use crate::request::ApiError;

/// What Kafka's `Sanitizer` leaves as it is in the name of a node.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_').remove(b'~');
/// Stands for everyone without a node of their own.
const DEFAULT: &str = "<default>";

/// The folder of each type's entities.
const FOLDERS: [(&str, &str); 3] = [(USER, "/config/users"), (CLIENT_ID, "/config/clients"), (IP, "/config/ips")];
/// The folder of a user's client ids, below that user's node.
const CLIENTS: &str = "clients";

fn node(name: Option<&str>) -> String {
    name.map_or_else(|| DEFAULT.to_owned(), |name| utf8_percent_encode(name, ESCAPED).to_string())
}

fn named(node: &str) -> Option<String> {
    (node != DEFAULT).then(|| percent_decode_str(node).decode_utf8_lossy().into_owned())
}

/// The nodes that lead to an entity's quotas, the one with the quotas last.
fn path(entity: &Entity) -> Vec<String> {
    let mut nodes: Vec<String> = Vec::new();
    for (kind, folder) in FOLDERS {
        let Some(name) = entity.get(kind) else { continue };
        let folder = nodes.last().map_or_else(|| folder.to_owned(), |user| format!("{user}/{CLIENTS}"));
        let own = format!("{folder}/{}", node(name.as_deref()));
        nodes.extend([folder, own]);
    }
    nodes
}

/// Reads all quotas, and limits clients by them from now on.
///
/// # Errors
/// If ZooKeeper does not answer.
pub async fn read(zookeeper: &ZooKeeper, cause: EventId) -> Result<Quotas, ApiError> {
    let mut found = Quotas::new();
    for (kind, folder) in FOLDERS {
        for name in children(zookeeper, folder, cause).await? {
            let entity = Entity::from([(kind.to_owned(), named(&name))]);
            let own = format!("{folder}/{name}");
            let clients =
                if kind == USER { children(zookeeper, &format!("{own}/{CLIENTS}"), cause).await? } else { vec![] };
            for client in clients {
                let mut entity = entity.clone();
                entity.insert(CLIENT_ID.to_owned(), named(&client));
                found.insert(entity, limits(zookeeper, &format!("{own}/{CLIENTS}/{client}"), cause).await?);
            }
            found.insert(entity, limits(zookeeper, &own, cause).await?);
        }
    }
    found.retain(|_, limits| !limits.is_empty());
    zookeeper.view.set_quotas(found.clone());
    Ok(found)
}

async fn children(zookeeper: &ZooKeeper, path: &str, cause: EventId) -> Result<Vec<String>, ApiError> {
    match zookeeper.client.get_children(cause, path, false).await {
        Ok(reply) => Ok(reply.value.0),
        Err(ZkError::NoNode) => Ok(Vec::new()),
        Err(error) => Err(unreachable_zookeeper(error)),
    }
}

async fn limits(zookeeper: &ZooKeeper, path: &str, cause: EventId) -> Result<Limits, ApiError> {
    Ok(parse(&stored(zookeeper, path, cause).await?.0))
}

fn parse(own: &Own) -> Limits {
    own.iter().filter_map(|(name, value)| Some((name.clone(), value.trim().parse().ok()?))).collect()
}

/// Changes an entity's quotas, here and in all other brokers.
///
/// # Errors
/// If ZooKeeper does not answer.
pub async fn change(
    zookeeper: &ZooKeeper,
    of: &Entity,
    changes: &Changes,
    cause: EventId,
) -> Result<EventId, ApiError> {
    let mut nodes = path(of);
    let own = nodes.pop().expect("an entity names someone");
    for parent in nodes {
        create(zookeeper, &parent, Bytes::new(), cause).await?;
    }
    // A broker that starts looks for quotas only where settings were changed for all brokers: most clusters have neither.
    let empty = znodes::Content::encode(&znodes::TopicConfig { version: 1, config: Own::new() });
    create(zookeeper, &znodes::config(Owner::Brokers), empty, cause).await?;
    loop {
        let (before, version, cause) = stored(zookeeper, &own, cause).await?;
        let mut limits = parse(&before);
        quotas::change(&mut limits, changes);
        // Without a fraction where there is none: `1024`, as Kafka writes it.
        let after = limits.iter().map(|(name, value)| (name.clone(), value.to_string())).collect();
        if let Some(cause) = write(zookeeper, &own, &after, version, cause).await? {
            let mut all = zookeeper.view.quotas().clone();
            all.insert(of.clone(), limits);
            all.retain(|_, limits| !limits.is_empty());
            zookeeper.view.set_quotas(all);
            announce(zookeeper, DescribeClientQuotasRequest::default().into(), cause);
            return Ok(cause);
        }
    }
}

/// Creates a node, unless it is there.
async fn create(zookeeper: &ZooKeeper, path: &str, data: Bytes, cause: EventId) -> Result<(), ApiError> {
    match zookeeper.client.create(cause, path, data, CreateMode::Persistent).await {
        Ok(_) | Err(ZkError::NodeExists) => Ok(()),
        Err(error) => Err(unreachable_zookeeper(error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotas_lie_where_kafka_keeps_them() {
        let named = |kind: &str, name: Option<&str>| (kind.to_owned(), name.map(str::to_owned));
        let paths = |entity: &[(String, Option<String>)]| path(&entity.iter().cloned().collect());
        assert_eq!(paths(&[named(CLIENT_ID, Some("app 1"))]), ["/config/clients", "/config/clients/app%201"]);
        assert_eq!(paths(&[named(IP, Some("127.0.0.1"))]), ["/config/ips", "/config/ips/127.0.0.1"]);
        let both = paths(&[named(CLIENT_ID, None), named(USER, Some("CN=a/b*"))]);
        let user = "/config/users/CN%3Da%2Fb%2A";
        let expected = [
            "/config/users".to_owned(),
            user.to_owned(),
            format!("{user}/clients"),
            format!("{user}/clients/<default>"),
        ];
        assert_eq!(both, expected);
        assert_eq!(super::named("CN%3Da%2Fb%2A").as_deref(), Some("CN=a/b*"));
    }
}
