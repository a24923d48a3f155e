//! The built-in consumer service. It stays subscribed to each of its queues or topics, with one connection and a link for each.

use std::cell::RefCell;
use std::rc::Rc;

use activemq_broker::Flaw;
use amqp_client::v10::{Attach, Role, SenderSettleMode, attach_request};
use amqp_client::{Connection, Delivery, Error, ErrorKind, Event, Target};
use futures_util::future::join_all;
use harness::context::RunState;
use host::{BoxFuture, Host};
use plan::{Ack, ActiveMqClient, Plan, Receiver};
use queue_harness::consumer::{CLOSE_TIMEOUT, Consumer};
use trace::{EventId, EventKind, Name};

use super::consumer_audit::ConsumerAudit;
use super::copies;
use super::delivery::{AmqpDelivery, JmsDelivery, Subscription};
use super::link::{Link, process_id};
use super::message::{self, OpenWireId};
use super::nodes::flaws;

/// Runs node `instance` of a consumer. On `stop` it finishes its work, detaches its links and closes its connection.
pub async fn consume(
    host: Host,
    plan: &Plan,
    (consumer, instance): (&plan::Consumer, u32),
    state: &RunState,
    stop: BoxFuture<'_, EventId>,
) {
    let process = &Consumer::new(&host, plan, consumer, state);
    let stages = process.worker.failures.policy.retry_stages.iter();
    let retry_queues = stages.map(|stage| plan::Source { queue: &stage.to, topic: None });
    let sources = plan.sources_of(&consumer.name, instance).into_iter().chain(retry_queues);
    let service = Service {
        process,
        kind: consumer.activemq_client,
        options: consumer.receiver.as_ref().expect("every consumer has its options"),
        inputs: sources.map(|source| Input { source, queue: Name::new(source.queue), audit: Rc::default() }).collect(),
        keeps_prefetched_in_audit: flaws(plan).is_on(Flaw::RedeliveryTakenForDuplicate),
        last_copy: Rc::new(RefCell::new(OpenWireId { producer: process_id(&host), sequence: 0 })),
        to_close: RefCell::default(),
    };
    let link = Link::new(&host, plan, (&consumer.name, instance), process.subscriber.heartbeat);
    process.run(stop, Box::pin(service.stay_connected(link)), Box::pin(service.close())).await;
}

/// A queue or a subscription from which the process receives.
struct Input<'a> {
    source: plan::Source<'a>,
    queue: Name,
    audit: Rc<RefCell<ConsumerAudit>>,
}

struct Service<'a> {
    process: &'a Consumer<'a>,
    kind: ActiveMqClient,
    options: &'a Receiver,
    inputs: Vec<Input<'a>>,
    keeps_prefetched_in_audit: bool,
    last_copy: Rc<RefCell<OpenWireId>>,
    /// The links that a shutdown has drained. They stay attached for the last acknowledgement.
    to_close: RefCell<Vec<(Name, Rc<Subscription>, Connection)>>,
}

impl Service<'_> {
    /// Returns after a request to shut down.
    async fn stay_connected(&self, mut link: Link) {
        let process = self.process;
        let Some(mut cause) = process.unless_stopped(process.state.wait_for_setup(process.host)).await else { return };
        while let Some(connection) = process.unless_stopped(link.connect(cause)).await {
            let subscriptions = self.inputs.iter().map(|input| self.stay_subscribed(&connection, input));
            link.monitor(&connection, join_all(subscriptions)).await;
            let Some(error) = process.unless_stopped(connection.closed()).await else { return };
            cause = error.cause;
        }
    }

    /// Attaches again whenever the broker ends the link. Returns at the end of the connection, or after a request to shut down.
    async fn stay_subscribed(&self, connection: &Connection, input: &Input<'_>) {
        let (process, mut cause) = (self.process, connection.opened());
        while let Some(subscribed) = process.unless_stopped(self.subscribe(connection, input, cause)).await {
            cause = match subscribed {
                Ok(subscription) => match process.unless_stopped(self.receive(&subscription, input)).await {
                    Some(error) => self.on_link_ended(&subscription, input, &error),
                    None => return self.drain(connection, subscription, input).await,
                },
                Err(error) => error.cause,
            };
            if !process.may_resubscribe(connection.closed()).await {
                return;
            }
        }
    }

    async fn subscribe(
        &self,
        connection: &Connection,
        Input { source, queue, .. }: &Input<'_>,
        cause: EventId,
    ) -> Result<Rc<Subscription>, Error> {
        let Consumer { host, state, subscriber, worker, .. } = self.process;
        let (name, mut terminus) = (source.topic.unwrap_or(source.queue), message::source(*source, self.options));
        // The copies in a retry queue were selected as originals.
        terminus.filter.take_if(|_| worker.failures.stage(*queue) > 0);
        let snd_settle_mode =
            if subscriber.ack == Ack::Auto { SenderSettleMode::Settled } else { SenderSettleMode::Unsettled };
        let attach = attach_request(name, Role::Receiver, Some(terminus), Some(Target::default()));
        let receiver = connection.attach_receiver(Attach { snd_settle_mode, ..attach }, cause).await?;
        if self.kind == ActiveMqClient::Jms {
            // After a failover, the Java client takes no message before its listener has returned.
            worker.wait_for_current_job().await;
        }
        if source.topic.is_some() {
            state.created_topics.borrow_mut().insert(source.queue.into());
        }
        let started = EventKind::SubscriptionStarted { queue: *queue, broker: connection.peer() };
        receiver.set_credit(host.emit(receiver.attached(), started), subscriber.prefetch.into());
        Ok(Subscription::new(receiver, worker.failures.makes_copies().then(|| connection.clone())))
    }

    /// Passes deliveries to the worker until the link ends. Cancel-safe.
    async fn receive(&self, subscription: &Rc<Subscription>, input: &Input<'_>) -> Error {
        loop {
            if let Err(error) = self.receive_until_drained(subscription, input).await {
                return error;
            }
        }
    }

    async fn receive_until_drained(&self, subscription: &Rc<Subscription>, input: &Input<'_>) -> Result<(), Error> {
        loop {
            match subscription.receiver.next().await {
                Ok((Event::Delivery(delivery), cause)) => self.on_delivery(subscription, input, delivery, cause),
                Ok((Event::Drained, _)) => return Ok(()),
                Err(error @ Error { kind: ErrorKind::InvalidMessage(_), .. }) => {
                    panic!("{} delivered a message that no producer sent: {error}", input.queue)
                }
                Err(error) => return Err(error),
            }
        }
    }

    fn on_delivery(&self, subscription: &Rc<Subscription>, input: &Input, delivery: Delivery, cause: EventId) {
        let (Consumer { host, worker, .. }, Delivery { id, is_settled, message }) = (self.process, delivery);
        let (queue, info) = (input.queue, message::info(&message, input.source.queue));
        worker.check_body(queue, info, cause, || message.body_bytes());
        let original =
            subscription.connection.as_ref().map(|connection| copies::original(&message, connection, &self.last_copy));
        let transfer = AmqpDelivery { subscription: subscription.clone(), id, is_settled };
        if self.kind == ActiveMqClient::Amqp {
            return worker.add(queue, info, info.delivery_count > 0, (Box::new(transfer), original), cause);
        }
        let message_id = OpenWireId::of(&message);
        if message_id.as_ref().is_some_and(|it| !input.audit.borrow_mut().insert(it)) {
            let suppressed =
                EventKind::DuplicateSuppressed { queue, message: info.id, by: Name::new("consumer-audit") };
            let reason = format!("Suppressing duplicate delivery on connection, consumer {}", process_id(host));
            return subscription.poison(id, reason, host.emit(cause, suppressed));
        }
        subscription.prefetched.borrow_mut().extend(message_id.clone().map(|it| (id, it)));
        let delivery = JmsDelivery {
            transfer,
            host: (*host).clone(),
            policy: self.options.redelivery,
            audit: input.audit.clone(),
            message: message_id,
            failures: info.delivery_count,
            expires: message.properties().absolute_expiry_time.as_ref().map(|time| time.milliseconds()),
        };
        worker.add(queue, info, info.delivery_count > 0, (Box::new(delivery), original), cause);
    }

    /// Returns the `SubscriptionEnded` event.
    fn on_link_ended(&self, subscription: &Subscription, input: &Input, error: &Error) -> EventId {
        if !self.keeps_prefetched_in_audit {
            subscription.prefetched.take().values().for_each(|id| input.audit.borrow_mut().remove(id));
        }
        let reason = if error.is_link_error() { "channel-closed" } else { "connection-lost" };
        self.process.record_subscription_end(input.queue, reason, error.cause)
    }

    /// Gives the link's credit back at a shutdown, and takes the deliveries that were on their way.
    async fn drain(&self, connection: &Connection, subscription: Rc<Subscription>, input: &Input<'_>) {
        subscription.wants_more.set(false);
        let receiver = &subscription.receiver;
        receiver.drain(*self.process.stopped.wait().await, receiver.credit());
        // Closing the connection ends the link too, so a failure changes nothing.
        let _ = self.process.host.timeout(CLOSE_TIMEOUT, self.receive_until_drained(&subscription, input)).await;
        self.to_close.borrow_mut().push((input.queue, subscription, connection.clone()));
    }

    /// Detaches the links without closing them, so that durable subscriptions stay and prefetched messages are not marked.
    async fn close(&self) {
        let (mut last, cause) = (None, *self.process.stopped.wait().await);
        for (queue, subscription, connection) in self.to_close.take() {
            self.process.record_subscription_end(queue, "closed", cause);
            assert!(Rc::into_inner(subscription).is_some(), "a finished worker holds no delivery");
            last = Some(connection);
        }
        if let Some(connection) = last {
            // The process exits with or without the response.
            let _ = self.process.host.timeout(CLOSE_TIMEOUT, connection.close(cause)).await;
        }
    }
}
