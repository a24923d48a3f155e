//! Lists the records that a run has lost. The verdict decides their number, and the trace only says which they are.

use figures::outcome::Figure;
use results::explanation::Unit;
use trace::{Name, Partition};

use super::{Channel, Model, RecordId};

/// The most records that are listed from the ranges of an explanation.
const MAX_LISTED: usize = 100_000;

/// A lost record or message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Loss {
    pub channel: Channel,
    pub record: Option<RecordId>,
    pub offset: Option<i64>,
    /// The time (ns) from which it was both acknowledged and missing from the leader, if the trace tells.
    pub at: Option<u64>,
}

pub(crate) struct Losses {
    /// The verdict's count.
    pub total: u64,
    /// The records that are known, by their time. They may be fewer than `total`.
    pub records: Vec<Loss>,
    /// Whether all are listed with their time.
    pub are_timed: bool,
}

impl Losses {
    /// The records that are lost at `time` (ns), or without times all that are known.
    pub fn until(&self, time: u64) -> &[Loss] {
        if self.are_timed {
            &self.records[..self.records.partition_point(|it| it.at <= Some(time))]
        } else {
            &self.records
        }
    }

    /// The number of records that are lost at `time` (ns), or without times at the end of the run.
    pub fn count(&self, time: u64) -> u64 {
        if self.are_timed { self.until(time).len() as u64 } else { self.total }
    }
}

impl Model {
    /// `None` unless a verdict has counted the losses.
    pub(crate) fn losses(&self) -> Option<&Losses> {
        self.losses.as_ref()
    }

    /// The number of records that are lost at `time` (ns), as the map shows it.
    pub fn lost_at(&self, time: u64) -> Option<u64> {
        Some(self.losses()?.count(time))
    }

    pub(super) fn find_losses(&self) -> Option<Losses> {
        let total = self.outcome()?.figures().into_iter().find(|figure| figure.label == Figure::LOST)?.count?;
        let mut records = if total == 0 { Vec::new() } else { (self.support().indexing.losses)(self) };
        if records.len() as u64 != total {
            records = self.explained_losses(total);
        }
        records.sort_by_key(|loss| loss.at);
        let are_timed = records.len() as u64 == total && records.iter().all(|loss| loss.at.is_some());
        Some(Losses { total, records, are_timed })
    }

    /// The records that the verdict's explanation lists, if it is about these losses.
    fn explained_losses(&self, total: u64) -> Vec<Loss> {
        let explanation = self.explanation().filter(|it| it.count == Some(total) && it.total.is_some());
        let mut losses = Vec::new();
        for affected in explanation.iter().flat_map(|it| &it.affected) {
            let partition = affected
                .place
                .rsplit_once('/')
                .and_then(|(topic, index)| Some(Partition::new(topic, index.parse().ok()?)));
            let channel = match partition {
                Some(partition) if affected.unit != Unit::Message => Channel::Partition(partition),
                _ => Channel::Queue(Name::new(&affected.place)),
            };
            let numbers = affected.ranges.iter().flat_map(|(first, last)| *first..=*last);
            for number in numbers.take(MAX_LISTED - losses.len()) {
                let (record, offset) = match affected.unit {
                    Unit::Offset => (None, i64::try_from(number).ok()),
                    _ => (Some(RecordId { producer: Name::new(&affected.sender), sequence: number }), None),
                };
                losses.push(Loss { channel, record, offset, at: None });
            }
        }
        losses
    }
}
