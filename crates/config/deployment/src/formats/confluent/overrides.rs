//! Reads `configOverrides.server`, a list of `name=value`.

use plan::Scope;

use crate::edit::Operation;
use crate::formats::kubernetes_values::{self, find, instruction};
use crate::syntax::yaml::{Node, Value};
use crate::{EditKind, EditSite, Message, Settings, Sourced};

const PATH: [&str; 2] = ["configOverrides", "server"];

/// The settings that the `spec` of a resource gives.
pub(super) fn read(spec: &Node, scope: Scope) -> Result<Settings, Message> {
    let list = find(spec, &PATH);
    let site = match list {
        Some(list) => EditSite::new(list.location.clone(), EditKind::Add, "- {name}={value}"),
        None => instruction(&spec.location, "add `{name}={value}` to the list `spec.configOverrides.server`"),
    };
    let is_shared = list.map_or(spec, |list| &list.node).is_shared;
    let site = site.edited_by((!is_shared).then(|| Operation::append(spec, &PATH, "\"{name}={value}\"")));
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    let Some(list) = list else { return Ok(settings) };
    let invalid = |node: &Node| {
        let help = "write each setting as an item, as in `- min.insync.replicas=2`";
        Message::new(node.location.clone(), "`configOverrides.server` must be a list of `name=value`").help(help)
    };
    if !matches!(list.node.value, Value::List(_)) {
        return Err(invalid(&list.node));
    }
    for item in list.node.items() {
        let text = item.text().ok_or_else(|| invalid(item))?;
        // An item may have several lines.
        let properties = scenario::parse_properties(text).map_err(|_| invalid(item))?;
        let is_alone = properties.len() == 1;
        for property in properties {
            let setting = format!("{}={{value}}", property.name);
            let operation = Operation::set_unshared(item, &[], &format!("\"{setting}\"")).filter(|_| is_alone);
            let value = Sourced::at(property.value.trim().to_owned(), item.location.clone(), format!("- {setting}"));
            kubernetes_values::insert(&mut settings, scope, &property.name, value.edited_by(operation))?;
        }
    }
    Ok(settings)
}
