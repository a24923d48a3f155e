//! The built-in consumer on OpenWire or STOMP. Neither protocol can give a single message back, so the client repeats a failed one itself.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use harness::context::RunState;
use host::{BoxFuture, Host};
use plan::{Ack, ActiveMqClient, Plan, Receiver};
use queue_harness::consumer::{CLOSE_TIMEOUT, Consumer};
use queue_harness::copies::{CopyResult, CopySender, Original};
use queue_harness::worker::{Delivery, Rollback};
use trace::{EventId, EventKind, Name, PublishFailure, Settlement};

use super::session::Session;
use super::{Incoming, Login, Outcome, Outgoing, Request, Subscribe};
use crate::link::Link;
use crate::message::{identify, queue_address, topic_address};
use crate::observer::ids;

/// The time before a failed message is processed again, as `initialRedeliveryDelay` of the Java client.
const REDELIVERY_DELAY: Duration = Duration::from_secs(1);

/// Runs node `instance` of a consumer. On `stop` it finishes its work, ends its subscriptions and closes its connection.
pub(crate) async fn consume(
    host: Host,
    plan: &Plan,
    (consumer, instance): (&plan::Consumer, u32),
    state: &RunState,
    stop: BoxFuture<'_, EventId>,
) {
    let process = &Consumer::new(&host, plan, consumer, state);
    let stages = process.worker.failures.policy.retry_stages.iter();
    let retry_queues = stages.map(|stage| plan::Source { queue: &stage.to, topic: None });
    let service = Service {
        process,
        client: consumer.activemq_client,
        options: consumer.receiver.as_ref().expect("every consumer has its options"),
        sources: plan.sources_of(&consumer.name, instance).into_iter().chain(retry_queues).collect(),
        current: RefCell::default(),
        subscriptions: RefCell::default(),
    };
    let link = Link::new(&host, plan, (&consumer.name, instance), process.subscriber.heartbeat);
    let stopped = Box::pin(async { _ = process.stopped.wait().await });
    // The connection outlives the request to shut down, since it carries the last acknowledgements.
    tokio::select! {
        biased;
        () = process.run(stop, stopped, Box::pin(service.close())) => {}
        () = service.stay_connected(link) => {}
    }
}

struct Service<'a> {
    process: &'a Consumer<'a>,
    client: ActiveMqClient,
    options: &'a Receiver,
    sources: Vec<plan::Source<'a>>,
    current: RefCell<Option<Rc<Session>>>,
    /// The queue of each subscription of the current session that the broker has confirmed, by its number.
    subscriptions: RefCell<BTreeMap<u64, Name>>,
}

impl Service<'_> {
    async fn stay_connected(&self, mut link: Link) {
        let process = self.process;
        let mut cause = process.state.wait_for_setup(process.host).await;
        while let Some((session, socket, login)) =
            process.unless_stopped(Session::open(&mut link, self.client, cause)).await
        {
            self.current.replace(Some(session.clone()));
            let requested = RefCell::default();
            cause = tokio::select! {
                biased;
                end = socket.run(|incoming, cause| self.on_incoming(&session, &requested.borrow(), incoming, cause)) => end,
                () = self.subscribe(&session, login, &requested, cause) => cause,
            };
            for queue in self.subscriptions.take().into_values() {
                process.record_subscription_end(queue, "connection-lost", cause);
            }
        }
        std::future::pending().await
    }

    /// Returns only if the broker refuses the login or a subscription.
    async fn subscribe(
        &self,
        session: &Session,
        login: Login,
        requested: &RefCell<BTreeMap<u64, Name>>,
        cause: EventId,
    ) {
        let Some(mut cause) = session.log_in(login, cause).await else { return };
        let Consumer { state, subscriber, worker, .. } = self.process;
        for source in &self.sources {
            let (number, queue) = (session.next_number(), Name::new(source.queue));
            let options = Subscribe {
                address: source.topic.map_or_else(|| queue_address(source.queue), topic_address),
                name: source.topic.map(String::from),
                is_durable: self.options.durable,
                // The copies in a retry queue were selected as originals.
                selector: self
                    .options
                    .selector
                    .as_ref()
                    .filter(|_| worker.failures.stage(queue) == 0)
                    .map(|it| it.text().to_owned()),
                prefetch: subscriber.prefetch,
                ack: subscriber.ack,
                is_transacted: self.client.is_transacted(),
            };
            requested.borrow_mut().insert(number, queue);
            let Ok(response) = session.call(Request::Subscribe(number, options), cause).await else { return };
            cause = self.note_subscribed(session, number, queue, response);
            state.created_topics.borrow_mut().extend(source.topic.map(|_| source.queue.into()));
        }
        std::future::pending().await
    }

    /// With OpenWire, the first delivery can come before the response to the subscription.
    fn note_subscribed(&self, session: &Session, number: u64, queue: Name, cause: EventId) -> EventId {
        match self.subscriptions.borrow_mut().insert(number, queue) {
            Some(_) => cause,
            None => session.host.emit(cause, EventKind::SubscriptionStarted { queue, broker: session.broker }),
        }
    }

    fn on_incoming(&self, session: &Rc<Session>, requested: &BTreeMap<u64, Name>, incoming: Incoming, cause: EventId) {
        let Incoming::Delivery { subscription, delivery, message, expiration } = incoming else { return };
        let (Consumer { worker, subscriber, stopped, .. }, queue) = (self.process, requested[&subscription]);
        if stopped.initialized() && subscriber.ack != Ack::Auto {
            return;
        }
        self.note_subscribed(session, subscription, queue, cause);
        let id = ids::producer_id_of(&message);
        let info = identify(&id, message.delivery_count, queue.as_str());
        let body = ids::native_of(&message).map_or_else(|| message.body.clone(), |amqp| amqp.body_bytes());
        worker.check_body(queue, info, cause, || &body);
        let original = worker.failures.makes_copies().then(|| Original {
            identity: message.correlation_id.clone().or_else(|| String::from_utf8(id.to_vec()).ok()),
            body: body.clone(),
            connection: Box::new(Copier(session.clone())),
        });
        let held = Held {
            session: session.clone(),
            delivery,
            expiration,
            is_transacted: self.client.is_transacted(),
            commit: None,
        };
        worker.add(queue, info, info.delivery_count > 0, (Box::new(held), original), cause);
    }

    async fn close(&self) {
        let Some(session) = self.current.take().filter(|it| it.is_open()) else { return };
        let cause = *self.process.stopped.wait().await;
        let subscriptions = self.subscriptions.borrow().clone();
        subscriptions.keys().for_each(|number| session.post(Request::Unsubscribe(*number), None, cause));
        // The process exits with or without the response.
        let _ = session.host.timeout(CLOSE_TIMEOUT, session.call(Request::Close, cause)).await;
        for queue in self.subscriptions.take().into_values() {
            self.process.record_subscription_end(queue, "closed", cause);
        }
    }
}

/// A delivery that the client holds.
struct Held {
    session: Rc<Session>,
    delivery: u64,
    /// The time after which the client gives the message up, by its own wall clock in milliseconds; 0 for never.
    expiration: i64,
    is_transacted: bool,
    /// The wait for the response to its commit.
    commit: Option<BoxFuture<'static, ()>>,
}

impl Held {
    /// Acknowledges the message in a transaction of its own, and returns the number of that transaction.
    fn begin_transaction(&self, cause: EventId) -> u64 {
        let id = self.session.next_number();
        self.session.post(Request::Begin(id), None, cause);
        let acknowledge = Request::Settle { delivery: self.delivery, outcome: Outcome::Accept, transaction: Some(id) };
        self.session.post(acknowledge, None, cause);
        id
    }

    /// Commits as the Java client does, which waits for the response. After a refusal the service reconnects, and so gets the
    /// message again.
    fn commit(&mut self, cause: EventId) {
        let session = self.session.clone();
        let response = session.call(Request::Commit(self.begin_transaction(cause)), cause);
        self.commit = Some(Box::pin(async move {
            if response.await.is_err() {
                session.abort();
            }
        }));
    }

    fn send(&self, outcome: Outcome, cause: EventId) {
        self.session.post(Request::Settle { delivery: self.delivery, outcome, transaction: None }, None, cause);
    }
}

impl Delivery for Held {
    fn tag(&self) -> u64 {
        self.delivery
    }

    fn is_open(&self) -> bool {
        self.session.is_open()
    }

    fn settle(&mut self, outcome: Settlement, cause: EventId) {
        match outcome {
            Settlement::Ack if self.is_transacted => self.commit(cause),
            Settlement::Ack => self.send(Outcome::Accept, cause),
            Settlement::Reject => self.send(Outcome::Poison, cause),
            // The service is shutting down, and the end of its subscription gives the message back.
            Settlement::Requeue => {}
        }
    }

    fn take_response(&mut self) -> Option<BoxFuture<'static, ()>> {
        self.commit.take()
    }

    fn begin(&mut self, cause: EventId) -> bool {
        let is_expired = self.expiration != 0 && self.session.host.wall() > self.expiration;
        if is_expired {
            self.send(Outcome::Expired, cause);
        }
        !is_expired
    }

    fn roll_back(&mut self) -> Rollback {
        if self.is_transacted {
            let cause = self.session.host.started();
            self.session.post(Request::Rollback(self.begin_transaction(cause)), None, cause);
        }
        Rollback::RedeliverAfter(REDELIVERY_DELAY)
    }
}

struct Copier(Rc<Session>);

impl CopySender for Copier {
    fn send<'a>(
        &'a self,
        original: &'a Original,
        id: String,
        queue: Name,
        cause: EventId,
    ) -> BoxFuture<'a, CopyResult> {
        let message = Box::new(Outgoing {
            address: queue_address(queue.as_str()),
            id,
            correlation_id: original.identity.clone(),
            jms_type: None,
            reply_to: None,
            properties: Vec::new(),
            body: original.body.clone(),
            is_text: false,
            is_persistent: true,
            expiration: 0,
        });
        Box::pin(async move {
            let result = self.0.call(Request::Send { message, transaction: None }, cause).await;
            result.map_err(|event| {
                (if self.0.is_open() { PublishFailure::Nacked } else { PublishFailure::ConnectionLost }, event)
            })
        })
    }
}
