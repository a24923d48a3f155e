//! Computes the queues that a message reaches, if all declared exchanges, queues and bindings exist.

use std::collections::{BTreeMap, BTreeSet};

use super::{DEAD_LETTER_EXCHANGE, DEAD_LETTER_ROUTING_KEY};
use crate::{Binding, ExchangeType, Publisher, Queueing};

/// The exchanges that exist without a declaration, besides the default exchange (AMQP 0-9-1, section 3.1.3).
pub const STANDARD_EXCHANGES: [(&str, ExchangeType); 5] = [
    ("amq.direct", ExchangeType::Direct),
    ("amq.fanout", ExchangeType::Fanout),
    ("amq.topic", ExchangeType::Topic),
    ("amq.headers", ExchangeType::Headers),
    ("amq.match", ExchangeType::Headers),
];

/// The number of a producer's keys whose routes are computed.
const EXAMINED_KEYS: u32 = 1_000;

impl Queueing {
    /// The type of a declared or standard exchange.
    pub fn exchange_type(&self, name: &str) -> Option<ExchangeType> {
        let standard = || STANDARD_EXCHANGES.iter().find(|(standard, _)| *standard == name).map(|(_, it)| *it);
        self.exchange(name).map(|exchange| exchange.exchange_type).or_else(standard)
    }

    /// Whether an exchange routes by the names of queues: the empty name, or `VHOST/` in a further virtual host.
    pub fn is_default_exchange(&self, name: &str) -> bool {
        name.is_empty() || (name.ends_with('/') && self.exchange(name).is_none())
    }

    /// Whether an `x-local-random` exchange is bound to the queue. [`Queueing::route`] lists all queues of such an
    /// exchange, and a message reaches at most one of them.
    pub fn is_chosen_at_random(&self, queue: &str) -> bool {
        let mut random = self.exchanges.iter().filter(|it| it.exchange_type == ExchangeType::LocalRandom);
        random.any(|exchange| self.bindings.iter().any(|it| it.exchange == exchange.name && it.destination == queue))
    }

    /// The queues that a message reaches through `exchange`, which is empty for the default exchange.
    ///
    /// On ActiveMQ, `exchange` is a topic, or empty with a queue as `routing_key`. The result has each
    /// [`Subscription`](crate::Subscription) whose selector matches, even if it does not exist yet. The selector of a
    /// queue's consumer does not change the route: see [`Receiver::selects`](crate::Receiver::selects).
    pub fn route(&self, exchange: &str, routing_key: &str, headers: &BTreeMap<String, String>) -> BTreeSet<&str> {
        if self.is_default_exchange(exchange) {
            let queue = self.queues.iter().find(|queue| queue.name.strip_prefix(exchange) == Some(routing_key));
            return queue.map(|queue| queue.name.as_str()).into_iter().collect();
        }
        let (mut queues, mut visited, mut pending) = (BTreeSet::new(), BTreeSet::new(), vec![exchange]);
        while let Some(name) = pending.pop() {
            let Some(exchange_type) = self.exchange_type(name).filter(|_| visited.insert(name)) else { continue };
            let mut is_routed = false;
            for binding in self.bindings.iter().filter(|it| it.exchange == name) {
                if binding.matches(exchange_type, routing_key, headers) && self.admits(&binding.destination, headers) {
                    is_routed = true;
                    if binding.to_exchange {
                        pending.push(&binding.destination);
                    } else {
                        queues.insert(binding.destination.as_str());
                    }
                }
            }
            if !is_routed {
                pending.extend(self.exchange(name).and_then(|exchange| exchange.alternate.as_deref()));
            }
        }
        queues
    }

    /// As [`Queueing::route`], with the queues that the message reaches if it is dead-lettered, once or repeatedly.
    pub(crate) fn route_with_dead_letters(
        &self,
        exchange: &str,
        routing_key: &str,
        headers: &BTreeMap<String, String>,
    ) -> BTreeSet<&str> {
        let (mut reached, mut visited, mut pending) = (BTreeSet::new(), BTreeSet::new(), vec![(exchange, routing_key)]);
        while let Some((exchange, key)) = pending.pop() {
            if !visited.insert((exchange, key)) {
                continue;
            }
            let names = self.route(exchange, key, headers);
            for queue in self.queues.iter().filter(|queue| names.contains(queue.name.as_str())) {
                let next_key = queue.text(DEAD_LETTER_ROUTING_KEY).unwrap_or(key);
                pending.extend(queue.text(DEAD_LETTER_EXCHANGE).map(|next| (next, next_key)));
                pending.extend(self.dead_letter_queue_of(&queue.name).map(|next| ("", next)));
            }
            reached.extend(names);
        }
        reached
    }
}

impl Publisher {
    /// The numbers of the keys that may be routed differently, of a producer with so many `keys`.
    pub fn examined_keys(&self, keys: u32) -> std::ops::Range<u32> {
        let varies = self.headers.values().chain([&self.routing_key]).any(|template| template.contains("{k}"));
        0..if varies { keys.min(EXAMINED_KEYS) } else { 1 }
    }
}

impl Binding {
    fn matches(&self, exchange_type: ExchangeType, routing_key: &str, headers: &BTreeMap<String, String>) -> bool {
        match exchange_type {
            ExchangeType::Direct => self.routing_key == routing_key,
            ExchangeType::Fanout | ExchangeType::LocalRandom => true,
            ExchangeType::Topic => matches_topic(&self.routing_key, routing_key),
            ExchangeType::Headers => {
                let mut compared = self.headers.iter().filter(|(name, _)| !name.starts_with("x-"));
                let is_present = |(name, value): (&String, &String)| headers.get(name) == Some(value);
                match self.headers.get("x-match").is_some_and(|mode| mode == "any") {
                    true => compared.any(is_present),
                    false => compared.all(is_present),
                }
            }
        }
    }
}

fn matches_topic(pattern: &str, routing_key: &str) -> bool {
    let words = split_words(routing_key);
    // Element n says whether the pattern so far matches the first n words.
    let mut matched: Vec<bool> = (0..=words.len()).map(|count| count == 0).collect();
    for part in split_words(pattern) {
        let extends = |count: usize| match part {
            "#" => matched[..=count].contains(&true),
            _ => count > 0 && matched[count - 1] && (part == "*" || part == words[count - 1]),
        };
        matched = (0..=words.len()).map(extends).collect();
    }
    matched[words.len()]
}

/// The words of a key. The empty key has none.
fn split_words(key: &str) -> Vec<&str> {
    if key.is_empty() { Vec::new() } else { key.split('.').collect() }
}

#[cfg(test)]
mod tests {
    use super::matches_topic;

    #[test]
    fn a_star_matches_one_word_and_a_hash_any_number() {
        for (pattern, key) in [("a.*", "a.b"), ("#", ""), ("a.#", "a"), ("#.c", "a.b.c"), ("a.#.#.c", "a.c"), ("", "")]
        {
            assert!(matches_topic(pattern, key), "{pattern} {key}");
        }
        for (pattern, key) in [("a.*", "a"), ("a.*", "a.b.c"), ("*", ""), ("#.c", "c.a"), ("a*", "ab"), ("", "a")] {
            assert!(!matches_topic(pattern, key), "{pattern} {key}");
        }
    }
}
