//! A broker's life: a standby, then the primary, and a standby again if it loses the lock.

use std::cell::Cell;
use std::convert::Infallible;
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use activemq_store::{DIRECTORY, StoreClient, StoreError};
use flaws::activemq::Flaw;
use host::{BoxFuture, Host};
use trace::{EventId, EventKind, Name};

use crate::client::{accept_clients, listen};
use crate::config::Config;
use crate::destinations::Destinations;
use crate::journal::{Journal, JournalError};
use crate::primary::{Handle, Primary};

/// The time for which a stopping primary responds to frames with an error, and writes its last acknowledgements.
const SHUTDOWN_TIME: Duration = Duration::from_millis(200);
/// KahaDB's `checkpointInterval`: the longest time after which a queue without persistent messages is stored.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);
/// The pause after a write to a full disk.
const DISK_FULL_PAUSE: Duration = Duration::from_millis(500);

/// The reason why a broker ceases to be the primary.
enum Termination {
    Stopped(EventId),
    LockLost(EventId),
    /// The name and the message of a `FatalError`.
    Fatal(&'static str, String),
}

/// Runs a broker until `stop` yields the event that requests a shutdown. A primary then closes its connections and exits,
/// which releases the lock.
pub fn run_broker<'a>(host: Host, config: Config, stop: impl Future<Output = EventId> + 'a) -> BoxFuture<'a, ()> {
    run(host, config, Box::pin(stop))
}

fn run(host: Host, config: Config, mut stop: BoxFuture<'_, EventId>) -> BoxFuture<'_, ()> {
    Box::pin(async move {
        let (config, mut cause) = (Rc::new(config), host.started());
        let mut delay = config.start_delay;
        loop {
            let termination = tokio::select! {
                biased;
                cause = &mut stop => Termination::Stopped(cause),
                recovered = become_primary(&host, &config, delay, cause) => match recovered {
                    Ok((journal, handle)) => serve(&host, &config, journal, handle, &mut stop).await,
                    Err(termination) => termination,
                },
            };
            match termination {
                Termination::Stopped(cause) => return host.exit(cause),
                Termination::LockLost(lost) => (cause, delay) = (lost, Duration::ZERO),
                Termination::Fatal(error, message) => {
                    let kind = EventKind::FatalError { error: Name::new(error), message: message.into() };
                    return host.exit(host.emit(cause, kind));
                }
            }
        }
    })
}

fn termination_of(JournalError { file, error }: JournalError, config: &Config, cause: EventId) -> Termination {
    match error {
        StoreError::LockLost => Termination::LockLost(cause),
        _ => Termination::Fatal(
            "data-file-failed",
            format!("cannot use {DIRECTORY}/{file} on {}: {error}", config.store.host),
        ),
    }
}

/// Waits for the lock, and recovers from the journal.
async fn become_primary(
    host: &Host,
    config: &Rc<Config>,
    delay: Duration,
    cause: EventId,
) -> Result<(Journal, Handle), Termination> {
    host.sleep(delay).await;
    let mut store = loop {
        // As in ActiveMQ, an error counts as a lock that is taken.
        match StoreClient::acquire(host, config.store, cause).await {
            Ok(Some(store)) => break store,
            Ok(None) | Err(_) => host.sleep(config.settings.lock_acquire_sleep_interval).await,
        }
    };
    if config.flaws.is_on(Flaw::LostLockNotChecked) {
        store.ignore_lost_lock();
    }
    let history = host.disk().shared_history("the journal");
    let (mut journal, queues) =
        Journal::recover(store, &config.settings, history).await.map_err(|it| termination_of(it, config, cause))?;
    journal.max_unsynced = host.buggify_threshold("thresholds/unsynced-journal", journal.max_unsynced, 50..501, cause);
    let mut destinations =
        Destinations::new(config.clone(), journal.store.epoch(), queues, journal.audit()).map_err(|it| {
            Termination::Fatal("data-file-failed", format!("cannot recover a durable subscription: {}", it.text))
        })?;
    destinations.on_cleanup(journal.usage());
    Ok((journal, Handle::new(host, config.clone(), destinations)))
}

async fn serve(
    host: &Host,
    config: &Config,
    mut journal: Journal,
    handle: Handle,
    stop: &mut BoxFuture<'_, EventId>,
) -> Termination {
    let listeners = match listen(host, config).await {
        Ok(listeners) => listeners,
        Err(text) => return Termination::Fatal("bind-failed", text),
    };
    let began = handle.on(journal.store.cause, |primary| {
        primary.apply_outputs();
        primary.cause
    });
    let stop_cause = Cell::new(None);
    let serving = async {
        let cause = tokio::select! {
            biased;
            cause = stop => cause,
            never = accept_clients(&handle, listeners) => match never {},
        };
        stop_cause.set(Some(cause));
        handle.on(cause, |primary| {
            primary.is_stopping = true;
            primary.destinations.store_consumer_queues();
        });
        host.sleep(SHUTDOWN_TIME).await;
        cause
    };
    let scanning = async {
        loop {
            host.sleep(config.settings.expire_messages_period).await;
            handle.on(began, |primary| primary.destinations.scan_for_expired());
        }
    };
    let checkpointing = async {
        let needs_checkpoint = handle.on(began, |primary| primary.needs_checkpoint.clone());
        loop {
            needs_checkpoint.notified().await;
            host.sleep(CHECKPOINT_INTERVAL).await;
            handle.on(began, |primary| primary.destinations.store_consumer_queues());
        }
    };
    let termination = tokio::select! {
        biased;
        Err(error) = write_journal(host, config, &mut journal, &handle) => termination_of(error, config, journal.store.cause),
        cause = serving => Termination::Stopped(cause),
        () = scanning => unreachable!("the scan has no end"),
        () = checkpointing => unreachable!("the checkpoints have no end"),
    };
    // A primary that finds its lock lost during a shutdown exits all the same. `stop` has completed, and must not be polled again.
    let termination = match (termination, stop_cause.get()) {
        (Termination::LockLost(_), Some(cause)) => Termination::Stopped(cause),
        (other, _) => other,
    };
    handle.on(if let Termination::Stopped(cause) = termination { cause } else { journal.store.cause }, Primary::stop);
    termination
}

/// Writes the records that arrive during one write together in the next.
async fn write_journal(
    host: &Host,
    config: &Config,
    journal: &mut Journal,
    handle: &Handle,
) -> Result<Infallible, JournalError> {
    let has_records = handle.on(journal.store.cause, |primary| primary.has_records.clone());
    let mut next_cleanup = host.now() + config.settings.cleanup_interval;
    loop {
        let wake = async {
            tokio::select! {
                biased;
                () = has_records.notified() => {}
                () = host.sleep_until(next_cleanup) => {}
            }
        };
        journal.store.idle_until(Box::pin(wake)).await.map_err(|error| JournalError { file: String::new(), error })?;
        let (batch, cause) = handle.take_batch();
        if !batch.is_empty() {
            journal.store.cause = cause;
            match journal.append(&batch.records, batch.needs_sync()).await {
                Ok(()) => {
                    handle.on(journal.store.cause, |primary| primary.destinations.on_stored(batch, journal.usage()))
                }
                Err(JournalError { error: StoreError::Full, .. }) => {
                    handle.on(journal.store.cause, |primary| primary.destinations.on_disk_full(batch));
                    host.sleep(DISK_FULL_PAUSE).await;
                }
                Err(error) => return Err(error),
            }
        }
        if host.now() >= next_cleanup {
            journal.clean_up(config.settings.store_limit).await?;
            handle.on(journal.store.cause, |primary| primary.destinations.on_cleanup(journal.usage()));
            next_cleanup = host.now() + config.settings.cleanup_interval;
        }
    }
}
