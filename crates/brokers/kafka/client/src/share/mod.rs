//! The share consumer (KIP-932): acquires records from the leaders of its partitions, and acknowledges each.
//!
//! [`membership`], [`session`], [`deliveries`] and [`acknowledgements`] hold the state. One task sends heartbeats
//! ([`heartbeat`]), and another the requests to the leaders ([`requests`], [`responses`]).

mod acknowledgements;
mod deliveries;
mod error;
mod heartbeat;
mod membership;
mod records;
mod requests;
mod responses;
mod session;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, BoxFuture, Host, LocalBoxFuture, Notify, Task, Time};
use trace::{EventId, EventKind, Name, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

pub use self::acknowledgements::AcknowledgeType;
use self::acknowledgements::{has_renewal, merge};
use self::deliveries::Deliveries;
pub use self::error::{AcknowledgeError, ShareError};
use self::membership::{Membership, member_id};
use self::records::RecordDecoder;
pub use self::records::ShareRecord;
use self::session::ShareSession;
use crate::config::{AcknowledgementMode, ShareConfig};
use crate::network::{Network, timeout_at};
use crate::origin::{OriginReader, origin_lookup};

thread_local! {
    /// Distinguishes the member ids of one process's consumers, whose random streams are equal. A run has a thread of its own.
    static CONSUMERS_CREATED: Cell<u64> = const { Cell::new(0) };
}

/// The result of a commit for each partition that had acknowledgements.
pub type AcknowledgeResults = BTreeMap<Partition, Result<(), AcknowledgeError>>;

/// A member of a share group, like Java's `KafkaShareConsumer`.
///
/// Dropping the consumer closes its connections, so the leaders release its records, but it stays in the group until its
/// session expires. [`ShareConsumer::close`] leaves first.
pub struct ShareConsumer {
    shared: Rc<Shared>,
    heartbeats: Task,
    requests: Task,
}

struct Shared {
    host: Host,
    config: ShareConfig,
    network: Network,
    membership: RefCell<Membership>,
    /// The node id of the connection to the group coordinator.
    coordinator: Cell<Option<i32>>,
    /// The share sessions, by broker.
    sessions: RefCell<BTreeMap<i32, ShareSession>>,
    deliveries: RefCell<Deliveries>,
    decoder: RefCell<RecordDecoder>,
    /// The results since the last commit began.
    results: RefCell<AcknowledgeResults>,
    /// Set by a poll that finds no records, and cleared when records arrive. Fetches go on meanwhile, also between polls.
    needs_records: Cell<bool>,
    /// The broker that was last asked for records.
    last_fetched: Cell<i32>,
    is_closing: Cell<bool>,
    /// The causes of the next request to a leader and to the coordinator.
    cause: Cell<EventId>,
    group_cause: Cell<EventId>,
    /// Wakes the task that sends requests to the leaders.
    wake: Rc<Notify>,
    /// Wakes the heartbeat task when a poll makes the consumer join.
    joined: Notify,
    /// Wakes a waiting poll, commit or close.
    progress: Notify,
}

impl ShareConsumer {
    /// Starts a consumer without a subscription.
    pub fn new(host: Host, bootstrap: Vec<Address>, config: ShareConfig) -> ShareConsumer {
        let wake = Rc::new(Notify::new());
        let network = Network::new(host.clone(), config.client.clone(), bootstrap, wake.clone());
        let number = CONSUMERS_CREATED.replace(CONSUMERS_CREATED.get() + 1);
        let member = member_id(|| network.random() ^ number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let decoder = RecordDecoder {
            check_crcs: config.check_crcs,
            origins: OriginReader::default(),
            origin_lookup: origin_lookup(),
        };
        let shared = Rc::new(Shared {
            host: host.clone(),
            config,
            network,
            membership: RefCell::new(Membership::new(member)),
            coordinator: Cell::default(),
            sessions: RefCell::default(),
            deliveries: RefCell::default(),
            decoder: RefCell::new(decoder),
            results: RefCell::default(),
            needs_records: Cell::new(false),
            last_fetched: Cell::new(-1),
            is_closing: Cell::new(false),
            cause: Cell::new(EventId::ROOT),
            group_cause: Cell::new(EventId::ROOT),
            wake,
            joined: Notify::new(),
            progress: Notify::new(),
        });
        let task_shared = shared.clone();
        let heartbeats = host.spawn("kafka share member", async move { task_shared.run_heartbeats().await });
        let requests = host.spawn("kafka share consumer", shared.clone().run_requests());
        ShareConsumer { shared, heartbeats, requests }
    }

    /// Subscribes to these topics, replacing any earlier subscription. The next poll joins the group.
    pub fn subscribe(&self, topics: &[Name]) {
        self.shared.membership.borrow_mut().topics = topics.to_vec();
        topics.iter().for_each(|topic| self.shared.network.track_topic(*topic, EventId::ROOT));
    }

    /// Returns acquired records, waiting up to `max_wait` for the first. Sends the acknowledgements of the last poll's
    /// records, which in implicit mode are all accepted.
    ///
    /// # Errors
    /// Without a subscription, in explicit mode if a record of the last poll is not acknowledged, or on a fatal error.
    pub fn poll(&self, max_wait: Duration) -> BoxFuture<'_, Result<Vec<ShareRecord>, ShareError>> {
        Box::pin(self.shared.poll(max_wait))
    }

    /// Stores the decision about a record of the last poll. The next poll, commit or close sends it.
    ///
    /// # Errors
    /// In implicit mode, or if the record is not from the last poll or its acknowledgement was sent.
    pub fn acknowledge(&self, record: &ShareRecord, kind: AcknowledgeType) -> Result<(), ShareError> {
        if self.shared.config.acknowledgement_mode == AcknowledgementMode::Implicit {
            return Err(ShareError::InvalidState("implicit acknowledgement of delivery is being used"));
        }
        let is_held = self.shared.deliveries.borrow_mut().acknowledge(record, kind);
        is_held.then_some(()).ok_or(ShareError::InvalidState("the record cannot be acknowledged"))
    }

    /// Emits a `ShareRecordProcessed` event: the service has finished its work for this record, or failed on it.
    pub fn processed(&self, record: &ShareRecord, succeeded: bool) -> EventId {
        let (group, &ShareRecord { partition, offset, sequence, producer, cause, .. }) =
            (self.shared.config.group, record);
        let kind = EventKind::ShareRecordProcessed { group, partition, offset, sequence, producer, succeeded };
        let event = self.shared.host.emit(cause, kind);
        self.shared.observe(event);
        event
    }

    /// Sends the acknowledgements and waits up to `timeout` for their results. In implicit mode, accepts the records of the
    /// last poll. A partition without a result in time has `REQUEST_TIMED_OUT`.
    pub fn commit_sync(&self, timeout: Duration) -> BoxFuture<'_, AcknowledgeResults> {
        Box::pin(async move {
            let (shared, deadline) = (&self.shared, self.shared.host.now() + timeout);
            shared.results.borrow_mut().clear();
            shared.accept_if_implicit();
            shared.queue_acknowledgements(Some(deadline));
            let unsent = |session: &ShareSession| session.unsent.keys().map(|it| it.partition).collect::<Vec<_>>();
            let partitions: Vec<Partition> = shared.sessions.borrow().values().flat_map(unsent).collect();
            shared.wait_for_sessions(deadline, |session| !session.is_committing()).await;
            let results = shared.results.take();
            let result = |it| (it, results.get(&it).copied().unwrap_or(Err(ErrorCode::RequestTimedOut.into())));
            partitions.into_iter().map(result).collect()
        })
    }

    /// Like [`ShareConsumer::commit_sync`], but does not wait. The results are reported only in events.
    pub fn commit_async(&self) {
        self.shared.accept_if_implicit();
        self.shared.queue_acknowledgements(Some(self.shared.host.now() + self.shared.config.api_timeout));
    }

    /// Sends the stored acknowledgements, closes the share sessions and leaves the group, waiting up to `timeout` in all.
    /// The leaders release all other records, in implicit mode also those of the last poll.
    pub fn close(self, timeout: Duration) -> LocalBoxFuture<()> {
        Box::pin(async move {
            let (shared, deadline) = (&self.shared, self.shared.host.now() + timeout);
            shared.is_closing.set(true);
            shared.queue_acknowledgements(Some(deadline));
            let is_closed = |it: &ShareSession| !it.is_open() && it.in_flight.is_none() && it.unsent.is_empty();
            shared.wait_for_sessions(deadline, is_closed).await;
            self.heartbeats.cancel();
            if shared.membership.borrow().poll_deadline.is_some() {
                timeout_at(&shared.host, deadline, shared.leave_group()).await;
            }
        })
    }
}

impl Drop for ShareConsumer {
    fn drop(&mut self) {
        self.heartbeats.cancel();
        self.requests.cancel();
        self.shared.network.close();
    }
}

impl Shared {
    async fn poll(&self, max_wait: Duration) -> Result<Vec<ShareRecord>, ShareError> {
        self.accept_if_implicit();
        if !self.deliveries.borrow().is_all_acknowledged() {
            return Err(ShareError::InvalidState("all records must be acknowledged in explicit acknowledgement mode"));
        }
        if self.membership.borrow().topics.is_empty() {
            return Err(ShareError::InvalidState("the consumer is not subscribed to any topics"));
        }
        let deadline = self.host.now() + max_wait;
        self.restart_poll_timer(deadline);
        // Acknowledgements travel with the next fetch, unless this poll needs none.
        let needs_fetch = !self.deliveries.borrow().has_records();
        self.queue_acknowledgements((!needs_fetch).then(|| self.host.now() + self.config.api_timeout));
        let result = timeout_at(&self.host, deadline, self.wait_for_records()).await;
        self.restart_poll_timer(self.host.now());
        result.unwrap_or(Ok(Vec::new()))
    }

    async fn wait_for_records(&self) -> Result<Vec<ShareRecord>, ShareError> {
        let group = self.config.group;
        let on_received = |record: &mut ShareRecord| {
            let ShareRecord { partition, offset, sequence, producer, delivery_count, cause, .. } = *record;
            let kind = EventKind::ShareRecordReceived { group, partition, offset, sequence, producer, delivery_count };
            record.cause = self.host.emit(cause, kind);
        };
        loop {
            let progress = self.progress.notified();
            if let Some(failure) = self.membership.borrow().failure {
                return Err(failure.into());
            }
            let records = self.deliveries.borrow_mut().take_records(self.config.max_poll_records as usize, on_received);
            if !records.is_empty() {
                return Ok(records);
            }
            if !self.deliveries.borrow().has_records() && !self.needs_records.replace(true) {
                self.wake.notify_one();
            }
            progress.await;
        }
    }

    /// Lets `max.poll.interval.ms` run from `start`. A consumer that is not a member joins.
    fn restart_poll_timer(&self, start: Time) {
        let mut membership = self.membership.borrow_mut();
        if membership.failure.is_none()
            && membership.poll_deadline.replace(start + self.config.max_poll_interval).is_none()
        {
            self.joined.notify_one();
        }
    }

    fn accept_if_implicit(&self) {
        if self.config.acknowledgement_mode == AcknowledgementMode::Implicit {
            self.deliveries.borrow_mut().accept_all();
        }
    }

    /// Passes the application's decisions to the sessions. With a deadline, and for renewals, they do not wait for a fetch.
    fn queue_acknowledgements(&self, commit_deadline: Option<Time>) {
        let mut sessions = self.sessions.borrow_mut();
        for (node, acknowledgements) in self.deliveries.borrow_mut().take_acknowledgements() {
            merge(&mut sessions.entry(node).or_default().unsent, acknowledgements);
        }
        let is_renewing = sessions.values().any(|session| has_renewal(&session.unsent));
        let deadline = commit_deadline.or(is_renewing.then(|| self.host.now() + self.config.api_timeout));
        for session in sessions.values_mut().filter(|session| !session.unsent.is_empty()) {
            session.commit_deadline = deadline.or(session.commit_deadline);
        }
        self.wake.notify_one();
    }

    async fn wait_for_sessions(&self, deadline: Time, is_done: impl Fn(&ShareSession) -> bool) {
        let wait = async {
            loop {
                let progress = self.progress.notified();
                if self.sessions.borrow().values().all(&is_done) {
                    return;
                }
                progress.await;
            }
        };
        timeout_at(&self.host, deadline, wait).await;
    }

    /// Makes `event` the cause of the next request to a leader, unless a later event is.
    fn observe(&self, event: EventId) {
        self.cause.set(self.cause.get().max(event));
    }

    fn topic_of(&self, id: Uuid) -> Option<Name> {
        self.network.with_metadata(|metadata| metadata.topics().find(|topic| metadata.topic_id(*topic) == id))
    }

    fn retry_backoff(&self, failures: u32) -> Duration {
        self.config.client.retry_policy().delay(failures, self.network.random()).max(Duration::from_millis(1))
    }
}
