//! What the fresh read at the end found in a partition. Oracles go through its records only if something about them is irregular.

use std::cell::OnceCell;

use trace::{Name, Partition};

use crate::FreshRead;
use crate::kafka::accounting::Disposition;
use crate::kafka::records::{Outcome, Promises, Record, Records, Sender};
use crate::readers::{bit, is_inline};
use crate::sparse::{Busy, Table};

/// A record that was read.
#[derive(Clone, Copy)]
pub(crate) struct Found<'a> {
    pub offset: i64,
    pub producer: Name,
    pub sequence: u64,
    pub promises: Promises,
    /// Its history; none if no client of the run sent it.
    pub record: Option<&'a Record>,
}

/// What holds for all records that were read in a partition.
pub(crate) struct Survey {
    /// Each producer's records are there in the order of their numbers: then none is there twice.
    pub ascends: bool,
    /// Each record was acknowledged, with the offset at which it is.
    pub is_as_acked: bool,
    /// Those of the first 64 readers that polled all of them, one bit each.
    seen: u64,
    producers: Table<Name, Share>,
}

/// One producer's records in a partition.
#[derive(Default)]
struct Share {
    count: usize,
    last: Option<u64>,
    /// The newest that was sent, by partition and not by key: readers see the order of the log.
    newest: u64,
}

impl Survey {
    /// Goes through the read of the partition at `place`, and notes in each record's history that it was found.
    pub fn take(read: &FreshRead, place: Option<u32>, senders: &mut Busy<Name, Sender>) -> Survey {
        let mut survey = Survey { ascends: true, is_as_acked: true, seen: u64::MAX, producers: Table::default() };
        for batch in read.records.chunk_by(|one, next| one.1 == next.1) {
            let (share, mut sender) = (survey.producers.entry(batch[0].1).or_default(), senders.get_mut(&batch[0].1));
            share.count += batch.len();
            for (offset, _, sequence) in batch {
                survey.ascends &= share.last.replace(*sequence) < Some(*sequence);
                let Some(record) = sender.as_mut().and_then(|sender| sender.record_mut(*sequence)) else {
                    survey.is_as_acked = false;
                    continue;
                };
                record.copies += 1;
                if place == Some(record.partition) {
                    record.disposition = Disposition::Readable;
                }
                record.out_of_order |= record.copies == 1 && *sequence < share.newest;
                share.newest = share.newest.max(*sequence);
                survey.is_as_acked &= record.outcome == Outcome::Acked && record.offset == *offset;
                survey.seen &= record.readers.polled;
            }
        }
        survey
    }

    /// Whether every record is there once, in order, and where it was acknowledged to be.
    pub fn is_regular(&self) -> bool {
        self.ascends && self.is_as_acked
    }

    /// Whether the reader is known to have polled every record. If not, each record must be checked.
    pub fn is_polled_by(&self, reader: usize) -> bool {
        is_inline(reader) && self.seen & bit(reader) != 0
    }

    /// How many records there are of these producers.
    pub fn count(&self, wanted: impl Fn(Name) -> bool) -> usize {
        self.producers.iter().filter(|(name, _)| wanted(**name)).map(|(_, share)| share.count).sum()
    }
}

/// See the module.
pub(crate) struct Stored<'a> {
    pub partition: Partition,
    pub survey: &'a Survey,
    pub is_whole: bool,
    read: &'a FreshRead,
    records: &'a Records,
    found: OnceCell<Vec<Found<'a>>>,
}

impl<'a> Stored<'a> {
    pub fn of(read: &'a FreshRead, survey: &'a Survey, records: &'a Records) -> Stored<'a> {
        Stored {
            partition: read.partition,
            survey,
            is_whole: read.error.is_none(),
            read,
            records,
            found: OnceCell::new(),
        }
    }

    /// Each record with its history: looked up once, for all oracles.
    pub fn found(&self) -> &[Found<'a>] {
        let find = |&(offset, producer, sequence): &(i64, Name, u64)| {
            let (promises, record) = (self.records.promises(producer), self.records.record(producer, sequence));
            Found { offset, producer, sequence, promises, record }
        };
        self.found.get_or_init(|| self.read.records.iter().map(find).collect())
    }
}
