//! Reads one queue, exchange, binding or policy. Definitions and the operator's resources differ only in some keys.

use std::sync::Arc;

use super::json::{self, get, required, scalar, text, text_or};
use super::sites;
use crate::rabbitmq::{Additions, Binding, Dialect, Exchange, NOT_FOR_QUORUM, PartQueue, Pattern, Policy, QueueSites};
use crate::syntax::yaml::{Node, Value};
use crate::{Message, Origin, Settings, Sourced};

/// The simulated arguments of a queue, without their `x-`, which are also the keys of a policy.
const ARGUMENTS: [&str; 11] = [
    "consumer-timeout",
    "dead-letter-exchange",
    "dead-letter-routing-key",
    "dead-letter-strategy",
    "delivery-limit",
    "expires",
    "max-length",
    "max-length-bytes",
    "message-ttl",
    "overflow",
    "quorum-initial-group-size",
];
const TARGETS: [&str; 6] = ["all", "queues", "classic_queues", "quorum_queues", "streams", "exchanges"];

/// The key in this dialect, from those of definitions and of resources.
fn key(dialect: Dialect, keys: [&'static str; 2]) -> &'static str {
    keys[usize::from(dialect == Dialect::Resources)]
}

/// The export of one virtual host does not name it.
fn vhost(entry: &Node) -> Result<String, Message> {
    text_or(entry, "vhost", "/")
}

/// An optional object. Old versions export an empty one as `[]`.
fn object<'a>(entry: &'a Node, key: &str) -> Result<Option<&'a Node>, Message> {
    match get(entry, key) {
        Some(node) if node.text().is_some() || !node.items().is_empty() => Err(json::invalid(node, key, "an object")),
        node => Ok(node.filter(|node| matches!(node.value, Value::Map(_)))),
    }
}

fn one_of(object: &Node, key: &str, choices: &[&str]) -> Result<Option<Sourced<String>>, Message> {
    let expected = format!("one of {}", choices.join(", "));
    scalar(object, key, &expected, |text| choices.contains(&text).then(|| text.to_owned()))
}

/// The checked value of one of [`ARGUMENTS`], with or without its `x-`.
fn argument(object: &Node, key: &str) -> Result<Option<Sourced<String>>, Message> {
    let number = |minimum: i64| {
        scalar(object, key, &format!("a whole number of at least {minimum}"), |text| {
            text.parse::<i64>().ok().filter(|number| *number >= minimum).map(|number| number.to_string())
        })
    };
    match key.trim_start_matches("x-") {
        "dead-letter-exchange" | "dead-letter-routing-key" => {
            scalar(object, key, "a text of at most 255 bytes", |text| (text.len() <= 255).then(|| text.to_owned()))
        }
        "dead-letter-strategy" => one_of(object, key, &["at-most-once", "at-least-once"]),
        "overflow" => one_of(object, key, &["drop-head", "reject-publish", "reject-publish-dlx"]),
        "delivery-limit" => number(-1),
        "consumer-timeout" | "expires" | "quorum-initial-group-size" => number(1),
        _ => number(0),
    }
}

/// Reads the entries of the map `map` in `owner`. `value` gives the value to keep for a key, if any.
fn settings(
    dialect: Dialect,
    owner: &Node,
    map: &str,
    value: impl Fn(&Node, &str) -> Result<Option<String>, Message>,
) -> Result<Settings, Message> {
    let site = |key: &str| Some(sites::set(dialect, owner, &[map, key], "{value}"));
    let mut settings = Settings { site: site("{name}"), ..Settings::default() };
    let Some(given) = object(owner, map)? else { return Ok(settings) };
    // A key that is not simulated needs no site, and a search for each of very many would take long.
    for entry in given.entries() {
        let Some(value) = value(given, &entry.key)? else { continue };
        let site = if ARGUMENTS.contains(&entry.key.trim_start_matches("x-")) { site(&entry.key) } else { None };
        settings.insert(&*entry.key, Sourced { value, origin: Origin::Line(entry.location.clone()), site });
    }
    Ok(settings)
}

pub(super) fn queue(entry: &Node, additions: &Arc<Additions>) -> Result<PartQueue, Message> {
    let dialect = additions.dialect;
    let flag = |key: &str, default: bool| {
        let given = scalar(entry, key, "true or false", |text| text.parse().ok())?;
        let flag = given.unwrap_or_else(|| match dialect {
            Dialect::Definitions => Sourced::assumed(default, "the queue does not say"),
            Dialect::Resources => Sourced::default_of(false, "the Messaging Topology Operator"),
        });
        Ok::<_, Message>(flag.with_site(Some(sites::set(dialect, entry, &[key], "{value}"))))
    };
    let arguments = settings(dialect, entry, "arguments", |given, key| match key.strip_prefix("x-") {
        Some(name) if ARGUMENTS.contains(&name) => Ok(argument(given, key)?.map(|it| it.value)),
        _ => Ok(NOT_FOR_QUORUM.contains(&key).then(String::new)),
    })?;
    let is_given = |kind: &Sourced<String>| !matches!(&*kind.value, "" | "undefined");
    let field = text(entry, "type")?.filter(is_given);
    let argument = object(entry, "arguments")?.map(|it| text(it, "x-queue-type")).transpose()?.flatten();
    let argument = argument.filter(is_given);
    // An import takes the type from the argument, and the operator from the field. The other one is kept equal.
    let (field, argument) = ((&["type"][..], field), (&["arguments", "x-queue-type"][..], argument));
    let ((path, kind), (other_path, other)) =
        if dialect == Dialect::Definitions { (argument, field) } else { (field, argument) };
    let mut type_site = sites::set(dialect, entry, path, "{value}");
    if other.is_some() && !type_site.operations.is_empty() {
        type_site.operations.0.extend(sites::set(dialect, entry, other_path, "{value}").operations.0);
    }
    Ok(PartQueue {
        vhost: vhost(entry)?,
        name: required(entry, "name")?,
        origin: Origin::Line(entry.location.clone()),
        kind: kind.or(other),
        durable: flag("durable", true)?,
        auto_delete: flag(key(dialect, ["auto_delete", "autoDelete"]), false)?,
        arguments,
        sites: QueueSites {
            dead_letter_queue: None,
            removal: Some(sites::remove(entry, &["arguments", "{name}"], "remove {name}")),
            kind: Some(type_site),
            additions: Some(additions.clone()),
        },
    })
}

pub(super) fn exchange(entry: &Node) -> Result<Exchange, Message> {
    let alternate = object(entry, "arguments")?.map(|it| text(it, "alternate-exchange")).transpose()?.flatten();
    Ok(Exchange {
        vhost: vhost(entry)?,
        name: required(entry, "name")?,
        kind: text_or(entry, "type", "direct")?,
        alternate: alternate.map(|name| name.value),
    })
}

pub(super) fn binding(dialect: Dialect, entry: &Node) -> Result<Binding, Message> {
    Ok(Binding {
        vhost: vhost(entry)?,
        source: required(entry, "source")?,
        destination: required(entry, "destination")?,
        is_to_queue: text_or(entry, key(dialect, ["destination_type", "destinationType"]), "queue")? == "queue",
        routing_key: text_or(entry, key(dialect, ["routing_key", "routingKey"]), "")?,
    })
}

/// Reads a policy. `entry` has its name and virtual host, and `body` the rest.
pub(super) fn policy(dialect: Dialect, entry: &Node, body: &Node, is_operator: bool) -> Result<Policy, Message> {
    let definition = settings(dialect, body, "definition", |given, key| match key {
        _ if ARGUMENTS.contains(&key) => Ok(argument(given, key)?.map(|it| it.value)),
        "ha-mode" | "ha-sync-mode" | "ha-params" if given.get(key).and_then(Node::text).is_some() => {
            Ok(text(given, key)?.map(|it| it.value))
        }
        _ => Ok(Some(String::new())),
    })?;
    let expected = "a regular expression without back-references, and without look-around except a leading ^(?!...)";
    let pattern = scalar(body, "pattern", expected, |text| Pattern::parse(text).ok())?;
    let apply_to = one_of(body, key(dialect, ["apply-to", "applyTo"]), &TARGETS)?;
    let name = required(entry, "name")?;
    Ok(Policy {
        vhost: vhost(entry)?,
        location: entry.location.clone(),
        pattern: pattern.ok_or_else(|| json::invalid(body, "pattern", "given in this entry"))?.value,
        apply_to: apply_to.map_or_else(|| "all".into(), |target| target.value),
        priority: scalar(body, "priority", "a whole number", |text| text.parse().ok())?.map_or(0, |it| it.value),
        is_operator,
        definition,
        removal: Some(sites::remove(body, &["definition", "{name}"], "remove {name}")),
        deletion: (dialect == Dialect::Definitions)
            .then(|| sites::remove(entry, &[], format!("remove the policy {name}"))),
        name,
    })
}

/// The default queue type at `path` in a virtual host, if it has one.
pub(super) fn default_type(dialect: Dialect, vhost: &Node, path: &[&str]) -> Result<Option<Sourced<String>>, Message> {
    let Some((key, parent)) = path.split_last().and_then(|(key, parents)| Some((key, vhost.path(parents)?))) else {
        return Ok(None);
    };
    let kind = text(parent, key)?.filter(|kind| kind.value != "undefined");
    Ok(kind.map(|kind| kind.with_site(Some(sites::set(dialect, vhost, path, "\"{value}\"")))))
}
