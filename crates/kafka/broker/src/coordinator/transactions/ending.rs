//! How a transaction ends: every partition that it touched gets a marker, and then it is complete. And how one is ended whose producer is
//! silent.

use std::rc::Rc;
use std::time::Duration;

use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::{EndTransactionMarker, MarkerKind};
use wire::kafka::messages::WriteTxnMarkersRequest;
use wire::kafka::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use wire::kafka::{ErrorCode, ProducerId, Response};

use super::table::{Step, Transactions};
use super::transaction::{Phase, Producer, Transaction};
use crate::Flaw;
use crate::config::milliseconds;
use crate::coordinator::groups::transactional;
use crate::coordinator::internal_topic::await_replicas;
use crate::partitions::append::Entry;
use crate::partitions::table::Partitions;
use crate::util::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC, by_topic, join_all, next_finished, topic_name};

/// How long to wait before a partition that could not be told is told again.
const BACKOFF: Duration = Duration::from_millis(100);

/// Lets a transactional id take its next step (see [`Transactions::step`]). If its transaction ends by that, the partitions are told next.
///
/// # Errors
/// As [`Transactions::step`].
pub async fn step(
    all: &Rc<Transactions>,
    id: &str,
    cause: EventId,
    decide: impl FnOnce(Option<&Transaction>) -> Result<Option<Transaction>, ErrorCode>,
) -> Result<Step, ErrorCode> {
    let step = all.step(id, cause, decide).await?;
    if let Some(place) = step.written.filter(|_| step.now.phase.ending().is_some()) {
        let ending = run_ending(all.clone(), place, id.to_owned(), step.now.clone(), step.event);
        all.local.host.spawn("transaction-ending", ending);
    }
    Ok(step)
}

/// Tells the partitions of a transaction how it ends, until each knows. Stops if another coordinator does it.
pub async fn run_ending(all: Rc<Transactions>, place: (i32, u64), id: String, ending: Transaction, cause: EventId) {
    let kind = if ending.phase.ending() == Some(true) { MarkerKind::Commit } else { MarkerKind::Abort };
    let Some(cause) = send_markers(&all, place, &id, &ending, kind, cause).await else { return };
    while all.still_ends(place, &id, &ending).is_some() {
        let wall = all.local.host.wall();
        let complete =
            |now: Option<&Transaction>| Ok(now.filter(|it| it.is_same_end(&ending)).and_then(|now| now.complete(wall)));
        match all.step(&id, cause, complete).await {
            Err(ErrorCode::CoordinatorNotAvailable | ErrorCode::ConcurrentTransactions) => {
                all.local.host.sleep(BACKOFF).await;
            }
            _ => break,
        }
    }
    if all.local.flaws.has(Flaw::DuplicateCompletion) {
        all.local.host.sleep(BACKOFF).await;
        let phase = if kind == MarkerKind::Commit { Phase::CompleteCommit } else { Phase::CompleteAbort };
        let again =
            |now: Option<&Transaction>| Ok(now.map(|now| Transaction { phase, partitions: Set::new(), ..now.clone() }));
        let _ = all.step(&id, cause, again).await;
    }
}

/// Sends a transaction's markers to all leaders at once, and retries for each on its own: a slow leader delays no other partition.
/// Returns the event of the last marker; none if another coordinator has taken over.
async fn send_markers(
    all: &Transactions,
    place: (i32, u64),
    id: &str,
    ending: &Transaction,
    kind: MarkerKind,
    mut cause: EventId,
) -> Option<EventId> {
    let (mut unsent, mut attempts, mut last) = (ending.partitions.clone(), Vec::new(), cause);
    loop {
        let Some(coordinator_epoch) = all.still_ends(place, id, ending) else {
            // Dropping a request would close its connection.
            join_all(attempts).await;
            return None;
        };
        let marker = EndTransactionMarker { kind, coordinator_epoch };
        for (leader, mut partitions) in by_leader(&all.partitions, unsent) {
            attempts.push(Box::pin(async move {
                let (marked, event) = tell(all, leader, ending.producer, marker, &partitions, cause).await;
                partitions.retain(|partition| !marked.contains(partition));
                if !partitions.is_empty() {
                    all.local.host.sleep(BACKOFF).await;
                }
                (partitions, event)
            }));
        }
        let Some(finished) = next_finished(&mut attempts).await else { return Some(last) };
        (unsent, cause) = finished;
        last = last.max(cause);
    }
}

/// Partitions by their leader, or -1. Those that were deleted need no marker.
fn by_leader(partitions: &Partitions, unsent: Set<Partition>) -> Map<i32, Set<Partition>> {
    let cache = partitions.view.cache();
    // Without this topic the cache knows nothing yet.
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

/// Sends markers to one leader; returns the partitions that need none any more, and the event to cite.
async fn tell(
    all: &Transactions,
    leader: i32,
    producer: Producer,
    marker: EndTransactionMarker,
    partitions: &Set<Partition>,
    cause: EventId,
) -> (Set<Partition>, EventId) {
    let nothing = (Set::new(), cause);
    if leader == all.local.id {
        let results = join_all(partitions.iter().map(|partition| mark(all, *partition, producer, marker, cause))).await;
        let done = partitions.iter().zip(&results).filter(|(_, result)| is_final(result.err().unwrap_or_default()));
        let event = results.iter().flatten().copied().fold(cause, EventId::max);
        return (done.map(|(partition, _)| *partition).collect(), event);
    }
    let Some(address) = all.partitions.view.cache().address(leader) else { return nothing };
    let peer = all.peer(leader, address);
    let patience = milliseconds(all.local.settings.request_timeout_ms);
    let request = request(producer, marker, partitions);
    let Ok(answer) = peer.lock().await.call(cause, &request.into(), patience).await else {
        all.forget_peer(leader);
        return nothing;
    };
    let Response::WriteTxnMarkers(response) = answer.response else { return nothing };
    let results = response.markers.iter().flat_map(|marker| &marker.topics);
    let told = results.flat_map(|topic| {
        let of_topic = topic.partitions.iter().filter(|it| is_final(ErrorCode::from_code(it.error_code)));
        of_topic.map(|it| Partition::new(topic.name.as_str(), it.partition_index))
    });
    (told.collect(), answer.cause)
}

/// Whether a partition with this answer needs no other marker: it has one, or a newer producer or coordinator has been there.
fn is_final(error: ErrorCode) -> bool {
    matches!(error, ErrorCode::None | ErrorCode::InvalidProducerEpoch | ErrorCode::TransactionCoordinatorFenced)
}

fn request(
    (producer_id, producer_epoch): Producer,
    marker: EndTransactionMarker,
    partitions: &Set<Partition>,
) -> WriteTxnMarkersRequest {
    let topics = by_topic(partitions).into_iter().map(|(topic, indexes)| {
        WritableTxnMarkerTopic::default().with_name(topic_name(topic)).with_partition_indexes(indexes)
    });
    let marker = WritableTxnMarker::default()
        .with_producer_id(ProducerId(producer_id))
        .with_producer_epoch(producer_epoch)
        .with_transaction_result(marker.kind == MarkerKind::Commit)
        .with_coordinator_epoch(marker.coordinator_epoch)
        .with_topics(topics.collect());
    WriteTxnMarkersRequest::default().with_markers(vec![marker])
}

/// Ends a producer's transaction in a partition that this broker leads. If groups are kept there, the offsets that were committed within
/// it count from then on, or never will.
///
/// # Errors
/// As Produce would answer.
pub async fn mark(
    all: &Transactions,
    partition: Partition,
    producer: Producer,
    marker: EndTransactionMarker,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let partitions = &all.partitions;
    let replica = partitions.find_or_error(partition.topic.as_str(), partition.index)?;
    let written = partitions.append(&replica, Entry::Marker(producer, marker), -1, cause).await?;
    let patience = milliseconds(all.local.settings.request_timeout_ms);
    let event = await_replicas(partitions, &replica, written, patience).await?;
    if partition.topic.as_str() == OFFSETS_TOPIC {
        return Ok(transactional::settle(&all.groups, partition.index, producer.0, marker.kind, event));
    }
    Ok(event)
}

/// Forgets transactional ids that no one uses any more.
pub async fn run_expirations(all: Rc<Transactions>) {
    let interval = milliseconds(all.local.settings.transaction_remove_expired_transaction_cleanup_interval_ms);
    loop {
        all.local.host.sleep(interval).await;
        for id in all.idle_ids(|_| true) {
            // What is not written now is tried again at the next look.
            let _ = all.forget(&id, all.local.started).await;
        }
    }
}

/// Aborts transactions whose producers are silent for longer than they asked for.
pub async fn run_timeouts(all: Rc<Transactions>) {
    let interval = milliseconds(all.local.settings.transaction_abort_timed_out_transaction_cleanup_interval_ms);
    loop {
        all.local.host.sleep(interval).await;
        let wall = all.local.host.wall();
        for id in all.idle_ids(|transaction| transaction.expire(wall).is_some()) {
            // A partition of the state log that cannot be written must not delay the others.
            all.local.host.spawn("transaction-abort", abort_timed_out(all.clone(), id, wall));
        }
    }
}

/// Aborts a transaction that has timed out at `wall`.
async fn abort_timed_out(all: Rc<Transactions>, id: String, wall: i64) {
    let keeps_epoch = all.local.flaws.has(Flaw::TimeoutAbortWithoutBump);
    let uses_up_epochs = all.local.flaws.has(Flaw::EpochExhaustion);
    let expire = |now: Option<&Transaction>| {
        let expired = now.and_then(|now| now.expire(wall));
        let producer = now.filter(|_| keeps_epoch).map(|now| now.producer);
        Ok(expired.map(|it| Transaction { producer: producer.unwrap_or(it.producer), ..it }))
    };
    // What is not written now is tried again at the next look.
    let stepped = step(&all, &id, all.local.started, expire).await;
    if let Ok(Step { now, event, written: Some(_) }) = &stepped {
        all.local.host.emit(*event, EventKind::TransactionTimedOut { id: Name::new(&id), timeout_ms: now.timeout_ms });
    }
    if uses_up_epochs && stepped.is_err() {
        all.use_up_epoch(&id);
    }
}
