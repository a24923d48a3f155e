//! Reads all tables of a server for `odradek new --learn`.

use crate::HasPrograms;
use std::rc::Rc;

use flows::inventory::{Entry, PlaceKind};
use plan::Query;

use super::node::ServerNode;
use super::{TIMEOUT, queries};
use harness::context::RunContext;

/// The number of a server's tables that are read.
const MAX_TABLES: usize = 300;

/// Adds the tables to the run's inventory, or the reasons why they cannot be read.
pub async fn add_tables(run: &RunContext, node: &Rc<ServerNode>) {
    let (inventory, server) = (&run.state.inventory, &node.server.name);
    let skip = |text: String| inventory.borrow_mut().unread.push(run.state.programs().secrets().hide(text));
    let listed = node.with_client(run, TIMEOUT, |client| {
        Box::pin(async move { client.server.preset.as_ref().ok_or("it has no `preset`")?.tables(client).await })
    });
    let tables = listed.await.map_err(|error| skip(format!("{server}: {error}"))).unwrap_or_default();
    if tables.len() > MAX_TABLES {
        skip(format!("a part of {server}: it has more than {MAX_TABLES} tables"));
    }
    for table in tables.into_iter().take(MAX_TABLES) {
        let query = Query::InDatabase { database: table.database.clone(), text: table.query.clone() };
        let rows =
            node.with_client(run, TIMEOUT, |client| Box::pin(async move { queries::rows(client, &query).await }));
        let (name, kind) = (table.identifier.replace(['"', '`'], ""), PlaceKind::Rows(server.clone(), table));
        match rows.await {
            Ok(rows) => inventory.borrow_mut().add(name, kind, rows.iter().map(|row| Entry::of_row(row))),
            Err(error) => skip(format!("{server}.{name}: {error}")),
        }
    }
}
