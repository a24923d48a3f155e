//! Reads all tables of a server for `odradek new --learn`, and for `expect.reference`.

use std::rc::Rc;

use flows::inventory::{Entry, PlaceKind};
use harness::context::RunContext;
use plan::{InputError, Query, StoredTable};

use super::node::ServerNode;
use super::{TIMEOUT, queries};
use crate::HasPrograms;

/// The number of a server's tables that are read.
const MAX_TABLES: usize = 300;

/// Adds the tables to the run's inventory, or the reasons why they cannot be read.
pub async fn add_tables(run: &RunContext, node: &Rc<ServerNode>) {
    let inventory = &run.state.inventory;
    let server = &node.server.name;
    let label_of = |table: &StoredTable| format!("{server}.{}", name_of(table));
    let skip = |text: String| inventory.borrow_mut().unread.push(run.programs().masker().hide(text));

    let mut tables = list(run, node).await.unwrap_or_else(|error| {
        skip(format!("{server}: {}", error.problem));
        inventory.borrow_mut().effects.add_unread(format!("{server}."));
        Vec::new()
    });
    if tables.len() > MAX_TABLES {
        skip(format!("a part of {server}: it has more than {MAX_TABLES} tables"));
        tables.truncate(MAX_TABLES);
    }
    if let Some(reference) = run.plan.reference()
        && run.plan.learning.is_none()
    {
        tables.retain(|table| !reference.except.contains(&label_of(table)));
    }

    for of_database in tables.chunk_by(|one, next| one.database == next.database) {
        for (table, rows) in of_database.iter().zip(read(run, node, of_database).await) {
            let label = label_of(table);
            match rows {
                Ok(rows) => {
                    let mut inventory = inventory.borrow_mut();
                    inventory.effects.add_rows(&label, &rows);
                    if run.plan.learning.is_some() {
                        let kind = PlaceKind::Rows(server.clone(), table.clone());
                        inventory.add(name_of(table), kind, rows.iter().map(|row| Entry::of_row(row)));
                    }
                }
                Err(error) => {
                    skip(format!("{label}: {}", error.problem));
                    inventory.borrow_mut().effects.add_unread(label);
                }
            }
        }
    }
}

fn name_of(table: &StoredTable) -> String {
    table.identifier.replace(['"', '`'], "")
}

async fn list(run: &RunContext, node: &Rc<ServerNode>) -> Result<Vec<StoredTable>, InputError> {
    let listed = node.with_client(run, TIMEOUT, |client| {
        let preset = client.server.preset.as_ref().ok_or_else(|| "it has no `preset`".to_owned());
        Box::pin(async move { Ok(preset?.tables(client).await?) })
    });
    listed.await
}

/// Reads the tables of one database with one client, since starting a client costs more than its queries. After an error, each is read
/// alone, so that the others are not lost.
async fn read(run: &RunContext, node: &Rc<ServerNode>, tables: &[StoredTable]) -> Vec<Result<Vec<String>, InputError>> {
    let database = tables[0].database.clone();
    let texts: Vec<String> = tables.iter().map(|table| table.query.clone()).collect();
    let together = node.with_client(run, TIMEOUT, |client| {
        let preset = client.server.preset.as_ref().expect("only a preset lists tables");
        Box::pin(async move { Ok(preset.query_all(client, &database, &texts).await?) })
    });
    if let Ok(results) = together.await {
        assert_eq!(results.len(), tables.len(), "each query has a result");
        return results.into_iter().map(Ok).collect();
    }
    let mut results = Vec::new();
    for table in tables {
        let query = Query::InDatabase { database: table.database.clone(), text: table.query.clone() };
        results.push(queries::read(run, node, query).await);
    }
    results
}
