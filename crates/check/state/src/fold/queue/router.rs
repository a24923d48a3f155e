//! Finds the queues that a published message should reach, without asking a broker.

use std::collections::BTreeMap;

use plan::keys::Section;
use plan::{Binding, Exchange, ExchangeType, Plan, Producer, Queueing};
use sorted::Map;
use trace::{EventKind, Name};

/// The exchanges and bindings of a run, from its plan or else from its events.
///
/// Events have neither headers nor alternate exchanges. So without a plan, a headers exchange routes to all its queues,
/// and an alternate exchange gets nothing.
#[derive(Clone, Debug, Default)]
pub struct Router {
    /// The exchanges and bindings. With a plan, also its queues and the options of its clients.
    pub topology: Queueing,
    is_planned: bool,
    seed: u64,
    /// The producer and index of each node whose messages have headers. The producer renders a key as its number.
    header_sources: Map<Name, (Producer, u32)>,
}

impl Router {
    /// A router with a fixed topology, for messages without headers.
    pub fn new(topology: Queueing) -> Router {
        Router { topology, is_planned: true, ..Router::default() }
    }

    /// A router with the plan's topology and the headers of its producers.
    pub fn of(plan: &Plan) -> Router {
        let mut router = Router { seed: plan.warmup_seed(), ..Router::new(plan.queueing.clone()) };
        let has_headers = |name: &str| plan.queueing.publisher(name).is_some_and(|it| !it.headers.is_empty());
        for producer in plan.producers.iter().filter(|producer| has_headers(&producer.name)) {
            for (node, index) in plan.group(&producer.name).unwrap_or_default().iter().zip(0..) {
                router
                    .header_sources
                    .insert(Name::new(node), (Producer { key: "{k}".into(), ..producer.clone() }, index));
            }
        }
        router
    }

    /// The headers of the message with this number from this node.
    pub fn headers(&self, node: Name, sequence: u64) -> BTreeMap<String, String> {
        let Some((producer, index)) = self.header_sources.get(&node) else { return BTreeMap::new() };
        let key = producer.render(self.seed, *index, sequence).key.parse().expect("the key is rendered as its number");
        self.topology.publisher(&producer.name).map(|publisher| publisher.headers_for(key)).unwrap_or_default()
    }

    /// The queues that a message reaches through `exchange`, sorted by name.
    pub fn route(&self, exchange: Name, routing_key: Name, headers: &BTreeMap<String, String>) -> Vec<Name> {
        if !self.is_planned && exchange.as_str().is_empty() {
            return vec![routing_key];
        }
        self.topology.route(exchange.as_str(), routing_key.as_str(), headers).into_iter().map(Name::new).collect()
    }

    pub(super) fn is_planned(&self) -> bool {
        self.is_planned
    }

    /// Applies a change of the metadata. Applying it twice changes nothing.
    pub(super) fn apply(&mut self, kind: &EventKind) {
        let Queueing { exchanges, bindings, .. } = &mut self.topology;
        match *kind {
            EventKind::QueueDeleted { queue, .. } => {
                bindings.retain(|it| it.to_exchange || it.destination != queue.as_str());
            }
            EventKind::ExchangeChanged { exchange, exchange_type, exists, .. } => {
                let name = exchange.as_str();
                exchanges.retain(|it| it.name != name);
                if exists {
                    let known = ExchangeType::ALL.iter().find(|(text, _)| *text == exchange_type.as_str());
                    let declared = |it: &(_, ExchangeType)| Exchange {
                        name: name.into(),
                        exchange_type: it.1,
                        ..Exchange::blank()
                    };
                    exchanges.extend(known.map(declared));
                } else {
                    bindings.retain(|it| it.exchange != name && !(it.to_exchange && it.destination == name));
                }
            }
            EventKind::BindingChanged { exchange, destination, to_exchange, routing_key, exists, .. } => {
                let [exchange, destination, routing_key] =
                    [exchange, destination, routing_key].map(|it| it.to_string());
                let binding = Binding { exchange, destination, to_exchange, routing_key, ..Binding::blank() };
                bindings.retain(|it| *it != binding);
                bindings.extend(exists.then_some(binding));
            }
            _ => {}
        }
    }
}
