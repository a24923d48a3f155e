//! The built-in consumer service. It stays subscribed to each of its queues, with one connection and a channel for each queue.

use std::cell::RefCell;
use std::time::Duration;

use host::{BoxFuture, Host};
use rabbitmq_client::{AMQPValue, Channel, Connection, Error, Event, FieldTable, request};
use scenario::{Ack, Plan, Subscriber};
use tokio::sync::SetOnce;
use trace::{EventId, EventKind, Name};

use super::declare;
use super::link::{Link, REOPEN_DELAY};
use super::worker::{Exit, Worker};
use crate::queue::join::join_all;
use crate::queue::services::wait_for_setup;
use crate::run_state::RunState;

/// The time that a stopping consumer waits for each response of its broker.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs node `instance` of a consumer. On `stop` it cancels its subscriptions, finishes its work and closes its connection.
pub async fn consume(
    host: Host,
    plan: &Plan,
    (consumer, instance): (&scenario::Consumer, u32),
    state: &RunState,
    stop: impl Future<Output = EventId>,
) {
    let subscriber = plan.queueing.subscriber(&consumer.name).expect("every consumer has its options");
    let worker = Worker::new(&host, state, subscriber, Duration::from_nanos(consumer.process.nanos()));
    let (stopped, to_close) = Default::default();
    let service = Service { host: &host, plan, state, consumer, subscriber, worker, stopped, to_close };
    let link = Link::new(&host, plan.broker_order(&consumer.name, instance), subscriber.heartbeat);
    let receive = async {
        let forward_stop = async { service.stopped.set(stop.await).expect("a process is stopped once") };
        tokio::join!(biased; forward_stop, service.stay_connected(link));
        service.worker.finish();
        std::future::pending().await
    };
    let exit = tokio::select! {
        biased;
        exit = receive => exit,
        exit = service.worker.run() => exit,
    };
    match exit {
        Exit::Finished => service.close().await,
        Exit::Crashed(cause) => {
            state.report_failure(&host);
            host.exit(cause);
        }
    }
}

struct Service<'a> {
    host: &'a Host,
    plan: &'a Plan,
    state: &'a RunState,
    consumer: &'a scenario::Consumer,
    subscriber: &'a Subscriber,
    worker: Worker<'a>,
    /// The request to shut down.
    stopped: SetOnce<EventId>,
    /// The subscriptions that a shutdown has cancelled. Their channels stay open for the last acknowledgement.
    to_close: RefCell<Vec<(Name, Channel)>>,
}

impl Service<'_> {
    /// Returns after a request to shut down.
    async fn stay_connected(&self, mut link: Link) {
        let Some(mut cause) = self.unless_stopped(wait_for_setup(self.host, self.state)).await else { return };
        while let Some(connection) = self.unless_stopped(link.connect(cause)).await {
            let subscription =
                |queue: &String| Box::pin(self.stay_subscribed(&connection, Name::new(queue))) as BoxFuture<'_, ()>;
            join_all(self.consumer.topics.iter().map(subscription).collect()).await;
            let Some(error) = self.unless_stopped(connection.closed()).await else { return };
            cause = error.cause;
        }
    }

    /// Subscribes again after each cancellation and channel error. Returns at the end of the connection, or after a request to shut down.
    async fn stay_subscribed(&self, connection: &Connection, queue: Name) {
        let (mut reusable, mut cause) = (None, connection.opened());
        while let Some(subscribed) =
            self.unless_stopped(self.subscribe(connection, reusable.take(), queue, cause)).await
        {
            cause = match subscribed {
                Ok(mut channel) => match self.unless_stopped(self.receive(&mut channel, queue)).await {
                    Some(ended) => {
                        reusable = Some(channel).filter(Channel::is_open);
                        ended
                    }
                    None => return self.cancel(channel, queue).await,
                },
                Err(error) => error.cause,
            };
            if self
                .unless_stopped(self.host.timeout(REOPEN_DELAY, connection.closed()))
                .await
                .is_none_or(|closed| closed.is_ok())
            {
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
        let queueing = &self.plan.queueing;
        if let Some(owned) = queueing.queue(queue.as_str()).filter(|it| it.owner.as_ref() == Some(&self.consumer.name))
        {
            for method in declare::queue_with_bindings(owned, queueing) {
                cause = channel.call(cause, method).await?.1;
            }
            self.state.created_topics.borrow_mut().insert(owned.name.clone());
        }
        let mut arguments = FieldTable::default();
        if let Some(priority) = self.subscriber.priority {
            arguments.insert("x-priority".into(), AMQPValue::LongInt(priority));
        }
        cause = channel.call(cause, request::prefetch(self.subscriber.prefetch)).await?.1;
        cause =
            channel.call(cause, request::consume(queue.as_str(), self.subscriber.ack == Ack::Auto, arguments)).await?.1;
        self.host.emit(cause, EventKind::SubscriptionStarted { queue, broker: connection.peer() });
        Ok(channel)
    }

    /// Passes deliveries to the worker, and returns the `SubscriptionEnded` event. Cancel-safe.
    async fn receive(&self, channel: &mut Channel, queue: Name) -> EventId {
        let (reason, cause) = loop {
            match channel.next().await {
                Ok((Event::Delivery(delivery), cause)) => self.worker.add(queue, &delivery, channel.sender(), cause),
                Ok((Event::Cancelled(_), cause)) => break ("cancelled", cause),
                Ok(_) => {}
                Err(error) if error.is_channel_error() => break ("channel-closed", error.cause),
                Err(error) => break ("connection-lost", error.cause),
            }
        };
        self.host.emit(cause, EventKind::SubscriptionEnded { queue, reason: Name::new(reason) })
    }

    /// Ends a subscription at a shutdown, and takes the deliveries that were on their way.
    async fn cancel(&self, mut channel: Channel, queue: Name) {
        let cause = *self.stopped.wait().await;
        // Closing the connection ends the subscription too, so a failure changes nothing.
        let _ = self.host.timeout(CLOSE_TIMEOUT, channel.call(cause, request::cancel(queue.as_str()))).await;
        while let Some(Ok((event, cause))) = channel.try_next() {
            if let Event::Delivery(delivery) = event {
                self.worker.add(queue, &delivery, channel.sender(), cause);
            }
        }
        self.to_close.borrow_mut().push((queue, channel));
    }

    /// Closes the connection, and ends the process.
    async fn close(&self) {
        let (subscriptions, cause) = (self.to_close.take(), *self.stopped.wait().await);
        for (queue, _) in &subscriptions {
            self.host.emit(cause, EventKind::SubscriptionEnded { queue: *queue, reason: Name::new("closed") });
        }
        if let Some((_, channel)) = subscriptions.first() {
            // The process exits with or without the response.
            let _ = self.host.timeout(CLOSE_TIMEOUT, channel.connection().close(cause)).await;
        }
        self.host.exit(cause);
    }

    /// Runs `future`, or returns `None` at a request to shut down.
    async fn unless_stopped<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            _ = self.stopped.wait() => None,
            output = future => Some(output),
        }
    }
}
