//! The methods that start and cancel consumers, and Basic.Get.

use std::rc::Rc;

use amqp::v091::{Exception, FieldTable, Method, ReplyCode, ShortString};
use rabbitmq_metadata::Access;
use rabbitmq_queue::{Command, ConsumerId, Kind, Refusal, Reply, Subscription, consumer_priority};
use trace::EventKind;

use super::ChannelContext;
use super::deliver::Consumer;
use super::operation::{Attempts, Operation, Outcome};
use super::reply_to::REPLY_TO;
use crate::access::Resource;
use crate::cluster::Request;
use crate::metadata::QueueInfo;

/// The arguments of a Basic.Consume.
struct ConsumeOptions {
    tag: ShortString,
    auto_ack: bool,
    exclusive: bool,
    nowait: bool,
    arguments: FieldTable,
}

impl ChannelContext<'_> {
    fn consumer_by_tag(&self, tag: &ShortString) -> Option<(ConsumerId, &Consumer)> {
        self.state.consumers.iter().find(|(_, consumer)| consumer.tag == *tag).map(|(id, consumer)| (*id, consumer))
    }

    /// Checks a consumer's tag, or generates one if it is empty.
    fn new_tag(&mut self, tag: ShortString) -> Result<ShortString, Exception> {
        if self.consumer_by_tag(&tag).is_some() {
            return Err(Exception::new(ReplyCode::NotAllowed, format!("attempt to reuse consumer tag '{tag}'")));
        }
        Ok(if tag.as_str().is_empty() { self.ctx.random_name("amq.ctag").into() } else { tag })
    }

    /// Adds a consumer that is not active yet, unless an earlier attempt has added it, and returns its subscription.
    fn subscribe(&mut self, queue: &Rc<QueueInfo>, options: &ConsumeOptions) -> Result<Subscription, Exception> {
        let ConsumeOptions { auto_ack, exclusive, nowait, .. } = *options;
        let priority = consumer_priority(&options.arguments, &queue.declaration.name, queue.kind)?;
        if queue.kind == Kind::Quorum && self.state.limiter.is_limited {
            return Err(Refusal::GlobalPrefetch.to_exception(&queue.declaration.name));
        }
        let prefetch = if auto_ack { 0 } else { self.state.core.prefetch().per_consumer };
        let earlier = self.consumer_by_tag(&options.tag).map(|(id, consumer)| (id, consumer.queue.id));
        let consumer = match earlier {
            Some((id, earlier_queue)) if earlier_queue == queue.id => id,
            _ => {
                earlier.and_then(|(id, _)| self.remove_consumer(id));
                let (consumer, client) = (self.ctx.next_id(), self.connection.peer);
                self.ctx.emit(EventKind::ConsumerAdded {
                    queue: queue.name,
                    consumer,
                    client,
                    prefetch: prefetch.into(),
                    auto_ack,
                });
                let added =
                    Consumer { tag: options.tag.clone(), queue: queue.clone(), auto_ack, nowait, is_active: false };
                self.state.consumers.insert(consumer, added);
                consumer
            }
        };
        if let Some(command) = self.limit_queue(queue.id) {
            self.clients.send(self.ctx, self.state.key, queue, Request::new(command));
        }
        Ok(Subscription {
            channel: self.ctx.channel_id(self.state.key),
            consumer,
            prefetch,
            auto_ack,
            exclusive,
            priority,
        })
    }
}

impl Operation {
    pub(super) async fn execute_consumption(&self, method: Method) -> Outcome {
        match method {
            Method::BasicConsume { queue, consumer_tag, no_ack, exclusive, nowait, arguments, .. } => {
                let name = self.queue_name(&queue)?;
                let tag = self.with(|channel| channel.new_tag(consumer_tag))??;
                if name == REPLY_TO {
                    self.with(|channel| channel.consume_replies(tag.clone(), no_ack))??;
                    return Ok((!nowait).then_some(Method::BasicConsumeOk { consumer_tag: tag }));
                }
                self.consume(&name, &ConsumeOptions { tag, auto_ack: no_ack, exclusive, nowait, arguments }).await
            }
            Method::BasicCancel { consumer_tag, nowait } => {
                self.cancel(&consumer_tag).await?;
                Ok((!nowait).then_some(Method::BasicCancelOk { consumer_tag }))
            }
            Method::BasicGet { queue, no_ack, .. } => self.get(&self.queue_name(&queue)?, no_ack).await,
            other => unreachable!("{other:?} is not a method of consumers"),
        }
    }

    /// The channel sends Basic.ConsumeOk itself, because deliveries follow before this task runs again.
    async fn consume(&self, name: &str, options: &ConsumeOptions) -> Outcome {
        self.authorize(Access::Read, Resource::Queue(name))?;
        let attempts = &mut Attempts::default();
        loop {
            let queue = self.find_accessible(name, attempts).await?;
            let subscription = self.with(|channel| channel.subscribe(&queue, options))??;
            match self.call(&queue, Request::new(Command::Consume { subscription })).await? {
                Some(Reply::Refused { refusal, .. }) => return Err(refusal.to_exception(&queue.declaration.name)),
                Some(_) => return Ok(None),
                None => {}
            }
        }
    }

    async fn cancel(&self, tag: &ShortString) -> Result<(), Exception> {
        let consumer = self.with(|channel| {
            channel.state.reply_consumer.take_if(|consumer| consumer.tag == *tag);
            channel.consumer_by_tag(tag).map(|(id, consumer)| (id, consumer.queue.clone()))
        })?;
        let Some((consumer, queue)) = consumer else { return Ok(()) };
        self.call(&queue, Request::new(Command::Cancel { channel: self.channel, consumer })).await?;
        self.with(|channel| drop(channel.remove_consumer(consumer)))
    }

    async fn get(&self, name: &str, no_ack: bool) -> Outcome {
        self.authorize(Access::Read, Resource::Queue(name))?;
        let attempts = &mut Attempts::default();
        loop {
            let queue = self.find_accessible(name, attempts).await?;
            let consumer = self.with(|channel| channel.ctx.next_id())?;
            // A quorum queue keeps the message until the channel has it, so that the command can be resent.
            let command =
                Command::Get { channel: self.channel, consumer, auto_ack: no_ack && queue.kind == Kind::Classic };
            match self.call(&queue, Request::new(command)).await? {
                Some(Reply::GetOk { delivery, ready }) => {
                    if no_ack || self.login.rejects_fetched {
                        self.record_order(if no_ack { "get" } else { "reject" }, &queue, delivery.message.id());
                    }
                    return self.with(|channel| channel.send_get_ok(queue.id, &delivery, no_ack, ready)).map(|()| None);
                }
                Some(Reply::Refused { refusal, .. }) => return Err(refusal.to_exception(&queue.declaration.name)),
                Some(_) => return Ok(Some(Method::BasicGetEmpty { cluster_id: "".into() })),
                None => {}
            }
        }
    }
}
