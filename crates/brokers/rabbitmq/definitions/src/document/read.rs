//! Reads a definitions file, after `rabbit_definitions`. An error names its entry, and quotes no value of a user's entry.

use std::collections::BTreeSet;

use amq_protocol_types::{FieldTable, is_sendable_short_string};
use serde_json::Value;

use super::{BindingEntry, Definitions, ExchangeEntry, QueueEntry, SECRETS, SKIPPED, VirtualHostEntry};
use crate::{Kind, Pattern, Policy, PolicyKind, Version, table_from_json};

/// The most entries of one list.
const MAX_ENTRIES: usize = 10_000;

/// The keys of a file that describe its origin.
const DESCRIPTIVE_KEYS: &[&str] = &[
    "rabbit_version",
    "rabbitmq_version",
    "product_name",
    "product_version",
    "rabbitmq_definition_format",
    "original_cluster_name",
    "original_vhost_name",
    "explanation",
    "description",
    "metadata",
];
/// The lists that belong to no single virtual host.
const CLUSTER_LISTS: &[&str] = &["vhosts", "users", "permissions", "topic_permissions", "global_parameters"];
/// The global parameters that change nothing for a client.
const DESCRIPTIVE_PARAMETERS: &[&str] =
    &["cluster_name", "cluster_tags", "internal_cluster_id", "imported_definition_hash"];
const EXCHANGE_TYPES: &[&str] = &["direct", "fanout", "topic", "headers", "x-local-random"];
const PREDECLARED_EXCHANGES: &[&str] =
    &["", "amq.direct", "amq.fanout", "amq.headers", "amq.match", "amq.rabbitmq.trace", "amq.topic"];

type ReadEntry<'a> = fn(&mut Reader<'a>, &Value) -> Result<(), String>;

impl Definitions {
    /// Reads the text of a file. See [`Definitions::from_json`].
    pub fn parse(text: &str, vhost: Option<&str>, version: Version) -> Result<Definitions, String> {
        let document = serde_json::from_str(text);
        Definitions::from_json(&document.map_err(|error| format!("invalid JSON: {error}"))?, vhost, version)
    }

    /// Reads a document. With `vhost`, all entries go to that virtual host, and the lists of the whole cluster, such as
    /// `users`, are left out with a warning.
    ///
    /// References between entries are not checked, since they may name entities that the broker has already.
    ///
    /// # Errors
    /// The place of the first invalid entry, such as `policies[2] ("ttl")`, and the reason.
    pub fn from_json(document: &Value, vhost: Option<&str>, version: Version) -> Result<Definitions, String> {
        let Some(object) = document.as_object() else { return Err("the definitions must be a JSON object".into()) };
        let (definitions, seen, left_out) = Default::default();
        let mut reader = Reader { definitions, vhost, version, seen, left_out };
        let lists: [(&str, ReadEntry<'_>); 11] = [
            (SKIPPED, Reader::skipped),
            ("vhosts", Reader::virtual_host),
            ("users", Reader::user),
            ("permissions", Reader::permission),
            ("topic_permissions", Reader::topic_permission),
            ("global_parameters", Reader::global_parameter),
            ("policies", Reader::regular_policy),
            ("parameters", Reader::parameter),
            ("exchanges", Reader::exchange),
            ("queues", Reader::queue),
            ("bindings", Reader::binding),
        ];
        for (key, read) in &lists {
            if vhost.is_some() && CLUSTER_LISTS.contains(key) {
                if !is_empty(&document[*key]) {
                    reader.skip(&format!("the key {key:?}"), "an import into one virtual host does not read it");
                }
                continue;
            }
            for (index, entry) in entries(document, key)?.iter().enumerate() {
                let result = match entry.is_object() || *key == SKIPPED {
                    true => read(&mut reader, entry),
                    false => Err("the entry must be an object".into()),
                };
                result.map_err(|reason| match entry["name"].as_str() {
                    Some(name) if name.len() <= 255 => format!("{key}[{index}] ({name:?}): {reason}"),
                    _ => format!("{key}[{index}]: {reason}"),
                })?;
            }
        }
        let is_known = |key: &str| DESCRIPTIVE_KEYS.contains(&key) || lists.iter().any(|(list, _)| *list == key);
        for (key, _) in object.iter().filter(|(key, value)| !is_known(key) && !is_empty(value)) {
            reader.skip(&format!("the key {key:?}"), "an import does not read it");
        }
        Ok(reader.definitions)
    }
}

fn entries<'a>(document: &'a Value, key: &str) -> Result<&'a [Value], String> {
    match &document[key] {
        Value::Null => Ok(&[]),
        Value::Array(entries) if entries.len() <= MAX_ENTRIES => Ok(entries),
        Value::Array(entries) => Err(format!("{key} has {} entries, and the limit is {MAX_ENTRIES}", entries.len())),
        _ => Err(format!("{key} must be a list")),
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(|it| it.is_empty())
}

/// Reads a text that AMQP carries as a short string.
fn short_text(entry: &Value, key: &str) -> Result<String, String> {
    match &entry[key] {
        Value::String(text) if text.len() <= 255 && is_sendable_short_string(text) => Ok(text.clone()),
        Value::String(_) => Err(format!("\"{key}\" has more than 255 bytes, or a character that AMQP does not permit")),
        Value::Null => Err(format!("\"{key}\" is missing")),
        _ => Err(format!("\"{key}\" must be a string")),
    }
}

fn name(entry: &Value, key: &str) -> Result<String, String> {
    let name = Some(short_text(entry, key)?).filter(|name| is_valid_name(name));
    name.ok_or_else(|| format!("\"{key}\" is empty or has a line break"))
}

/// Whether a file can have an entity with this name: one of 1 to 255 bytes, without a line break.
pub fn is_valid_name(name: &str) -> bool {
    (1..=255).contains(&name.len()) && !name.contains(['\r', '\n'])
}

fn flag(entry: &Value, key: &str, default: bool) -> Result<bool, String> {
    match entry[key] {
        Value::Null => Ok(default),
        Value::Bool(flag) => Ok(flag),
        _ => Err(format!("\"{key}\" must be true or false")),
    }
}

fn arguments(entry: &Value) -> Result<FieldTable, String> {
    table_from_json(&entry["arguments"]).map_err(|reason| format!("\"arguments\" {reason}"))
}

/// A copy of an entry with only these keys.
fn with_keys(entry: &Value, keys: &[&str]) -> Value {
    Value::Object(keys.iter().filter_map(|key| Some(((*key).to_owned(), entry.get(key)?.clone()))).collect())
}

/// The kind of an entity, its virtual host and its name.
type Identity = (&'static str, String, String);

struct Reader<'a> {
    definitions: Definitions,
    /// The virtual host of all entries.
    vhost: Option<&'a str>,
    version: Version,
    seen: BTreeSet<Identity>,
    /// The queues and exchanges that are not imported, and whose bindings are therefore left out too.
    left_out: BTreeSet<Identity>,
}

impl Reader<'_> {
    fn skip(&mut self, subject: &str, reason: &str) {
        self.definitions.skipped.push(format!("{subject} is not imported: {reason}"));
    }

    fn skip_unknown_keys(&mut self, entry: &Value, subject: &str, known: &[&str]) {
        for key in entry.as_object().into_iter().flat_map(|object| object.keys()) {
            if !known.contains(&key.as_str()) && key != "vhost" && key != "name" {
                self.skip(&format!("the key {key:?} of the {subject}"), "an import does not read it");
            }
        }
    }

    fn vhost_of(&self, entry: &Value) -> Result<String, String> {
        match self.vhost {
            Some(vhost) => Ok(vhost.into()),
            None if entry["vhost"].is_null() => {
                Err("\"vhost\" is missing; export the definitions of the whole cluster, not of one virtual host".into())
            }
            None => name(entry, "vhost"),
        }
    }

    fn skipped(&mut self, entry: &Value) -> Result<(), String> {
        self.definitions.skipped.push(entry.as_str().ok_or("the entry must be a string")?.into());
        Ok(())
    }

    fn virtual_host(&mut self, entry: &Value) -> Result<(), String> {
        let name = name(entry, "name")?;
        let subject = format!("vhost '{name}'");
        let default_queue_type = self.default_queue_type(entry, &subject)?;
        for (object, own) in [(entry, &["metadata", "limits"][..]), (&entry["metadata"], &[])] {
            // Exports have these flags also where they are off.
            let off = ["tracing", "protected_from_deletion"].into_iter().filter(|key| object[*key] != true);
            let known = ["description", "tags", "default_queue_type"].into_iter().chain(own.iter().copied()).chain(off);
            self.skip_unknown_keys(object, &subject, &known.collect::<Vec<_>>());
        }
        if !is_empty(&entry["limits"]) {
            self.skip(&format!("\"limits\" of the vhost '{name}'"), "limits are not modelled");
        }
        if !self.seen.insert(("vhost", String::new(), name.clone())) {
            self.definitions.vhosts.retain(|vhost| vhost.name != name);
        }
        self.definitions.vhosts.push(VirtualHostEntry { name, default_queue_type });
        Ok(())
    }

    /// RabbitMQ exports the type both in a virtual host's entry and in its `metadata`, but imports only the latter.
    fn default_queue_type(&mut self, entry: &Value, subject: &str) -> Result<Option<Kind>, String> {
        let [outer, given] = [entry, &entry["metadata"]].map(|object| match &object["default_queue_type"] {
            Value::Null => Ok(None),
            Value::String(name) => Ok(Some(name.as_str()).filter(|name| *name != "undefined")),
            _ => Err("\"default_queue_type\" must be a string"),
        });
        let (outer, given, subject) = (outer?, given?, format!("\"default_queue_type\" of the {subject}"));
        if outer.is_some_and(|outer| outer != given.unwrap_or(Kind::Classic.name())) {
            self.skip(&subject, "as on RabbitMQ, only the one in \"metadata\" counts");
        }
        let Some(given) = given else { return Ok(None) };
        if self.version == Version::V3_10 {
            if given != Kind::Classic.name() {
                self.skip(&subject, "RabbitMQ 3.10 does not have it");
            }
            return Ok(None);
        }
        let unknown = || format!("the default queue type {given:?} is not modelled; use \"classic\" or \"quorum\"");
        Kind::parse(given).map(Some).ok_or_else(unknown)
    }

    fn user(&mut self, entry: &Value) -> Result<(), String> {
        let name = name(entry, "name")?;
        if !SECRETS.iter().any(|key| entry[*key].is_string()) {
            return Err("\"password_hash\" or \"password\" must be a string".into());
        }
        if !is_empty(&entry["limits"]) {
            self.skip(&format!("\"limits\" of the user '{name}'"), "limits are not modelled");
        }
        let kept = ["name", "password", "password_hash", "hashing_algorithm", "tags"];
        self.skip_unknown_keys(entry, &format!("user '{name}'"), &[&kept[..], &["limits"]].concat());
        self.definitions.users.push(with_keys(entry, &kept));
        Ok(())
    }

    fn permission(&mut self, entry: &Value) -> Result<(), String> {
        let (user, vhost) = (name(entry, "user")?, name(entry, "vhost")?);
        for key in ["configure", "write", "read"] {
            let pattern = entry[key].as_str().ok_or_else(|| format!("\"{key}\" must be a string"))?;
            Pattern::parse(pattern).map_err(|error| format!("\"{key}\": {error}"))?;
        }
        let kept = ["user", "vhost", "configure", "write", "read"];
        self.skip_unknown_keys(entry, &format!("permission of '{user}' in vhost '{vhost}'"), &kept);
        self.definitions.permissions.push(with_keys(entry, &kept));
        Ok(())
    }

    fn topic_permission(&mut self, entry: &Value) -> Result<(), String> {
        let (user, vhost) = (name(entry, "user")?, name(entry, "vhost")?);
        self.skip(&format!("a topic permission of '{user}' in vhost '{vhost}'"), "routing keys are not checked");
        Ok(())
    }

    fn global_parameter(&mut self, entry: &Value) -> Result<(), String> {
        let name = name(entry, "name")?;
        if !DESCRIPTIVE_PARAMETERS.contains(&name.as_str()) {
            self.skip(&format!("the global parameter '{name}'"), "plugins are not modelled");
        }
        Ok(())
    }

    fn regular_policy(&mut self, entry: &Value) -> Result<(), String> {
        self.policy(entry, entry, PolicyKind::Regular)
    }

    fn policy(&mut self, entry: &Value, body: &Value, kind: PolicyKind) -> Result<(), String> {
        let (vhost, name) = (self.vhost_of(entry)?, name(entry, "name")?);
        let policy = Policy::from_json(&vhost, &name, body, kind, self.version)?;
        let subject = format!("{} '{name}' in vhost '{vhost}'", kind.name());
        self.skip_unknown_keys(body, &subject, &["pattern", "apply-to", "definition", "priority"]);
        let policies = self.definitions.policies_mut(kind);
        if !self.seen.insert((kind.name(), vhost, name)) {
            policies.retain(|other| (&other.vhost, &other.name) != (&policy.vhost, &policy.name));
        }
        policies.push(policy);
        Ok(())
    }

    fn parameter(&mut self, entry: &Value) -> Result<(), String> {
        match name(entry, "component")?.as_str() {
            "policy" => self.policy(entry, &entry["value"], PolicyKind::Regular),
            "operator_policy" => self.policy(entry, &entry["value"], PolicyKind::Operator),
            component => {
                let (vhost, name) = (self.vhost_of(entry)?, name(entry, "name")?);
                let subject = format!("the parameter '{name}' in vhost '{vhost}'");
                self.skip(&subject, &format!("the component {component} is not modelled"));
                Ok(())
            }
        }
    }

    /// Returns whether to import a queue or an exchange. Of two entries with one name, the first counts.
    fn admit(&mut self, identity: Identity, obstacle: Option<&str>) -> bool {
        let (kind, vhost, name) = &identity;
        let is_first = self.seen.insert(identity.clone());
        let obstacle = obstacle.or(name.starts_with("amq.").then_some("the prefix amq. is reserved"));
        if let Some(reason) = obstacle.filter(|_| is_first) {
            self.skip(&format!("the {kind} '{name}' in vhost '{vhost}'"), reason);
            self.left_out.insert(identity);
        }
        is_first && obstacle.is_none()
    }

    fn exchange(&mut self, entry: &Value) -> Result<(), String> {
        if entry["name"].as_str().is_some_and(|name| PREDECLARED_EXCHANGES.contains(&name)) {
            return Ok(());
        }
        let exchange = ExchangeEntry {
            vhost: self.vhost_of(entry)?,
            name: name(entry, "name")?,
            exchange_type: name(entry, "type")?,
            durable: flag(entry, "durable", true)?,
            auto_delete: flag(entry, "auto_delete", false)?,
            internal: flag(entry, "internal", false)?,
            arguments: arguments(entry)?,
        };
        let obstacle = match exchange.exchange_type.as_str() {
            known if EXCHANGE_TYPES.contains(&known) => None,
            of_plugin if of_plugin.starts_with("x-") => Some(format!("the type {of_plugin} is not modelled")),
            unknown => return Err(format!("unknown exchange type '{unknown}'")),
        };
        if self.admit(("exchange", exchange.vhost.clone(), exchange.name.clone()), obstacle.as_deref()) {
            let known = ["type", "durable", "auto_delete", "internal", "arguments"];
            self.skip_unknown_keys(entry, &exchange.to_string(), &known);
            self.definitions.exchanges.push(exchange);
        }
        Ok(())
    }

    fn queue(&mut self, entry: &Value) -> Result<(), String> {
        let queue = QueueEntry {
            vhost: self.vhost_of(entry)?,
            name: name(entry, "name")?,
            durable: flag(entry, "durable", true)?,
            auto_delete: flag(entry, "auto_delete", false)?,
            arguments: arguments(entry)?,
        };
        let given_type = &entry["arguments"]["x-queue-type"];
        let obstacle = match given_type.as_str() {
            Some("stream") => Some("streams are not modelled"),
            name if given_type.is_null() || name.and_then(Kind::parse).is_some() => None,
            _ => return Err(format!("unsupported queue type {given_type}")),
        };
        if self.admit(("queue", queue.vhost.clone(), queue.name.clone()), obstacle) {
            self.skip_unknown_keys(entry, &queue.to_string(), &["type", "durable", "auto_delete", "arguments"]);
            if given_type.is_null()
                && entry["type"].as_str().is_some_and(|it| it != self.definitions.kind_of(&queue).name())
            {
                self.skip(
                    &format!("\"type\" of the {queue}"),
                    "as on RabbitMQ, only the argument x-queue-type sets it",
                );
            }
            self.definitions.queues.push(queue);
        }
        Ok(())
    }

    fn binding(&mut self, entry: &Value) -> Result<(), String> {
        let destination_type = match entry["destination_type"].as_str() {
            Some("queue") => "queue",
            Some("exchange") => "exchange",
            _ => return Err("\"destination_type\" must be \"queue\" or \"exchange\"".into()),
        };
        let binding = BindingEntry {
            vhost: self.vhost_of(entry)?,
            source: name(entry, "source")?,
            destination: name(entry, "destination")?,
            to_exchange: destination_type == "exchange",
            routing_key: if entry["routing_key"].is_null() { String::new() } else { short_text(entry, "routing_key")? },
            arguments: arguments(entry)?,
        };
        let is_left_out = |kind, name: &String| self.left_out.contains(&(kind, binding.vhost.clone(), name.clone()));
        if is_left_out("exchange", &binding.source) || is_left_out(destination_type, &binding.destination) {
            self.skip(&format!("the {binding}"), "one of its ends is not");
        } else if binding.source.starts_with("amq.rabbitmq.") {
            self.skip(&format!("the {binding}"), "the broker publishes no logs, events or traces");
        } else {
            let known = ["source", "destination", "destination_type", "routing_key", "arguments", "properties_key"];
            self.skip_unknown_keys(entry, &binding.to_string(), &known);
            self.definitions.bindings.push(binding);
        }
        Ok(())
    }
}
