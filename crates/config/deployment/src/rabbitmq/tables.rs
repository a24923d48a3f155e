//! Writes a cluster, its definitions and its clients as the tables of a scenario.

use std::collections::{BTreeMap, BTreeSet};

use plan::ExchangeType;
use plan::write::text;
use rabbitmq_definitions::{PolicyKind, Version};
use scenario::ImportedDeployment;
use serde_json::{Value, json};

use super::{Binding, Cluster, Consumer, Exchange, MatchingPolicies, Policy, Publisher, Queue, QueueType};
use crate::table::{Table, Tables};
use crate::{Message, Origin, Settings, Sourced};

const DEFAULT_VHOST: &str = "default_vhost";

impl Cluster {
    /// `head` is the beginning of `[cluster]`, and `login` has further settings for the user and the virtual host.
    pub(crate) fn tables(&self, head: Table, login: &[(&str, String)]) -> Tables {
        let mut tables = Tables::default();
        tables.note(&self.nodes.origin, strings::counted(self.nodes.value, "node"));
        tables.note(&self.version.origin, format!("RabbitMQ {}", self.version.value));
        let vhost =
            login.iter().find(|(name, _)| *name == DEFAULT_VHOST).map_or_else(|| self.main_vhost(), |(_, it)| it);
        let mut config = typed(&self.settings);
        for (name, value) in login.iter().cloned().chain((vhost != "/").then(|| (DEFAULT_VHOST, vhost.to_owned()))) {
            config.insert(name, Sourced::default_of(text(&value), "the cluster"));
        }
        let mut head = if self.is_before_4() { head.sourced("version", text("3.10"), &self.version) } else { head };
        head = head.sourced("brokers", self.nodes.value, &self.nodes);

        for queue in &self.queues {
            tables.note(&queue.origin, format!("the {} queue {}", queue.kind.value.name(), queue.name));
        }
        let (own, mut others): (Vec<&Queue>, Vec<&Queue>) =
            self.queues.iter().partition(|it| it.vhost == vhost && has_plain_name(it));
        // A scenario with another default virtual host, which only `login` can ask for here, cannot have `/` too.
        let left_out: Vec<&Queue> = others.extract_if(.., |queue| queue.vhost == "/" && vhost != "/").collect();
        if let Some(location) = left_out.iter().find_map(|queue| queue.origin.location()) {
            let warning = Message::new(location.clone(), "the definitions of the virtual host `/` are left out");
            tables.warnings.push(warning.help("declare the queues that your services do not declare themselves"));
        }
        if let Some(first) = others.first() {
            let definitions = text(&self.definitions(&others, vhost).to_string());
            head = head.sourced("definitions", format!("{{ text = {definitions} }}"), &first.kind);
        }
        tables.nodes.push(head.settings("config", config));
        self.add_queues(&own, vhost, &mut tables);
        tables.clients.extend(self.publishers.iter().map(publisher_table));
        tables.clients.extend(self.consumers.iter().map(|consumer| self.consumer_table(consumer, vhost)));
        tables
    }

    /// The virtual host whose queues a scenario names without a prefix: `/` if it has any, and else the one with the most.
    fn main_vhost(&self) -> &str {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        self.queues.iter().for_each(|queue| *counts.entry(&queue.vhost).or_default() += 1);
        counts.into_iter().max_by_key(|(vhost, count)| (*vhost == "/", *count)).map_or("/", |(vhost, _)| vhost)
    }

    /// Adds the queues of the main virtual host, with its exchanges, bindings and policies.
    fn add_queues(&self, queues: &[&Queue], vhost: &str, tables: &mut Tables) {
        let version = if self.is_before_4() { Version::V3_10 } else { Version::V4_2 };
        let policies = self.topology.policies.all.iter().filter(|policy| policy.vhost == vhost);
        let policies: Option<Vec<Table>> = policies.map(|policy| policy_table(policy, version)).collect();
        for queue in queues {
            // If a policy cannot be written, each queue gets the effect of its policies as arguments.
            let mut queue = Queue::clone(queue);
            if policies.is_some() {
                queue.policies = MatchingPolicies::default();
                super::policies::apply(&mut queue, false);
            }
            let mut table = Table::of_destination("queue", &queue.name, &queue.origin);
            table = table.sourced("type", text(queue.kind.value.name()), &queue.kind);
            if !queue.durable.value {
                table = table.sourced("durable", false, &queue.durable);
            }
            if queue.auto_delete.value {
                table = table.sourced("auto_delete", true, &queue.auto_delete);
            }
            tables.destinations.push(table.settings("arguments", typed(&queue.arguments)));
        }
        let (exchanges, bindings) = self.routes(vhost);
        for exchange in self.topology.exchanges.iter().filter(|it| it.vhost == vhost && !is_simulated(it)) {
            let Exchange { name, kind, .. } = exchange;
            // An exchange has no line of its own.
            match self.queues.iter().find_map(|queue| queue.origin.location()) {
                Some(location) => {
                    let text = format!("the exchange {name} is left out, because its type {kind} is not simulated");
                    tables.warnings.push(Message::new(location.clone(), text));
                }
                None => tables.assume(format!("no exchange {name}, whose type {kind} is not simulated")),
            }
        }
        for exchange in &exchanges {
            let alternate = exchange.alternate.as_deref().filter(|name| has_exchange(&exchanges, name));
            let table = Table::new("[[exchange]]", "").text("name", &exchange.name).text("type", &exchange.kind);
            tables.destinations.push(table.optional("alternate", alternate.map(text)));
        }
        for Binding { source, destination, is_to_queue, routing_key, .. } in bindings {
            let table = Table::new("[[binding]]", "").text("exchange", source);
            let table = table.text(if *is_to_queue { "queue" } else { "to_exchange" }, destination);
            tables.destinations.push(table.text("routing_key", routing_key));
        }
        tables.destinations.extend(policies.into_iter().flatten());
    }

    /// The simulated exchanges of a virtual host that need a declaration, and the distinct bindings whose ends are simulated.
    fn routes(&self, vhost: &str) -> (Vec<&Exchange>, Vec<&Binding>) {
        let mut names = BTreeSet::new();
        let exchanges = self.topology.exchanges.iter().filter(|it| it.vhost == vhost && is_simulated(it));
        let exchanges = Vec::from_iter(
            exchanges.filter(|it| !it.name.is_empty() && !it.name.starts_with("amq.") && names.insert(&it.name)),
        );
        let has_ends = |it: &&Binding| {
            let has_queue = || self.queues.iter().any(|queue| queue.vhost == vhost && queue.name == it.destination);
            has_exchange(&exchanges, &it.source)
                && if it.is_to_queue { has_queue() } else { has_exchange(&exchanges, &it.destination) }
        };
        let mut known = BTreeSet::new();
        let bindings = self.topology.bindings.iter().filter(|it| it.vhost == vhost).filter(has_ends);
        let bindings = bindings
            .filter(|it| known.insert((&it.source, &it.destination, it.is_to_queue, &it.routing_key)))
            .collect();
        (exchanges, bindings)
    }

    /// The definitions of the queues that `[[queue]]` cannot name, with the effect of their policies, and with the routes of the
    /// other virtual hosts.
    fn definitions(&self, queues: &[&Queue], main_vhost: &str) -> Value {
        let (mut exchanges, mut bindings) = (Vec::new(), Vec::new());
        let vhosts =
            BTreeSet::from_iter(queues.iter().map(|queue| queue.vhost.as_str()).filter(|vhost| *vhost != main_vhost));
        for vhost in &vhosts {
            let routes = self.routes(vhost);
            exchanges.extend(
                routes.0.iter().map(|it| json!({ "vhost": vhost, "name": it.name, "type": it.kind, "durable": true })),
            );
            bindings.extend(routes.1.iter().map(|it| {
                let kind = if it.is_to_queue { "queue" } else { "exchange" };
                json!({
                    "vhost": vhost, "source": it.source, "destination": it.destination, "destination_type": kind,
                    "routing_key": it.routing_key,
                })
            }));
        }
        let mirrored =
            queues.iter().filter(|queue| queue.kind.value == QueueType::Mirrored && queue.vhost != main_vhost);
        let policies = mirrored.map(|Queue { vhost, name, .. }| {
            let pattern = format!("^{}$", regex_lite::escape(name));
            json!({ "vhost": vhost, "name": name, "pattern": pattern, "apply-to": "queues", "definition": { "ha-mode": "all" } })
        });
        let queues = queues.iter().map(|Queue { vhost, name, kind, durable, auto_delete, arguments, .. }| {
            let mut values = json!({ "x-queue-type": if kind.value == QueueType::Quorum { "quorum" } else { "classic" } });
            arguments.entries.iter().for_each(|(name, entry)| values[name] = json_of(name, &entry.value));
            json!({ "vhost": vhost, "name": name, "durable": durable.value, "auto_delete": auto_delete.value, "arguments": values })
        });
        json!({
            "vhosts": Vec::from_iter(vhosts.iter().map(|name| json!({ "name": name }))),
            "policies": Vec::from_iter(policies), "queues": Vec::from_iter(queues), "exchanges": exchanges, "bindings": bindings,
        })
    }

    fn consumer_table(
        &self,
        Consumer { name, origin, queues, auto_ack, prefetch, requeues }: &Consumer,
        vhost: &str,
    ) -> Table {
        let read = self.queues.iter().filter(|queue| queues.contains(&queue.name));
        let read = Vec::from_iter(read.map(|queue| plan::rabbitmq::qualified_name(vhost, &queue.vhost, &queue.name)));
        let table = Table::of("[[consumer]]", origin).text("name", name).list(ImportedDeployment::USES, &read);
        // Without acknowledgements, the other keys are void.
        if auto_ack.value {
            return table.sourced("ack", text("auto"), auto_ack);
        }
        let table = table.sourced("ack", text("after-processing"), auto_ack);
        let table = table.sourced("prefetch", prefetch.value.min(u16::MAX.into()), prefetch);
        if requeues.value { table } else { table.sourced("on_failure", text("reject"), requeues) }
    }
}

fn publisher_table(Publisher { name, origin, confirms, persistent }: &Publisher) -> Table {
    let table = Table::of("[[producer]]", origin).text("name", name);
    table.sourced("confirms", confirms.value, confirms).sourced("persistent", persistent.value, persistent)
}

fn has_plain_name(queue: &Queue) -> bool {
    let is_plain = queue.name.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it));
    is_plain && queue.name.len() <= plan::limits::NAME_LENGTH
}

fn is_simulated(exchange: &Exchange) -> bool {
    ExchangeType::ALL.iter().any(|(name, _)| *name == exchange.kind)
}

fn has_exchange(declared: &[&Exchange], name: &str) -> bool {
    let mut standard = plan::tables::queue::routing::STANDARD_EXCHANGES.iter();
    declared.iter().any(|exchange| exchange.name == name) || standard.any(|(known, _)| *known == name)
}

/// `None` if the policy has a value that was not read, or RabbitMQ would refuse it.
fn policy_table(policy: &Policy, version: Version) -> Option<Table> {
    let mut body = json!({ "pattern": "", "apply-to": policy.apply_to });
    for (key, entry) in &policy.definition.entries {
        if entry.value.is_empty() && !is_name(key) {
            return None;
        }
        body["definition"][key] = json_of(key, &entry.value);
    }
    let kind = if policy.is_operator { PolicyKind::Operator } else { PolicyKind::Regular };
    rabbitmq_definitions::Policy::from_json(&policy.vhost, &policy.name, &body, kind, version).ok()?;
    let table = Table::of("[[policy]]", &Origin::Line(policy.location.clone())).text("name", &policy.name);
    let table = table.text("pattern", policy.pattern.as_str()).text("apply_to", &policy.apply_to);
    let table = table.value("priority", i32::try_from(policy.priority).ok()?);
    Some(
        table
            .optional("operator", policy.is_operator.then_some(true))
            .settings("definition", typed(&policy.definition)),
    )
}

/// Whether an argument or a key of a policy takes a name, which may look like a number.
fn is_name(key: &str) -> bool {
    matches!(key.trim_start_matches("x-"), "dead-letter-exchange" | "dead-letter-routing-key")
}

fn json_of(name: &str, value: &str) -> Value {
    match value.parse::<i64>() {
        _ if is_name(name) => value.into(),
        // A timeout of a year is a common way to turn it off, and exceeds the range of a scenario.
        Ok(number) if name.ends_with("timeout") => number.min(u32::MAX.into()).into(),
        Ok(number) => number.into(),
        Err(_) => value.parse::<bool>().map_or_else(|_| value.into(), Value::from),
    }
}

/// Settings or arguments with their values as TOML.
fn typed(settings: &Settings) -> Settings {
    let mut typed = settings.clone();
    for (name, entry) in &mut typed.entries {
        entry.value = match json_of(name, &entry.value) {
            Value::String(value) => text(&value),
            other => other.to_string(),
        };
    }
    typed
}
