//! Reads all tables of a server for `odradek new --learn`.

use std::rc::Rc;

use flows::inventory::{Entry, PlaceKind};
use harness::context::RunContext;
use plan::Query;

use super::node::ServerNode;
use super::{TIMEOUT, queries};
use crate::HasPrograms;

/// The number of a server's tables that are read.
const MAX_TABLES: usize = 300;

/// Adds the tables to the run's inventory, or the reasons why they cannot be read.
pub async fn add_tables(run: &RunContext, node: &Rc<ServerNode>) {
    let (inventory, server) = (&run.state.inventory, &node.server.name);
    let skip = |text: String| inventory.borrow_mut().unread.push(run.programs().secrets().hide(text));
    let listed = node.with_client(run, TIMEOUT, |client| {
        let preset = client.server.preset.as_ref().ok_or_else(|| "it has no `preset`".to_owned());
        Box::pin(async move { Ok(preset?.tables(client).await?) })
    });
    let tables =
        listed.await.map_err(|error| skip(format!("{server}: {}", error.without_subject()))).unwrap_or_default();
    if tables.len() > MAX_TABLES {
        skip(format!("a part of {server}: it has more than {MAX_TABLES} tables"));
    }
    for table in tables.into_iter().take(MAX_TABLES) {
        let query = Query::InDatabase { database: table.database.clone(), text: table.query.clone() };
        let (name, kind) = (table.identifier.replace(['"', '`'], ""), PlaceKind::Rows(server.clone(), table));
        match queries::read(run, node, query).await {
            Ok(rows) => inventory.borrow_mut().add(name, kind, rows.iter().map(|row| Entry::of_row(row))),
            Err(error) => skip(format!("{server}.{name}: {}", error.without_subject())),
        }
    }
}
