//! The log cleaner: of a compacted log it keeps each key's latest record (KIP-58). One task a broker, as with Kafka's default
//! `log.cleaner.threads` of 1; a broker without a compacted log has none.

use std::io;
use std::rc::Rc;

use log::checkpoint::{self, Offsets};
use log::{CleanError, LogError, Rewritten};
use sorted::Set;
use trace::{EventId, EventKind, Partition};

use super::replica::Replica;
use super::table::Partitions;
use crate::config::milliseconds;

/// Starts the cleaner when there is something for it to do for the first time.
pub fn start_cleaner(partitions: &Rc<Partitions>) {
    let replicas = &partitions;
    if !partitions.local.settings.log_cleaner_enable
        || replicas.cleaner_runs.get()
        || !replicas.all().iter().any(is_compacted)
    {
        return;
    }
    replicas.cleaner_runs.set(true);
    partitions.local.host.spawn("log-cleaner", run_cleaner(partitions.clone()));
}

fn is_compacted(replica: &Rc<Replica>) -> bool {
    replica.settings.borrow().is_compacted()
}

/// Cleans the dirtiest log, and the next; when none is dirty enough, looks again after `log.cleaner.backoff.ms`.
async fn run_cleaner(partitions: Rc<Partitions>) {
    let backoff = milliseconds(partitions.local.settings.log_cleaner_backoff_ms);
    // As in Kafka, a log with a damaged segment is left alone until the next start.
    let mut uncleanable = Set::new();
    loop {
        let mut cleaned = false;
        if let Some(replica) = dirtiest(&partitions, &uncleanable) {
            match clean(&partitions, &replica).await {
                Ok(done) => cleaned = done,
                // Its files went with it.
                Err(_) if replica.deleted.get() => {}
                Err(CleanError::Corrupt { .. }) => {
                    uncleanable.insert(replica.partition);
                }
                Err(CleanError::Log(_)) => {
                    partitions.disk_failed(&replica, cause(&partitions, &replica));
                    uncleanable.insert(replica.partition);
                }
            }
            if cleaned && partitions.checkpoint_cleaned().await.is_err() {
                return partitions.halt(cause(&partitions, &replica));
            }
        }
        if !cleaned {
            partitions.local.host.sleep(backoff).await;
        }
    }
}

/// The log with the largest dirty part, of those that are dirty enough (`min.cleanable.dirty.ratio`).
fn dirtiest(partitions: &Partitions, uncleanable: &Set<Partition>) -> Option<Rc<Replica>> {
    let now = partitions.local.host.wall();
    let due = |replica: Rc<Replica>| {
        let cleanable = {
            let log = &replica.state().log;
            log.cleanable(now).filter(|cleanable| cleanable.is_due(log.config()))?
        };
        Some((cleanable.dirty_permille(), replica))
    };
    let candidates = partitions.all().into_iter().filter(|it| is_compacted(it) && !uncleanable.contains(&it.partition));
    // Of equally dirty ones the first, so that the choice does not depend on the iterator's habits.
    candidates
        .filter_map(due)
        .reduce(|most, next| if next.0 > most.0 { next } else { most })
        .map(|(_, replica)| replica)
}

/// Cleans one log. False if it was cut, deleted, or cleaned away by retention meanwhile: then nothing is known to be clean.
async fn clean(partitions: &Partitions, replica: &Rc<Replica>) -> Result<bool, CleanError> {
    let begun = replica.state().log.begin_clean(partitions.local.host.wall());
    let Some(mut clean) = begun else { return Ok(false) };
    clean.read_keys().await?;
    while let Some(rewritten) = clean.rewrite_next().await? {
        if replica.deleted.get() || !begin_swap(partitions, replica, &rewritten)? {
            return Ok(false);
        }
        clean.sync().await?;
        if replica.deleted.get() || !replica.change().log.finish_swap(rewritten)? {
            return Ok(false);
        }
        clean.sync().await?;
    }
    Ok(replica.change().log.end_clean(clean).is_some())
}

/// From the swap on a start finds the cleaned segments, even if this process does not live to see its end.
fn begin_swap(partitions: &Partitions, replica: &Rc<Replica>, rewritten: &Rewritten) -> Result<bool, LogError> {
    let mut state = replica.change();
    let begun = state.log.begin_swap(rewritten)?;
    if begun {
        assert!(rewritten.end() <= state.log.high_watermark(), "only what is committed is cleaned");
        let (partition, upto) = (replica.partition, rewritten.end());
        let cleaned = EventKind::LogCleaned { partition, upto, kept: rewritten.kept(), removed: rewritten.removed() };
        partitions.local.host.emit(cause(partitions, replica), cleaned);
    }
    Ok(begun)
}

/// What made the replica what it is; before any controller has spoken, the broker's start.
fn cause(partitions: &Partitions, replica: &Replica) -> EventId {
    Some(replica.became.get()).filter(|event| *event != EventId::ROOT).unwrap_or(partitions.local.started)
}

impl Partitions {
    /// Writes how far logs are cleaned, for those that were.
    ///
    /// # Errors
    /// Of the only disk that was left.
    pub async fn checkpoint_cleaned(&self) -> io::Result<()> {
        let _one_at_a_time = self.cleaner_offsets.lock().await;
        self.write_checkpoints(checkpoint::CLEANER_OFFSET_CHECKPOINT, &self.cleaned()).await
    }

    /// How far logs are cleaned, for those that were.
    pub(super) fn cleaned(&self) -> Offsets {
        let mut offsets = self.offsets(log::Log::first_dirty_offset);
        offsets.retain(|_, offset| *offset > 0);
        offsets
    }
}
