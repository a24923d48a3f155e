//! Finds the cluster to which a resource sends its topic.

use std::collections::BTreeSet;

use hcl::edit::expr::{Expression, TraversalOperator};
use hcl::edit::structure::Block;

use super::evaluator::{Budget, Evaluator};
use super::module::{Module, names_kafka};
use super::value::Failure;
use crate::Files;

/// The alias of the provider that a resource or the call of a module names, or the name of the resource of a topic's
/// cluster.
pub(super) fn target(block: &Block) -> Option<&str> {
    let body = &block.body;
    let passed = body.get_attribute("providers").and_then(|providers| providers.value.as_object());
    let passed = passed.into_iter().flat_map(|providers| providers.iter().map(|(_, provider)| provider.expr()));
    let cluster = body.get_blocks("kafka_cluster").filter_map(|cluster| cluster.body.get_attribute("id"));
    let own = cluster.chain(body.get_attribute("cluster_arn")).chain(body.get_attribute("provider"));
    own.map(|attribute| &attribute.value).chain(passed).find_map(name_after_kind)
}

/// The second name of a reference such as `kafka.prod` or `aws_msk_cluster.main.arn`.
fn name_after_kind(reference: &Expression) -> Option<&str> {
    let traversal = reference.as_traversal()?;
    let kind = traversal.expr.as_variable()?.as_str();
    let TraversalOperator::GetAttr(name) = &**traversal.operators.first()? else { return None };
    (names_kafka(kind) || kind == "confluent").then(|| name.as_str())
}

/// The `bootstrap_servers` of a module's provider with this alias, if it has one; empty if they are not known.
/// They are only compared.
pub(super) fn servers(module: &Module, alias: &str, budget: &Budget, files: &dyn Files) -> Option<BTreeSet<String>> {
    let is_wanted = |block: &Block| {
        let own = block.body.get_attribute("alias").and_then(|alias| alias.value.as_str());
        block.has_ident("provider") && block.has_exact_labels(&["kafka"]) && own.unwrap_or_default() == alias
    };
    let (source, block) = module.folder.blocks().find(|(_, block)| is_wanted(block))?;
    let servers = block.body.get_attribute("bootstrap_servers").and_then(|attribute| {
        let (list, at) =
            (Evaluator::new(module, source, budget, files).attribute(attribute).ok()?, source.location(block));
        let servers = list.items(&at).ok()?.iter().map(|server| Ok(server.clone()?.text(&at)?.to_string()));
        servers.collect::<Result<_, Failure>>().ok()
    });
    Some(servers.unwrap_or_default())
}
