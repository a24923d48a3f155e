//! A share session with one broker: its epoch, its partitions, and the acknowledgements that wait for a request.

use std::collections::{BTreeMap, BTreeSet};

use host::Time;
use trace::Name;
use uuid::Uuid;
use wire::kafka::messages::{
    GroupId, ShareAcknowledgeRequest, ShareFetchRequest, share_acknowledge_request as acknowledge,
    share_fetch_request as fetch,
};
use wire::kafka::share::{self, FINAL_EPOCH, INITIAL_EPOCH};
use wire::kafka::{ErrorCode, Request, StrBytes};

use super::acknowledgements::{Acknowledgements, TopicIdPartition, WireBatch, has_renewal, wire_batches};
use crate::config::ShareConfig;

#[derive(Default)]
pub(super) struct ShareSession {
    epoch: i32,
    partitions: BTreeSet<TopicIdPartition>,
    /// The acknowledgements that no request carries yet.
    pub(super) unsent: Acknowledgements,
    /// Set while `unsent` needs a ShareAcknowledge request instead of the next fetch: the time until which it is retried.
    pub(super) commit_deadline: Option<Time>,
    /// A session has one request in flight at most.
    pub(super) in_flight: Option<RequestKind>,
    /// The end of the backoff after `failures` consecutive failed requests.
    pub(super) retry_at: Option<Time>,
    pub(super) failures: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RequestKind {
    /// A ShareFetch request that may acquire records.
    Fetch,
    /// A ShareFetch request that only acknowledges or changes the session's partitions.
    Update,
    /// A ShareAcknowledge request, with the time until which it is retried.
    Acknowledge(Time),
    /// The ShareAcknowledge request that closes the session.
    Close,
}

impl ShareSession {
    pub(super) fn is_open(&self) -> bool {
        self.epoch != INITIAL_EPOCH
    }

    pub(super) fn has_partitions(&self, partitions: &BTreeSet<TopicIdPartition>) -> bool {
        self.is_open() && self.partitions == *partitions
    }

    /// Whether a commit waits for this session.
    pub(super) fn is_committing(&self) -> bool {
        self.commit_deadline.is_some() || matches!(self.in_flight, Some(RequestKind::Acknowledge(_)))
    }

    /// Advances the epoch after a response with this top-level error, or starts over if the broker has no such session.
    pub(super) fn on_response(&mut self, error: ErrorCode) {
        match error {
            ErrorCode::ShareSessionNotFound
            | ErrorCode::InvalidShareSessionEpoch
            | ErrorCode::ShareSessionLimitReached => self.reset(),
            _ => self.epoch = self.epoch.checked_add(1).unwrap_or(1),
        }
    }

    /// Makes the next fetch open a new session.
    pub(super) fn reset(&mut self) {
        self.epoch = INITIAL_EPOCH;
        self.partitions.clear();
    }

    /// Builds a request that changes the session's partitions to `partitions`.
    pub(super) fn fetch_request(
        &mut self,
        (config, member): (&ShareConfig, Name),
        kind: RequestKind,
        partitions: BTreeSet<TopicIdPartition>,
        acknowledgements: &Acknowledgements,
    ) -> Request {
        // The broker adds every partition that a request names, so one that is only acknowledged must be forgotten again.
        let named = self.partitions.iter().chain(acknowledgements.keys());
        let removed: BTreeSet<_> = named.filter(|partition| !partitions.contains(partition)).copied().collect();
        let forgotten = by_topic(removed, &Acknowledgements::new()).into_iter().map(|(id, partitions)| {
            fetch::ForgottenTopic::default().with_topic_id(id).with_partitions(partitions.into_keys().collect())
        });
        let batch = |(first, last, types): WireBatch| {
            fetch::AcknowledgementBatch::default()
                .with_first_offset(first)
                .with_last_offset(last)
                .with_acknowledge_types(types)
        };
        let partition = |(index, batches): (i32, Vec<WireBatch>)| {
            fetch::FetchPartition::default()
                .with_partition_index(index)
                .with_acknowledgement_batches(batches.into_iter().map(batch).collect())
        };
        let added = partitions.difference(&self.partitions).copied();
        let topics = by_topic(added, acknowledgements).into_iter().map(|(id, partitions)| {
            fetch::FetchTopic::default()
                .with_topic_id(id)
                .with_partitions(partitions.into_iter().map(partition).collect())
        });
        let limit = |value: i32| if kind == RequestKind::Fetch { value } else { 0 };
        let base = ShareFetchRequest::default()
            .with_group_id(Some(GroupId(StrBytes::from_static_str(config.group.as_str()))))
            .with_member_id(Some(StrBytes::from_static_str(member.as_str())))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(limit(i32::try_from(config.fetch_max_wait.as_millis()).unwrap_or(i32::MAX)))
            .with_min_bytes(limit(config.fetch_min_bytes))
            .with_max_bytes(limit(config.fetch_max_bytes))
            .with_max_records(limit(config.max_poll_records))
            .with_batch_size(limit(config.max_poll_records))
            .with_topics(topics.collect())
            .with_forgotten_topics_data(forgotten.collect());
        self.partitions = partitions;
        share::ShareFetchRequest { base, share_acquire_mode: config.acquire_mode as i8, is_renew_ack: false }.into()
    }

    pub(super) fn acknowledge_request(
        &self,
        (config, member): (&ShareConfig, Name),
        kind: RequestKind,
        acknowledgements: &Acknowledgements,
    ) -> Request {
        let batch = |(first, last, types): WireBatch| {
            acknowledge::AcknowledgementBatch::default()
                .with_first_offset(first)
                .with_last_offset(last)
                .with_acknowledge_types(types)
        };
        let partition = |(index, batches): (i32, Vec<WireBatch>)| {
            acknowledge::AcknowledgePartition::default()
                .with_partition_index(index)
                .with_acknowledgement_batches(batches.into_iter().map(batch).collect())
        };
        let topics = by_topic([], acknowledgements).into_iter().map(|(id, partitions)| {
            let partitions = partitions.into_iter().map(partition).collect();
            acknowledge::AcknowledgeTopic::default().with_topic_id(id).with_partitions(partitions)
        });
        let base = ShareAcknowledgeRequest::default()
            .with_group_id(Some(GroupId(StrBytes::from_static_str(config.group.as_str()))))
            .with_member_id(Some(StrBytes::from_static_str(member.as_str())))
            .with_share_session_epoch(if kind == RequestKind::Close { FINAL_EPOCH } else { self.epoch })
            .with_topics(topics.collect());
        share::ShareAcknowledgeRequest { base, is_renew_ack: has_renewal(acknowledgements) }.into()
    }
}

/// Groups `partitions` and the acknowledged partitions by topic id and index, each with its acknowledgement batches.
fn by_topic(
    partitions: impl IntoIterator<Item = TopicIdPartition>,
    acknowledgements: &Acknowledgements,
) -> BTreeMap<Uuid, BTreeMap<i32, Vec<WireBatch>>> {
    let acknowledged = acknowledgements.iter().map(|(partition, decisions)| (*partition, wire_batches(decisions)));
    let mut topics: BTreeMap<Uuid, BTreeMap<i32, Vec<WireBatch>>> = BTreeMap::new();
    for (it, batches) in partitions.into_iter().map(|partition| (partition, Vec::new())).chain(acknowledged) {
        topics.entry(it.topic_id).or_default().insert(it.partition.index, batches);
    }
    topics
}
