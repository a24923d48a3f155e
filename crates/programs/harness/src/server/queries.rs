//! Runs a server's queries and checks in the final read.

use std::rc::Rc;

use harness::context::RunContext;
use harness::judge::Finding;
use plan::{InputError, Query, Server, ServerPreset};
use processes::Severity;
use processes::lines::truncate;
use servers::Client as _;
use trace::{EventId, EventKind, Name};

use super::TIMEOUT;
use super::client::Client;
use super::node::ServerNode;
use crate::HasPrograms;

/// The length at which the row in a violation is cut, in bytes.
const MAX_ROW_BYTES: usize = 300;

/// Records each row of a query as a fact, and keeps the result of each check. A query that fails ends the run.
pub async fn run_all(run: &RunContext, node: &Rc<ServerNode>) {
    let queries = node.server.queries.iter().map(|query| (query, false));
    for ((name, query), is_check) in queries.chain(node.server.checks.iter().map(|check| (check, true))) {
        let advice = database_advice(&node.server, query);
        let (name, query) = (Name::new(name), query.clone());
        let work = node.with_client(run, TIMEOUT, move |client| {
            Box::pin(
                async move { rows(client, &query, is_check).await.map(|rows| record(client, name, &rows, is_check)) },
            )
        });
        if let Err(error) = work.await {
            let noun = if is_check { "check" } else { "query" };
            let predicate = format!("failed in the {noun} `{name}`: {}{advice}", error.in_one_line());
            node.end_run(run, node.failure("query", Severity::Error, predicate)).await;
        }
    }
}

/// Names the database of a statement that has none of its own, since its tables may be in another.
fn database_advice(server: &Server, query: &Query) -> String {
    let is_search_engine = matches!(server.preset, Some(ServerPreset::OpenSearch | ServerPreset::Elasticsearch));
    if is_search_engine || !matches!(query, Query::Text(_)) {
        return String::new();
    }
    let form = r#"{ database = "NAME", query = "..." }"#;
    format!(". It ran in the database `{}`; for another, write {form}", server.database)
}

/// Runs a query beside the server's process.
pub async fn read(run: &RunContext, node: &Rc<ServerNode>, query: Query) -> Result<Vec<String>, InputError> {
    node.with_client(run, TIMEOUT, |client| Box::pin(async move { rows(client, &query, false).await })).await
}

async fn rows(client: &Client, query: &Query, is_check: bool) -> Result<Vec<String>, InputError> {
    let run = |database, text| {
        let preset = client.server.preset.as_ref().expect("only a preset has a query language");
        if is_check { preset.check(client, database, text) } else { preset.query(client, database, text) }
    };
    match query {
        Query::Text(text) => Ok(run(&client.server.server.database, text).await?),
        Query::InDatabase { database, text } => Ok(run(database, text).await?),
        Query::Command(command) => {
            let command =
                Vec::from_iter(command.iter().map(|it| client.run.plan.expand(it, &client.server.server.name)));
            let output = client.exec.execute(command[0].clone(), command, &[]).await?;
            Ok(output.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect())
        }
    }
}

fn record(client: &Client, name: Name, rows: &[String], is_check: bool) {
    let Client { host, run, .. } = client;
    let event = host.emit(client.cause(), EventKind::QueryRan { query: name, rows: rows.len() as u64 });
    if is_check {
        let check = violation(client, name, rows, event);
        return run.programs().servers.checks.borrow_mut().push(check);
    }
    rows.iter().for_each(|row| _ = host.emit(event, EventKind::Did { what: name, id: row.as_str().into() }));
}

/// The violation of a check that returned rows.
fn violation(Client { host, run, .. }: &Client, name: Name, rows: &[String], event: EventId) -> Option<Finding> {
    let server = host.name();
    let count = if rows.len() == 1 { "1 row".to_owned() } else { format!("{} rows, first", rows.len()) };
    let summary =
        format!("the check `{name}` of {server} returned {count}: {}", truncate(rows.first()?, MAX_ROW_BYTES));
    let (signature, summary) = (format!("{}/{name}", Query::SLUG), run.programs().masker().hide(summary));
    Some(Finding::new(Query::SLUG, signature, summary, event, run.world.now_ns()))
}
