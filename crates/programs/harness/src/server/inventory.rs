//! Reads all tables of a server for `odradek new --learn`, and for `expect.reference`.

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
    let tables = listed.await.unwrap_or_else(|error| {
        skip(format!("{server}: {}", error.without_subject()));
        inventory.borrow_mut().effects.add_unread(format!("{server}."));
        Vec::new()
    });
    if tables.len() > MAX_TABLES {
        skip(format!("a part of {server}: it has more than {MAX_TABLES} tables"));
    }
    for table in tables.into_iter().take(MAX_TABLES) {
        let query = Query::InDatabase { database: table.database.clone(), text: table.query.clone() };
        let (name, kind) = (table.identifier.replace(['"', '`'], ""), PlaceKind::Rows(server.clone(), table));
        let label = format!("{server}.{name}");
        match queries::read(run, node, query).await {
            Ok(rows) => {
                let mut inventory = inventory.borrow_mut();
                inventory.effects.add_rows(&label, &rows);
                if run.plan.learning.is_some() {
                    inventory.add(name, kind, rows.iter().map(|row| Entry::of_row(row)));
                }
            }
            Err(error) => {
                skip(format!("{label}: {}", error.without_subject()));
                inventory.borrow_mut().effects.add_unread(label);
            }
        }
    }
}
