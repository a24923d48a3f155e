//! AlterClientQuotas: sets or removes the quotas of users, client ids and IP addresses (KIP-546).

use std::collections::BTreeSet;

use wire::kafka::messages::alter_client_quotas_request::EntryData;
use wire::kafka::messages::alter_client_quotas_response::{EntityData, EntryData as EntryResponse};
use wire::kafka::messages::{AlterClientQuotasRequest, AlterClientQuotasResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::metadata::quotas::{self, Entity};
use crate::metadata::store::MetadataStore;
use crate::request::{ApiError, Context, Reply};

/// Changes each entity's quotas, or only validates the changes with `validate_only`.
pub async fn handle(store: &dyn MetadataStore, context: Context, request: &AlterClientQuotasRequest) -> Reply {
    let mut cause = context.cause;
    let (mut seen, mut entries) = (BTreeSet::new(), Vec::new());
    for entry in &request.entries {
        let changed = match validate_entry(entry, &mut seen) {
            Ok((entity, changes)) if !request.validate_only => {
                store.change_quotas(&entity, &changes, context.cause).await.map(|event| cause = event)
            }
            checked => checked.map(drop),
        };
        let entity_parts = entry.entity.iter().map(|it| {
            EntityData::default().with_entity_type(it.entity_type.clone()).with_entity_name(it.entity_name.clone())
        });
        let response = EntryResponse::default().with_entity(entity_parts.collect());
        entries.push(match changed {
            Ok(()) => response,
            Err(ApiError { error, message }) => {
                response.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        });
    }
    (AlterClientQuotasResponse::default().with_entries(entries).into(), cause)
}

type EntityChanges = (Entity, Vec<(String, Option<f64>)>);

fn validate_entry(entry: &EntryData, seen: &mut BTreeSet<Entity>) -> Result<EntityChanges, ApiError> {
    let entity_parts =
        entry.entity.iter().map(|it| (it.entity_type.to_string(), it.entity_name.as_ref().map(ToString::to_string)));
    let entity: Entity = entity_parts.collect();
    if entity.len() < entry.entity.len() || !seen.insert(entity.clone()) {
        return Err(ApiError::new(ErrorCode::InvalidRequest, "it is named twice"));
    }
    let changes: Vec<_> = entry.ops.iter().map(|it| (it.key.to_string(), (!it.remove).then_some(it.value))).collect();
    quotas::validate(&entity, &changes)?;
    Ok((entity, changes))
}
