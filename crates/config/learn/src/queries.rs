//! Writes queries and checks in the language of each server.

use std::collections::BTreeSet;

use flows::inventory::{Place, PlaceKind};
use plan::write::text;
use plan::{Plan, Query, Server, ServerPreset, StoredTable};
use serde_json::json;

use crate::names::{column, leaf};
use crate::totals::Total;

const REDIS_ROW: &str = StoredTable::REDIS_ROW;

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

/// The Lua expression for a field of `v`, which is a hash, or JSON as a text. `None` for a name that would need quotes.
fn redis_field(field: &str) -> Option<String> {
    match field.strip_prefix("value.") {
        Some(name) if !name.chars().all(|it| it.is_ascii_alphanumeric() || "_-".contains(it)) => None,
        Some(name) => Some(format!("(type(v) == 'table' and v or cjson.decode(v))['{name}']")),
        None => (leaf(field) == "value").then(|| "v".to_owned()),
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

    /// The sum of a field. PostgreSQL converts no text to a number by itself.
    fn sum(self, field: &str) -> String {
        format!("sum({}{})", self.column(field), if self.preset == ServerPreset::Postgres { "::numeric" } else { "" })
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

    /// The query that returns a row if a total disagrees with the rows of another table, of which `seeded` belong to no input. With
    /// `state`, only rows with that value in that field count, since an order that is cancelled moves no total. `None` unless one
    /// statement can read both.
    pub fn compare(
        self,
        &Total { field, initial, amount, .. }: &Total<'_>,
        rows: Table<'_>,
        seeded: usize,
        state: Option<(&str, &str)>,
    ) -> Option<Query> {
        let found = format!("(select coalesce({}, 0) as total from {}) a", self.sum(field), self.stored.identifier);
        let count = if seeded == 0 { "count(*)".to_owned() } else { format!("(count(*) - {seeded})") };
        let filter =
            state.map(|(field, value)| format!(" where {} = '{value}'", self.column(field))).unwrap_or_default();
        let expected =
            format!("(select {initial} + {amount} * {count} as expected from {}{filter}) b", rows.stored.identifier);
        let is_beside =
            self.is_sql() && (&self.server.name, &self.stored.database) == (&rows.server.name, &rows.stored.database);
        is_beside.then(|| {
            self.query(format!(
                "select * from {found}, {expected} where abs(total - expected) > {}",
                amount.abs() / 2.0
            ))
        })
    }

    /// The query that returns one row for each time that a total has moved by its amount.
    pub fn count(self, &Total { field, initial, amount, .. }: &Total<'_>) -> Option<Query> {
        let StoredTable { identifier, query, .. } = self.stored;
        let times = format!("(select round(({} - {initial}) / {amount}) as n from {identifier}) a", self.sum(field));
        let finish = format!("for i = 1, ((s or {initial}) - {initial}) / {amount} + 0.5 do r[i] = i end return r");
        Some(self.query(match self.preset {
            ServerPreset::Postgres => format!("select generate_series(1, n::int) from {times}"),
            ServerPreset::MySql => format!("select i from {times}, json_table(concat('[0', repeat(',0', n), ']'), '$[*]' columns (i for ordinality)) b where i > 1"),
            ServerPreset::MongoDb => {
                let times = json!({"$round": {"$divide": [{"$subtract": ["$sum", initial]}, amount]}});
                let group = json!({"$group": {"_id": 0, "sum": {"$sum": format!("${}", column(field))}}});
                let pipeline = json!([group, {"$project": {"i": {"$range": [0, times]}}}, {"$unwind": "$i"}]);
                format!(r#"{{"aggregate": {identifier}, "pipeline": {pipeline}}}"#)
            }
            _ if query.contains(REDIS_ROW) => {
                let add = format!("s = (s or 0) + ({} or 0)", redis_field(field)?);
                query.replacen("local r =", "local r, s =", 1).replacen(REDIS_ROW, &add, 1).replacen("return r", &finish, 1)
            }
            _ => {
                let command = [("GET ", "MGET"), ("HGETALL ", "HVALS")].into_iter().find(|it| query.starts_with(it.0))?.1;
                let add = format!("for _, v in ipairs(redis.call('{command}', KEYS[1])) do s = v and (s or 0) + v end");
                format!("EVAL \"local r, s = {{}} {add} {finish}\" 1 {identifier}")
            }
        }))
    }
}
