//! The task that decides which ShareFetch and ShareAcknowledge requests to send.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use trace::Partition;
use wire::kafka::{ErrorCode, Request};

use super::Shared;
use super::acknowledgements::{Acknowledgements, TopicIdPartition};
use super::session::{RequestKind, ShareSession};
use crate::config::AcquireMode;
use crate::network::timeout_at;

impl Shared {
    pub(super) async fn run_requests(self: Rc<Self>) {
        loop {
            self.send_commits();
            // As in Java, no fetch is sent to any broker while a commit is waiting.
            let is_committing = self.sessions.borrow().values().any(ShareSession::is_committing);
            if self.needs_records.get() && !is_committing && !self.is_closing.get() {
                self.send_fetches();
            }
            let now = self.host.now();
            let retry_at = self.sessions.borrow().values().filter_map(|it| it.retry_at).filter(|at| *at > now).min();
            match retry_at {
                Some(at) => _ = timeout_at(&self.host, at, self.wake.notified()).await,
                None => self.wake.notified().await,
            }
        }
    }

    /// Sends the acknowledgements that cannot wait for a fetch, and closes the sessions of a closing consumer.
    fn send_commits(self: &Rc<Self>) {
        let (now, is_closing) = (self.host.now(), self.is_closing.get());
        for (&node, session) in self.sessions.borrow_mut().iter_mut().filter(|(_, it)| it.in_flight.is_none()) {
            // A failed fetch does not delay a commit: it has reset the session, so the commit fails at once.
            let is_backing_off = session.is_open() && session.retry_at.is_some_and(|at| at > now);
            let kind = match session.commit_deadline {
                _ if is_closing => RequestKind::Close,
                Some(deadline) if !is_backing_off => RequestKind::Acknowledge(deadline),
                _ => continue,
            };
            session.commit_deadline = None;
            let acknowledgements = self.take_unsent(node, session, ErrorCode::ShareSessionNotFound);
            if session.is_open() && (is_closing || !acknowledgements.is_empty()) {
                let request =
                    session.acknowledge_request((&self.config, self.membership.borrow().id), kind, &acknowledgements);
                self.send(node, session, kind, request, acknowledgements);
            }
        }
    }

    fn send_fetches(self: &Rc<Self>) {
        let mut by_leader = self.partitions_by_leader();
        let mut sessions = self.sessions.borrow_mut();
        by_leader.keys().for_each(|node| _ = sessions.entry(*node).or_default());
        let now = self.host.now();
        let is_free = |it: &ShareSession| it.in_flight.is_none() && it.retry_at.is_none_or(|at| at <= now);
        // With a record limit the leaders take turns, since each could hand out `max.poll.records`.
        // As in Java, a leader without records therefore delays the others by `fetch.max.wait.ms` in each turn.
        let is_limited = self.config.acquire_mode == AcquireMode::RecordLimit;
        let is_fetching = sessions.values().any(|session| session.in_flight == Some(RequestKind::Fetch));
        let free = by_leader.keys().copied().filter(|node| !is_fetching && is_free(&sessions[node]));
        let next_leader = free.min_by_key(|node| (*node <= self.last_fetched.get(), *node));
        for (&node, session) in sessions.iter_mut().filter(|(_, session)| is_free(session)) {
            let partitions = by_leader.remove(&node).unwrap_or_default();
            let acknowledgements = self.take_unsent(node, session, ErrorCode::NotLeaderOrFollower);
            let kind = if !partitions.is_empty() && (!is_limited || next_leader == Some(node)) {
                self.last_fetched.set(node);
                RequestKind::Fetch
            } else if !acknowledgements.is_empty() || (session.is_open() && !session.has_partitions(&partitions)) {
                RequestKind::Update
            } else {
                continue;
            };
            let request =
                session.fetch_request((&self.config, self.membership.borrow().id), kind, partitions, &acknowledgements);
            self.send(node, session, kind, request, acknowledgements);
        }
    }

    /// Groups the assigned partitions by leader, and requests metadata for those whose topic or leader is unknown.
    fn partitions_by_leader(&self) -> BTreeMap<i32, BTreeSet<TopicIdPartition>> {
        let mut by_leader: BTreeMap<i32, BTreeSet<TopicIdPartition>> = BTreeMap::new();
        for &(topic_id, index) in &self.membership.borrow().assignment {
            let partition = self.topic_of(topic_id).map(|topic| Partition { topic, index });
            match partition.and_then(|partition| Some((partition, self.network.current_leader(partition).leader?))) {
                Some((partition, leader)) => {
                    by_leader.entry(leader).or_default().insert(TopicIdPartition { partition, topic_id });
                }
                None => self.network.request_refresh_once(self.cause.get()),
            }
        }
        by_leader
    }

    /// Takes the acknowledgements that the session can send. The others fail: records can be acknowledged only at the
    /// leader that handed them out, and not in a new session.
    fn take_unsent(&self, node: i32, session: &mut ShareSession, error_without_session: ErrorCode) -> Acknowledgements {
        let mut acknowledgements = std::mem::take(&mut session.unsent);
        acknowledgements.retain(|it, decisions| {
            let error = match self.network.current_leader(it.partition).leader {
                Some(leader) if leader != node => ErrorCode::NotLeaderOrFollower,
                _ if !session.is_open() => error_without_session,
                _ => return true,
            };
            self.complete(self.cause.get(), it.partition, decisions, Err(error.into()));
            false
        });
        acknowledgements
    }

    fn send(
        self: &Rc<Self>,
        node: i32,
        session: &mut ShareSession,
        kind: RequestKind,
        request: Request,
        acknowledgements: Acknowledgements,
    ) {
        session.in_flight = Some(kind);
        let (shared, cause) = (self.clone(), self.cause.get());
        // The task ends with the call, which fails when the consumer is dropped.
        self.host.spawn("kafka share request", async move {
            let reply = shared.network.call(node, cause, &request).await;
            shared.handle_reply(node, kind, acknowledgements, reply);
        });
    }
}
