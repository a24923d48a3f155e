//! Fits the deployment's single brokers to a `[cluster]` that the scenario has changed.

use plan::limits;

use crate::syntax::document::{Item, Node};
use crate::syntax::overrides::find_value;
use crate::syntax::span::Span;

fn is_imported(item: &Item) -> bool {
    item.span.source == Span::DEPLOYMENT
}

/// A setting of the scenario applies to all brokers. With fewer `brokers` the last ones are left out, and further ones repeat
/// the first, so that they are spread over the zones too.
pub(super) fn fit(document: &mut Item) {
    let Some(cluster) = document.get_mut("cluster") else { return };
    if !cluster.elements("broker").iter().any(is_imported) {
        return;
    }
    let shared = cluster.get("config").and_then(Item::entries).unwrap_or_default().to_vec();
    let count = cluster.get("brokers").filter(|count| !is_imported(count)).and_then(Item::integer);
    let Some(brokers) = cluster.list_mut("broker") else { return };
    for config in brokers.iter_mut().filter_map(|broker| broker.get_mut("config")) {
        if let Node::Table(entries) = &mut config.node {
            let is_overridden = |name: &str| find_value(&shared, name).is_some_and(|value| !is_imported(value));
            entries.retain(|entry| !(is_imported(&entry.item) && is_overridden(&entry.key)));
        }
    }
    let Some(count) = count.filter(|count| *count <= i64::from(limits::NODES)) else { return };
    let id_of = |broker: &Item| broker.get("id").and_then(Item::integer).unwrap_or_default();
    brokers.retain(|broker| !is_imported(broker) || id_of(broker) <= count);
    let models = Vec::from_iter(brokers.iter().filter(|broker| broker.get("rack").is_some_and(is_imported)).cloned());
    for (id, mut model) in (models.len() as i64 + 1..=count).zip(models.into_iter().cycle()) {
        if brokers.iter().all(|broker| id_of(broker) != id) {
            model.set("id", Node::Integer(id));
            brokers.push(model);
        }
    }
}
