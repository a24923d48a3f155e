//! Recognises the steps that write a flow's outputs.

use plan::{FlowEnd, Plan, Query};
use sorted::Set;
use steps::{Role, Step};
use trace::Name;

use super::trail::Hop;
use super::words::has_word;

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
            None if plan.programs.iter().any(|program| program.facts.contains_key(&name)) => Target::Printed(name),
            None => Target::Requests(name, plan.stubs.iter().map(|stub| Name::new(&stub.name)).collect()),
        }
    }

    /// Whether the step may write an output.
    pub fn is_written_by(&self, hop: &Hop<'_>, brokers: &Set<Name>) -> bool {
        let peer = hop.peer().filter(|_| hop.role() == Role::Write);
        match self {
            Target::Messages(_) => peer.is_some_and(|peer| brokers.contains(&peer)),
            Target::Rows { server, text, .. } => {
                let is_queried = |table: &str| text.is_empty() || has_word(text.as_bytes(), table.as_bytes());
                peer == Some(*server) && hop.statement().is_none_or(|it| is_queried(&it.table))
            }
            Target::Printed(fact) => hop.role() == Role::Fact && hop.name() == Step::fact_name(fact),
            Target::Requests(_, stubs) => peer.is_some_and(|peer| stubs.contains(&peer)),
        }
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
    let is_irregular = ["ss", "us", "is", "ies", "ses", "xes", "hes", "ws"].iter().any(|ending| name.ends_with(ending));
    name.strip_suffix('s')
        .filter(|stem| !is_irregular && stem.len() > 2 && stem.bytes().all(|it| it.is_ascii_lowercase()))
}
