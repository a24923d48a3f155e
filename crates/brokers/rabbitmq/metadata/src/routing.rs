//! Finds the queues of a message.

use std::ops::Bound;
use std::rc::Rc;

use amqp::v091::{AMQPValue, Exception, FieldTable};

use crate::exchange::{ALTERNATE_EXCHANGE, precondition_failed};
use crate::matching::{headers_match, topic_matches};
use crate::vhost::Source;
use crate::{Binding, Destination, Exchange, ExchangeType, NodeId, Queue, QueueKind, VirtualHost, value};

/// Returns a published message's routing key, followed by the strings in its headers `CC` and `BCC`.
///
/// The caller removes `BCC` before it enqueues the message.
///
/// # Errors
/// One of the two headers is not an array.
pub fn routing_keys<'a>(routing_key: &'a str, headers: Option<&'a FieldTable>) -> Result<Vec<&'a str>, Exception> {
    let mut keys = vec![routing_key];
    for name in ["CC", "BCC"] {
        match headers.and_then(|headers| headers.inner().get(name)) {
            None => {}
            Some(AMQPValue::FieldArray(values)) => {
                keys.extend(
                    values.into_iter().filter(|key| value::type_name(key) == "longstr").filter_map(value::text),
                );
            }
            Some(other) => {
                let reason = format!("{{unacceptable_type_in_header,\"{name}\",{}}}", value::type_name(other));
                return Err(precondition_failed(format!("invalid message: {reason}")));
            }
        }
    }
    Ok(keys)
}

/// Reduces the bindings of an `x-local-random` exchange to those that a message takes.
type Choice<'a> = &'a mut dyn FnMut(&mut Vec<&Binding>);

impl VirtualHost {
    /// Returns the queues of a message, each once and ordered by id. `keys` is the result of [`routing_keys`].
    ///
    /// A missing exchange routes to no queue; [`VirtualHost::check_publish`] has the errors for a client. An
    /// `x-local-random` exchange yields every queue that it could choose.
    pub fn route(&self, exchange: &str, keys: &[&str], headers: Option<&FieldTable>) -> Vec<&Rc<Queue>> {
        self.route_with(&mut |_| {}, exchange, keys, headers)
    }

    /// As [`VirtualHost::route`], for a message that is published on `node`. `draw` returns a random number below its argument.
    pub fn route_on(
        &self,
        node: NodeId,
        draw: &mut dyn FnMut(usize) -> usize,
        exchange: &str,
        keys: &[&str],
        headers: Option<&FieldTable>,
    ) -> Vec<&Rc<Queue>> {
        let mut choose = |bindings: &mut Vec<&Binding>| {
            bindings.retain(|binding| self.bound_queue(binding).is_some_and(|queue| queue.home() == node));
            if bindings.len() > 1 {
                *bindings = vec![bindings[draw(bindings.len())]];
            }
        };
        self.route_with(&mut choose, exchange, keys, headers)
    }

    fn bound_queue(&self, binding: &Binding) -> Option<&Rc<Queue>> {
        match &binding.destination {
            Destination::Queue(name) => self.queue(name),
            Destination::Exchange(_) => None,
        }
    }

    /// An `x-local-random` exchange takes only bindings of classic queues, with the empty key.
    pub(crate) fn check_local_random(&self, binding: &Binding) -> Result<(), Exception> {
        match (binding.routing_key.as_str(), self.bound_queue(binding).map(|queue| queue.kind)) {
            ("", Some(QueueKind::Classic)) => Ok(()),
            ("", Some(_)) => {
                Err(precondition_failed("Queue type rabbit_quorum_queue not valid for this exchange type"))
            }
            ("", None) => Err(precondition_failed("Destination not found")),
            (key, _) => Err(precondition_failed(format!("Non empty binding '{key}' key not permitted"))),
        }
    }

    fn route_with(
        &self,
        choose: Choice,
        exchange: &str,
        keys: &[&str],
        headers: Option<&FieldTable>,
    ) -> Vec<&Rc<Queue>> {
        let mut queues = if exchange.is_empty() {
            keys.iter().filter_map(|key| self.queue(key)).collect()
        } else {
            self.follow_bindings(choose, exchange, keys, headers)
        };
        queues.sort_unstable_by_key(|queue| queue.id);
        queues.dedup_by_key(|queue| queue.id);
        queues
    }

    /// Visits each reachable exchange once, so that cycles end.
    fn follow_bindings(
        &self,
        choose: Choice,
        exchange: &str,
        keys: &[&str],
        headers: Option<&FieldTable>,
    ) -> Vec<&Rc<Queue>> {
        let (mut queues, mut reached, mut visited) = (Vec::new(), vec![exchange], 0);
        while let Some(name) = reached.get(visited) {
            visited += 1;
            let Some(source) = self.sources.get(*name) else { continue };
            let mut reach = |name| {
                if !reached.contains(&name) {
                    reached.push(name);
                }
            };
            let mut bindings = source.matching_bindings(keys, headers);
            if source.exchange.kind == ExchangeType::LocalRandom {
                choose(&mut bindings);
            }
            if bindings.is_empty() {
                self.alternate_exchange(&source.exchange).into_iter().for_each(&mut reach);
            }
            for binding in bindings {
                match &binding.destination {
                    Destination::Queue(name) => queues.extend(self.queue(name)),
                    Destination::Exchange(name) => reach(name),
                }
            }
        }
        queues
    }

    /// The exchange's argument takes precedence over its policy.
    fn alternate_exchange<'a>(&'a self, exchange: &'a Exchange) -> Option<&'a str> {
        let from_policy = || self.exchange_policy(&exchange.name)?.definition.inner().get(ALTERNATE_EXCHANGE);
        exchange.alternate_argument().or_else(from_policy).and_then(value::text)
    }
}

impl Source {
    /// A binding that matches several keys may appear several times.
    fn matching_bindings(&self, keys: &[&str], headers: Option<&FieldTable>) -> Vec<&Binding> {
        let all = self.bindings.values().flatten();
        match self.exchange.kind {
            ExchangeType::Direct => keys.iter().filter_map(|key| self.bindings.get(*key)).flatten().collect(),
            ExchangeType::Fanout | ExchangeType::LocalRandom => all.collect(),
            ExchangeType::Topic => keys.iter().flat_map(|key| self.topic_bindings(key)).collect(),
            ExchangeType::Headers => all.filter(|binding| headers_match(&binding.arguments, headers)).collect(),
        }
    }

    /// Looks only at the patterns that begin with the key's first word or with a wildcard.
    fn topic_bindings(&self, key: &str) -> impl Iterator<Item = &Binding> {
        let first_word = key.split_once('.').map_or(key, |(first, _)| first);
        let candidates = [first_word, "*", "#"].into_iter().flat_map(|prefix| {
            let from_prefix = self.bindings.range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
            from_prefix.take_while(move |(pattern, _)| pattern.starts_with(prefix))
        });
        candidates.filter(move |(pattern, _)| topic_matches(pattern, key)).flat_map(|(_, bindings)| bindings)
    }
}
