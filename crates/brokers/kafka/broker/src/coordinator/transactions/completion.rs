//! Completes transactions by writing a marker to each of their partitions. Also aborts timed-out transactions and
//! expires transactional ids.

use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::{EndTransactionMarker, MarkerKind};
use wire::kafka::messages::WriteTxnMarkersRequest;
use wire::kafka::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use wire::kafka::{ErrorCode, ProducerId, Response};

use super::coordinator::{TransactionCoordinator, TxnTransition};
use super::transaction::{Phase, Producer, Transaction};
use crate::Flaw;
use crate::config::milliseconds;
use crate::coordinator::groups::transactional;
use crate::coordinator::internal_topic::await_replicas;
use crate::partitions::append::{Entry, Marker};
use crate::partitions::table::Partitions;
use crate::util::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC, by_topic, next_finished, topic_name};

/// The pause before a failed marker or state write is retried.
const BACKOFF: Duration = Duration::from_millis(100);

/// The tagged field of a marker of transactions version 2. Kafka has a field for that in version 2 of WriteTxnMarkers,
/// which the codec lacks.
pub const TRANSACTIONS_V2_TAG: i32 = 100;

/// Runs [`TransactionCoordinator::transition`], and starts sending markers if the new state is PrepareCommit or
/// PrepareAbort.
///
/// # Errors
/// As [`TransactionCoordinator::transition`].
pub async fn transition(
    coordinator: &Rc<TransactionCoordinator>,
    id: &str,
    cause: EventId,
    decide: impl FnOnce(Option<&Transaction>) -> Result<Option<Transaction>, ErrorCode>,
) -> Result<TxnTransition, ErrorCode> {
    let result = coordinator.transition(id, cause, decide).await?;
    if let Some(shard) = result.written.filter(|_| result.current.phase.prepared_result().is_some()) {
        let task = run_completion(coordinator.clone(), shard, id.to_owned(), result.current.clone(), result.event);
        coordinator.local.host.spawn("transaction-ending", task);
    }
    Ok(result)
}

/// Sends a prepared transaction's markers, then writes its completion. Stops if another coordinator takes over.
pub async fn run_completion(
    coordinator: Rc<TransactionCoordinator>,
    shard: (i32, u64),
    id: String,
    prepared: Transaction,
    cause: EventId,
) {
    let kind = if prepared.phase.prepared_result() == Some(true) { MarkerKind::Commit } else { MarkerKind::Abort };
    let Some(cause) = send_markers(&coordinator, shard, &id, &prepared, kind, cause).await else { return };
    while coordinator.epoch_if_still_prepared(shard, &id, &prepared).is_some() {
        let wall = coordinator.local.host.wall();
        let complete = |current: Option<&Transaction>| {
            Ok(current.filter(|it| it.is_still_prepared(&prepared)).and_then(|current| current.complete(wall)))
        };
        match coordinator.transition(&id, cause, complete).await {
            Err(ErrorCode::CoordinatorNotAvailable | ErrorCode::ConcurrentTransactions) => {
                coordinator.local.host.sleep(BACKOFF).await;
            }
            _ => break,
        }
    }
    if coordinator.local.flaws.is_on(Flaw::DuplicateCompletion) {
        coordinator.local.host.sleep(BACKOFF).await;
        let phase = if kind == MarkerKind::Commit { Phase::CompleteCommit } else { Phase::CompleteAbort };
        let complete_again = |current: Option<&Transaction>| {
            Ok(current.map(|current| Transaction { phase, partitions: Set::new(), ..current.clone() }))
        };
        let _ = coordinator.transition(&id, cause, complete_again).await;
    }
}

/// Sends a transaction's markers to all leaders at once, and retries for each on its own: a slow leader delays no other
/// partition. Returns the event of the last marker; `None` if another coordinator has taken over.
async fn send_markers(
    coordinator: &TransactionCoordinator,
    shard: (i32, u64),
    id: &str,
    prepared: &Transaction,
    kind: MarkerKind,
    mut cause: EventId,
) -> Option<EventId> {
    let (mut unsent, mut attempts, mut last) = (prepared.partitions.clone(), Vec::new(), cause);
    loop {
        let Some(coordinator_epoch) = coordinator.epoch_if_still_prepared(shard, id, prepared) else {
            // Dropping a request would close its connection.
            join_all(attempts).await;
            return None;
        };
        let has_new_epoch = prepared.previous_producer.is_some() && coordinator.local.settings.rejects_late_markers();
        let marker = Marker { record: EndTransactionMarker { kind, coordinator_epoch }, has_new_epoch };
        for (leader, mut partitions) in by_leader(&coordinator.partitions, unsent) {
            attempts.push(Box::pin(async move {
                let (marked, event) =
                    send_to_leader(coordinator, leader, prepared.producer, marker, &partitions, cause).await;
                partitions.retain(|partition| !marked.contains(partition));
                if !partitions.is_empty() {
                    coordinator.local.host.sleep(BACKOFF).await;
                }
                (partitions, event)
            }));
        }
        let Some(finished) = next_finished(&mut attempts).await else { return Some(last) };
        (unsent, cause) = finished;
        last = last.max(cause);
    }
}

/// Groups partitions by leader id, or -1. Omits deleted partitions, which need no marker.
fn by_leader(partitions: &Partitions, unsent: Set<Partition>) -> Map<i32, Set<Partition>> {
    let cache = partitions.view.cache();
    // A cache without this topic has not received metadata yet.
    let is_loaded = cache.topic(TRANSACTIONS_TOPIC).is_some();
    let mut leaders: Map<i32, Set<Partition>> = Map::new();
    for partition in unsent {
        let known = cache.partition(partition.topic.as_str(), partition.index);
        if known.is_some() || !is_loaded {
            leaders.entry(known.map_or(-1, |known| known.leader)).or_default().insert(partition);
        }
    }
    leaders
}

/// Sends markers to one leader. Returns the partitions that are done, and the last event.
async fn send_to_leader(
    coordinator: &TransactionCoordinator,
    leader: i32,
    producer: Producer,
    marker: Marker,
    partitions: &Set<Partition>,
    cause: EventId,
) -> (Set<Partition>, EventId) {
    let no_progress = (Set::new(), cause);
    if leader == coordinator.local.id {
        let results =
            join_all(partitions.iter().map(|partition| write_marker(coordinator, *partition, producer, marker, cause)))
                .await;
        let done = partitions.iter().zip(&results).filter(|(_, result)| is_final(result.err().unwrap_or_default()));
        let event = results.iter().flatten().copied().fold(cause, EventId::max);
        return (done.map(|(partition, _)| *partition).collect(), event);
    }
    let Some(address) = coordinator.partitions.view.cache().address(leader) else { return no_progress };
    let peer = coordinator.peer(leader, address);
    let timeout = milliseconds(coordinator.local.settings.request_timeout_ms);
    let request = markers_request(producer, marker, partitions);
    let Ok(reply) = peer.lock().await.call(cause, &request.into(), timeout).await else {
        coordinator.disconnect(leader);
        return no_progress;
    };
    let Response::WriteTxnMarkers(response) = reply.response else { return no_progress };
    let results = response.markers.iter().flat_map(|marker| &marker.topics);
    let finished = results.flat_map(|topic| {
        let of_topic = topic.partitions.iter().filter(|it| is_final(ErrorCode::from_code(it.error_code)));
        of_topic.map(|it| Partition::new(topic.name.as_str(), it.partition_index))
    });
    (finished.collect(), reply.cause)
}

/// Whether this result needs no retry: the marker is written, or a newer producer or coordinator has fenced it.
fn is_final(error: ErrorCode) -> bool {
    matches!(error, ErrorCode::None | ErrorCode::InvalidProducerEpoch | ErrorCode::TransactionCoordinatorFenced)
}

fn markers_request(
    (producer_id, producer_epoch): Producer,
    marker: Marker,
    partitions: &Set<Partition>,
) -> WriteTxnMarkersRequest {
    let topics = by_topic(partitions).into_iter().map(|(topic, indexes)| {
        WritableTxnMarkerTopic::default().with_name(topic_name(topic)).with_partition_indexes(indexes)
    });
    let version = marker.has_new_epoch.then(|| (TRANSACTIONS_V2_TAG, bytes::Bytes::new()));
    let marker = WritableTxnMarker::default()
        .with_unknown_tagged_fields(version.into_iter().collect())
        .with_producer_id(ProducerId(producer_id))
        .with_producer_epoch(producer_epoch)
        .with_transaction_result(marker.record.kind == MarkerKind::Commit)
        .with_coordinator_epoch(marker.record.coordinator_epoch)
        .with_topics(topics.collect());
    WriteTxnMarkersRequest::default().with_markers(vec![marker])
}

/// Writes a transaction marker to a partition that this broker leads. In `__consumer_offsets`, also commits or discards
/// the transaction's offsets.
///
/// # Errors
/// Those of Produce.
pub async fn write_marker(
    coordinator: &TransactionCoordinator,
    partition: Partition,
    producer: Producer,
    marker: Marker,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let partitions = &coordinator.partitions;
    let replica = partitions.find_or_error(partition.topic.as_str(), partition.index)?;
    let written = partitions.append(&replica, Entry::Marker(producer, marker), -1, cause).await?;
    let timeout = milliseconds(coordinator.local.settings.request_timeout_ms);
    let event = await_replicas(partitions, &replica, written, timeout).await?;
    if partition.topic.as_str() == OFFSETS_TOPIC {
        return Ok(transactional::complete_transaction(
            &coordinator.groups,
            partition.index,
            producer.0,
            marker.record.kind,
            event,
        ));
    }
    Ok(event)
}

/// Periodically removes unused transactional ids.
pub async fn run_expirations(coordinator: Rc<TransactionCoordinator>) {
    let interval = milliseconds(coordinator.local.settings.transaction_remove_expired_transaction_cleanup_interval_ms);
    loop {
        coordinator.local.host.boot_clock().sleep(interval).await;
        for id in coordinator.idle_ids(|_| true) {
            // A failed write is retried at the next check.
            let _ = coordinator.remove_if_expired(&id, coordinator.local.started).await;
        }
    }
}

/// Periodically aborts transactions that have exceeded their `transaction.timeout.ms`.
pub async fn run_timeouts(coordinator: Rc<TransactionCoordinator>) {
    let interval = milliseconds(coordinator.local.settings.transaction_abort_timed_out_transaction_cleanup_interval_ms);
    loop {
        coordinator.local.host.sleep(interval).await;
        let wall = coordinator.local.host.wall();
        for id in coordinator.idle_ids(|transaction| transaction.expire(wall).is_some()) {
            // A partition of the state log that cannot be written must not delay the others.
            coordinator.local.host.spawn("transaction-abort", abort_timed_out(coordinator.clone(), id, wall));
        }
    }
}

/// Aborts a transaction that has timed out at `wall`.
async fn abort_timed_out(coordinator: Rc<TransactionCoordinator>, id: String, wall: i64) {
    let keeps_epoch = coordinator.local.flaws.is_on(Flaw::TimeoutAbortWithoutBump);
    let consumes_epoch = coordinator.local.flaws.is_on(Flaw::EpochExhaustion);
    let expire = |current: Option<&Transaction>| {
        let expired = current.and_then(|current| current.expire(wall));
        let producer = current.filter(|_| keeps_epoch).map(|current| current.producer);
        Ok(expired.map(|it| Transaction { producer: producer.unwrap_or(it.producer), ..it }))
    };
    // A failed write is retried at the next check.
    let result = transition(&coordinator, &id, coordinator.local.started, expire).await;
    if let Ok(TxnTransition { current, event, written: Some(_) }) = &result {
        coordinator
            .local
            .host
            .emit(*event, EventKind::TransactionTimedOut { id: Name::new(&id), timeout_ms: current.timeout_ms });
    }
    if consumes_epoch && result.is_err() {
        coordinator.consume_epoch(&id);
    }
}
