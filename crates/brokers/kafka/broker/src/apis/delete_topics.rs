//! DeleteTopics: marks topics for deletion, which the controller carries out.

use std::time::Duration;

use trace::EventId;
use uuid::Uuid;
use wire::kafka::messages::delete_topics_response::DeletableTopicResult;
use wire::kafka::messages::{DeleteTopicsRequest, DeleteTopicsResponse};
use wire::kafka::{ErrorCode, TopicName};

use super::topics::Topics;
use crate::request::{Context, Reply};

/// Deletes topics, and waits until they are gone from the local metadata cache.
pub async fn handle(topics: &Topics, context: Context, request: DeleteTopicsRequest) -> Reply {
    let mut cause = context.cause;
    let deadline = topics.local.host.now() + Duration::from_millis(u64::try_from(request.timeout_ms).unwrap_or(0));
    let by_name = request.topic_names.iter().map(|name| (Some(name.clone()), Uuid::nil()));
    let by_state = request.topics.iter().map(|state| (state.name.clone(), state.topic_id));
    let mut results = Vec::new();
    for (name, id) in by_name.chain(by_state) {
        let name = name.or_else(|| {
            let cache = topics.view.cache();
            cache.topic_by_id(id).map(|topic| crate::util::topic_name(topic.name.as_str()))
        });
        let id = name.as_ref().and_then(|name| Some(topics.view.cache().topic(name.as_str())?.id)).unwrap_or(id);
        let error = match &name {
            None => ErrorCode::UnknownTopicId,
            Some(name) => delete(topics, name, deadline, &mut cause).await,
        };
        let result = DeletableTopicResult::default().with_name(name).with_error_code(error.code());
        results.push(if context.version >= 6 { result.with_topic_id(id) } else { result });
    }
    (DeleteTopicsResponse::default().with_responses(results).into(), cause)
}

async fn delete(topics: &Topics, name: &TopicName, deadline: host::Time, cause: &mut EventId) -> ErrorCode {
    let topic_exists = || topics.view.cache().topic(name.as_str()).is_some();
    if !topics.store.accepts_topic_changes() {
        return ErrorCode::NotController;
    }
    if !topics.local.settings.delete_topic_enable {
        return ErrorCode::TopicDeletionDisabled;
    }
    if !topic_exists() {
        return ErrorCode::UnknownTopicOrPartition;
    }
    match topics.store.delete_topic(name.as_str(), *cause).await {
        Ok(marked) => *cause = marked,
        Err(_) => return ErrorCode::UnknownServerError,
    }
    let host = &topics.local.host;
    while topic_exists() {
        match host.timeout(deadline - host.now(), topics.view.changed()).await {
            Ok(changed) => *cause = changed,
            Err(_elapsed) => return ErrorCode::RequestTimedOut,
        }
    }
    ErrorCode::None
}
