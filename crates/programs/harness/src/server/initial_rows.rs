//! Stores the rows that the queries of flows return after `init` beside a server's initial data, so that flows can leave them out.

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::{fs, io};

use harness::context::RunContext;
use indexmap::IndexMap;
use plan::{Flow, FlowEnd, Plan, Query, Server};
use trace::EventId;

use super::node::ServerNode;
use super::{TIMEOUT, queries};

const FILE: &str = "odradek-rows.json";

/// The rows of each query.
pub type Rows = BTreeMap<String, Vec<String>>;

/// The queries whose initial rows a flow needs, with their placeholders replaced.
pub fn needed_queries(plan: &Plan, server: &Server) -> IndexMap<String, Query> {
    let is_end =
        |name: &String| plan.expect.flows.iter().flat_map(Flow::ends).any(|end| *end == FlowEnd::Facts(name.clone()));
    let expand = |query: &Query| match query {
        Query::Command(words) => Query::Command(words.iter().map(|word| plan.expand(word, &server.name)).collect()),
        other => other.clone(),
    };
    let needed = server
        .queries
        .iter()
        .filter(|(name, _)| (server.init.is_some() || server.program.container.is_some()) && is_end(name));
    needed.map(|(name, query)| (name.clone(), expand(query))).collect()
}

/// Starts the server again and runs its queries. The initial data in `data` must be complete, because a query may change the server's files.
pub async fn store(run: &RunContext, node: &Rc<ServerNode>, data: &Path) -> io::Result<()> {
    let mut rows = Rows::new();
    for (name, query) in node.server.queries.clone() {
        node.require_readiness(run, EventId::ROOT);
        node.wait_until_ready(run, TIMEOUT).await;
        // A service may create the table later. The final read reports a query that still fails.
        rows.insert(name, queries::read(run, node, query).await.unwrap_or_default());
    }
    fs::write(data.with_file_name(FILE), serde_json::to_vec(&rows)?)
}

/// Reads the rows of the initial data in `data`.
pub fn load(data: &Path) -> Result<Rows, String> {
    let path = data.with_file_name(FILE);
    let rows = fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
    rows.map_err(|error| format!("cannot read {}: {error}\nhelp: remove its folder from the cache", path.display()))
}
