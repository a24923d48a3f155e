//! The state that the journal's records add up to.

use std::collections::{BTreeMap, BTreeSet};

use super::Record;
use crate::audit::ProducerAudit;
use crate::destinations::{Declaration, QueueId};

#[derive(Clone)]
pub struct Index {
    /// The entries of each queue and durable subscription, with the number of the file that has the message.
    pub queues: BTreeMap<QueueId, (Declaration, BTreeMap<u64, u64>)>,
    pub audit: ProducerAudit,
}

impl Index {
    /// Applies a record of the file with the number `file`.
    pub fn apply(&mut self, record: &Record, file: u64) {
        match record {
            Record::Declare(id, declaration) => _ = self.queues.insert(*id, (declaration.clone(), BTreeMap::new())),
            Record::Delete(id) => _ = self.queues.remove(id),
            Record::Add { entry, queues, .. } => {
                for id in queues {
                    self.queues.entry(*id).and_modify(|(_, entries)| _ = entries.insert(*entry, file));
                }
            }
            Record::Remove { entry, queue } => _ = self.queues.entry(*queue).and_modify(|it| _ = it.1.remove(entry)),
            Record::Retain(id, entries) => {
                _ = self.queues.entry(*id).and_modify(|it| it.1.extend(entries.iter().copied()))
            }
            Record::Producer(id) => self.audit.record(id),
        }
        if let Record::Add { message, .. } = record
            && let Some(id) = &message.producer
        {
            self.audit.record(id);
        }
    }

    /// The records that give an empty index this state.
    pub fn checkpoint(&self) -> Vec<Record> {
        let mut records: Vec<_> = self.audit.latest.iter().cloned().map(Record::Producer).collect();
        for (id, (declaration, entries)) in &self.queues {
            records.push(Record::Declare(*id, declaration.clone()));
            records.push(Record::Retain(*id, entries.iter().map(|(entry, file)| (*entry, *file)).collect()));
        }
        records
    }

    pub fn files_in_use(&self) -> BTreeSet<u64> {
        self.queues.values().flat_map(|(_, entries)| entries.values().copied()).collect()
    }
}
