//! ShareAcknowledge: accepts, releases, rejects or renews acquired records (KIP-932, KIP-1222). Also has the parts
//! that ShareFetch shares.

use std::collections::BTreeMap;
use std::rc::Rc;

use wire::kafka::messages::share_acknowledge_response::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionData, ShareAcknowledgeTopicResponse,
};
use wire::kafka::share::{AcknowledgeType, FINAL_EPOCH, ShareAcknowledgeRequest, ShareAcknowledgeResponse};
use wire::kafka::{BrokerId, ErrorCode, GroupId, StrBytes, share};

use crate::partitions::table::Partitions;
use crate::request::{Context, Reply};
use crate::share::leader::Completion;
use crate::share::manager::SharePartitionManager;
use crate::share::partition::Acknowledgement;
use crate::share::sessions::{SessionKey, TopicIdPartition};
use crate::util::code;

/// A request's `AcknowledgementBatch`: the first offset, the last offset, and one type for all or for each.
pub(super) type Batch<'a> = (i64, i64, &'a [i8]);

/// Responds once the share coordinator has stored the acknowledgements.
pub async fn handle(manager: &Rc<SharePartitionManager>, context: Context, request: &ShareAcknowledgeRequest) -> Reply {
    let (mut response, mut cause) = (ShareAcknowledgeResponse::default(), context.cause);
    let epoch = request.base.share_session_epoch;
    let key =
        session_key(request.base.group_id.as_ref(), request.base.member_id.as_ref()).and_then(|key| match epoch {
            share::INITIAL_EPOCH => Err(ErrorCode::InvalidShareSessionEpoch),
            _ => manager.sessions.borrow_mut().advance(&key, epoch).map(drop).map(|()| key),
        });
    response.base.error_code = code(&key);
    let Ok(key) = key else { return (response.into(), cause) };
    let mut batches: BTreeMap<TopicIdPartition, Vec<Batch>> = BTreeMap::new();
    for topic in &request.base.topics {
        for partition in &topic.partitions {
            let all = partition.acknowledgement_batches.iter();
            let all = all.map(|batch| (batch.first_offset, batch.last_offset, &batch.acknowledge_types[..]));
            batches.entry((topic.topic_id, partition.partition_index)).or_default().extend(all);
        }
    }
    let mut leaders = NewLeaders::default();
    for (partition, completion) in begin(manager, &key, batches, request.is_renew_ack, context) {
        let error_code = code(&completion.wait(&mut cause).await);
        let (id, epoch) = leaders.find(&manager.partitions, partition, &[error_code]);
        let data = PartitionData::default().with_partition_index(partition.1).with_error_code(error_code);
        let data = data.with_current_leader(LeaderIdAndEpoch::default().with_leader_id(id).with_leader_epoch(epoch));
        match response.base.responses.last_mut() {
            Some(topic) if topic.topic_id == partition.0 => topic.partitions.push(data),
            _ => {
                let topic = ShareAcknowledgeTopicResponse::default().with_topic_id(partition.0);
                response.base.responses.push(topic.with_partitions(vec![data]));
            }
        }
    }
    if epoch == FINAL_EPOCH {
        manager.close_session(&key, cause);
    }
    let endpoint = |(id, host, port)| NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port);
    response.base.node_endpoints = leaders.endpoints().map(endpoint).collect();
    response.acquisition_lock_timeout_ms = lock_timeout_ms(&manager.partitions, &key);
    (response.into(), cause)
}

/// The member that sent a request.
///
/// # Errors
/// `INVALID_REQUEST` without a group id or a member id.
pub(super) fn session_key(group: Option<&GroupId>, member: Option<&StrBytes>) -> Result<SessionKey, ErrorCode> {
    let id = |id: Option<&StrBytes>| id.filter(|id| !id.is_empty()).map(|id| Rc::from(id.as_str()));
    let (group, member) = id(group.map(|group| &group.0)).zip(id(member)).ok_or(ErrorCode::InvalidRequest)?;
    Ok(SessionKey { group, member })
}

/// The group's `share.record.lock.duration.ms`.
pub(super) fn lock_timeout_ms(partitions: &Partitions, key: &SessionKey) -> i32 {
    i32::try_from(partitions.view.group_settings(&key.group).share_record_lock_duration.as_millis()).unwrap_or(i32::MAX)
}

/// Applies each partition's acknowledgements, without waiting for the share coordinator.
pub(super) fn begin(
    manager: &SharePartitionManager,
    key: &SessionKey,
    batches: BTreeMap<TopicIdPartition, Vec<Batch>>,
    may_renew: bool,
    context: Context,
) -> Vec<(TopicIdPartition, Completion)> {
    let begin = |(partition, batches): (TopicIdPartition, Vec<Batch>)| match parse(&batches, may_renew) {
        Some(acknowledgements) => (partition, manager.acknowledge(key, partition, &acknowledgements, context.cause)),
        None => (partition, Completion::Done(Err(ErrorCode::InvalidRequest))),
    };
    batches.into_iter().map(begin).collect()
}

/// Returns `None` unless the batches ascend without overlap and have valid types.
fn parse(batches: &[Batch], may_renew: bool) -> Option<Vec<Acknowledgement>> {
    let mut parsed: Vec<Acknowledgement> = Vec::new();
    for &(first, last, types) in batches {
        let end = last.checked_add(1)?;
        if first > last || first < parsed.last().map_or(0, |(offsets, _)| offsets.end) {
            return None;
        }
        if types.len() != 1 && types.len() as i64 != end - first {
            return None;
        }
        let mut start = first;
        for run in types.chunk_by(i8::eq) {
            let kind =
                AcknowledgeType::from_code(run[0]).filter(|kind| may_renew || *kind != AcknowledgeType::Renew)?;
            let offsets = start..if types.len() == 1 { end } else { start + run.len() as i64 };
            start = offsets.end;
            parsed.push((offsets, kind));
        }
    }
    Some(parsed)
}

/// The leaders that a response names for partitions that have moved (KIP-951).
#[derive(Default)]
pub(super) struct NewLeaders(BTreeMap<i32, host::Address>);

impl NewLeaders {
    /// The partition's leader and its epoch if one of the errors calls for them, otherwise -1.
    pub fn find(&mut self, partitions: &Partitions, (topic_id, index): TopicIdPartition, errors: &[i16]) -> (i32, i32) {
        let cache = partitions.view.cache();
        let has_moved = errors.contains(&ErrorCode::NotLeaderOrFollower.code());
        let view = cache.topic_by_id(topic_id).filter(|_| has_moved).and_then(|topic| topic.partitions.get(&index));
        let Some((view, address)) = view.and_then(|view| Some((view, cache.address(view.leader)?))) else {
            return (-1, -1);
        };
        self.0.insert(view.leader, address);
        (view.leader, view.leader_epoch)
    }

    /// The id, host and port of each leader that was found.
    pub fn endpoints(self) -> impl Iterator<Item = (BrokerId, StrBytes, i32)> {
        self.0.into_iter().map(|(id, at)| (BrokerId(id), StrBytes::from_static_str(at.host.as_str()), at.port.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use AcknowledgeType::{Accept, Release, Renew};

    #[test]
    fn a_batch_has_one_type_or_one_for_each_offset() {
        let parsed = parse(&[(0, 9, &[1]), (10, 12, &[1, 1, 2]), (20, 20, &[4])], true);
        assert_eq!(parsed, Some(vec![(0..10, Accept), (10..12, Accept), (12..13, Release), (20..21, Renew)]));
    }

    #[test]
    fn malformed_batches_are_rejected() {
        let malformed: [&[Batch]; 8] = [
            &[(5, 4, &[1])],
            &[(-1, 4, &[1])],
            &[(0, i64::MAX, &[1])],
            &[(0, 4, &[])],
            &[(0, 4, &[1, 1])],
            &[(0, 4, &[5])],
            &[(0, 4, &[4])],
            &[(0, 4, &[1]), (4, 5, &[1])],
        ];
        for batches in malformed {
            assert_eq!(parse(batches, false), None, "{batches:?}");
        }
    }
}
