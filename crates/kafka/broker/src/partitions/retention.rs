//! Retention: whole segments that are too old or too many go, and producers that were silent too long are forgotten (KIP-854).

use std::rc::Rc;
use std::time::Duration;

use trace::EventKind;

use super::replica::{Replica, Role};
use super::table::Partitions;
use crate::config::milliseconds;

/// When a broker looks at its logs for the first time (`log.initial.task.delay.ms`).
pub(super) const INITIAL_DELAY: Duration = Duration::from_secs(30);

/// Looks at every log each `log.retention.check.interval.ms`.
pub async fn run_retention(partitions: Rc<Partitions>) {
    let (host, interval) = (&partitions.local.host, partitions.local.settings.log_retention_check_interval_ms);
    host.sleep(INITIAL_DELAY).await;
    loop {
        for replica in partitions.all() {
            enforce(&partitions, &replica).await;
        }
        host.sleep(milliseconds(interval)).await;
    }
}

/// Forgets silent producers each `producer.id.expiration.check.interval.ms`.
pub async fn run_producer_expiration(partitions: Rc<Partitions>) {
    let interval = milliseconds(partitions.local.settings.producer_id_expiration_check_interval_ms);
    loop {
        partitions.local.host.sleep(interval).await;
        let now = partitions.local.host.wall();
        for replica in partitions.all() {
            replica.change().log.expire_producers(now);
        }
    }
}

/// Deletes whole segments: all of whose records are older than `retention.ms`, and the oldest while the log stays above
/// `retention.bytes`. The log itself keeps what is not below the high watermark (KAFKA-5634).
pub(super) async fn enforce(partitions: &Partitions, replica: &Rc<Replica>) {
    let is_over = || replica.deleted.get() || partitions.is_closing();
    if is_over() {
        return;
    }
    let (cause, expired) = (replica.became.get(), first_unexpired(partitions, replica));
    let first_kept = expired.max(first_used(replica));
    let is_flushed = {
        let log = &mut replica.change().log;
        // Kafka keeps the active segment until it expires, even if all its records were deleted.
        if expired == log.end_offset() && log.seal().is_err() {
            return partitions.disk_failed(replica, cause);
        }
        if first_kept <= log.start_offset() && !log.has_segment_before(first_kept) {
            return;
        }
        !log.flush_due(partitions.local.host.wall())
    };
    // Only what is flushed may go: it can take long until the next record.
    if (!is_flushed && partitions.flush(replica, cause).await.is_err()) || is_over() {
        return;
    }
    let deleted = {
        let log = &mut replica.change().log;
        let before = (log.start_offset(), log.segment_count());
        log.delete_segments_before(first_kept).map(|to| (to, to > before.0, log.segment_count() < before.1))
    };
    let Ok((to, has_moved, has_doomed_files)) = deleted else { return partitions.disk_failed(replica, cause) };
    if has_moved {
        partitions.local.host.emit(cause, EventKind::LogStartMoved { partition: replica.partition, to });
    }
    if has_doomed_files {
        // Files go once the new start is durable. A failure has been dealt with.
        let _ = partitions.flush(replica, cause).await;
    }
}

/// The offset below which a replica needs no segment. What the leader has deleted its followers delete too: otherwise it would be back after
/// an election.
fn first_used(replica: &Replica) -> i64 {
    let state = replica.state();
    match state.role {
        Role::Follower(_) => state.log.offset_for_start(replica.leaders_start.get()).min(state.log.high_watermark()),
        _ => state.log.start_offset(),
    }
}

/// The offset below which `retention.ms` and `retention.bytes` keep nothing.
fn first_unexpired(partitions: &Partitions, replica: &Replica) -> i64 {
    let (settings, state) = (replica.settings.borrow(), replica.state());
    let mut first = 0;
    if !settings.cleanup_policy.contains("delete") {
        return first;
    }
    if let Ok(bytes) = u64::try_from(settings.retention_bytes) {
        first = first.max(state.log.offset_for_size(bytes));
    }
    if settings.retention_ms >= 0 {
        first = first.max(state.log.offset_for_age(partitions.local.host.wall().saturating_sub(settings.retention_ms)));
    }
    first.min(state.log.high_watermark())
}
