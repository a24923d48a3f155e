//! The journal on the shared store: the files `db-N.log`.
//!
//! Each file begins with a checkpoint of the index. So earlier files only supply the contents of messages, and any of them
//! can be deleted once its messages are gone.

mod history;
mod index;
mod record;

use std::collections::BTreeMap;
use std::rc::Rc;

use activemq_store::{StoreClient, StoreError};
use host::History;

use self::history::JournalHistory;
use self::index::Index;
pub use self::record::Record;
use self::record::{PREAMBLE, decode_file, encode_batch};
use crate::audit::ProducerAudit;
use crate::config::Settings;
use crate::destinations::{Declaration, QueueId};
use crate::message::Message;

const NEW_FILE: &str = "db-new.tmp";
/// The length from which unsynced batches are synced with the next one, which limits the bytes that are sent again.
const MAX_UNSYNCED: u64 = 4 << 10;

/// The error of an operation on one of the journal's files.
pub struct JournalError {
    pub file: String,
    pub error: StoreError,
}

/// A queue or a durable subscription with its entries, as recovery found it.
pub type StoredQueue = (QueueId, Declaration, Vec<(u64, Rc<Message>)>);

pub struct Journal {
    pub store: StoreClient,
    index: Index,
    /// The length of each file, by number. The last one is written to.
    files: BTreeMap<u64, u64>,
    /// The length at which the last file is full. A checkpoint that this primary wrote does not count.
    full_length: u64,
    max_file_length: u64,
    /// The end of the last file that is not durable yet. Each write repeats it, since the store may have lost power.
    unsynced: Vec<u8>,
    /// [`MAX_UNSYNCED`], unless buggify has lowered it.
    pub max_unsynced: u64,
    history: Option<JournalHistory>,
}

fn file_name(number: u64) -> String {
    format!("db-{number}.log")
}

fn in_file(file: &str) -> impl Fn(StoreError) -> JournalError {
    move |error| JournalError { file: file.into(), error }
}

fn damaged(number: u64, problem: &str) -> JournalError {
    let text = format!("{problem}; restore the file, or delete the store's data to start empty");
    JournalError { file: file_name(number), error: StoreError::Failed(text) }
}

impl Journal {
    /// Reads all files, and cuts a torn tail off the last one.
    pub async fn recover(
        mut store: StoreClient,
        settings: &Settings,
        history: Option<History>,
    ) -> Result<(Journal, Vec<StoredQueue>), JournalError> {
        let number_of =
            |name: &String| name.strip_prefix("db-")?.strip_suffix(".log")?.parse::<u32>().ok().map(u64::from);
        let mut numbers: Vec<u64> = store.list().await.map_err(in_file(""))?.iter().filter_map(number_of).collect();
        sorted::sort(&mut numbers);
        let audit = ProducerAudit::new(settings.max_failover_producers_to_track);
        let (index, max_file_length) = (Index { queues: BTreeMap::new(), audit }, settings.journal_max_file_length);
        let mut journal = Journal {
            store,
            index,
            files: BTreeMap::new(),
            full_length: max_file_length,
            max_file_length,
            unsynced: Vec::new(),
            max_unsynced: MAX_UNSYNCED,
            history: None,
        };
        let mut messages = BTreeMap::new();
        for &number in &numbers {
            for record in journal.load(number, numbers.last() == Some(&number)).await? {
                if let Record::Add { entry, message, .. } = record {
                    messages.insert(entry, message);
                }
            }
        }
        journal.history = history.map(|history| JournalHistory::check_recovery(history, &journal.index));
        let mut queues = Vec::new();
        for (id, (declaration, entries)) in &journal.index.queues {
            let find = |(entry, file): (&u64, &u64)| match messages.get(entry) {
                Some(message) => Ok((*entry, message.clone())),
                None => Err(damaged(*file, "the file is missing, or lacks a message that is still queued")),
            };
            queues.push((*id, declaration.clone(), entries.iter().map(find).collect::<Result<_, _>>()?));
        }
        Ok((journal, queues))
    }

    async fn load(&mut self, number: u64, is_last: bool) -> Result<Vec<Record>, JournalError> {
        let name = file_name(number);
        let content = self.store.read(&name).await.map_err(in_file(&name))?;
        let (records, length) = decode_file(&content).map_err(|problem| damaged(number, &problem))?;
        if length < content.len() {
            if !is_last {
                return Err(damaged(number, &format!("the batch at byte {length} is damaged")));
            }
            self.store.truncate(&name, length as u64).await.map_err(in_file(&name))?;
        }
        if is_last {
            records.iter().for_each(|record| self.index.apply(record, number));
        }
        self.files.insert(number, length as u64);
        Ok(records)
    }

    pub fn audit(&self) -> ProducerAudit {
        self.index.audit.clone()
    }

    /// The total length of the files.
    pub fn usage(&self) -> u64 {
        self.files.values().sum()
    }

    /// Stores all of `records`, or after [`StoreError::Full`] none of them. With `needs_sync` they are durable afterwards.
    pub async fn append(&mut self, records: &[Record], needs_sync: bool) -> Result<(), JournalError> {
        let (number, position) = match self.files.last_key_value() {
            Some((number, length)) if *length < self.full_length => (*number, *length),
            _ => self.start_file().await?,
        };
        assert!(self.unsynced.len() as u64 <= position, "the unsynced bytes are the end of the last file");
        let (name, batch) = (file_name(number), encode_batch(records, position, self.unsynced.is_empty()));
        let (synced_length, tail) = (position - self.unsynced.len() as u64, [&self.unsynced[..], &batch].concat());
        // A full file is synced, because only the last one may have a torn tail.
        let syncs =
            needs_sync || tail.len() as u64 >= self.max_unsynced || position + batch.len() as u64 >= self.full_length;
        if let Some(history) = &mut self.history {
            history.before_write(records, number);
        }
        let result = match syncs {
            true => self.store.write(&name, synced_length, &tail).await,
            false => self.store.write_unsynced(&name, synced_length, &tail).await,
        };
        if result == Err(StoreError::Full) {
            if let Some(history) = &mut self.history {
                history.on_refused(&self.index);
            }
            self.store.truncate(&name, synced_length).await.map_err(in_file(&name))?;
        }
        result.map_err(in_file(&name))?;
        if syncs {
            self.on_synced();
        } else {
            self.unsynced = tail;
        }
        self.files.insert(number, position + batch.len() as u64);
        records.iter().for_each(|record| self.index.apply(record, number));
        Ok(())
    }

    fn on_synced(&mut self) {
        self.unsynced.clear();
        if let Some(history) = &self.history {
            history.on_synced();
        }
    }

    /// Returns the number and the length of the new file.
    async fn start_file(&mut self) -> Result<(u64, u64), JournalError> {
        assert!(self.unsynced.is_empty(), "a file is synced before the next one starts");
        let number = self.files.last_key_value().map_or(1, |(last, _)| last + 1);
        let content = [PREAMBLE, &encode_batch(&self.index.checkpoint(), PREAMBLE.len() as u64, true)].concat();
        self.assert_restores_index(&content, number);
        self.store.delete(NEW_FILE).await.map_err(in_file(NEW_FILE))?;
        self.store.write(NEW_FILE, 0, &content).await.map_err(in_file(NEW_FILE))?;
        self.store.rename(NEW_FILE, &file_name(number)).await.map_err(in_file(NEW_FILE))?;
        let length = content.len() as u64;
        self.files.insert(number, length);
        self.full_length = length + self.max_file_length;
        Ok((number, length))
    }

    /// Recovery takes the index from the checkpoint of the last file alone.
    fn assert_restores_index(&self, content: &[u8], number: u64) {
        let (records, _) = decode_file(content).expect("a new file is valid");
        let mut restored = Index { queues: BTreeMap::new(), audit: self.index.audit.clone() };
        records.iter().for_each(|record| restored.apply(record, number));
        assert!(restored.queues == self.index.queues, "the checkpoint of file {number} must restore the index");
    }

    /// Deletes the files without queued messages. If the store is at its limit, that may include the last file.
    pub async fn clean_up(&mut self, store_limit: u64) -> Result<(), JournalError> {
        // The removals that made a file unused must be durable before it is deleted.
        if let Some((number, length)) = self.files.last_key_value().filter(|_| !self.unsynced.is_empty()) {
            let name = file_name(*number);
            match self.store.write(&name, length - self.unsynced.len() as u64, &self.unsynced).await {
                Err(StoreError::Full) => return Ok(()),
                result => result.map_err(in_file(&name))?,
            }
            self.on_synced();
        }
        let in_use = self.index.files_in_use();
        if self.usage() >= store_limit && self.files.last_key_value().is_some_and(|(last, _)| !in_use.contains(last)) {
            match self.start_file().await {
                Ok(_) | Err(JournalError { error: StoreError::Full, .. }) => {}
                Err(error) => return Err(error),
            }
        }
        let unused: Vec<u64> = self.files.keys().rev().skip(1).copied().filter(|it| !in_use.contains(it)).collect();
        for number in unused {
            let name = file_name(number);
            self.store.delete(&name).await.map_err(in_file(&name))?;
            self.files.remove(&number);
        }
        Ok(())
    }
}
