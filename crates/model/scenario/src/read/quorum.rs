//! Checks that the machines which settle heals can form a quorum.

use std::collections::BTreeSet;

use plan::diagnostic::unknown;
use plan::{MetadataNodes, Problem};

use super::reader::Reader;
use crate::syntax::span::Span;

/// Checks that the machines exist, and have a quorum of those that store the metadata.
pub(crate) fn check_quorum(reader: &mut Reader, span: Span, names: &[String]) {
    let brokers = reader.plan.machines().brokers;
    let machines = |stem: &str, count: u32| (1..=count).map(|id| format!("{stem}-{id}")).collect::<Vec<_>>();
    let metadata_nodes = match reader.plan.quorum().nodes() {
        // The brokers store the metadata themselves.
        MetadataNodes { count: 0, .. } => MetadataNodes { group: "brokers", stem: "broker", count: brokers },
        separate => separate,
    };
    let ensemble = machines(metadata_nodes.stem, metadata_nodes.count);
    let known: BTreeSet<String> = machines("broker", brokers).into_iter().chain(ensemble.clone()).collect();
    for name in names.iter().filter(|name| !known.contains(*name)) {
        reader.report.error(span, unknown("machine", name, known.iter().map(String::as_str)));
    }
    let members = ensemble.iter().filter(|member| names.contains(member)).count();
    let quorum = ensemble.len() / 2 + 1;
    if members < quorum {
        let message = format!("the core has {members} {}, and a quorum is {quorum}", metadata_nodes.group);
        reader.report.error(span, Problem::with_help(message, "the cluster cannot recover without a quorum"));
    }
}
