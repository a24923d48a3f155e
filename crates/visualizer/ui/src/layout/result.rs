//! Builds the result table of a run, with a row for each service, group and queue.

use figures::table::Metric;
use results::variants::longest_outages;

use super::services::describe_waits;
use super::{CountsIn, Thing, grouped};
use crate::model::{Model, service_of};

/// The result of one service or group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResultRow {
    /// The service or group that a click selects.
    pub thing: Thing,
    /// The display name.
    pub name: String,
    /// The totals, such as `sent 2,082, acknowledged 2,082`.
    pub did: String,
    /// The longest wait, such as `nothing read from email/0 for 8.0 s`. Empty if there was none.
    pub waited: String,
}

/// The result of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResultTable {
    /// The reason from `verdict.json`, if that file exists.
    pub verdict: Option<String>,
    /// The longest waits, as the verdict has them.
    pub longest_waits: Option<String>,
    /// Services, then groups or queues, by name.
    pub rows: Vec<ResultRow>,
}

/// Builds the result table from the events loaded so far.
pub fn result_table(model: &Model) -> ResultTable {
    let last = model.last_state();
    let mut rows = Vec::new();
    for service in model.services().work.keys().copied() {
        let service_clients = last.clients.iter().filter(|(node, _)| service_of(**node) == Some(service));
        let total = |count: fn(&state::ClientState) -> u64| {
            service_clients.clone().map(|(_, client)| count(client)).sum::<u64>()
        };
        let counts = [
            total(|client| client.sent),
            total(|client| client.acked),
            total(|client| client.failed),
            total(|client| client.unknown),
            total(|client| client.polled),
            total(|client| client.processed),
        ];
        let did: Vec<String> = (model.layouts().count_names)(model, Some(service), CountsIn::Result)
            .into_iter()
            .zip(counts)
            .filter(|(_, count)| *count > 0)
            .map(|(label, count)| format!("{label} {}", grouped(count)))
            .collect();
        let waits = model.waits(service);
        let longest = waits.iter().max_by_key(|wait| wait.lasted()).copied();
        let waited = longest.map_or(String::new(), |longest| describe_waits(&[longest]));
        rows.push(ResultRow { thing: Thing::Service(service), name: service.to_string(), did: did.join(", "), waited });
    }
    rows.extend((model.layouts().result_rows)(model));
    ResultTable {
        verdict: model.record().map(|record| record.reason.clone()),
        longest_waits: longest_waits(model),
        rows,
    }
}

/// For example `longest wait: 8.2 s to write, 14.0 s from sending to processing`. The waits of programs are unknown.
fn longest_waits(model: &Model) -> Option<String> {
    let record = model.verdict_record().filter(|_| !model.has_programs())?;
    let all = [
        (Metric::WriteWait, longest_outages(record), "to write"),
        (Metric::ReadWait, &record.read_wait_seconds, "from sending to processing"),
    ];
    let mut parts = Vec::new();
    for (metric, waits, purpose) in all {
        parts.extend(waits.values().copied().reduce(f64::max).map(|wait| format!("{} {purpose}", metric.format(wait))));
    }
    if parts.is_empty() { None } else { Some(format!("longest wait: {}", parts.join(", "))) }
}
