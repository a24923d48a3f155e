//! Computes statistics for a time range: totals, latency percentiles and the longest waits.

use super::{CountsIn, describe_waits, format_time, grouped};
use crate::model::{Counted, Latency, Model, Wait};

/// The limit on APIs listed by name.
const MAX_APIS: usize = 8;

/// The statistics of a time range.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RangeSummary {
    /// The start and end, in ns.
    pub range: (u64, u64),
    /// A heading such as `12.000s to 37.000s (25.000s)`.
    pub title: String,
    /// Totals and percentiles, by name.
    pub facts: Vec<(String, String)>,
    /// Message counts by API, the most frequent first.
    pub messages: Vec<(String, String)>,
}

/// Formats a latency as in a run's report: `2.4 / 14.1 / 110.3 ms`.
fn format_latency(latency: Latency) -> String {
    let ms = |ns: u64| ns as f64 / 1e6;
    format!("{:.1} / {:.1} / {:.1} ms", ms(latency.p50), ms(latency.p99), ms(latency.max))
}

/// Computes the statistics of the events between two times (ns), both inclusive.
pub fn range_summary(model: &Model, (from, to): (u64, u64)) -> RangeSummary {
    let first = from.checked_sub(1).map_or(0, |before| model.first_after(before));
    let events = first..model.first_after(to).max(first);
    let tallies = model.tallies();
    let names = (model.layouts().count_names)(model, None, CountsIn::Range);
    let counts = Counted::ALL.map(|counted| grouped(tallies.count(counted, &events) as u64));
    let mut facts: Vec<(String, String)> = names.map(str::to_owned).into_iter().zip(counts).collect();
    let latency = tallies.acknowledgement(&events).map_or("none".to_owned(), format_latency);
    facts.push((format!("{}: p50 / p99 / max", model.terms().latency), latency));
    facts.extend(model.services().work.keys().map(|service| {
        let waits = model.waits(*service);
        let clipped = waits.into_iter().filter_map(|wait| clip_wait(wait, (from, to)));
        let longest = clipped.max_by_key(Wait::lasted);
        let description =
            longest.map_or("never waited for more than a second".to_owned(), |longest| describe_waits(&[longest]));
        (service.to_string(), description)
    }));
    facts.push(("events".to_owned(), grouped(events.len() as u64)));
    let title = format!("{} to {} ({})", format_time(from), format_time(to), format_time(to.saturating_sub(from)));
    RangeSummary { range: (from, to), title, facts, messages: messages(tallies.messages(&events)) }
}

/// Clips a wait to a time range.
fn clip_wait(wait: Wait, (from, to): (u64, u64)) -> Option<Wait> {
    let clipped = Wait { from: wait.from.max(from), to: wait.to.min(to), ..wait };
    (clipped.to > clipped.from).then_some(clipped)
}

fn messages(counts: Vec<(trace::Name, usize)>) -> Vec<(String, String)> {
    let rest: usize = counts.iter().skip(MAX_APIS).map(|(_, count)| count).sum();
    let listed = counts.iter().take(MAX_APIS).map(|(api, count)| (api.to_string(), grouped(*count as u64)));
    let rest = (rest > 0).then(|| ("others".to_owned(), grouped(rest as u64)));
    listed.chain(rest).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statistics_of_the_whole_run_match_the_final_state() {
        let model = Model::example();
        let summary = range_summary(&model, model.span());
        let fact = |name: &str| summary.facts.iter().find(|(fact, _)| fact == name).unwrap().1.clone();
        let sent = model.last_state().clients.values().map(|client| client.sent).sum::<u64>();
        assert_eq!(fact("records sent"), grouped(sent));
        assert!(fact("send to ack: p50 / p99 / max").ends_with(" ms"));
        assert_eq!(fact("events"), grouped(model.len() as u64));
        assert!(summary.messages.len() <= MAX_APIS + 1 && !summary.messages.is_empty());
    }

    #[test]
    fn a_wait_is_clipped_to_the_range() {
        let partition = trace::Partition::new("orders", 0);
        let wait = Wait { partition, awaited: crate::model::Awaited::Records, from: 10, to: 20 };
        assert_eq!(clip_wait(wait, (15, 40)).map(|wait| wait.lasted()), Some(5));
        assert_eq!(clip_wait(wait, (20, 40)), None);
    }
}
