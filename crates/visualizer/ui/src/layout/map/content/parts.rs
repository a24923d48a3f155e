//! Describes the parts of an application around the brokers: callers, services, servers and stubs.

use std::collections::BTreeMap;

use plan::StubPreset;
use trace::Name;

use super::MapQuery;
use crate::model::Model;

/// The kind of a part, which decides its place and its status line.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum PartKind {
    Caller,
    /// A `[[service]]` that sends to a broker.
    Publisher,
    /// A `[[service]]` that uses no broker.
    Service,
    /// A server with its preset and its readiness, such as `postgres` and `ready`.
    Server {
        preset: String,
        readiness: &'static str,
    },
    HttpStub,
    MailStub,
}

impl PartKind {
    /// Whether the part stands under the caption of the servers and stubs.
    pub fn is_backend(&self) -> bool {
        matches!(self, PartKind::Server { .. } | PartKind::HttpStub | PartKind::MailStub)
    }
}

/// The parts by node. A service that only reads is an ordinary consumer, and is not listed.
pub(crate) type Parts = BTreeMap<Name, PartKind>;

/// Lists the parts that the plan declares.
pub(crate) fn parts(model: &Model, query: &MapQuery) -> Parts {
    let (mut parts, traffic) = (Parts::new(), model.traffic());
    let Some(plan) = model.plan() else { return parts };
    let nodes = |name: &str| plan.group(name).unwrap_or_default().into_iter().map(|node| Name::new(&node));
    parts.extend(plan.callers.iter().flat_map(|it| nodes(&it.name)).map(|node| (node, PartKind::Caller)));
    for node in plan.services.iter().flat_map(|it| nodes(&it.name)) {
        if traffic.writes.keys().any(|it| it.0 == node) || traffic.publishes.keys().any(|it| it.0 == node) {
            parts.insert(node, PartKind::Publisher);
        } else if !traffic.reads.keys().any(|it| it.0 == node) {
            parts.insert(node, PartKind::Service);
        }
    }
    for server in &plan.servers {
        let preset = server.preset.as_ref().map_or("server".to_owned(), ToString::to_string);
        for node in nodes(&server.name) {
            let readiness = traffic.readiness.get(&node).and_then(|it| it.at(query.event)).unwrap_or("starting");
            parts.insert(node, PartKind::Server { preset: preset.clone(), readiness });
        }
    }
    for stub in &plan.stubs {
        let is_smtp = matches!(stub.preset, Some(StubPreset::Smtp { .. }));
        parts.insert(Name::new(&stub.name), if is_smtp { PartKind::MailStub } else { PartKind::HttpStub });
    }
    parts
}
