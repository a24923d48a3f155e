//! Chooses one cluster if the files describe several.

use std::collections::BTreeMap;

use super::{Broker, Reader};
use crate::part::ClusterPart;
use crate::{Location, Message};

/// Returns the parts of the chosen cluster, and those that belong to no particular one.
pub(super) fn select<P: ClusterPart>(parts: Vec<P>, reader: &mut Reader<'_>) -> Result<Vec<P>, Message> {
    let has_rivals = parts.iter().filter(|part| part.first_broker().is_some()).count() > 1;
    let first_location = reader.first_location();
    let option = reader.options.cluster.as_deref();
    let is_chosen = |name: &str| option == Some(name);
    // Brokers without a cluster's name are known by their file.
    let label = |part: &P| match part.name() {
        Some(name) => Some((name.value.clone(), name.origin.location().unwrap_or(&first_location).clone())),
        None => part
            .first_broker()
            .filter(|at| has_rivals || is_chosen(&at.file))
            .map(|at| (at.file.to_string(), at.clone())),
    };
    let clusters: BTreeMap<String, Location> = parts.iter().rev().filter_map(label).collect();
    let names = clusters.iter().map(choice).collect::<Vec<_>>().join(", ");
    let chosen = match option {
        Some(name) if clusters.contains_key(name) => name,
        Some(name) if Broker::named(name).is_none() => {
            let help = if names.is_empty() { reader.without_cluster_value() } else { format!("they have {names}") };
            return Err(Message::new(first_location, format!("the files have no cluster `{name}`")).help(help));
        }
        _ => match clusters.values().nth(1) {
            Some(second) => {
                let text = format!("the files describe {} clusters: {names}", clusters.len());
                let help = format!("choose one with --cluster {}", reader.cluster_value("NAME"));
                return Err(Message::new(second.clone(), text).help(help));
            }
            None => return Ok(parts),
        },
    };
    for (name, location) in clusters.iter().filter(|(name, _)| *name != chosen) {
        let text = format!("the cluster `{}` is left out, because --cluster names another", name.escape_debug());
        reader.skipped.push(Message::new(location.clone(), text));
    }
    // A remark belongs to the cluster that was last named above it.
    let owners: BTreeMap<Location, String> = parts.iter().filter_map(label).map(|(name, at)| (at, name)).collect();
    let is_of_chosen = |remark: &Message| {
        let in_file = |(at, _): &(&Location, &String)| at.file == remark.location.file;
        let above = owners.range(..=&remark.location).next_back().filter(in_file);
        above.or(owners.range(&remark.location..).next().filter(in_file)).is_none_or(|(_, name)| name == chosen)
    };
    reader.ineffective.retain(is_of_chosen);
    reader.warnings.retain(is_of_chosen);
    Ok(parts.into_iter().filter(|part| label(part).is_none_or(|(name, _)| name == chosen)).collect())
}

/// A cluster in a list of choices.
fn choice((name, location): (&String, &Location)) -> String {
    format!("`{}` ({location})", name.escape_debug())
}
