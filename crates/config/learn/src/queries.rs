//! Writes queries in the language of each server.

use std::collections::BTreeSet;

use flows::inventory::{Place, PlaceKind};
use plan::write::text;
use plan::{Plan, Query, Server, ServerPreset, StoredTable};

use crate::names::column;

/// A place with rows.
#[derive(Clone, Copy)]
pub struct Table<'a> {
    pub server: &'a Server,
    pub stored: &'a StoredTable,
    preset: ServerPreset,
}

/// A query as the value of a key.
pub fn to_toml(query: &Query) -> String {
    let quote = |statement: &str| toml_edit::Value::from(statement).to_string();
    match query {
        Query::InDatabase { database, text: statement } => {
            format!("{{ database = {}, query = {} }}", text(database), quote(statement))
        }
        Query::Text(statement) => quote(statement),
        Query::Command(_) => unreachable!("no command is learned"),
    }
}

impl<'a> Table<'a> {
    pub fn of(plan: &'a Plan, place: &'a Place) -> Option<Table<'a>> {
        let PlaceKind::Rows(server, stored) = &place.kind else { return None };
        let server = plan.servers.iter().find(|it| it.name == *server)?;
        Some(Table { server, stored, preset: server.preset? })
    }

    fn is_sql(self) -> bool {
        matches!(self.preset, ServerPreset::Postgres | ServerPreset::MySql)
    }

    fn query(self, text: String) -> Query {
        let database = self.stored.database.clone();
        if database == self.server.database { Query::Text(text) } else { Query::InDatabase { database, text } }
    }

    /// The column of a field in quotes, since its name may be a keyword.
    fn column(self, field: &str) -> String {
        let quote = if self.preset == ServerPreset::MySql { "`" } else { "\"" };
        format!("{quote}{}{quote}", column(field).replace(quote, &quote.repeat(2)))
    }

    /// The query for all rows, with at least these fields.
    pub fn select(self, fields: &BTreeSet<&str>) -> Query {
        let StoredTable { identifier, query, .. } = self.stored;
        self.query(if self.is_sql() && !fields.contains("value") {
            let columns = BTreeSet::from_iter(fields.iter().map(|field| self.column(field)));
            format!("select {} from {identifier}", Vec::from_iter(columns).join(", "))
        } else if query.contains("'GET', k") && fields.iter().all(|field| *field == ".key") {
            format!("KEYS {identifier}")
        } else {
            query.clone()
        })
    }
}
