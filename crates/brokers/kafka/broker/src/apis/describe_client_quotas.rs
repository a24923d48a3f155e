//! DescribeClientQuotas: lists the quotas of users, client ids and IP addresses (KIP-546).

use wire::kafka::messages::describe_client_quotas_request::ComponentData;
use wire::kafka::messages::describe_client_quotas_response::{EntityData, EntryData, ValueData};
use wire::kafka::messages::{DescribeClientQuotasRequest, DescribeClientQuotasResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::metadata::quotas::{CLIENT_ID, Entity, IP, Limits, USER};
use crate::metadata::store::MetadataStore;
use crate::request::{ApiError, Context, Reply};
use crate::util::duplicates;

/// Matches the entity with the given name.
const EXACT: i8 = 0;
/// Matches the default entity, which applies to clients without a quota of their own.
const DEFAULT: i8 = 1;
/// Matches any entity of the type.
const ANY: i8 = 2;

/// Responds with the quotas of all entities that match the filter.
pub async fn handle(store: &dyn MetadataStore, context: Context, request: &DescribeClientQuotasRequest) -> Reply {
    let response = DescribeClientQuotasResponse::default();
    let described = match validate_filter(&request.components) {
        Ok(()) => store.quotas(context.cause).await,
        Err(refused) => Err(refused),
    };
    let response = match described {
        Ok(quotas) => {
            let matching = quotas.iter().filter(|(entity, _)| matches_filter(entity, request));
            response.with_entries(Some(matching.map(|(entity, limits)| describe(entity, limits)).collect()))
        }
        Err(ApiError { error, message }) => response
            .with_error_code(error.code())
            .with_error_message(Some(StrBytes::from_string(message)))
            .with_entries(None),
    };
    (response.into(), context.cause)
}

fn validate_filter(components: &[ComponentData]) -> Result<(), ApiError> {
    if let Some(kind) = duplicates(components.iter().map(|it| it.entity_type.as_str())).first() {
        return Err(ApiError::new(ErrorCode::InvalidRequest, format!("{kind} is named twice")));
    }
    for component in components {
        if ![USER, CLIENT_ID, IP].contains(&component.entity_type.as_str()) {
            let message = format!("there are no quotas for a {}", component.entity_type);
            return Err(ApiError::new(ErrorCode::UnsupportedVersion, message));
        }
        if !(EXACT..=ANY).contains(&component.match_type) {
            let message = format!("there is no way {} to match a name", component.match_type);
            return Err(ApiError::new(ErrorCode::InvalidRequest, message));
        }
    }
    Ok(())
}

fn matches_filter(entity: &Entity, request: &DescribeClientQuotasRequest) -> bool {
    let matches_filter = |component: &ComponentData| {
        let Some(name) = entity.get(component.entity_type.as_str()) else { return false };
        match component.match_type {
            EXACT => name.is_some() && name.as_deref() == component._match.as_deref(),
            DEFAULT => name.is_none(),
            _ => true,
        }
    };
    request.components.iter().all(matches_filter) && (!request.strict || entity.len() == request.components.len())
}

fn describe(entity: &Entity, limits: &Limits) -> EntryData {
    let text = |text: &String| StrBytes::from_string(text.clone());
    let named = entity.iter().map(|(kind, name)| {
        EntityData::default().with_entity_type(text(kind)).with_entity_name(name.as_ref().map(text))
    });
    let values = limits.iter().map(|(name, value)| ValueData::default().with_key(text(name)).with_value(*value));
    EntryData::default().with_entity(named.collect()).with_values(values.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matching(components: &[(&'static str, i8, Option<&'static str>)], strict: bool) -> Vec<usize> {
        let named = |kind: &str, name: Option<&str>| (kind.to_owned(), name.map(str::to_owned));
        let entities = [
            Entity::from([named(USER, Some("alice"))]),
            Entity::from([named(CLIENT_ID, None)]),
            Entity::from([named(USER, Some("alice")), named(CLIENT_ID, Some("app"))]),
        ];
        let components = components.iter().map(|(kind, match_type, name)| {
            ComponentData::default()
                .with_entity_type(StrBytes::from_static_str(kind))
                .with_match_type(*match_type)
                .with_match(name.map(StrBytes::from_static_str))
        });
        let request = DescribeClientQuotasRequest::default().with_components(components.collect()).with_strict(strict);
        (0..entities.len()).filter(|index| matches_filter(&entities[*index], &request)).collect()
    }

    #[test]
    fn entities_are_found_by_name_by_default_and_by_type() {
        assert_eq!(matching(&[], false), [0, 1, 2]);
        assert_eq!(matching(&[(USER, EXACT, Some("alice"))], false), [0, 2]);
        assert_eq!(matching(&[(USER, EXACT, Some("alice"))], true), [0]);
        assert_eq!(matching(&[(CLIENT_ID, DEFAULT, None)], false), [1]);
        assert_eq!(matching(&[(CLIENT_ID, ANY, None), (USER, ANY, None)], true), [2]);
    }
}
