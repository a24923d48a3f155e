//! Finds out why a group committed past a record that it never processed.

use judge::Commits;
use trace::Name;

use crate::judge::FinalContext;
use crate::records::Record;

#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub(crate) enum EarlyCommit {
    /// No poll returned the record.
    NeverPolled,
    /// The consumer that polled the record commits before it processes.
    BeforeProcessing,
    /// The consumer that polled the record commits automatically, and its process stopped before it got further.
    AutoCommitThenStopped,
    /// Another consumer that polled the record stopped before it got further.
    Stopped,
    /// The consumer that polled the record has not finished it.
    InProgress,
    Unknown,
}

impl EarlyCommit {
    pub fn find(ctx: &FinalContext, group: Name, record: &Record, offset: i64) -> EarlyCommit {
        let records = ctx.records;
        if !records.reader_of(group).is_some_and(|reader| records.read_state(record, reader).polled) {
            return EarlyCommit::NeverPolled;
        }
        let Some(span) = records.spans.last_reaching((group, records.partition(record.partition)), offset) else {
            return EarlyCommit::Unknown;
        };
        match ctx.context.clients.get(&span.consumer).map(|spec| spec.commits) {
            Some(Commits::BeforeProcessing) => EarlyCommit::BeforeProcessing,
            _ if span.offsets.contains(&offset) => EarlyCommit::Unknown,
            Some(Commits::Automatically) if span.has_stopped => EarlyCommit::AutoCommitThenStopped,
            _ if span.has_stopped => EarlyCommit::Stopped,
            _ => EarlyCommit::InProgress,
        }
    }

    pub fn explain(self, reader: &str) -> String {
        let predicate = match self {
            EarlyCommit::NeverPolled => "committed a later offset, and had never polled them",
            EarlyCommit::BeforeProcessing => "commits before it processes",
            EarlyCommit::AutoCommitThenStopped => {
                "committed them by its timer (enable.auto.commit) while they were in progress, and then their \
                 consumer stopped"
            }
            EarlyCommit::Stopped => "committed them while they were in progress, and then their consumer stopped",
            EarlyCommit::InProgress => "polled and committed them, and has not finished them",
            EarlyCommit::Unknown => "polled them and committed a later offset, and no event says why",
        };
        format!("{reader} {predicate}")
    }
}
