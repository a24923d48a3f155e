//! Writes definitions in the form that RabbitMQ exports.

use serde_json::{Value, json};

use super::{BindingEntry, Definitions, ExchangeEntry, QueueEntry, SKIPPED, VirtualHostEntry};
use crate::{Policy, table_to_json};

impl Definitions {
    /// The content of a file that RabbitMQ and [`Definitions::from_json`] read, with the users' secrets.
    pub fn to_json(&self) -> Value {
        let queue = |queue: &QueueEntry| {
            json!({
                "vhost": queue.vhost,
                "name": queue.name,
                "type": self.kind_of(queue).name(),
                "durable": queue.durable,
                "auto_delete": queue.auto_delete,
                "arguments": table_to_json(&queue.arguments),
            })
        };
        let mut document = json!({ "topic_permissions": [], "global_parameters": [] });
        document["users"] = self.users.clone().into();
        document["vhosts"] = self.vhosts.iter().map(vhost).collect();
        document["permissions"] = self.permissions.clone().into();
        document["parameters"] = self.operator_policies.iter().map(operator_policy).collect();
        document["policies"] = self.policies.iter().map(Policy::to_json).collect();
        document["queues"] = self.queues.iter().map(queue).collect();
        document["exchanges"] = self.exchanges.iter().map(exchange).collect();
        document["bindings"] = self.bindings.iter().map(binding).collect();
        if !self.skipped.is_empty() {
            document[SKIPPED] = self.skipped.clone().into();
        }
        document
    }
}

fn vhost(vhost: &VirtualHostEntry) -> Value {
    let mut metadata = json!({ "description": "", "tags": [] });
    if let Some(kind) = vhost.default_queue_type {
        metadata["default_queue_type"] = kind.name().into();
    }
    json!({ "name": vhost.name, "metadata": metadata })
}

fn operator_policy(policy: &Policy) -> Value {
    let mut value = policy.to_json();
    value.as_object_mut().expect("a policy is an object").retain(|key, _| key != "vhost" && key != "name");
    json!({ "vhost": policy.vhost, "component": "operator_policy", "name": policy.name, "value": value })
}

fn exchange(exchange: &ExchangeEntry) -> Value {
    json!({
        "vhost": exchange.vhost,
        "name": exchange.name,
        "type": exchange.exchange_type,
        "durable": exchange.durable,
        "auto_delete": exchange.auto_delete,
        "internal": exchange.internal,
        "arguments": table_to_json(&exchange.arguments),
    })
}

fn binding(binding: &BindingEntry) -> Value {
    json!({
        "vhost": binding.vhost,
        "source": binding.source,
        "destination": binding.destination,
        "destination_type": if binding.to_exchange { "exchange" } else { "queue" },
        "routing_key": binding.routing_key,
        "arguments": table_to_json(&binding.arguments),
    })
}
