//! Follows the dead letters of each queue through exchanges and bindings.

use std::collections::{BTreeMap, BTreeSet};

use super::{Binding, Exchange, Queue, Topology};
use crate::{Location, Message};

/// A virtual host and a name in it.
type Name<'a> = (&'a str, &'a str);

struct Routes<'a> {
    queues: BTreeMap<Name<'a>, usize>,
    exchanges: BTreeMap<Name<'a>, &'a Exchange>,
    /// The bindings by their source.
    bindings: BTreeMap<Name<'a>, Vec<&'a Binding>>,
}

/// Sets [`Queue::dead_letter_queue`] and [`Queue::holds_dead_letters`], and returns the exchanges that lead to no queue.
pub(super) fn resolve(topology: &Topology, queues: &mut [Queue]) -> Vec<Message> {
    let mut routes = Routes {
        queues: queues.iter().enumerate().map(|(index, it)| ((&*it.vhost, &*it.name), index)).collect(),
        exchanges: topology.exchanges.iter().map(|it| ((&*it.vhost, &*it.name), it)).collect(),
        bindings: BTreeMap::new(),
    };
    for binding in &topology.bindings {
        routes.bindings.entry((&binding.vhost, &binding.source)).or_default().push(binding);
    }
    let (mut known, mut targets, mut messages) = (BTreeMap::new(), Vec::new(), BTreeMap::new());
    for (index, queue) in queues.iter().enumerate() {
        let Some(exchange) = queue.arguments.get("x-dead-letter-exchange") else { continue };
        let (name, key) = ((&*queue.vhost, &*exchange.value), queue.arguments.value("x-dead-letter-routing-key"));
        match (*known.entry((name, key)).or_insert_with(|| routes.target(name, key)), exchange.origin.location()) {
            (Some(target), _) if target != index => targets.push((index, target)),
            (None, Some(location)) => {
                messages.entry(location).or_insert_with(|| routes.explain(location, name, &queue.label));
            }
            _ => {}
        }
    }
    // A policy that is overridden would not help either if its exchange leads nowhere.
    for policy in &topology.policies.all {
        let Some(exchange) = policy.definition.get("dead-letter-exchange") else { continue };
        let name = (&*policy.vhost, &*exchange.value);
        if let Some(location) = exchange.origin.location()
            && routes.exchanges.contains_key(&name)
            && routes.target(name, None).is_none()
        {
            messages
                .entry(location)
                .or_insert_with(|| routes.explain(location, name, &format!("the policy {}", policy.name)));
        }
    }
    let help = "declare a queue for dead letters and bind it to the exchange, unless an application does";
    let messages = messages.into_values().map(|message| message.help(help)).collect();

    let dead_letter_exchanges: BTreeSet<Name<'_>> = known.into_keys().map(|(name, _)| name).collect();
    let published_to: BTreeSet<usize> = (topology.bindings.iter())
        .filter(|it| it.is_to_queue && !dead_letter_exchanges.contains(&(&*it.vhost, &*it.source)))
        .filter_map(|it| routes.queues.get(&(&*it.vhost, &*it.destination)).copied())
        .collect();
    for queue in queues.iter_mut() {
        (queue.dead_letter_queue, queue.holds_dead_letters) = (None, false);
    }
    for &(source, target) in &targets {
        queues[source].dead_letter_queue = Some(target);
    }
    for (_, target) in targets {
        let queue = &mut queues[target];
        queue.holds_dead_letters = queue.dead_letter_queue.is_none() && !published_to.contains(&target);
    }
    messages
}

impl<'a> Routes<'a> {
    /// A queue that a message reaches from an exchange. Without a routing key, any binding may match.
    fn target(&self, (vhost, exchange): Name<'a>, key: Option<&'a str>) -> Option<usize> {
        if exchange.is_empty() {
            return self.queues.get(&(vhost, key?)).copied();
        }
        let (mut pending, mut seen) = (vec![exchange], BTreeSet::new());
        while let Some(name) = pending.pop() {
            let declared = self.exchanges.get(&(vhost, name));
            let Some(kind) = declared.map(|it| it.kind.as_str()).or(name.strip_prefix("amq.")) else { continue };
            if !seen.insert(name) {
                continue;
            }
            pending.extend(declared.and_then(|it| it.alternate.as_deref()));
            for binding in self.bindings.get(&(vhost, name)).into_iter().flatten() {
                let matches = key.is_none_or(|key| match kind {
                    "direct" => binding.routing_key == key,
                    "topic" => topic_matches(&binding.routing_key, key),
                    _ => true,
                });
                match self.queues.get(&(vhost, &*binding.destination)) {
                    Some(&queue) if matches && binding.is_to_queue => return Some(queue),
                    _ if matches && !binding.is_to_queue => pending.push(&binding.destination),
                    _ => {}
                }
            }
        }
        None
    }

    /// The reason why the dead letters of `owner` reach no queue.
    fn explain(&self, location: &Location, name: Name<'a>, owner: &str) -> Message {
        let exchange = name.1;
        let reason = if exchange.is_empty() {
            "their routing key names no queue".to_owned()
        } else if !self.exchanges.contains_key(&name) && !exchange.starts_with("amq.") {
            format!("the exchange {exchange} is not declared")
        } else if self.bindings.contains_key(&name) {
            format!("no binding of the exchange {exchange} leads them to a queue")
        } else {
            format!("the exchange {exchange} has no binding")
        };
        let text = format!("the dead letters of {owner} are dropped, because {reason}");
        Message::new(location.clone(), text).about_words(&["the dead letters of", owner, "are dropped"])
    }
}

/// Whether a routing key matches a binding key, in which `*` is one word and `#` any number of words.
fn topic_matches(binding_key: &str, routing_key: &str) -> bool {
    let words: Vec<&str> = routing_key.split('.').collect();
    // Whether the parts so far match the first `n` words, for each `n`.
    let mut matched: Vec<bool> = (0..=words.len()).map(|count| count == 0).collect();
    for part in binding_key.split('.') {
        let mut next = vec![part == "#" && matched[0]];
        for (index, word) in words.iter().enumerate() {
            next.push(match part {
                "#" => next[index] || matched[index + 1],
                _ => matched[index] && (part == "*" || part == *word),
            });
        }
        matched = next;
    }
    matched[words.len()]
}
