//! Describes the bindings of Spring Cloud Stream's RabbitMQ binder, and the queues that they declare, following
//! `RabbitExchangeQueueProvisioner`.

use super::bindings::Binding;
use super::rabbit::{self, auto_ack, confirms, requeues};
use crate::Message;
use crate::formats::application::queues::{DeadLetters, Declaration};
use crate::rabbitmq::{Consumer, Part, Publisher};
use crate::reader::Reader;

/// The arguments of a queue with their keys. Those of a dead-letter queue begin with `dlq-`.
const ARGUMENTS: [(&str, &str); 6] = [
    ("x-message-ttl", "ttl"),
    ("x-expires", "expires"),
    ("x-max-length", "max-length"),
    ("x-max-length-bytes", "max-length-bytes"),
    ("x-max-priority", "max-priority"),
    ("x-overflow", "overflow-behavior"),
];
/// The arguments that are passed only with `quorum.enabled`.
const QUORUM_ARGUMENTS: [(&str, &str); 2] =
    [("x-delivery-limit", "quorum.delivery-limit"), ("x-quorum-initial-group-size", "quorum.initial-group-size")];
/// The group in the name of the queue of a binding without one.
const ANONYMOUS: &str = "anonymous";
/// The maximum number of queues of an application. A binding may list any number of destinations or groups.
const MAX_QUEUES: usize = 1000;

/// Adds a client for each binding to RabbitMQ, and the queues that it declares.
pub(super) fn read(bindings: &[Binding<'_, '_>], part: &mut Part, reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut own: Vec<_> = bindings.iter().filter(|binding| binding.binder_type == "rabbit").collect();
    // The first declaration of a queue counts, and the application binds its outputs first.
    own.sort_by_key(|binding| binding.is_input);
    own.into_iter().try_for_each(|it| if it.is_input { input(it, part, reader) } else { output(it, part, reader) })
}

fn output(binding: &Binding<'_, '_>, part: &mut Part, reader: &mut Reader<'_>) -> Result<(), Message> {
    let (common, keys) = (&binding.common, binding.extended());
    // A committed transaction is as safe as a confirm.
    let confirms = match keys.flag("transacted", false)? {
        transacted if transacted.value => transacted.with_site(None),
        _ => confirms(&binding.of_binder(rabbit::ROOT), reader)?,
    };
    let mode = keys.choice("delivery-mode", &["persistent", "non_persistent"])?;
    let persistent = mode.map_or(keys.default(true), |mode| mode.map(|mode| mode == "persistent"));
    let persistent = persistent.with_site(Some(keys.set(&[("delivery-mode", "PERSISTENT")])));
    part.publishers.push(Publisher { name: binding.client.clone(), origin: keys.origin(), confirms, persistent });
    let destination = common.name("destination", binding.name, reader);
    let is_partitioned = ["expression", "extractor-name"]
        .iter()
        .any(|it| common.entry(&format!("producer.partition-key-{it}")).is_some());
    for group in common.environment.list(&common.key("producer.required-groups"))? {
        declare(binding, &destination, Some(&group), is_partitioned, part, reader)?;
    }
    Ok(())
}

fn input(binding: &Binding<'_, '_>, part: &mut Part, reader: &mut Reader<'_>) -> Result<(), Message> {
    let (common, keys) = (&binding.common, binding.extended());
    if keys.choice("container-type", &["simple", "direct", "stream"])?.is_some_and(|kind| kind.value == "stream") {
        reader.warnings.push(Message::new(keys.declaration.location.clone(), "bindings of streams are not simulated"));
        return Ok(());
    }
    let group = common.entry("group").map(|_| common.name("group", "group", reader));
    let is_partitioned = group.is_some() && common.flag("consumer.partitioned", false)?.value;
    let mut queues = Vec::new();
    for destination in common.name("destination", binding.name, reader).split(',') {
        queues.push(declare(binding, destination.trim(), group.as_deref(), is_partitioned, part, reader)?);
    }
    let (has_dlq, republishes) = (keys.flag("auto-bind-dlq", false)?, keys.flag("republish-to-dlq", true)?);
    let conditions = [
        (keys.flag("requeue-rejected", false)?, "requeue-rejected", "true"),
        (republishes.map(|republishes| !republishes || !has_dlq.value), "republish-to-dlq", "false"),
    ];
    let mut requeues = requeues(&keys, &conditions);
    // After the last of several attempts, the binder rejects a message without requeueing it.
    let attempts = common.count_or("consumer.max-attempts", 1, 3)?;
    if attempts.value > 1 {
        let once = common.set(&[("consumer.max-attempts", "1")]);
        match &mut requeues.site {
            Some(site) => {
                let operations = std::mem::take(&mut site.operations);
                *site =
                    keys.instruction("set max-attempts to 1, requeue-rejected to true and republish-to-dlq to false");
                site.operations = operations;
                site.include(&once);
            }
            None => requeues = attempts.map(|_| false).with_site(Some(once)),
        }
    }
    let (name, origin, prefetch) = (binding.client.clone(), keys.origin(), keys.count_or("prefetch", 0, 1)?);
    part.consumers.push(Consumer { name, origin, queues, auto_ack: auto_ack(&keys)?, prefetch, requeues });
    Ok(())
}

/// Adds the queue of a group, and returns its name. Of a partitioned destination, the first queue stands for all.
fn declare(
    binding: &Binding<'_, '_>,
    destination: &str,
    group: Option<&str>,
    is_partitioned: bool,
    part: &mut Part,
    reader: &mut Reader<'_>,
) -> Result<String, Message> {
    let keys = binding.extended();
    if part.definitions.queues.len() >= MAX_QUEUES {
        return Err(Message::new(
            keys.declaration.location.clone(),
            format!("too many queues: the limit is {MAX_QUEUES}"),
        ));
    }
    let (prefix, vhost) =
        (keys.name("prefix", "", reader), binding.of_binder(rabbit::ROOT).name("virtual-host", "/", reader));
    let base = match (group.unwrap_or(ANONYMOUS), keys.flag("queue-name-group-only", false)?.value) {
        (group, true) => format!("{prefix}{group}"),
        (group, false) => format!("{prefix}{destination}.{group}"),
    };
    let name = if is_partitioned { format!("{base}-0") } else { base.clone() };
    if !keys.flag("bind-queue", true)?.value {
        return Ok(name);
    }
    let durable = match group {
        Some(_) => {
            keys.flag("durable-subscription", true)?.with_site(Some(keys.set(&[("durable-subscription", "true")])))
        }
        None => keys.default(false).with_site(Some(keys.instruction("give the binding a group"))),
    };
    let mut queue = declaration(binding, &vhost, &name, "")?;
    queue.set_lifetime(durable.clone(), durable.clone().map(|is_durable| !is_durable));
    if group.is_none() {
        queue.set_type_site(keys.instruction("give the binding a group, and set quorum.enabled to true"));
    }
    if durable.value {
        queue.set_dead_letter_site(keys.set(&[("auto-bind-dlq", "true"), ("dlq-quorum.enabled", "true")]));
    }
    let has_dlq = keys.flag("auto-bind-dlq", false)?;
    let dead_letters = match has_dlq.value && durable.value {
        true => Some(DeadLetters {
            origin: has_dlq.origin,
            exchange: keys.name("dead-letter-exchange", &format!("{prefix}DLX"), reader),
            is_exchange_declared: keys.flag("declare-dlx", true)?.value,
            routing_key: keys.name("dead-letter-routing-key", &name, reader),
            queue: declaration(
                binding,
                &vhost,
                &keys.name("dead-letter-queue-name", &format!("{base}.dlq"), reader),
                "dlq-",
            )?,
        }),
        false => None,
    };
    queue.add_to(&mut part.definitions, dead_letters);
    Ok(name)
}

/// A durable queue with the type and the arguments of the keys that begin with `start`.
fn declaration(binding: &Binding<'_, '_>, vhost: &str, name: &str, start: &str) -> Result<Declaration, Message> {
    let (keys, switch) = (binding.extended(), format!("{start}quorum.enabled"));
    let is_quorum = keys.flag(&switch, false)?;
    let quorum_arguments = if is_quorum.value { &QUORUM_ARGUMENTS[..] } else { &[] };
    let kind = is_quorum.value.then(|| is_quorum.map(|_| "quorum"));
    let mut queue = Declaration::new(&keys, vhost, name, kind, keys.set(&[(&switch, "true")]));
    for (argument, key) in ARGUMENTS.iter().chain(quorum_arguments) {
        queue.read_argument(&keys, argument, &format!("{start}{key}"))?;
    }
    let (lazy, key) = (keys.flag(&format!("{start}lazy"), false)?, format!("{start}lazy"));
    if lazy.value {
        queue.insert_argument(&keys, "x-queue-mode", &key, lazy.map(|_| "lazy".to_owned()));
    }
    Ok(queue)
}
