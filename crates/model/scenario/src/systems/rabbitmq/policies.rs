//! Reads `[[policy]]`.

use plan::diagnostic::unknown;
use plan::tables::rabbitmq::policy::keys;
use plan::{Problem, Value};
use rabbitmq_definitions::{ApplyTo, Definitions, Pattern, Policy, PolicyKind, Version};
use serde_json::{Value as Json, json};

use super::arguments;
use crate::read::reader::Reader;
use crate::syntax::document::{Item, Node};
use crate::systems::queue::read::{check_short_string, topology};
use crate::table::Table;
use crate::table::report::Report;

const DEFINITION_HELP: &str =
    "write keys such as message-ttl, without the `x-` of arguments; `odradek explain arguments` lists those";

/// Adds the policies to those of the definitions file. One with the name of the file's replaces that.
pub(super) fn read(
    reader: &mut Reader,
    root: &mut Table<'_>,
    definitions: &mut Definitions,
    default_vhost: &str,
    version: Version,
) {
    // A plan has the file's policies as tables too, and their warnings stay those of the file.
    let is_from_file = root.has(plan::root::SEED) && reader.plan.origin.locations.contains_key("cluster.definitions");
    let mut seen = Vec::new();
    for mut table in topology::tables(reader, root, "policy") {
        let (span, read) = (table.span, policy(reader, &mut table, (definitions, default_vhost), version));
        table.finish(&mut reader.report);
        let Some((kind, policy)) = read else { continue };
        let identity = (kind, policy.vhost.clone(), policy.name.clone());
        if seen.contains(&identity) {
            reader.report.error(span, Problem::new(format!("duplicate {} `{}`", kind.name(), policy.name)));
        }
        seen.push(identity);
        if !is_from_file {
            reader.record_location(path(kind, &policy), span);
        }
        definitions.policies_mut(kind).retain(|other| (&other.vhost, &other.name) != (&policy.vhost, &policy.name));
        definitions.policies_mut(kind).push(policy);
    }
}

/// The key of a `[[policy]]` among the locations of a plan's parts.
pub(super) fn path(kind: PolicyKind, policy: &Policy) -> String {
    format!("{}.{}/{}", kind.name(), policy.vhost, policy.name)
}

fn policy(
    reader: &mut Reader,
    table: &mut Table<'_>,
    (definitions, default_vhost): (&Definitions, &str),
    version: Version,
) -> Option<(PolicyKind, Policy)> {
    let priority = table.optional(keys::PRIORITY, &mut reader.report);
    let report = &mut reader.report;
    let name = table.required_spanned(keys::NAME, report);
    let vhost = table.spanned(keys::VHOST, report);
    let is_operator = table.value(keys::OPERATOR, report);
    let pattern = table.required(keys::PATTERN, report);
    let apply_to = table.optional(keys::APPLY_TO, report);
    let definition = table.entry(keys::DEFINITION).map_or(Some(Json::Null), |entry| to_json("", &entry.item, report));
    if let Some(vhost) = vhost.as_ref().filter(|it| it.value != default_vhost && definitions.vhost(&it.value).is_none())
    {
        let known = definitions.vhosts.iter().map(|it| it.name.as_str());
        let message = unknown("virtual host", &vhost.value, known).message;
        report.error(vhost.span, Problem::with_help(message, "add it to `vhosts` in [cluster]"));
    }
    let name = name.filter(|name| report.check(name.span, check_short_string("name", &name.value)).is_some())?;
    let pattern = pattern?;
    let body = json!({ "pattern": pattern, "apply-to": apply_to, "priority": priority, "definition": definition? });
    let kind = if is_operator { PolicyKind::Operator } else { PolicyKind::Regular };
    let vhost = vhost.as_ref().map_or(default_vhost, |vhost| &vhost.value);
    match Policy::from_json(vhost, &name.value, &body, kind, version) {
        Ok(policy) => Some((kind, policy)),
        Err(reason) => {
            let (span, help) = if Pattern::parse(&pattern).is_err() {
                (table.value_span(keys::PATTERN), None)
            } else if apply_to.is_some_and(|name| ApplyTo::parse(&name, version).is_err()) {
                (table.value_span(keys::APPLY_TO), None)
            } else {
                (table.value_span(keys::DEFINITION), Some(DEFINITION_HELP.to_owned()))
            };
            let message = format!("RabbitMQ refuses the {} `{}`: {reason}", kind.name(), name.value);

            report.error(span, Problem { message, help });
            None
        }
    }
}

/// Converts the value of `key`. A time or a size may have a unit.
fn to_json(key: &str, item: &Item, report: &mut Report) -> Option<Json> {
    Some(match &item.node {
        Node::Text(text) => match arguments::read_quantity(key, item) {
            None => text.as_str().into(),
            Some(quantity) => match report.check(item.span, quantity)? {
                Value::Integer(number) => number.into(),
                _ => Json::Null,
            },
        },
        Node::Integer(number) => (*number).into(),
        Node::Decimal(number) => (*number).into(),
        Node::Boolean(flag) => (*flag).into(),
        Node::Datetime => Json::Null,
        Node::Array(items) => items.iter().map(|item| to_json("", item, report)).collect::<Option<_>>()?,
        Node::Table(entries) => {
            let entries = entries.iter().map(|it| Some((it.key.clone(), to_json(&it.key, &it.item, report)?)));
            Json::Object(entries.collect::<Option<_>>()?)
        }
    })
}
