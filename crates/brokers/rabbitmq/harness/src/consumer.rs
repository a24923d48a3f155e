//! The built-in consumer service. It stays subscribed to each of its queues, with one connection and a channel for each queue.

use std::cell::RefCell;

use futures_util::future::join_all;
use harness::context::RunState;
use harness::services::failing;
use host::{BoxFuture, Host};
use plan::{Ack, Plan};
use queue_harness::consumer::{CLOSE_TIMEOUT, Consumer};
use queue_harness::worker;
use rabbitmq_client::{AMQPValue, Channel, Connection, Delivery, Error, Event, FieldTable, Sender, request};
use trace::{EventId, EventKind, Name, Settlement};

use super::link::{Link, local_name, login_for};
use super::{copies, declare, message};

/// Runs node `instance` of a consumer. On `stop` it cancels its subscriptions, finishes its work and closes its connection.
pub async fn consume(
    host: Host,
    plan: &Plan,
    (consumer, instance): (&plan::Consumer, u32),
    state: &RunState,
    stop: BoxFuture<'_, EventId>,
) {
    let process = &Consumer::new(&host, plan, consumer, state);
    let service = Service { host: &host, plan, consumer, process, to_close: RefCell::default() };
    let config = login_for(plan, &consumer.topics[0]);
    let link = Link::new(&host, config, plan.broker_order(&consumer.name, instance), process.subscriber.heartbeat);
    process.run(stop, Box::pin(service.stay_connected(link)), Box::pin(service.close())).await;
}

struct Service<'a> {
    host: &'a Host,
    plan: &'a Plan,
    consumer: &'a plan::Consumer,
    process: &'a Consumer<'a>,
    /// The subscriptions that a shutdown has cancelled. Their channels stay open for the last acknowledgement.
    to_close: RefCell<Vec<(Name, Channel)>>,
}

impl Service<'_> {
    /// Returns after a request to shut down.
    async fn stay_connected(&self, mut link: Link) {
        let Some(mut cause) = self.process.unless_stopped(self.process.state.wait_for_setup(self.host)).await else {
            return;
        };
        while let Some(connection) = self.process.unless_stopped(link.connect(cause)).await {
            let subscription = |queue| self.stay_subscribed(&connection, queue);
            join_all(failing::sources(self.consumer).into_iter().map(subscription)).await;
            let Some(error) = self.process.unless_stopped(connection.closed()).await else { return };
            cause = error.cause;
        }
    }

    /// Subscribes again after each cancellation and channel error. Returns at the end of the connection, or after a request to shut down.
    async fn stay_subscribed(&self, connection: &Connection, queue: Name) {
        let (mut reusable, mut cause) = (None, connection.opened());
        while let Some(subscribed) =
            self.process.unless_stopped(self.subscribe(connection, reusable.take(), queue, cause)).await
        {
            cause = match subscribed {
                Ok(mut channel) => match self.process.unless_stopped(self.receive(&mut channel, queue)).await {
                    Some(ended) => {
                        reusable = Some(channel).filter(Channel::is_open);
                        ended
                    }
                    None => return self.cancel(channel, queue).await,
                },
                Err(error) => error.cause,
            };
            if !self.process.may_resubscribe(connection.closed()).await {
                return;
            }
        }
    }

    /// Declares the queue if this service owns it, and starts a consumer.
    async fn subscribe(
        &self,
        connection: &Connection,
        channel: Option<Channel>,
        queue: Name,
        mut cause: EventId,
    ) -> Result<Channel, Error> {
        let mut channel = match channel {
            Some(channel) => channel,
            None => connection.open_channel(cause).await?,
        };
        if self.plan.queueing().queue(queue.as_str()).is_some_and(|it| it.owner.as_ref() == Some(&self.consumer.name)) {
            let queueing = &self.plan.declared_topology();
            let owned = queueing.queue(queue.as_str()).expect("only a [[queue]] has an owner");
            for method in declare::queue_with_bindings(owned, queueing) {
                cause = channel.call(cause, method).await?.1;
            }
            self.process.state.created_topics.borrow_mut().insert(owned.name.clone());
        }
        let mut arguments = FieldTable::default();
        if let Some(priority) = self.process.subscriber.priority {
            arguments.insert("x-priority".into(), AMQPValue::LongInt(priority));
        }
        cause = channel.call(cause, request::prefetch(self.process.subscriber.prefetch)).await?.1;
        let (name, no_ack) = (local_name(self.plan, queue.as_str()), self.process.subscriber.ack == Ack::Auto);
        cause = channel.call(cause, request::consume(name, no_ack, arguments)).await?.1;
        self.host.emit(cause, EventKind::SubscriptionStarted { queue, broker: connection.peer() });
        Ok(channel)
    }

    /// Passes deliveries to the worker, and returns the `SubscriptionEnded` event. Cancel-safe.
    async fn receive(&self, channel: &mut Channel, queue: Name) -> EventId {
        let (reason, cause) = loop {
            match channel.next().await {
                Ok((Event::Delivery(delivery), cause)) => self.on_delivery(queue, &delivery, channel.sender(), cause),
                Ok((Event::Cancelled(_), cause)) => break ("cancelled", cause),
                Ok(_) => {}
                Err(error) if error.is_channel_error() => break ("channel-closed", error.cause),
                Err(error) => break ("connection-lost", error.cause),
            }
        };
        self.process.record_subscription_end(queue, reason, cause)
    }

    /// Ends a subscription at a shutdown, and takes the deliveries that were on their way.
    async fn cancel(&self, mut channel: Channel, queue: Name) {
        let cause = *self.process.stopped.wait().await;
        let cancel = channel.call(cause, request::cancel(local_name(self.plan, queue.as_str())));
        // Closing the connection ends the subscription too, so a failure changes nothing.
        let _ = self.host.timeout(CLOSE_TIMEOUT, cancel).await;
        while let Some(Ok((event, cause))) = channel.try_next() {
            if let Event::Delivery(delivery) = event {
                self.on_delivery(queue, &delivery, channel.sender(), cause);
            }
        }
        self.to_close.borrow_mut().push((queue, channel));
    }

    fn on_delivery(&self, queue: Name, delivery: &Delivery, channel: Sender, cause: EventId) {
        let worker = &self.process.worker;
        let prefix = || queue.as_str().len() - local_name(self.plan, queue.as_str()).len();
        let original = || copies::original(&delivery.content, channel.connection(), prefix());
        let original = worker.failures.makes_copies().then(original);
        let handle = Box::new(Unsettled { channel, tag: delivery.delivery_tag });
        let info = message::info(&delivery.content);
        worker.check_body(queue, info, cause, || &delivery.content.body);
        worker.add(queue, info, delivery.redelivered, (handle, original), cause);
    }

    async fn close(&self) {
        let (subscriptions, cause) = (self.to_close.take(), *self.process.stopped.wait().await);
        for (queue, _) in &subscriptions {
            self.process.record_subscription_end(*queue, "closed", cause);
        }
        if let Some((_, channel)) = subscriptions.first() {
            // The process exits with or without the response.
            let _ = self.host.timeout(CLOSE_TIMEOUT, channel.connection().close(cause)).await;
        }
    }
}

/// A delivery on a channel.
struct Unsettled {
    channel: Sender,
    tag: u64,
}

impl worker::Delivery for Unsettled {
    fn tag(&self) -> u64 {
        self.tag
    }

    fn is_open(&self) -> bool {
        self.channel.is_open()
    }

    fn settle(&mut self, outcome: Settlement, cause: EventId) {
        let method = match outcome {
            Settlement::Ack => request::ack(self.tag),
            Settlement::Requeue => request::nack(self.tag, true),
            Settlement::Reject => request::nack(self.tag, false),
        };
        self.channel.send(cause, method);
    }
}
