//! Reads the policies that `rabbitmqctl set_policy` sets.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{entries, json};
use crate::formats::changes;
use crate::formats::kubernetes_values::instruction;
use crate::rabbitmq::{Dialect, Policy};
use crate::reader::Broker;
use crate::{Input, Location, Message, Origin};

/// The options of `rabbitmqctl` that take a value.
const OPTIONS: [&str; 9] =
    ["-p", "--vhost", "--priority", "--apply-to", "-n", "--node", "-t", "--timeout", "--erlang-cookie"];

/// Adds the policy that a command sets. [`char::REPLACEMENT_CHARACTER`] stands for a part that is not known.
///
/// # Errors
/// The warning that the command does something else, or is not understood.
pub(crate) fn apply(words: &[&str], location: &Location, policies: &mut Vec<Policy>) -> Result<(), Message> {
    let new = policy(words, location).ok_or_else(|| changes::not_applied(Broker::RabbitMq, location.clone()))?;
    policies.retain(|old| old.id() != new.id());
    policies.push(new);
    Ok(())
}

fn policy(words: &[&str], location: &Location) -> Option<Policy> {
    let mut words = words.iter().copied().skip_while(|word| !word.ends_with("rabbitmqctl")).skip(1);
    let (mut options, mut operands) = (BTreeMap::new(), Vec::new());
    while let Some(word) = words.next() {
        match word.split_once('=').filter(|(name, _)| OPTIONS.contains(name)) {
            Some((name, value)) => _ = options.insert(name, value),
            None if OPTIONS.contains(&word) => _ = options.insert(word, words.next()?),
            None if word.starts_with('-') => {}
            None => operands.push(word),
        }
    }
    let [action @ ("set_policy" | "set_operator_policy"), name, pattern, definition] = operands[..] else {
        return None;
    };
    let entry = json!({
        "vhost": options.get("-p").or(options.get("--vhost")),
        "name": name,
        "pattern": pattern,
        "apply-to": options.get("--apply-to"),
        "priority": options.get("--priority"),
        "definition": serde_json::from_str::<Value>(definition).ok().filter(Value::is_object)?,
    });
    let text = Some(entry.to_string()).filter(|text| !text.contains(char::REPLACEMENT_CHARACTER))?;
    let entry = json::parse(&Input { path: Default::default(), text, is_from_folder: false }).ok()?;
    let mut policy = entries::policy(Dialect::Definitions, &entry, &entry, action == "set_operator_policy").ok()?;
    // The lines and the sites are those of the generated text.
    let set = instruction(location, "in this command's definition, write `\"{name}\": {value}`");
    for (key, value) in &mut policy.definition.entries {
        (value.origin, value.site) = (Origin::Line(location.clone()), Some(set.for_setting(key)));
    }
    policy.definition.site = Some(set);
    Some(Policy {
        location: location.clone(),
        removal: Some(instruction(location, "remove {name} from this command's definition")),
        deletion: Some(instruction(location, "remove this command")),
        ..policy
    })
}
