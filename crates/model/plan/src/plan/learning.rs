//! Marks the runs of `odradek new --learn`, and describes the tables that they find.

use serde::{Deserialize, Serialize};

use crate::keys::Choice;
use crate::{FlowEnd, Plan, Terms};

/// A run that lists all messages, facts and rows. Its services may fail without ending it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Learning {
    /// No input is sent.
    Start,
    /// The inputs are sent as planned.
    Inputs,
    /// As `Inputs`, with the same order of threads and the same network, but the programs get other random bytes.
    OtherRandomNumbers,
}

impl Choice for Learning {
    fn choices() -> Vec<(&'static str, Learning)> {
        vec![
            ("start", Learning::Start),
            ("inputs", Learning::Inputs),
            ("other-random-numbers", Learning::OtherRandomNumbers),
        ]
    }
}

/// A table, a collection, or the Redis keys with one pattern.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredTable {
    /// The database that has the table.
    pub database: String,
    /// The name as a query needs it, with quotes and a schema.
    pub identifier: String,
    /// The query for all rows.
    pub query: String,
    /// Whether the rows expire, as those of a cache do.
    pub expires: bool,
}

impl StoredTable {
    /// The Lua statement that adds a row in the query for a pattern of Redis keys.
    pub const REDIS_ROW: &str = "r[#r + 1] = cjson.encode({key = k, value = v})";
}

impl Plan {
    /// Whether a run keeps the contents of messages and steps.
    pub fn keeps_contents(&self) -> bool {
        !self.expect.flows.is_empty() || self.learning.is_some()
    }

    /// Whether a run reads every topic, queue and table at its end.
    pub fn reads_all_places(&self) -> bool {
        self.learning.is_some() || self.reference().is_some()
    }

    /// Names the end of a flow for a reader, as in `POST /orders`, `db.orders` or `topic orders`.
    pub fn describe_end(&self, end: &FlowEnd) -> String {
        let name = match end {
            FlowEnd::Messages(name) => return format!("{} {name}", Terms::of(self.system()).topic),
            FlowEnd::Facts(name) => name,
        };
        if let Some(caller) = self.callers.iter().find(|caller| caller.fact == *name) {
            let target = caller.parse_url(self).map(|url| url.target).unwrap_or_default();
            return format!("{} {}", caller.method, target.split('?').next().unwrap_or_default());
        } else if let Some(server) = self.servers.iter().find(|server| server.queries.contains_key(name)) {
            return format!("{}.{name}", server.name);
        } else if let Some(path) = self.programs().find_map(|program| program.files.get(name)) {
            return format!("file {path}");
        }
        match self.stubs.iter().find(|stub| stub.facts().any(|fact| fact == name)) {
            Some(stub) if stub.preset.is_some() => "mail".to_owned(),
            Some(stub) => format!("request to {}", stub.name),
            None => end.to_string(),
        }
    }
}
