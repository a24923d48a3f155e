//! Describes a channel of SmallRye's RabbitMQ connector, and the queues that it declares, following
//! `IncomingRabbitMQChannel`.

use super::channels::Channel;
use crate::Message;
use crate::formats::application::queues::{DeadLetters, Declaration};
use crate::formats::application::section::Section;
use crate::rabbitmq::{Consumer, Part, Publisher};
use crate::reader::Reader;

const TYPES: [&str; 3] = ["classic", "quorum", "stream"];
/// The arguments of a queue with their attributes.
const ARGUMENTS: [(&str, &str); 4] = [
    ("x-message-ttl", "queue.ttl"),
    ("x-delivery-limit", "queue.x-delivery-limit"),
    ("x-max-priority", "queue.x-max-priority"),
    ("x-queue-mode", "queue.x-queue-mode"),
];
const DEAD_LETTER_ARGUMENTS: [(&str, &str); 2] =
    [("x-message-ttl", "dead-letter-ttl"), ("x-queue-mode", "dead-letter-queue-mode")];

pub(super) fn add(channel: &Channel<'_, '_>, part: &mut Part, reader: &mut Reader<'_>) -> Result<(), Message> {
    let (keys, name) = (&channel.attributes, channel.client.clone());
    if !channel.is_incoming {
        let confirms = switch(keys, "publish-confirms", false, "true")?;
        let instruction = keys.instruction("give each message an OutgoingRabbitMQMetadata with the delivery mode 2");
        let persistent = keys.default(false).with_site(Some(instruction));
        part.publishers.push(Publisher { name, origin: keys.origin(), confirms, persistent });
        return Ok(());
    }
    let strategy = keys.environment.value(&keys.key("failure-strategy"))?.unwrap_or(keys.default("reject".to_owned()));
    let mut warn = |key: &str, text: &str| {
        reader.warnings.extend(keys.entry(key).map(|entry| Message::new(entry.location.clone(), text)));
    };
    if !["reject", "requeue"].contains(&&*strategy.value) {
        warn("failure-strategy", "this failure strategy is simulated as `reject`");
    }
    warn("queue.arguments", "the arguments that the code gives the queue are not read");
    let requeues = strategy.map(|it| it == "requeue").with_site(Some(keys.set(&[("failure-strategy", "requeue")])));
    let queue = channel.name.map(|channel| keys.name("queue.name", channel, reader));
    if let (Some(queue), true) = (&queue, keys.flag("queue.declare", true)?.value) {
        declare(keys, queue, part, reader)?;
    }
    part.consumers.push(Consumer {
        name,
        origin: keys.origin(),
        queues: Vec::from_iter(queue),
        auto_ack: switch(keys, "auto-acknowledgement", false, "false")?,
        prefetch: keys.count_or("max-outstanding-messages", 0, 0)?,
        requeues,
    });
    Ok(())
}

/// A switch whose site gives it the value `safe`.
fn switch(keys: &Section<'_, '_>, key: &str, default: bool, safe: &str) -> Result<crate::Sourced<bool>, Message> {
    Ok(keys.flag(key, default)?.with_site(Some(keys.set(&[(key, safe)]))))
}

fn declare(keys: &Section<'_, '_>, name: &str, part: &mut Part, reader: &mut Reader<'_>) -> Result<(), Message> {
    let global = keys.environment.value("rabbitmq-virtual-host").ok().flatten();
    let vhost = keys.name("virtual-host", global.as_ref().map_or("/", |vhost| &vhost.value), reader);
    let declaration = |name: &str, type_key: &str, arguments: &[(&'static str, &str)]| {
        let kind = keys.choice(type_key, &TYPES)?;
        let mut queue = Declaration::new(keys, &vhost, name, kind, keys.set(&[(type_key, "quorum")]));
        arguments.iter().try_for_each(|(argument, key)| queue.read_argument(keys, argument, key))?;
        Ok::<_, Message>(queue)
    };
    let mut queue = declaration(name, "queue.x-queue-type", &ARGUMENTS)?;
    // An exclusive queue is deleted with its connection.
    let auto_delete = match keys.flag("queue.exclusive", false)? {
        is_exclusive if is_exclusive.value => {
            is_exclusive.with_site(Some(keys.set(&[("queue.exclusive", "false"), ("queue.auto-delete", "false")])))
        }
        _ => switch(keys, "queue.auto-delete", false, "false")?,
    };
    queue.set_lifetime(switch(keys, "queue.durable", true, "true")?, auto_delete);
    let changes = [("auto-bind-dlq", "true"), ("dlx.declare", "true"), ("dead-letter-queue-type", "quorum")];
    queue.set_dead_letter_site(keys.set(&changes));
    let has_dlq = keys.flag("auto-bind-dlq", false)?;
    let dead_letters = match has_dlq.value {
        true => {
            let dlq = keys.name("dead-letter-queue-name", &format!("{name}.dlq"), reader);
            Some(DeadLetters {
                origin: has_dlq.origin,
                exchange: keys.name("dead-letter-exchange", "DLX", reader),
                is_exchange_declared: keys.flag("dlx.declare", false)?.value,
                routing_key: keys.name("dead-letter-routing-key", name, reader),
                queue: declaration(&dlq, "dead-letter-queue-type", &DEAD_LETTER_ARGUMENTS)?,
            })
        }
        false => None,
    };
    queue.add_to(&mut part.definitions, dead_letters);
    Ok(())
}
