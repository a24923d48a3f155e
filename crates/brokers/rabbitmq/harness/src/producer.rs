//! The built-in producer service. It publishes the messages of `queue::producer` on one channel after another.

use harness::context::RunState;
use host::{Host, Time};
use plan::{Plan, Publisher};
use queue_harness::message::MessageInfo;
use queue_harness::producer::{FULL_SOCKET_POLL, MAX_UNSENT_BYTES, Producer};
use queue_harness::services::{REOPEN_DELAY, wait_for_owned_queues, wait_for_undeclared_queue};
use rabbitmq_client::{Channel, Connection, Error, Event, request};
use trace::{EventId, EventKind, PublishFailure};

use super::link::{Link, local_name, login_for};
use super::message;

/// Runs node `instance` of a producer until it is killed.
pub async fn produce(host: Host, plan: &Plan, (spec, instance): (&plan::Producer, u32), state: &RunState) {
    let mut cause = state.wait_for_setup(&host).await;
    wait_for_owned_queues(&host, plan, state).await;
    wait_for_undeclared_queue(&host, plan, state, spec).await;
    let mut producer = Producer::new(&host, plan, (spec, instance), state);
    let (config, brokers) = (login_for(plan, &spec.topic), plan.broker_order(&spec.name, instance));
    let mut link = Link::new(&host, config, brokers, producer.source.publisher.heartbeat);
    loop {
        let connection = producer.create_messages_during(link.connect(cause)).await;
        cause = use_connection(&mut producer, plan, &connection).await;
    }
}

/// Publishes on one channel after another, and returns the event that ended the connection.
async fn use_connection(producer: &mut Producer<'_>, plan: &Plan, connection: &Connection) -> EventId {
    let mut cause = connection.opened();
    loop {
        let error =
            match producer.create_messages_during(open_channel(connection, producer.source.publisher, cause)).await {
                Ok(channel) => use_channel(producer, plan, channel).await,
                Err(error) => error,
            };
        cause = error.cause;
        producer.on_channel_lost(cause);
        if !error.is_channel_error() {
            return cause;
        }
        producer.create_messages_during(producer.host.sleep(REOPEN_DELAY)).await;
    }
}

async fn open_channel(connection: &Connection, publisher: &Publisher, cause: EventId) -> Result<Channel, Error> {
    let mut channel = connection.open_channel(cause).await?;
    if publisher.confirms {
        channel.call(cause, request::select_confirms()).await?;
    }
    Ok(channel)
}

async fn use_channel(producer: &mut Producer<'_>, plan: &Plan, mut channel: Channel) -> Error {
    loop {
        let next_write = publish_waiting(producer, plan, &mut channel);
        tokio::select! {
            biased;
            event = channel.next() => match event {
                Ok((event, cause)) => on_event(producer, event, cause),
                Err(error) => return error,
            },
            () = producer.host.sleep_until(producer.next_message().min(next_write)) => producer.create_message_if_due(),
        }
    }
}

/// Publishes the waiting messages as far as the socket takes them. Returns the time at which there may be more to do.
fn publish_waiting(producer: &mut Producer, plan: &Plan, channel: &mut Channel) -> Time {
    let (now, publisher) = (producer.host.now(), producer.source.publisher);
    while channel.is_open() && channel.connection().unsent_bytes() < MAX_UNSENT_BYTES {
        let Some((attempt, cause)) = producer.take_next(now) else { return producer.outbox.next_retry() };
        let key = producer.source.routing_key(attempt.number);
        let content = message::content(&mut producer.source, attempt.number);
        let key = if publisher.exchange.is_empty() { local_name(plan, &key) } else { &key };
        let sequence =
            channel.publish(cause, local_name(plan, &publisher.exchange), key, publisher.mandatory, &content);
        if publisher.confirms {
            producer.outbox.on_published(sequence, attempt);
        } else {
            producer.on_sent_unconfirmed(attempt, cause);
        }
    }
    now + FULL_SOCKET_POLL
}

fn on_event(producer: &mut Producer, event: Event, cause: EventId) {
    let (host, confirms) = (producer.host, producer.source.publisher.confirms);
    match event {
        Event::Confirm { delivery_tag, multiple, is_ack } => {
            let completions = producer.outbox.on_confirm(delivery_tag, multiple, is_ack, host.now(), cause);
            producer.record_completions(completions, cause);
        }
        Event::Return { content, .. } => match message::info(&content) {
            MessageInfo { number: Some(number), .. } if confirms => producer.outbox.on_returned(number),
            MessageInfo { id: message, .. } => {
                let reason = PublishFailure::Returned;
                host.emit(cause, EventKind::PublishFailed { message, reason, will_retry: false });
            }
        },
        Event::Blocked(blocked) => {
            host.emit(cause, EventKind::PublisherBlocked { blocked });
        }
        Event::Delivery(_) | Event::Cancelled(_) => panic!("a channel without a consumer got {event:?}"),
    }
}
