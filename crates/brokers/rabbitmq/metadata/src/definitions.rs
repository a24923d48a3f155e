//! Converts between the metadata's records and the entries of a definitions file.

use amqp::v091::Exception;
use rabbitmq_definitions::{BindingEntry, Definitions, ExchangeEntry, Kind, QueueEntry, VirtualHostEntry};

use crate::{Binding, Destination, Exchange, ExchangeType, Metadata, PolicyKind, Queue, QueueKind};

impl From<QueueKind> for Kind {
    fn from(kind: QueueKind) -> Kind {
        if kind == QueueKind::Quorum { Kind::Quorum } else { Kind::Classic }
    }
}

impl From<Kind> for QueueKind {
    fn from(kind: Kind) -> QueueKind {
        if kind == Kind::Quorum { QueueKind::Quorum } else { QueueKind::Classic }
    }
}

impl TryFrom<&ExchangeEntry> for Exchange {
    type Error = Exception;

    fn try_from(entry: &ExchangeEntry) -> Result<Exchange, Exception> {
        let ExchangeEntry { vhost, name, exchange_type, durable, auto_delete, internal, arguments, .. } = entry.clone();
        let kind = ExchangeType::parse(&exchange_type)?;
        Ok(Exchange { vhost, name, kind, durable, auto_delete, internal, arguments })
    }
}

impl From<&BindingEntry> for Binding {
    fn from(entry: &BindingEntry) -> Binding {
        let BindingEntry { vhost, source, destination, to_exchange, routing_key, arguments, .. } = entry.clone();
        let destination =
            if to_exchange { Destination::Exchange(destination) } else { Destination::Queue(destination) };
        Binding { vhost, source, destination, routing_key, arguments }
    }
}

impl Metadata {
    /// The definitions of one virtual host or of all, without users and permissions. Exclusive queues are left out.
    pub fn export(&self, only: Option<&str>) -> Definitions {
        let mut definitions = Definitions::default();
        for vhost in self.vhosts().filter(|vhost| only.is_none_or(|name| name == vhost.name())) {
            let mut entry = VirtualHostEntry::new(vhost.name());
            entry.default_queue_type = vhost.default_queue_kind().map(Kind::from);
            definitions.vhosts.push(entry);
            for kind in PolicyKind::ALL {
                definitions.policies_mut(kind).extend(vhost.policies(kind).cloned());
            }
            let declared = vhost.exchanges().filter(|it| !it.name.is_empty() && !it.name.starts_with("amq."));
            definitions.exchanges.extend(declared.map(exchange_entry));
            definitions.queues.extend(vhost.queues.values().filter(|it| it.owner.is_none()).map(|it| queue_entry(it)));
            let is_exported = |binding: &&Binding| match &binding.destination {
                Destination::Queue(name) => vhost.queue(name).is_some_and(|queue| queue.owner.is_none()),
                Destination::Exchange(_) => true,
            };
            definitions.bindings.extend(vhost.bindings().filter(is_exported).map(binding_entry));
        }
        definitions
    }
}

fn exchange_entry(exchange: &Exchange) -> ExchangeEntry {
    let mut entry = ExchangeEntry::default();
    (entry.vhost, entry.name) = (exchange.vhost.clone(), exchange.name.clone());
    (entry.exchange_type, entry.arguments) = (exchange.kind.name().into(), exchange.arguments.clone());
    (entry.durable, entry.auto_delete, entry.internal) = (exchange.durable, exchange.auto_delete, exchange.internal);
    entry
}

/// An import takes the type from the arguments, so the entry always has `x-queue-type`.
fn queue_entry(queue: &Queue) -> QueueEntry {
    let mut entry = QueueEntry::default();
    (entry.vhost, entry.name) = (queue.vhost.clone(), queue.name.clone());
    (entry.durable, entry.auto_delete, entry.arguments) = (queue.durable, queue.auto_delete, queue.arguments.clone());
    let kind = Kind::from(queue.kind).name();
    entry.arguments.insert("x-queue-type".into(), amqp::v091::AMQPValue::LongString(kind.into()));
    entry
}

fn binding_entry(binding: &Binding) -> BindingEntry {
    let mut entry = BindingEntry::default();
    (entry.vhost, entry.source) = (binding.vhost.clone(), binding.source.clone());
    entry.destination = binding.destination.name().into();
    entry.to_exchange = matches!(binding.destination, Destination::Exchange(_));
    (entry.routing_key, entry.arguments) = (binding.routing_key.clone(), binding.arguments.clone());
    entry
}
