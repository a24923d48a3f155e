//! Writes a cluster and its definitions as the tables of a scenario.

use plan::write::text;
use rabbitmq_definitions::{PolicyKind, Version};
use serde_json::{Value, json};

use super::{Binding, Cluster, MatchingPolicies, Policy, Queue};
use crate::table::Table;
use crate::{Message, Origin, Settings};

impl Cluster {
    /// Completes `[cluster]`, and adds the definitions. Also returns the name of the first queue.
    pub(crate) fn tables(
        &self,
        head: Table,
        login: &[(&str, String)],
        warnings: &mut Vec<Message>,
    ) -> (Vec<Table>, Option<String>) {
        let head = head.optional("version", self.is_before_4().then(|| text("3.10")));
        let mut config = entries(&self.settings);
        config.extend(login.iter().map(|(name, value)| (name.to_string(), text(value))));
        let vhost = login.iter().find(|(name, _)| *name == "default_vhost").map_or("/", |(_, value)| value);
        let mut tables = vec![head.value("brokers", self.nodes.value).map("config", &config)];
        let declared = self.queues.iter().filter(|queue| queue.origin.location().is_some());
        let (queues, others): (Vec<&Queue>, Vec<&Queue>) = declared.partition(|queue| queue.vhost == vhost);
        if let Some(location) = others.first().and_then(|queue| queue.origin.location()) {
            let message = Message::new(
                location.clone(),
                format!("the definitions outside the virtual host `{vhost}` are left out"),
            );
            warnings.push(message.help("declare the queues that your services do not declare themselves"));
        }
        let version = if self.is_before_4() { Version::V3_10 } else { Version::V4_2 };
        let policies = self.topology.policies.all.iter().filter(|policy| policy.vhost == vhost);
        let policies: Option<Vec<Table>> = policies.map(|policy| policy_table(policy, version)).collect();
        tables.extend(queues.iter().map(|queue| {
            // If a policy cannot be written, each queue gets the effect of its policies as arguments.
            let mut queue = Queue::clone(queue);
            if policies.is_some() {
                queue.policies = MatchingPolicies::default();
                super::policies::apply(&mut queue, false);
            }
            let table = Table::new("[[queue]]", "").text("name", &queue.name).text("type", queue.kind.value.name());
            let table = table.optional("durable", (!queue.durable.value).then_some(false));
            let table = table.optional("auto_delete", queue.auto_delete.value.then_some(true));
            table.map("arguments", &entries(&queue.arguments))
        }));
        let exchanges = self.topology.exchanges.iter().filter(|it| it.vhost == vhost && !it.name.starts_with("amq."));
        tables.extend(exchanges.map(|exchange| {
            let table = Table::new("[[exchange]]", "").text("name", &exchange.name).text("type", &exchange.kind);
            table.optional("alternate", exchange.alternate.as_deref().map(text))
        }));
        let bindings = self.topology.bindings.iter().filter(|it| it.vhost == vhost && !it.source.is_empty());
        tables.extend(bindings.map(|Binding { source, destination, is_to_queue, routing_key, .. }| {
            let table = Table::new("[[binding]]", "").text("exchange", source);
            let table = table.text(if *is_to_queue { "queue" } else { "to_exchange" }, destination);
            table.text("routing_key", routing_key)
        }));
        tables.extend(policies.into_iter().flatten());
        (tables, queues.first().map(|queue| queue.name.clone()))
    }
}

/// `None` if the policy has a value that was not read, or RabbitMQ would refuse it.
fn policy_table(policy: &Policy, version: Version) -> Option<Table> {
    let (mut body, mut definition) = (json!({ "pattern": "", "apply-to": policy.apply_to }), Vec::new());
    for (key, entry) in &policy.definition.entries {
        let is_name = matches!(key.as_str(), "dead-letter-exchange" | "dead-letter-routing-key");
        let number = entry.value.parse::<i64>().ok().filter(|_| !is_name);
        if entry.value.is_empty() && !is_name {
            return None;
        }
        body["definition"][key] = number.map_or_else(|| Value::from(&*entry.value), Value::from);
        definition.push((key.clone(), number.map_or_else(|| text(&entry.value), |number| number.to_string())));
    }
    let kind = if policy.is_operator { PolicyKind::Operator } else { PolicyKind::Regular };
    rabbitmq_definitions::Policy::from_json(&policy.vhost, &policy.name, &body, kind, version).ok()?;
    let table = Table::new("[[policy]]", "").text("name", &policy.name).text("pattern", policy.pattern.as_str());
    let table = table.text("apply_to", &policy.apply_to).value("priority", i32::try_from(policy.priority).ok()?);
    Some(table.optional("operator", policy.is_operator.then_some(true)).map("definition", &definition))
}

/// The settings or arguments that are not assumed, as TOML.
fn entries(settings: &Settings) -> Vec<(String, String)> {
    let given = settings.entries.iter().filter(|(_, entry)| !matches!(entry.origin, Origin::Assumed(_)));
    let value = |name: &str, value: &str| match value.parse::<i64>() {
        _ if name.starts_with("x-dead-letter") => text(value),
        Ok(number) => number.to_string(),
        Err(_) if matches!(value, "true" | "false") => value.to_owned(),
        Err(_) => text(value),
    };
    given.map(|(name, entry)| (name.clone(), value(name, &entry.value))).collect()
}
