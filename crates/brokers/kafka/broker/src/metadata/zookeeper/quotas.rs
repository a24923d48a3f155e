//! Stores client quotas at Kafka's paths: `/config/users/U`, `/config/clients/C`, `/config/users/U/clients/C` and
//! `/config/ips/A`.

use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use trace::EventId;
use zookeeper::{CreateMode, ZkError};

use super::settings::{read_znode, to_api_error, write};
use super::shared::ZooKeeper;
use crate::metadata::quotas::{self, CLIENT_ID, Changes, Entity, IP, Limits, Quotas, USER};
use crate::metadata::store::ConfigOverrides;
use crate::request::ApiError;

/// The characters that Kafka's `Sanitizer` escapes in a znode's name.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_').remove(b'~');
/// The znode name of a default entity.
const DEFAULT: &str = "<default>";

/// The parent znode of each entity type.
const ENTITY_ROOTS: [(&str, &str); 3] = [(USER, "/config/users"), (CLIENT_ID, "/config/clients"), (IP, "/config/ips")];
/// The parent of a user's client ids, below that user's znode.
const CLIENTS: &str = "clients";

fn znode_name(name: Option<&str>) -> String {
    name.map_or_else(|| DEFAULT.to_owned(), |name| utf8_percent_encode(name, ESCAPED).to_string())
}

fn entity_name(node: &str) -> Option<String> {
    (node != DEFAULT).then(|| percent_decode_str(node).decode_utf8_lossy().into_owned())
}

/// The znodes on the path to an entity's quotas, ending with the one that holds them.
fn path(entity: &Entity) -> Vec<String> {
    let mut nodes: Vec<String> = Vec::new();
    for (kind, parent_path) in ENTITY_ROOTS {
        let Some(name) = entity.get(kind) else { continue };
        let parent_path = nodes.last().map_or_else(|| parent_path.to_owned(), |user| format!("{user}/{CLIENTS}"));
        let entity_path = format!("{parent_path}/{}", znode_name(name.as_deref()));
        nodes.extend([parent_path, entity_path]);
    }
    nodes
}

/// Reads all quotas, and enforces them from now on.
///
/// # Errors
/// If ZooKeeper is unavailable.
pub async fn read(zookeeper: &ZooKeeper, cause: EventId) -> Result<Quotas, ApiError> {
    let mut found = Quotas::new();
    for (kind, parent_path) in ENTITY_ROOTS {
        for name in children(zookeeper, parent_path, cause).await? {
            let entity = Entity::from([(kind.to_owned(), entity_name(&name))]);
            let entity_path = format!("{parent_path}/{name}");
            let clients = if kind == USER {
                children(zookeeper, &format!("{entity_path}/{CLIENTS}"), cause).await?
            } else {
                vec![]
            };
            for client in clients {
                let mut entity = entity.clone();
                entity.insert(CLIENT_ID.to_owned(), entity_name(&client));
                found
                    .insert(entity, read_limits(zookeeper, &format!("{entity_path}/{CLIENTS}/{client}"), cause).await?);
            }
            found.insert(entity, read_limits(zookeeper, &entity_path, cause).await?);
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
        Err(error) => Err(to_api_error(error)),
    }
}

async fn read_limits(zookeeper: &ZooKeeper, path: &str, cause: EventId) -> Result<Limits, ApiError> {
    Ok(parse(&read_znode(zookeeper, path, cause).await?.0))
}

fn parse(overrides: &ConfigOverrides) -> Limits {
    overrides.iter().filter_map(|(name, value)| Some((name.clone(), value.trim().parse().ok()?))).collect()
}

/// Changes an entity's quotas on this broker and all others.
///
/// # Errors
/// If ZooKeeper is unavailable.
pub async fn change(
    zookeeper: &ZooKeeper,
    entity: &Entity,
    changes: &Changes,
    cause: EventId,
) -> Result<EventId, ApiError> {
    let mut nodes = path(entity);
    let entity_path = nodes.pop().expect("a validated quota entity is not empty");
    for parent in nodes {
        create(zookeeper, &parent, cause).await?;
    }
    loop {
        let (before, version, cause) = read_znode(zookeeper, &entity_path, cause).await?;
        let mut limits = parse(&before);
        quotas::apply_changes(&mut limits, changes);
        // Whole numbers have no decimal point (`1024`), as in Kafka.
        let after = limits.iter().map(|(name, value)| (name.clone(), value.to_string())).collect();
        if let Some(cause) = write(zookeeper, &entity_path, &after, version, cause).await? {
            let mut all = zookeeper.view.quotas().clone();
            all.insert(entity.clone(), limits);
            all.retain(|_, limits| !limits.is_empty());
            zookeeper.view.set_quotas(all);
            return Ok(cause);
        }
    }
}

/// Creates an empty znode unless it exists.
async fn create(zookeeper: &ZooKeeper, path: &str, cause: EventId) -> Result<(), ApiError> {
    match zookeeper.client.create(cause, path, Bytes::new(), CreateMode::Persistent).await {
        Ok(_) | Err(ZkError::NodeExists) => Ok(()),
        Err(error) => Err(to_api_error(error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quota_paths_match_kafka() {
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
        assert_eq!(super::entity_name("CN%3Da%2Fb%2A").as_deref(), Some("CN=a/b*"));
    }
}
