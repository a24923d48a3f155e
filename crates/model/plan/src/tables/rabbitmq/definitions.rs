//! Adds the entities of a definitions file to a plan's topology, and gives each queue the effect of its policies.
//!
//! [`Queueing`] then has the arguments with which a queue without a policy would act alike, so that oracles, flows and
//! warnings need not know of policies. As in events, a name outside the default virtual host is `VHOST/NAME`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rabbitmq_definitions::{
    AMQPValue, BindingEntry, Definitions, FieldTable, Kind, Selection, Target, Version, effective_arguments, integer,
    is_mirroring, text,
};

use crate::keys::Section;
use crate::tables::queue::DEAD_LETTER_EXCHANGE;
use crate::tables::queue::routing::STANDARD_EXCHANGES;
use crate::{Binding, Exchange, ExchangeType, Queue, QueueType, Queueing, Value};

const ALTERNATE_EXCHANGE: &str = "alternate-exchange";

/// The keys `definitions` and `vhosts` of `[cluster]`, and the tables `[[policy]]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanDefinitions {
    /// The content of the file, with the scenario's further virtual hosts and policies.
    pub content: Arc<Definitions>,
    /// The cluster's `default_vhost`.
    default_vhost: String,
    /// The names of the queues and exchanges, and the bindings, that have no table in the scenario.
    added_queues: BTreeSet<String>,
    added_exchanges: BTreeSet<String>,
    added_bindings: Vec<Binding>,
    /// The declared type and arguments of each `[[queue]]` that a policy has changed.
    declarations: BTreeMap<String, (QueueType, BTreeMap<String, Value>)>,
    /// The exchanges whose alternate exchange is that of a policy.
    policy_alternates: BTreeSet<String>,
}

/// The name in plans and events of a queue or an exchange.
pub fn qualified_name(default_vhost: &str, vhost: &str, name: &str) -> String {
    if vhost == default_vhost { name.to_owned() } else { format!("{vhost}/{name}") }
}

impl PlanDefinitions {
    /// Takes checked definitions. [`Plan::apply_definitions`](crate::Plan::apply_definitions) adds them to the
    /// topology.
    pub fn new(content: Definitions, default_vhost: &str) -> PlanDefinitions {
        if content == Definitions::default() {
            return PlanDefinitions::default();
        }
        PlanDefinitions { content: Arc::new(content), default_vhost: default_vhost.into(), ..Default::default() }
    }

    /// Whether the scenario has no definitions, virtual hosts or policies.
    pub fn is_empty(&self) -> bool {
        self.default_vhost.is_empty()
    }

    /// Whether the `queue` or `exchange` with this name is an entry of the file, and no table of the scenario.
    pub fn has_entry(&self, kind: &str, name: &str) -> bool {
        if kind == "queue" { &self.added_queues } else { &self.added_exchanges }.contains(name)
    }

    /// The virtual host of a queue or exchange of the plan, unless it is the default one, and the name within that.
    pub fn split<'a>(&self, name: &'a str) -> (Option<&'a str>, &'a str) {
        let others = self.content.vhosts.iter().filter(|vhost| vhost.name != self.default_vhost);
        let parts = others.filter_map(|vhost| {
            let local = name.strip_prefix(&vhost.name)?.strip_prefix('/')?;
            Some((Some(&name[..vhost.name.len()]), local))
        });
        parts.min_by_key(|(_, local)| local.len()).unwrap_or((None, name))
    }

    /// The part that the brokers import when they start. The node `setup` declares the queues, exchanges and bindings.
    pub fn for_brokers(&self) -> Definitions {
        let mut content = Definitions::clone(&self.content);
        (content.queues, content.exchanges, content.bindings, content.skipped) = Default::default();
        content
    }

    /// Returns the policies that apply to a queue or exchange of the plan.
    pub fn select(&self, name: &str, target: Target) -> Selection<'_> {
        let (vhost, name) = self.split(name);
        self.content.select(vhost.unwrap_or(&self.default_vhost), name, target)
    }

    /// Adds the entities of the file and the effect of the policies to the scenario's own topology.
    pub(crate) fn apply(&mut self, queueing: &mut Queueing) {
        let content = self.content.clone();
        *self = PlanDefinitions { content, default_vhost: self.default_vhost.clone(), ..Default::default() };
        self.add_entities(queueing);
        let version = queueing.rabbitmq_version();
        for queue in &mut queueing.queues {
            self.apply_to_queue(queue, version);
        }
        self.apply_to_exchanges(queueing);
    }

    /// Removes from a topology what [`PlanDefinitions::apply`] has added.
    pub(crate) fn revert(&self, queueing: &mut Queueing) {
        queueing.queues.retain(|queue| !self.added_queues.contains(&queue.name));
        queueing.exchanges.retain(|exchange| !self.added_exchanges.contains(&exchange.name));
        queueing.bindings.retain(|binding| !self.added_bindings.contains(binding));
        for queue in &mut queueing.queues {
            if let Some(declared) = self.declarations.get(&queue.name) {
                (queue.queue_type, queue.arguments) = declared.clone();
            }
        }
        for exchange in &mut queueing.exchanges {
            if self.policy_alternates.contains(&exchange.name) {
                exchange.alternate = None;
            }
        }
    }

    fn qualified(&self, vhost: &str, name: &str) -> String {
        qualified_name(&self.default_vhost, vhost, name)
    }

    /// The plan's name for an exchange that the queue or exchange `from` names.
    fn beside(&self, from: &str, exchange: &str) -> String {
        self.qualified(self.split(from).0.unwrap_or(&self.default_vhost), exchange)
    }

    /// Adds the queues, exchanges and bindings of the file to a topology.
    fn add_entities(&mut self, queueing: &mut Queueing) {
        let content = self.content.clone();
        for entry in &content.queues {
            let name = self.qualified(&entry.vhost, &entry.name);
            self.added_queues.insert(name.clone());
            queueing.queues.push(Queue {
                name,
                queue_type: if content.kind_of(entry) == Kind::Quorum { QueueType::Quorum } else { QueueType::Classic },
                durable: entry.durable,
                auto_delete: entry.auto_delete,
                arguments: values(&entry.arguments),
                ..Queue::blank()
            });
        }
        for entry in &content.exchanges {
            let (name, known) = (self.qualified(&entry.vhost, &entry.name), ExchangeType::ALL.iter());
            let exchange_type = known.copied().find(|it| it.0 == entry.exchange_type).unwrap_or_default().1;
            let alternate = entry.arguments.inner().get(ALTERNATE_EXCHANGE).and_then(text);
            let alternate = alternate.map(|it| self.qualified(&entry.vhost, it));
            self.added_exchanges.insert(name.clone());
            queueing.exchanges.push(Exchange { name, exchange_type, alternate, ..Exchange::blank() });
        }
        self.added_bindings = content.bindings.iter().map(|entry| self.binding(entry)).collect();
        queueing.bindings.extend(self.added_bindings.iter().cloned());
    }

    fn binding(&self, entry: &BindingEntry) -> Binding {
        let header = |value: &AMQPValue| match text(value) {
            Some("any-with-x") => "any".to_owned(),
            Some(text) => text.to_owned(),
            // The headers of a built-in producer are strings, which equal no value of another type.
            None => format!("{value:?}"),
        };
        Binding {
            exchange: self.qualified(&entry.vhost, &entry.source),
            destination: self.qualified(&entry.vhost, &entry.destination),
            to_exchange: entry.to_exchange,
            routing_key: entry.routing_key.clone(),
            headers: entry.arguments.inner().iter().map(|(name, value)| (name.to_string(), header(value))).collect(),
            ..Binding::blank()
        }
    }

    fn apply_to_queue(&mut self, queue: &mut Queue, version: Version) {
        let (kind, declared) = (queue.kind(), (queue.queue_type, queue.arguments.clone()));
        let definition = self.select(&queue.name, Target::Queue(kind, version)).definition();
        queue.arguments = values(&effective_arguments(&queue.argument_table(), &definition, kind, version));
        if let Some(Value::Text(exchange)) = queue.arguments.get_mut(DEAD_LETTER_EXCHANGE) {
            *exchange = self.beside(&queue.name, exchange);
        }
        if is_mirroring(&definition) && !queue.exclusive {
            queue.queue_type = QueueType::Mirrored;
        }
        if !self.added_queues.contains(&queue.name) && (declared.0, &declared.1) != (queue.queue_type, &queue.arguments)
        {
            self.declarations.insert(queue.name.clone(), declared);
        }
    }

    /// The alternate exchange that a policy gives an exchange.
    fn alternate(&self, exchange: &str) -> Option<String> {
        let definition = self.select(exchange, Target::Exchange).definition();
        Some(self.beside(exchange, definition.inner().get(ALTERNATE_EXCHANGE).and_then(text)?))
    }

    /// Lists the standard exchanges that [`Queueing::route`] would not know otherwise, and sets alternate exchanges.
    fn apply_to_exchanges(&mut self, queueing: &mut Queueing) {
        let content = self.content.clone();
        let others = content.vhosts.iter().map(|it| it.name.as_str()).filter(|it| *it != self.default_vhost);
        let mut standard = Vec::new();
        for vhost in others.chain([self.default_vhost.as_str()]) {
            for (local, exchange_type) in STANDARD_EXCHANGES {
                let name = self.qualified(vhost, local);
                if name != local || self.alternate(&name).is_some() {
                    standard.push(Exchange { name, exchange_type, ..Exchange::blank() });
                }
            }
        }
        self.added_exchanges.extend(standard.iter().map(|it| it.name.clone()));
        queueing.exchanges.extend(standard);
        for exchange in queueing.exchanges.iter_mut().filter(|exchange| exchange.alternate.is_none()) {
            exchange.alternate = self.alternate(&exchange.name);
            self.policy_alternates.extend(exchange.alternate.iter().map(|_| exchange.name.clone()));
        }
    }
}

/// The arguments that have the type of a setting, without `x-queue-type`.
fn values(table: &FieldTable) -> BTreeMap<String, Value> {
    let value = |value: &AMQPValue| match value {
        AMQPValue::Boolean(flag) => Some(Value::Boolean(*flag)),
        _ => integer(value).map(Value::Integer).or_else(|| Some(Value::Text(text(value)?.into()))),
    };
    let entries = table.inner().iter().filter(|(name, _)| name.as_str() != "x-queue-type");
    entries.filter_map(|(name, it)| Some((name.to_string(), value(it)?))).collect()
}

impl Queue {
    /// The value of `x-queue-type`. A policy makes a classic queue mirrored.
    pub fn kind(&self) -> Kind {
        if self.queue_type == QueueType::Quorum { Kind::Quorum } else { Kind::Classic }
    }

    /// The arguments as AMQP carries them, without `x-queue-type`.
    pub fn argument_table(&self) -> FieldTable {
        let field = |value: &Value| match value {
            Value::Integer(number) => AMQPValue::LongLongInt(*number),
            Value::Boolean(flag) => AMQPValue::Boolean(*flag),
            other => AMQPValue::LongString(other.to_string().into()),
        };
        let fields = self.arguments.iter().map(|(name, value)| (name.as_str().into(), field(value)));
        fields.collect::<BTreeMap<_, _>>().into()
    }
}

impl Queueing {
    /// The release whose rules for policies apply.
    pub fn rabbitmq_version(&self) -> Version {
        if self.is_rabbitmq_3() { Version::V3_10 } else { Version::V4_2 }
    }
}
