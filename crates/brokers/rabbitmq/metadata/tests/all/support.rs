//! Builds commands, and applies them through their encoding.

use amqp::v091::{AMQPValue, FieldTable};
use odradek_rabbitmq_metadata::*;
use rabbitmq_raft::codec::{Reader, Writer};

pub fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(text.into())
}

pub fn table(fields: &[(&str, AMQPValue)]) -> FieldTable {
    let mut table = FieldTable::default();
    for (name, value) in fields {
        table.insert((*name).into(), value.clone());
    }
    table
}

pub fn exchange(name: &str, kind: ExchangeType) -> Exchange {
    Exchange { vhost: "/".into(), name: name.into(), kind, ..Exchange::default() }
}

pub fn with_alternate(name: &str, alternate: &str) -> Exchange {
    Exchange { arguments: table(&[("alternate-exchange", text(alternate))]), ..exchange(name, ExchangeType::Direct) }
}

pub fn queue(name: &str) -> Queue {
    Queue { vhost: "/".into(), name: name.into(), durable: true, members: vec![1], ..Queue::default() }
}

pub fn to_queue(source: &str, queue: &str, key: &str) -> Binding {
    let destination = Destination::Queue(queue.into());
    Binding { vhost: "/".into(), source: source.into(), destination, routing_key: key.into(), arguments: table(&[]) }
}

pub fn to_exchange(source: &str, exchange: &str, key: &str) -> Binding {
    Binding { destination: Destination::Exchange(exchange.into()), ..to_queue(source, "", key) }
}

pub fn policy(name: &str, pattern: &str, priority: i32, apply_to: ApplyTo) -> Policy {
    let (pattern, definition) =
        (Pattern::parse(pattern).unwrap(), table(&[("alternate-exchange", text("amq.fanout"))]));
    Policy { vhost: "/".into(), name: name.into(), pattern, priority, apply_to, definition }
}

#[derive(Default)]
pub struct Store {
    pub metadata: Metadata,
    index: u64,
}

impl Store {
    /// Returns a store with these queues, whose ids count from 1.
    pub fn with_queues(names: &[&str]) -> Store {
        let mut store = Store::default();
        names.iter().for_each(|name| _ = store.run(Command::DeclareQueue(queue(name))));
        store
    }

    pub fn vhost(&self) -> &VirtualHost {
        self.metadata.vhost("/").unwrap()
    }

    pub fn apply(&mut self, command: &Command) -> Applied {
        let decoded = Command::decode(&mut Reader::new(command.encode(&mut Writer::new()).finish())).unwrap();
        assert_eq!(decoded, *command);
        self.index += 1;
        self.metadata.apply(self.index, decoded)
    }

    /// Applies a command that must succeed, and describes its changes.
    pub fn run(&mut self, command: Command) -> Vec<String> {
        let Applied { result, changes } = self.apply(&command);
        result.unwrap();
        changes.iter().map(describe).collect()
    }

    pub fn declare(&mut self, exchange: Exchange) {
        self.run(Command::DeclareExchange(exchange));
    }

    pub fn bind(&mut self, binding: Binding) {
        self.run(Command::Bind(binding));
    }

    /// Applies a command that must fail, and returns the code and the text.
    pub fn error(&mut self, command: Command) -> String {
        let error = self.apply(&command).result.unwrap_err();
        format!("{} {}", error.code as u16, error.explanation)
    }

    pub fn route_with(&self, exchange: &str, key: &str, headers: Option<&FieldTable>) -> Vec<&str> {
        let queues = self.vhost().route(exchange, &routing_keys(key, headers).unwrap(), headers);
        queues.into_iter().map(|queue| queue.name.as_str()).collect()
    }

    /// Returns the names of the message's queues, separated by spaces.
    pub fn route(&self, exchange: &str, key: &str) -> String {
        self.route_with(exchange, key, None).join(" ")
    }
}

fn describe(change: &Change) -> String {
    match change {
        Change::ExchangeAdded(exchange) => format!("+{}", exchange.name),
        Change::ExchangeRemoved(exchange) => format!("-{}", exchange.name),
        Change::QueueAdded(queue) => format!("+{}", queue.name),
        Change::QueueRemoved(queue, reason) => format!("-{} {}", queue.name, reason.name()),
        Change::BindingAdded(binding) => format!("+{}>{}", binding.source, binding.destination.name()),
        Change::BindingRemoved(binding) => format!("-{}>{}", binding.source, binding.destination.name()),
        Change::PoliciesChanged(vhost) => format!("policies {vhost}"),
        Change::AccessRevoked => "access revoked".into(),
    }
}
