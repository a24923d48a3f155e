//! Reads the definitions that RabbitMQ exports and imports. Users and permissions are never looked at.

use std::sync::Arc;

use super::entries::{binding, default_type, exchange, policy, queue};
use super::json::{self, get, list, required, scalar};
use crate::edit::Operation;
use crate::rabbitmq::{Additions, Definitions, Dialect};
use crate::reader::Reader;
use crate::syntax::yaml::Node;
use crate::{EditKind, EditSite, Input, Message, Sourced};

const DIALECT: Dialect = Dialect::Definitions;

pub(super) fn recognises(text: &str) -> bool {
    let has = |keys: &[&str]| keys.iter().any(|key| text.contains(&format!("\"{key}\"")));
    text.trim_start().starts_with('{')
        && (has(&["rabbit_version", "rabbitmq_version"])
            || has(&["vhost", "vhosts", "auto_delete"]) && has(&["queues", "exchanges", "policies", "permissions"]))
}

pub(super) fn read(input: &Input, reader: &mut Reader<'_>) -> Result<Definitions, Message> {
    let root = json::parse(input)?;
    let mut definitions = Definitions { version: version(&root)?, ..Definitions::default() };
    for vhost in list(&root, "vhosts")? {
        let own = default_type(DIALECT, vhost, &["default_queue_type"])?;
        if let Some(kind) = default_type(DIALECT, vhost, &["metadata", "default_queue_type"])?.or(own) {
            definitions.default_types.insert(required(vhost, "name")?, kind);
        }
    }
    let additions =
        Arc::new(Additions { dialect: DIALECT, queue: addition(&root, "queues"), policy: addition(&root, "policies") });
    definitions.queues = list(&root, "queues")?.iter().map(|it| queue(it, &additions)).collect::<Result<_, _>>()?;
    definitions.additions = Some(additions);
    for entry in list(&root, "queues")? {
        if let Some(kind) = get(entry, "type").filter(|kind| kind.text() == Some("quorum"))
            && entry.path(&["arguments", "x-queue-type"]).is_none()
        {
            let text = "this queue is simulated as a quorum queue, but an import takes the type from its arguments";
            let message = Message::new(kind.location.clone(), text);
            reader.warnings.push(message.help("add \"x-queue-type\": \"quorum\" to the arguments"));
        }
    }
    definitions.exchanges = list(&root, "exchanges")?.iter().map(exchange).collect::<Result<_, _>>()?;
    definitions.bindings = list(&root, "bindings")?.iter().map(|it| binding(DIALECT, it)).collect::<Result<_, _>>()?;
    for entry in list(&root, "policies")? {
        definitions.policies.push(policy(DIALECT, entry, entry, false)?);
    }
    // RabbitMQ stores policies as parameters, and exports operator policies in that form.
    for entry in list(&root, "parameters")? {
        let component = entry.get("component").and_then(Node::text);
        if let (Some(component @ ("policy" | "operator_policy")), Some(body)) = (component, get(entry, "value")) {
            definitions.policies.push(policy(DIALECT, entry, body, component == "operator_policy")?);
        }
    }
    if let Some(entry) = root.entry("operator_policies").filter(|entry| !entry.node.items().is_empty()) {
        let message = Message::new(entry.location.clone(), "RabbitMQ does not import the key operator_policies")
            .about("rabbitmq-does-not-import-the-key");
        reader.ineffective.push(message.help("list them under parameters, with \"component\": \"operator_policy\""));
    }
    Ok(definitions)
}

fn version(root: &Node) -> Result<Option<Sourced<String>>, Message> {
    let key = if get(root, "rabbitmq_version").is_some() { "rabbitmq_version" } else { "rabbit_version" };
    scalar(root, key, "a version such as 4.1.0", |text| {
        text.split('.').next()?.parse::<u32>().ok().map(|_| text.to_owned())
    })
}

/// The site that adds an item to a list, which may be missing.
fn addition(root: &Node, list: &str) -> EditSite {
    let site = match get(root, list) {
        Some(items) => EditSite::new(items.location.clone(), EditKind::Add, "{value}"),
        None => EditSite::new(root.location.clone(), EditKind::Add, format!("\"{list}\": [{{value}}]")),
    };
    site.edited_by([Operation::append(root, &[list], "{value}")])
}
