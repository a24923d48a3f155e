//! How much clients may send and fetch (KIP-13, KIP-546).

use sorted::Map;
use wire::kafka::ErrorCode;

use crate::request::ApiError;

/// Whom quotas limit: names by their types, `user`, `client-id` or `ip`. None stands for everyone of a type without a quota of their own.
pub type Entity = Map<String, Option<String>>;

/// An entity's quotas by their names, such as `producer_byte_rate`.
pub type Limits = Map<String, f64>;

/// Changes to an entity's quotas; none removes one.
pub type Changes = [(String, Option<f64>)];

/// All quotas.
pub type Quotas = Map<Entity, Limits>;

/// The type of an entity that names a user.
pub const USER: &str = "user";
/// The type of an entity that names a client id.
pub const CLIENT_ID: &str = "client-id";
/// The type of an entity that names an address.
pub const IP: &str = "ip";

/// Who every client is without authentication.
const ANONYMOUS: &str = "ANONYMOUS";

/// What bytes per second a client may send or fetch.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Limit {
    /// The rate.
    pub rate: f64,
    /// Whether it is the user's, whose clients share it.
    pub is_shared: bool,
}

/// The quota of this name that holds for a client: the most special one, as in Kafka's `ClientQuotaManager`.
pub fn limit(quotas: &Quotas, name: &str, client_id: &str) -> Option<Limit> {
    if quotas.is_empty() {
        return None;
    }
    let users = [Some(Some(ANONYMOUS)), Some(None), None];
    let clients = [Some(Some(client_id)), Some(None), None];
    let pairs = users.into_iter().flat_map(|user| clients.into_iter().map(move |client| (user, client)));
    pairs.into_iter().find_map(|(user, client)| {
        let named = [(USER, user), (CLIENT_ID, client)].into_iter();
        let entity: Entity =
            named.filter_map(|(kind, name)| Some((kind.to_owned(), name?.map(str::to_owned)))).collect();
        let rate = *quotas.get(&entity)?.get(name)?;
        Some(Limit { rate, is_shared: client.is_none() })
    })
}

/// Whether there may be such quotas for such an entity.
///
/// # Errors
/// `INVALID_REQUEST`, with what is wrong.
pub fn check(entity: &Entity, changes: &Changes) -> Result<(), ApiError> {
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
        let Some((_, is_whole)) = known.iter().find(|(known, _)| known == name) else {
            let known: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
            return refused(format!("there is no quota {name} here, only {}", known.join(", ")));
        };
        match value {
            Some(value) if !value.is_finite() || *value <= 0.0 => {
                return refused(format!("{name} must be greater than 0, not {value}"));
            }
            Some(value) if *is_whole && value.fract() != 0.0 => {
                return refused(format!("{name} must be a whole number, not {value}"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Takes changes over.
pub fn change(limits: &mut Limits, changes: &Changes) {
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
    fn the_most_special_quota_holds() {
        const RATE: &str = "producer_byte_rate";
        let mut quotas = Quotas::new();
        assert_eq!(limit(&quotas, RATE, "billing"), None);
        let steps = [
            (entity(None, Some(None)), false),
            (entity(None, Some(Some("billing"))), false),
            (entity(Some(None), None), true),
            (entity(Some(Some("ANONYMOUS")), None), true),
            (entity(Some(Some("ANONYMOUS")), Some(None)), false),
            (entity(Some(Some("ANONYMOUS")), Some(Some("billing"))), false),
        ];
        for (place, (entity, is_shared)) in steps.into_iter().enumerate() {
            let rate = 100.0 + place as f64;
            quotas.insert(entity.clone(), Limits::from([(RATE.to_owned(), rate)]));
            assert_eq!(limit(&quotas, RATE, "billing"), Some(Limit { rate, is_shared }), "{entity:?}");
        }
        assert_eq!(limit(&quotas, "consumer_byte_rate", "billing"), None);
        assert_eq!(limit(&quotas, RATE, "another").map(|it| it.rate), Some(104.0));
    }

    #[test]
    fn what_makes_no_sense_is_refused_with_its_reason() {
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
            let refused = check(entity, &[(name.to_owned(), value)]).unwrap_err();
            assert!(refused.message.contains(reason), "{}", refused.message);
        }
        assert_eq!(check(&client, &[("request_percentage".to_owned(), Some(12.5))]), Ok(()));
        assert_eq!(check(&client, &[("producer_byte_rate".to_owned(), None)]), Ok(()));
    }
}
