//! Runs real servers, such as databases, as nodes.
//!
//! Before a run, [`prepare`] finds each server's installation and its *initial data*: the data folder after `init`. The servers
//! start before all other nodes. At the end, their queries become facts.

// Servers are installed on the real machine, and their initial data are real files.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod client;
mod init;
mod initial_rows;
mod inventory;
mod locks;
mod node;
mod queries;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use harness::component::{Component, StartOrder};
use harness::conclude::ComponentRecords;
use harness::context::RunContext;
use harness::judge::Finding;
use harness::judge::Judge;
use host::BoxFuture;
use images::Container;
use judge::FreshRead;
use plan::{Plan, Server};
use processes::Input;
use servers::{InitialData, Installation, presets};
use trace::EventId;

pub(crate) use self::locks::lock_tables;
use self::node::ServerNode;
use crate::HasPrograms;

/// The simulated time for which a server may start or recover, and for which a query may run.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The parts of a server that exist before a run.
#[derive(Clone)]
pub struct Prepared {
    /// `None` without a preset.
    installation: Option<Installation>,
    /// `None` for a server that begins without data.
    initial: Option<InitialData>,
    container: Option<Container>,
    rows: initial_rows::Rows,
}

/// The state of a run's servers.
#[derive(Default)]
pub(crate) struct Servers {
    nodes: RefCell<Vec<Rc<ServerNode>>>,
    /// For each check that has run, its violation if it returned rows.
    checks: RefCell<Vec<Option<Finding>>>,
    /// The paths that programs have used. `None` unless initial data is being created.
    pub(super) inputs: RefCell<Option<Vec<Input>>>,
}

/// Whether a command is a shell with a script that ignores further words.
fn drops_arguments(command: &[String]) -> bool {
    matches!(command, [shell, option, script, ..] if shell.ends_with("sh") && option.starts_with('-') && option.ends_with('c') && !script.contains("$@"))
}

/// The reason why a server cannot be prepared, with a line of `help:`.
enum PrepareError {
    /// The reason does not name the server.
    Unnamed(String),
    /// The run that creates the initial data has ended early. Its reason names the server, as in any run.
    OfRun(String),
}

impl From<String> for PrepareError {
    fn from(reason: String) -> PrepareError {
        PrepareError::Unnamed(reason)
    }
}

/// Finds the installation of each server of the plan, and creates its initial data unless the cache has it. The data is created
/// in a simulation of its own, so this must be called outside one.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn prepare(plan: &Plan) -> Result<Vec<Prepared>, String> {
    let prepare = |server: &Server| {
        let mut container = super::prepared::container_of(&server.program)?;
        if container.is_some() && !server.settings.is_empty() && drops_arguments(&server.program.command) {
            return Err("its `settings` would not reach the server, because `command` is a shell script\n\
                        help: write them as options in that script, or end the script with \"$0\" \"$@\""
                .to_owned()
                .into());
        }
        let find = |product| match &container {
            Some(container) => Ok(Installation::in_image(product, container.image.clone())),
            None => Installation::find(product, server),
        };
        let installation = server.preset.map(presets::product).map(find).transpose()?;
        let has_data = server.preset.is_some() || server.init.is_some();
        let initial =
            has_data.then(|| init::initial_data(plan, server, installation.clone(), container.clone())).transpose()?;
        let rows = initial.as_ref().map(|initial| initial_rows::load(&initial.data)).transpose()?.unwrap_or_default();
        if let Some((container, InitialData { data, .. })) = container.as_mut().zip(initial.as_ref()) {
            let unreadable =
                |error| format!("cannot read {}: {error}\nhelp: remove its folder from the cache", data.display());
            container.image = container.image.clone().with_commit(data).map_err(unreadable)?;
        }
        Ok(Prepared { installation, initial, container, rows })
    };
    let named = |server: &Server| {
        prepare(server).map_err(|error| match error {
            PrepareError::Unnamed(reason) => format!("server `{}`: {reason}", server.name),
            PrepareError::OfRun(reason) => reason,
        })
    };
    plan.servers.iter().map(named).collect()
}

/// Gives a run the result of [`prepare`] for its plan.
pub fn install(run: &RunContext, prepared: Vec<Prepared>) {
    for (query, rows) in prepared.iter().flat_map(|server| &server.rows) {
        run.state.contents.initial_rows.borrow_mut().entry(query.clone()).or_default().extend_from_slice(rows);
    }
    let node = |(server, prepared)| Rc::new(ServerNode::new(&run.plan, server, prepared));
    run.programs().servers.nodes.replace(run.plan.servers.iter().zip(prepared).map(node).collect());
}

fn nodes(run: &RunContext) -> Vec<Rc<ServerNode>> {
    run.programs().servers.nodes.borrow().clone()
}

/// Starts the servers that are down, and fails the run unless all become ready.
pub(super) async fn wait_until_ready(run: &RunContext, cause: EventId) {
    let nodes = nodes(run);
    nodes.iter().for_each(|node| node.require_readiness(run, cause));
    for node in nodes {
        node.wait_until_ready(run, TIMEOUT).await;
    }
}

/// Runs a query on a server as it is now.
pub(super) async fn query(run: &RunContext, server: &str, text: String) -> Result<Vec<String>, String> {
    let node = nodes(run).into_iter().find(|node| node.server.name == server).expect("the plan has the server");
    if !run.world.is_up(node.node.name) || run.world.is_paused(node.node.name) {
        return Err("the server is down or paused at that time".to_owned());
    }
    let query = node.server.queries.get(&text).or(node.server.checks.get(&text));
    let rows = queries::read(run, &node, query.cloned().unwrap_or(plan::Query::Text(text))).await;
    rows.map_err(|error| run.programs().masker().hide(error.in_one_line()))
}

/// All servers of a plan. They start together, because the members of a cluster may wait for each other.
pub(super) struct AllServers;

impl Component for AllServers {
    fn add_nodes(&self, run: &RunContext) {
        nodes(run).iter().for_each(|node| node.add_to(run));
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Stub
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(wait_until_ready(run, cause))
    }

    fn final_read<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, Vec<FreshRead>> {
        Box::pin(async move {
            for node in nodes(run) {
                queries::run_all(run, &node).await;
                if run.plan.reads_all_places() {
                    inventory::add_tables(run, &node).await;
                }
            }
            for node in nodes(run) {
                node.stop(run, cause).await;
            }
            Vec::new()
        })
    }

    fn record(&self, run: &RunContext, records: &mut ComponentRecords) {
        records.queries = run.programs().servers.checks.take();
    }
}
