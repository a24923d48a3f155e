//! Writes the declaration of a new queue or policy.

use super::Policy;
use super::policies::LIMITS;
use crate::{Edit, EditSite};

/// The way in which a file declares queues and policies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Dialect {
    /// The JSON that RabbitMQ exports.
    Definitions,
    /// The resources of the Messaging Topology Operator.
    Resources,
}

/// The places to declare another queue and another policy. For definitions, the value is a JSON object. For resources,
/// `{name}` is the name of the resource, and the value is the indented lines of its `spec`.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Additions {
    pub dialect: Dialect,
    pub queue: EditSite,
    pub policy: EditSite,
}

impl Additions {
    /// See [`Cluster::queues_site`](super::Cluster::queues_site).
    pub(super) fn json_queue_site(&self) -> Option<EditSite> {
        (self.dialect == Dialect::Definitions).then(|| self.queue.clone())
    }

    pub(super) fn quorum_queue(&self, vhost: &str, name: &str) -> Edit {
        let fields: &[(&str, &str)] = match self.dialect {
            Dialect::Definitions => {
                &[("durable", "true"), ("auto_delete", "false"), ("arguments", r#"{ "x-queue-type": "quorum" }"#)]
            }
            Dialect::Resources => &[("type", "quorum"), ("durable", "true")],
        };
        self.declare(&self.queue, vhost, name, fields)
    }

    pub(super) fn policy(&self, policy: &Policy) -> Edit {
        let keys = policy.definition.entries.iter().map(|(key, it)| (key.as_str(), json_value(key, &it.value)));
        let apply_to = if self.dialect == Dialect::Definitions { "apply-to" } else { "applyTo" };
        let fields = [
            ("pattern", &*quoted(policy.pattern.as_str())),
            (apply_to, &*quoted(&policy.apply_to)),
            ("priority", &*policy.priority.to_string()),
            ("definition", &*object(keys)),
        ]
        .map(|(key, value)| (key, value.to_owned()));
        self.declare(&self.policy, &policy.vhost, &policy.name, &fields)
    }

    fn declare(&self, site: &EditSite, vhost: &str, name: &str, fields: &[(&str, impl AsRef<str>)]) -> Edit {
        let fields = fields.iter().map(|(key, value)| (*key, value.as_ref().to_owned()));
        let fields = [("vhost", quoted(vhost)), ("name", quoted(name))].into_iter().chain(fields);
        match self.dialect {
            Dialect::Definitions => site.edit("", &object(fields)),
            Dialect::Resources => {
                let lines: Vec<String> = fields.map(|(key, value)| format!("  {key}: {value}")).collect();
                site.edit(&resource_name(vhost, name), &lines.join("\n"))
            }
        }
    }
}

/// The value of an argument, or of a key of a policy, as JSON.
pub(super) fn json_value(key: &str, value: &str) -> String {
    let key = key.trim_start_matches("x-");
    if LIMITS.contains(&key) || key == "quorum-initial-group-size" { value.to_owned() } else { quoted(value) }
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

fn object<'a>(fields: impl Iterator<Item = (&'a str, String)>) -> String {
    format!("{{ {} }}", fields.map(|(key, value)| format!("\"{key}\": {value}")).collect::<Vec<_>>().join(", "))
}

/// A name that Kubernetes accepts. The checksum keeps names apart that differ only in other characters.
fn resource_name(vhost: &str, name: &str) -> String {
    let words = name.split(|it: char| !it.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let stem: String = words.flat_map(|word| word.chars().chain(['-'])).take(50).collect();
    let bytes = vhost.bytes().chain([0]).chain(name.bytes());
    let checksum = bytes.fold(0u32, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
    format!("{}{checksum:08x}", stem.to_ascii_lowercase())
}
