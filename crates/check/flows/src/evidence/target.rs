//! Recognises the steps that write a flow's outputs.

use plan::{FlowEnd, Plan, Query};
use sorted::Set;
use steps::Role;
use trace::Name;

use super::trail::Hop;
use crate::ids::has_word;

/// A destination of a flow.
#[derive(Clone)]
pub enum Target {
    /// A topic or a queue.
    Messages(String),
    /// The rows of a query.
    Rows {
        server: Name,
        query: String,
        /// The query's text in lower case. Empty for a command.
        text: String,
    },
    /// A fact that programs print.
    Printed(String),
    /// A fact that one of these stubs reports.
    Requests(String, Vec<Name>),
}

impl Target {
    pub fn of(plan: &Plan, end: &FlowEnd) -> Target {
        let name = match end {
            FlowEnd::Messages(name) => return Target::Messages(name.clone()),
            FlowEnd::Facts(name) => name.clone(),
        };
        match plan.servers.iter().find_map(|server| Some((server, server.queries.get(&name)?))) {
            Some((server, query)) => {
                let text = match query {
                    Query::Text(text) | Query::InDatabase { text, .. } => text.as_str(),
                    Query::Command(_) => "",
                };
                Target::Rows { server: Name::new(&server.name), query: name, text: text.to_lowercase() }
            }
            None if plan.programs().any(|program| program.reports(&name)) => Target::Printed(name),
            None => Target::Requests(name, plan.stubs.iter().map(|stub| Name::new(&stub.name)).collect()),
        }
    }

    /// Whether the step may write an output.
    pub fn is_written_by(&self, hop: &Hop<'_>, brokers: &Set<Name>) -> bool {
        if let Target::Printed(fact) = self {
            return hop.role() == Role::Fact && hop.name().object() == Some(fact);
        }
        if hop.role() != Role::Write {
            return false;
        }
        let Some(peer) = hop.peer() else { return false };
        match self {
            Target::Messages(_) => brokers.contains(&peer),
            Target::Rows { server, text, .. } => {
                let is_queried = |table: &str| text.is_empty() || has_word(text.as_bytes(), table.as_bytes());
                peer == *server && hop.statement().is_none_or(|statement| is_queried(&statement.table))
            }
            Target::Requests(_, stubs) => stubs.contains(&peer),
            Target::Printed(_) => false,
        }
    }

    /// Whether the outputs may be rows of this table, or of these keys.
    pub fn reads(&self, (peer, table): (Name, &str)) -> bool {
        let Target::Rows { server, text, .. } = self else { return false };
        peer == *server && (text.is_empty() || text.contains(&table.trim_end_matches('*').to_lowercase()))
    }

    /// The noun for one output: `invoice` for the topic `invoices`.
    pub fn noun(&self) -> String {
        match self {
            Target::Messages(name) => singular(name).map_or_else(|| format!("message to {name}"), str::to_owned),
            Target::Rows { query, .. } => format!("row in `{query}`"),
            Target::Printed(fact) | Target::Requests(fact, _) => format!("fact `{fact}`"),
        }
    }
}

/// Returns the singular of a word that is plainly a regular plural.
fn singular(name: &str) -> Option<&str> {
    if ["ss", "us", "is", "ies", "ses", "xes", "hes", "ws"].iter().any(|ending| name.ends_with(ending)) {
        return None;
    }
    name.strip_suffix('s').filter(|stem| stem.len() > 2 && stem.bytes().all(|byte| byte.is_ascii_lowercase()))
}
