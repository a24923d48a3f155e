//! Drives a queue and collects its effects. Message bodies are numbers, and consumer n has channel n on node n.

use amqp::v091::{AMQPValue, Content, FieldTable, Properties};
use odradek_rabbitmq_queue::{
    ChannelId, Command, Declaration, Delivery, Effect, Kind, Message, Publisher, Queue, QueueName, Reply, Subscription,
    Version,
};
use trace::Settlement;

pub const BOTH: [Kind; 2] = [Kind::Classic, Kind::Quorum];
pub const START: u64 = 1_700_000_000_000;
pub const PUBLISHER: ChannelId = ChannelId { node: 100, id: 100 };

pub type Arguments<'a> = &'a [(&'a str, AMQPValue)];

pub fn int(number: i32) -> AMQPValue {
    AMQPValue::LongInt(number)
}

pub fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(text.into())
}

pub fn texts(texts: &[&str]) -> AMQPValue {
    AMQPValue::FieldArray(texts.iter().map(|item| text(item)).collect::<Vec<_>>().into())
}

pub fn table(fields: Arguments<'_>) -> FieldTable {
    let mut table = FieldTable::default();
    for (key, value) in fields {
        table.insert((*key).into(), value.clone());
    }
    table
}

pub fn declaration(kind: Kind, arguments: Arguments<'_>) -> Declaration {
    let mut arguments = table(arguments);
    if kind == Kind::Quorum {
        arguments.insert("x-queue-type".into(), text("quorum"));
    }
    Declaration { name: QueueName::new("/", "Q"), durable: true, exclusive: false, auto_delete: false, arguments }
}

pub fn content(number: u32, properties: &Properties) -> Content {
    Content { properties: properties.encode(), body: number.to_string().into() }
}

pub fn message_with(number: u32, properties: Properties) -> Message {
    Message::new("", "Q", &content(number, &properties), &properties).unwrap()
}

pub fn message(number: u32) -> Message {
    message_with(number, Properties { delivery_mode: Some(2), ..Properties::default() })
}

pub fn expiring(number: u32, expiration: &str) -> Message {
    message_with(number, Properties { expiration: Some(expiration.into()), ..Properties::default() })
}

pub fn channel(consumer: u64) -> ChannelId {
    ChannelId { node: consumer as i32, id: consumer }
}

pub fn subscription(consumer: u64, prefetch: u16) -> Subscription {
    Subscription { channel: channel(consumer), consumer, prefetch, auto_ack: false, exclusive: false, priority: 0 }
}

pub fn body(message: &Message) -> String {
    String::from_utf8(message.content().body.to_vec()).unwrap()
}

/// The bodies in order, with `r` after a redelivered one.
pub fn describe(deliveries: &[Delivery]) -> String {
    let describe = |delivery: &Delivery| body(&delivery.message) + if delivery.redelivered { "r" } else { "" };
    deliveries.iter().map(describe).collect::<Vec<_>>().join(" ")
}

pub struct Driver {
    pub queue: Queue,
    pub now: u64,
    pub effects: Vec<Effect>,
    pub nacked: u32,
    sequence: u64,
    full: bool,
    timer: Option<u64>,
}

impl Driver {
    pub fn new(kind: Kind, arguments: Arguments<'_>) -> Driver {
        Driver::declare(&declaration(kind, arguments), Version::V4_2)
    }

    pub fn declare(declaration: &Declaration, version: Version) -> Driver {
        declaration.validate(false, version).unwrap();
        Driver::of(Queue::new(declaration.name.clone(), declaration.config(&table(&[]), version), START))
    }

    pub fn of(queue: Queue) -> Driver {
        Driver {
            timer: queue.next_timer(),
            queue,
            now: START,
            effects: Vec::new(),
            nacked: 0,
            sequence: 0,
            full: false,
        }
    }

    /// Applies a command and returns its replies.
    pub fn apply(&mut self, command: Command) -> Vec<Reply> {
        let mut replies = Vec::new();
        for effect in self.queue.apply(self.now, command) {
            match &effect {
                Effect::Reply { reply, .. } => replies.push(reply.clone()),
                Effect::Timer(timer) => self.timer = *timer,
                _ => {}
            }
            self.effects.push(effect);
        }
        for reply in &replies {
            match reply {
                Reply::Full { full } => self.full = *full,
                Reply::Nack { .. } => self.nacked += 1,
                _ => {}
            }
        }
        replies
    }

    /// Publishes as a channel does: after `Reply::Full`, it nacks the message itself.
    pub fn send(&mut self, message: Message) {
        if self.full {
            self.nacked += 1;
        } else {
            self.sequence += 1;
            self.enqueue(self.sequence, message);
        }
    }

    pub fn enqueue(&mut self, sequence: u64, message: Message) -> Vec<Reply> {
        self.apply(Command::Enqueue { publisher: Some(Publisher { channel: PUBLISHER, sequence }), message })
    }

    pub fn publish(&mut self, numbers: std::ops::RangeInclusive<u32>) {
        numbers.for_each(|number| self.send(message(number)));
    }

    pub fn subscribe(&mut self, subscription: Subscription) -> Vec<Reply> {
        self.apply(Command::Consume { subscription })
    }

    pub fn consume(&mut self, consumer: u64, prefetch: u16) {
        assert_eq!(self.subscribe(subscription(consumer, prefetch))[0], Reply::ConsumeOk { consumer });
    }

    pub fn cancel(&mut self, consumer: u64) {
        self.apply(Command::Cancel { channel: channel(consumer), consumer });
    }

    pub fn close(&mut self, consumer: u64) {
        self.apply(Command::ChannelDown { channel: channel(consumer) });
    }

    pub fn settle(&mut self, consumer: u64, sequences: &[u64], outcome: Settlement) {
        self.apply(Command::Settle { channel: channel(consumer), consumer, sequences: sequences.to_vec(), outcome });
    }

    pub fn get(&mut self, consumer: u64, auto_ack: bool) -> Option<Delivery> {
        match self.apply(Command::Get { channel: channel(consumer), consumer, auto_ack }).remove(0) {
            Reply::GetOk { delivery, .. } => Some(delivery),
            Reply::GetEmpty { .. } => None,
            other => panic!("unexpected reply to Get: {other:?}"),
        }
    }

    /// Takes all ready messages.
    pub fn drain(&mut self) -> String {
        describe(&std::iter::from_fn(|| self.get(99, true)).collect::<Vec<_>>())
    }

    /// Advances the clock, with a tick for each timer that the queue has set.
    pub fn wait(&mut self, milliseconds: u64) {
        let end = self.now + milliseconds;
        while let Some(due) = self.timer.take_if(|due| *due <= end) {
            self.now = due.max(self.now);
            self.apply(Command::Tick);
        }
        self.now = end;
    }

    pub fn deliveries(&self, consumer: u64) -> Vec<Delivery> {
        let deliveries = self.effects.iter().filter_map(|effect| match effect {
            Effect::Reply { reply: Reply::Deliver { delivery }, .. } => Some(delivery),
            _ => None,
        });
        deliveries.filter(|delivery| delivery.consumer == consumer).cloned().collect()
    }

    pub fn received(&self, consumer: u64) -> String {
        describe(&self.deliveries(consumer))
    }

    pub fn dead_letters(&self) -> Vec<Message> {
        let letters = self.effects.iter().filter_map(|effect| match effect {
            Effect::DeadLetter { message, .. } => Some(message.clone()),
            _ => None,
        });
        letters.collect()
    }

    pub fn dead(&self) -> String {
        self.dead_letters().iter().map(body).collect::<Vec<_>>().join(" ")
    }

    pub fn is_deleted(&self) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Delete(_)))
    }
}

pub fn header(message: &Message, name: &str) -> Option<AMQPValue> {
    message.properties().headers?.inner().get(name).cloned()
}

pub fn dlx() -> (&'static str, AMQPValue) {
    ("x-dead-letter-exchange", text("dlx"))
}
