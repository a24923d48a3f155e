//! OffsetCommit: writes offsets to the group's partition of `__consumer_offsets`. They take effect once they are
//! replicated.

use std::rc::Rc;

use trace::{EventId, EventKind, GroupState, Name, Partition};
use wire::kafka::ErrorCode;
use wire::kafka::messages::offset_commit_request::OffsetCommitRequestPartition;
use wire::kafka::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use wire::kafka::messages::{OffsetCommitRequest, OffsetCommitResponse};

use crate::Flaw;
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::consumer::commits::CommitKind;
use crate::coordinator::groups::offsets::{CommittedOffset, StagedOffset};
use crate::coordinator::groups::records::{MAX_STRING_BYTES, OffsetValue};
use crate::coordinator::groups::runtime::update_group;
use crate::coordinator::groups::write_offsets;
use crate::request::{Context, Reply};
use crate::util::is_legal_topic;

/// One partition's commit: the index of its topic in the request, and its result.
pub(super) struct PartitionCommit {
    pub topic: usize,
    pub index: i32,
    partition: Option<Partition>,
    pub result: Result<OffsetValue, ErrorCode>,
}

pub async fn handle(groups: &Rc<GroupCoordinator>, context: Context, request: &OffsetCommitRequest) -> Reply {
    let (parts, cause) = commit_all(groups, context, request, None).await;
    (respond(request, &parts).into(), cause)
}

/// Validates and writes the offsets, within the transaction of `producer` if given. Returns each partition's result and
/// the last event.
pub(super) async fn commit_all(
    groups: &Rc<GroupCoordinator>,
    context: Context,
    request: &OffsetCommitRequest,
    producer: Option<(i64, i16)>,
) -> (Vec<PartitionCommit>, EventId) {
    let mut cause = context.cause;
    let mut parts = parts(groups, request);
    let accepted: Vec<(Partition, OffsetValue)> =
        parts.iter().filter_map(|part| Some((part.partition?, part.result.clone().ok()?))).collect();
    // Unknown partitions do not reach the coordinator, whose errors take precedence for all others.
    let is_known = |part: &PartitionCommit| !matches!(part.result, Err(ErrorCode::UnknownTopicOrPartition));
    if parts.iter().any(is_known)
        && let Err(error) = commit(groups, request, context.version, &accepted, producer, &mut cause).await
    {
        parts.iter_mut().filter(|part| is_known(part)).for_each(|part| part.result = Err(error));
    }
    for part in &parts {
        if let (Some(partition), Err(error)) = (part.partition, &part.result) {
            let (group, member) = (Name::bounded(&request.group_id), Name::bounded(&request.member_id));
            let (generation, error) = (request.generation_id_or_member_epoch, Name::new(error.name()));
            let refused = EventKind::OffsetCommitRefused { group, partition, member, generation, error };
            cause = groups.local.host.emit(cause, refused);
        }
    }
    (parts, cause)
}

fn parts(groups: &GroupCoordinator, request: &OffsetCommitRequest) -> Vec<PartitionCommit> {
    let mut parts = Vec::new();
    for (topic, data) in request.topics.iter().enumerate() {
        let name = data.name.as_str();
        for it in &data.partitions {
            let index = it.partition_index;
            let partition = is_legal_topic(name).then(|| Partition { topic: Name::bounded(name), index });
            let is_known = groups.partitions.view.cache().partition(name, index).is_some();
            let result = if is_known { value(groups, request, it) } else { Err(ErrorCode::UnknownTopicOrPartition) };
            parts.push(PartitionCommit { topic, index, partition, result });
        }
    }
    parts
}

fn value(
    groups: &GroupCoordinator,
    request: &OffsetCommitRequest,
    it: &OffsetCommitRequestPartition,
) -> Result<OffsetValue, ErrorCode> {
    let metadata = it.committed_metadata.as_deref().unwrap_or_default();
    let max_bytes = usize::try_from(groups.local.settings.offset_metadata_max_bytes).unwrap_or(usize::MAX);
    if metadata.len() > max_bytes.min(MAX_STRING_BYTES) {
        return Err(ErrorCode::OffsetMetadataTooLarge);
    }
    let commit_timestamp = groups.local.host.wall();
    let retention = Some(request.retention_time_ms).filter(|ms| *ms != -1);
    Ok(OffsetValue {
        offset: it.committed_offset,
        leader_epoch: it.committed_leader_epoch,
        metadata: metadata.to_owned(),
        commit_timestamp,
        expire_timestamp: retention.map(|ms| commit_timestamp.saturating_add(ms)),
    })
}

async fn commit(
    groups: &Rc<GroupCoordinator>,
    request: &OffsetCommitRequest,
    version: i16,
    accepted: &[(Partition, OffsetValue)],
    producer: Option<(i64, i16)>,
    cause: &mut EventId,
) -> Result<(), ErrorCode> {
    let group = request.group_id.as_str();
    let (member, generation) = (request.member_id.as_str(), request.generation_id_or_member_epoch);
    let instance = request.group_instance_id.as_deref();
    if group.len() > MAX_STRING_BYTES {
        return Err(ErrorCode::InvalidGroupId);
    }
    let index = groups.shard_of(group)?;
    if groups.is_share_group(group) {
        return Err(ErrorCode::GroupIdNotFound);
    }
    if generation < 0 {
        // The group may use Kafka only to store offsets, without group membership.
        groups.create_if_absent(index, group);
    }
    // One id per entry: a request may list a partition twice, and the last entry wins.
    let commit_ids: Vec<_> = accepted.iter().map(|_| groups.next_request_id()).collect();
    let checked = update_group(groups, index, group, *cause, |group, group_context| {
        // A producer may send only the group id, as all did before KIP-447.
        let skips_generation_check = groups.local.flaws.is_on(Flaw::StaleGenerationCommit);
        let has_no_member = generation < 0 && member.is_empty() && instance.is_none();
        let is_anonymous = producer.is_some() && (has_no_member || skips_generation_check);
        match &group.consumer {
            _ if is_anonymous => {}
            Some(consumer) => {
                let kind = if producer.is_some() { CommitKind::Transactional } else { CommitKind::Plain(version) };
                consumer.check_commit(member, generation, accepted.iter().map(|(partition, _)| *partition), kind)?;
            }
            None => group.check_commit(member, instance, generation, group_context)?,
        }
        // Such a producer may commit for any member, so the event would misreport it as a commit from outside the group.
        let has_consumers = group.consumer.is_some() && group.state() != GroupState::Empty;
        let commits_for_a_member = is_anonymous && has_no_member && (has_consumers || group.members().next().is_some());
        if !accepted.is_empty() && !commits_for_a_member {
            group_context.emit(EventKind::OffsetCommitChecked {
                group: group.name,
                member: Name::bounded(member),
                generation,
            });
        }
        accepted
            .iter()
            .zip(&commit_ids)
            .for_each(|((partition, _), request_id)| group.offsets.begin_commit(*partition, *request_id));
        if let Some((producer_id, _)) = producer.filter(|_| !accepted.is_empty()) {
            group.offsets.begin_transaction(producer_id);
        }
        Ok(())
    });
    let (checked, event) = checked.ok_or(ErrorCode::IllegalGeneration)?;
    checked?;
    *cause = event;
    if accepted.is_empty() {
        return Ok(());
    }
    let load = groups.load_of(index);
    let (base, event) = match write_offsets(groups, index, group, accepted, producer, *cause).await {
        Ok(written) => written,
        Err(error) => {
            update_group(groups, index, group, *cause, |group, _| {
                accepted
                    .iter()
                    .zip(&commit_ids)
                    .for_each(|((it, _), request_id)| _ = group.offsets.finish_commit(*it, *request_id, None));
            });
            return Err(error);
        }
    };
    let name = Name::bounded(group);
    if let Some((producer_id, _)) = producer {
        let partitions = accepted.iter().map(|(partition, _)| *partition).collect();
        groups.local.host.emit(event, EventKind::OffsetsStaged { group: name, producer_id, at: base, partitions });
    }
    let committed = |entry: usize| {
        let (partition, value) = &accepted[entry];
        let (offset, at) = (value.offset, base + entry as i64);
        let (partition, member) = (*partition, Name::bounded(member));
        EventKind::OffsetCommitted { group: name, partition, offset, member, generation, at }
    };
    // If the partition was reloaded meanwhile, the reloaded group does not know these commit ids.
    let is_same_load = groups.load_of(index) == load;
    let done = update_group(groups, index, group, event, |group, group_context| {
        for (entry, (partition, value)) in accepted.iter().enumerate() {
            let found = CommittedOffset { value: value.clone(), at: base + entry as i64 };
            if let Some((producer_id, _)) = producer {
                // After a reload, the group already has this offset from the log.
                if is_same_load && group.offsets.finish_commit(*partition, commit_ids[entry], None) {
                    let staged = StagedOffset { committed: found, member: Name::bounded(member), generation };
                    group.offsets.stage(producer_id, *partition, staged);
                }
                continue;
            }
            let takes_effect = if is_same_load {
                group.offsets.finish_commit(*partition, commit_ids[entry], Some(found))
            } else {
                group.offsets.put(*partition, found);
                true
            };
            if takes_effect {
                group_context.emit(committed(entry));
            }
        }
    });
    groups.record_offsets(index);
    *cause = match done {
        Some(((), event)) => event,
        // The coordinator that loads the partition next reads the commit from the log.
        None if !is_same_load && producer.is_none() => {
            (0..accepted.len()).fold(event, |cause, entry| groups.local.host.emit(cause, committed(entry)))
        }
        None => event,
    };
    Ok(())
}

fn respond(request: &OffsetCommitRequest, parts: &[PartitionCommit]) -> OffsetCommitResponse {
    let topic = |it: &wire::kafka::messages::offset_commit_request::OffsetCommitRequestTopic| {
        OffsetCommitResponseTopic::default().with_name(it.name.clone())
    };
    let mut topics: Vec<OffsetCommitResponseTopic> = request.topics.iter().map(topic).collect();
    for part in parts {
        let response = OffsetCommitResponsePartition::default()
            .with_partition_index(part.index)
            .with_error_code(crate::util::code(&part.result));
        topics[part.topic].partitions.push(response);
    }
    OffsetCommitResponse::default().with_topics(topics)
}
