//! Counts the errors that clients get, and reports those that end an operation or keep coming back.

use std::ops::Range;

use plan::Plan;
use sorted::Map;
use trace::Name;

use super::{MIN_STALL_NS, settings};
use crate::story::Statement;

/// The number of equal errors from which an operation that is retried gets a line.
const MIN_REPEATS: u64 = 3;

/// The operation that got an error.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Operation {
    /// A write that the producer gave up. The subject is the topic.
    FailedWrite,
    /// A write that a broker refused. The subject is the topic.
    RefusedWrite,
    /// The subject is the group.
    Commit,
    /// A fetch that the consumer does not repeat. The subject is its node.
    Fetch,
    /// Any operation after which the client can only be closed. The subject is its node.
    Fatal,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ClientError {
    pub subject: Name,
    pub operation: Operation,
    pub error: Name,
}

/// Equal errors without a long pause between them. Times are in nanoseconds.
struct Series {
    from: u64,
    to: u64,
    count: u64,
}

#[derive(Default)]
pub(super) struct Errors(Map<ClientError, Vec<Series>>);

impl Errors {
    pub fn add(&mut self, error: ClientError, at: u64) {
        let all = self.0.entry(error).or_default();
        // A client that restarts or times out meets its error again only after a while.
        match all.last_mut().filter(|series| at - series.to < 3 * MIN_STALL_NS) {
            Some(series) => (series.to, series.count) = (at, series.count + 1),
            None => all.push(Series { from: at, to: at, count: 1 }),
        }
    }

    /// Removes the most frequent refusal of a topic's writes within `times`, and returns its error.
    pub fn take_refusal(&mut self, topic: Name, times: Range<u64>) -> Option<Name> {
        let overlaps = |series: &Series| series.from < times.end && times.start <= series.to;
        let count = |all: &[Series]| all.iter().filter(|it| overlaps(it)).map(|it| it.count).sum::<u64>();
        let refusals =
            self.0.iter_mut().filter(|(it, _)| (it.subject, it.operation) == (topic, Operation::RefusedWrite));
        let (error, all) = refusals.filter(|(_, all)| count(all) >= MIN_REPEATS).max_by_key(|(_, all)| count(all))?;
        all.retain(|series| !overlaps(series));
        Some(error.error)
    }

    pub fn render(&self, plan: &Plan) -> Vec<(ClientError, (u64, Statement))> {
        let all = self.0.iter().flat_map(|(error, all)| all.iter().map(move |series| (error, series)));
        let line = |(error, Series { from, to, count }): (&ClientError, &Series)| {
            let is_repeated = *count >= MIN_REPEATS && to - from >= MIN_STALL_NS;
            let is_given_up = || self.0.contains_key(&ClientError { operation: Operation::FailedWrite, ..*error });
            let times = if *count > 1 { format!(" {count} times") } else { String::new() };
            let text = match error.operation {
                Operation::FailedWrite if *count == 1 => "1 write fails with".to_owned(),
                Operation::FailedWrite => format!("{count} writes fail with"),
                Operation::RefusedWrite if is_repeated && !is_given_up() => format!("{count} writes are refused with"),
                Operation::Commit if is_repeated => format!("{count} commits fail with"),
                Operation::Fetch => format!("stops fetching{times} at"),
                Operation::Fatal => format!("gives up{times} at"),
                Operation::RefusedWrite | Operation::Commit => return None,
            };
            let statement = Statement::change_of(error.subject, format!("{text} {}", settings::explain(plan, error)));
            Some((*error, (*from, statement)))
        };
        all.filter_map(line).collect()
    }
}
