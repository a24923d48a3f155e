//! Client quotas: lookup, validation and changes (KIP-13, KIP-546).

use sorted::Map;
use wire::kafka::ErrorCode;

use crate::request::ApiError;

/// A quota entity: a name for each of its types, `user`, `client-id` or `ip`. The name `None` is the type's default.
pub type Entity = Map<String, Option<String>>;

/// An entity's quotas by name, such as `producer_byte_rate`.
pub type Limits = Map<String, f64>;

/// Changes to an entity's quotas. `None` removes a quota.
pub type Changes = [(String, Option<f64>)];

/// The quotas of all entities.
pub type Quotas = Map<Entity, Limits>;

/// The entity type of users.
pub const USER: &str = "user";
/// The entity type of client ids.
pub const CLIENT_ID: &str = "client-id";
/// The entity type of IP addresses.
pub const IP: &str = "ip";

/// The user name of clients that have not logged in.
const ANONYMOUS: &str = "ANONYMOUS";

/// The quota that applies to a client.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Limit {
    /// Bytes per second.
    pub rate: f64,
    /// Whether this is a user quota, which all of the user's clients share.
    pub is_shared: bool,
    /// Whether each user has a quota of its own. Otherwise all users with the client id share it.
    pub is_per_user: bool,
}

/// Finds the most specific quota of this name that applies to a client, like Kafka's `ClientQuotaManager`.
pub fn find_limit(quotas: &Quotas, name: &str, user: Option<&str>, client_id: &str) -> Option<Limit> {
    if quotas.is_empty() {
        return None;
    }
    let users = [Some(Some(user.unwrap_or(ANONYMOUS))), Some(None), None];
    let clients = [Some(Some(client_id)), Some(None), None];
    let pairs = users.into_iter().flat_map(|user| clients.into_iter().map(move |client| (user, client)));
    pairs.into_iter().find_map(|(user, client)| {
        let named = [(USER, user), (CLIENT_ID, client)].into_iter();
        let entity: Entity =
            named.filter_map(|(kind, name)| Some((kind.to_owned(), name?.map(str::to_owned)))).collect();
        let rate = *quotas.get(&entity)?.get(name)?;
        Some(Limit { rate, is_shared: client.is_none(), is_per_user: user.is_some() })
    })
}

/// Validates an entity and the changes to its quotas.
///
/// # Errors
/// `INVALID_REQUEST`, with the reason.
pub fn validate(entity: &Entity, changes: &Changes) -> Result<(), ApiError> {
    let refused = |message: String| Err(ApiError::new(ErrorCode::InvalidRequest, message));
    if entity.is_empty() {
        return refused("a quota needs a user, a client id or an address".to_owned());
    }
    if let Some(kind) = entity.keys().find(|kind| ![USER, CLIENT_ID, IP].contains(&kind.as_str())) {
        return refused(format!("there are no quotas for a {kind}: only for user, client-id and ip"));
    }
    if entity.contains_key(IP) && entity.len() > 1 {
        return refused("a quota for an ip has no user and no client-id".to_owned());
    }
    let known: &[(&str, bool)] = match entity.contains_key(IP) {
        true => &[("connection_creation_rate", true)],
        false => &[
            ("producer_byte_rate", true),
            ("consumer_byte_rate", true),
            ("request_percentage", false),
            ("controller_mutation_rate", false),
        ],
    };
    for (name, value) in changes {
        let Some((_, must_be_integer)) = known.iter().find(|(known, _)| known == name) else {
            let known: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
            return refused(format!("there is no quota {name} here, only {}", known.join(", ")));
        };
        match value {
            Some(value) if !value.is_finite() || *value <= 0.0 => {
                return refused(format!("{name} must be greater than 0, not {value}"));
            }
            Some(value) if *must_be_integer && value.fract() != 0.0 => {
                return refused(format!("{name} must be a whole number, not {value}"));
            }
            _ => {}
        }
    }
    Ok(())
}

pub fn apply_changes(limits: &mut Limits, changes: &Changes) {
    for (name, value) in changes {
        match value {
            Some(value) => drop(limits.insert(name.clone(), *value)),
            None => drop(limits.remove(name)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entity(user: Option<Option<&str>>, client: Option<Option<&str>>) -> Entity {
        let named = [(USER, user), (CLIENT_ID, client)].into_iter();
        named.filter_map(|(kind, name)| Some((kind.to_owned(), name?.map(str::to_owned)))).collect()
    }

    #[test]
    fn the_most_specific_quota_applies() {
        const RATE: &str = "producer_byte_rate";
        let mut quotas = Quotas::new();
        assert_eq!(find_limit(&quotas, RATE, None, "billing"), None);
        let steps = [
            (entity(None, Some(None)), false),
            (entity(None, Some(Some("billing"))), false),
            (entity(Some(None), None), true),
            (entity(Some(Some("ANONYMOUS")), None), true),
            (entity(Some(Some("ANONYMOUS")), Some(None)), false),
            (entity(Some(Some("ANONYMOUS")), Some(Some("billing"))), false),
        ];
        for (index, (entity, is_shared)) in steps.into_iter().enumerate() {
            let rate = 100.0 + index as f64;
            quotas.insert(entity.clone(), Limits::from([(RATE.to_owned(), rate)]));
            let is_per_user = entity.contains_key(USER);
            assert_eq!(
                find_limit(&quotas, RATE, None, "billing"),
                Some(Limit { rate, is_shared, is_per_user }),
                "{entity:?}"
            );
        }
        assert_eq!(find_limit(&quotas, "consumer_byte_rate", None, "billing"), None);
        assert_eq!(find_limit(&quotas, RATE, None, "another").map(|it| it.rate), Some(104.0));
        assert_eq!(find_limit(&quotas, RATE, Some("alice"), "billing").map(|it| it.rate), Some(102.0));
    }

    #[test]
    fn invalid_quotas_are_rejected_with_a_reason() {
        let client = entity(None, Some(None));
        let ip = Entity::from([(IP.to_owned(), None)]);
        for (entity, name, value, reason) in [
            (&Entity::new(), "producer_byte_rate", Some(1.0), "needs a user"),
            (&Entity::from([("team".to_owned(), None)]), "producer_byte_rate", Some(1.0), "team"),
            (&client, "speed", Some(1.0), "no quota speed"),
            (&client, "producer_byte_rate", Some(0.0), "greater than 0"),
            (&client, "producer_byte_rate", Some(1.5), "whole number"),
            (&ip, "producer_byte_rate", Some(1.0), "only connection_creation_rate"),
        ] {
            let refused = validate(entity, &[(name.to_owned(), value)]).unwrap_err();
            assert!(refused.message.contains(reason), "{}", refused.message);
        }
        assert_eq!(validate(&client, &[("request_percentage".to_owned(), Some(12.5))]), Ok(()));
        assert_eq!(validate(&client, &[("producer_byte_rate".to_owned(), None)]), Ok(()));
    }
}
