//! Keeps tapes and checkpoints as files in one folder, which several processes share.
//!
//! A file gets its name when it is complete. `POSITION.checkpoint` has a machine at that position. `ROOT-WRITER.tape` has records that
//! follow the position `ROOT`, at which a machine's first program started.
//!
//! Checkpoints are removed as in the algorithm GreedyDual. A file's time of modification is its last use, plus a credit for the work that
//! it saves. So the end of a boot outlasts the many checkpoints that each save a few steps after it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::claim::Claim;
use super::tape::{Position, Record};
use crate::CacheUsage;
use crate::linux::checkpoint::{decode, encode, refuse};

const CHECKPOINT: &str = "checkpoint";
const TAPE: &str = "tape";
const WORK_BYTES: u64 = 4;
/// The limit for all tapes together, in bytes. Each process keeps those that it has used in memory.
const MAX_TAPE_BYTES: u64 = 64 << 20;
/// The space that is left to the runs' own files, in bytes.
const RESERVED_BYTES: u64 = 512 << 20;
/// The time for which a checkpoint is kept longer, as a multiple of the work that it saves.
const CREDIT_FACTOR: u32 = 200;

/// Tapes and checkpoints, with which runs skip the work that earlier runs of the same programs have done. Clones share their state.
///
/// The cache assumes that the programs' original files do not change. Its files contain the programs' memory, and so their secrets.
#[derive(Clone)]
pub struct Cache(Arc<Store>);

struct Store {
    folder: PathBuf,
    max_bytes: u64,
    tapes: Mutex<Tapes>,
    usage: Mutex<CacheUsage>,
}

#[derive(Default)]
struct Tapes {
    loaded: BTreeSet<PathBuf>,
    /// The encoded records of a request, by the position after it. They differ in the caller's answers.
    records: BTreeMap<Position, Vec<Vec<u8>>>,
}

/// A file of the folder.
struct Entry {
    path: PathBuf,
    bytes: u64,
    priority: SystemTime,
}

impl Entry {
    fn is(&self, extension: &str) -> bool {
        self.path.extension().is_some_and(|it| it == extension)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Cache {
    /// Uses the files in `folder`, which the caller creates and removes. The least useful checkpoints are removed when
    /// all files would take more than `max_bytes`.
    pub fn new(folder: &Path, max_bytes: u64) -> Cache {
        // A checkpoint needs a descriptor for each open file of each process.
        let limit = getrlimit(Resource::Nofile).maximum;
        _ = setrlimit(Resource::Nofile, Rlimit { current: limit, maximum: limit });
        Cache(Arc::new(Store {
            folder: folder.to_owned(),
            max_bytes,
            tapes: Mutex::default(),
            usage: Mutex::default(),
        }))
    }

    /// Returns the use of the cache since the last call.
    pub fn take_usage(&self) -> CacheUsage {
        std::mem::take(&mut self.usage())
    }

    pub(super) fn usage(&self) -> MutexGuard<'_, CacheUsage> {
        lock(&self.0.usage)
    }

    /// Reads the new tapes that begin at a position.
    pub(super) fn load_tapes(&self, root: Position) -> io::Result<()> {
        let (prefix, mut tapes) = (format!("{root}-"), lock(&self.0.tapes));
        for entry in fs::read_dir(&self.0.folder)? {
            let path = entry?.path();
            if path.file_name().is_some_and(|it| it.to_string_lossy().starts_with(&prefix))
                && tapes.loaded.insert(path.clone())
            {
                for (position, record) in decode::<Vec<(Position, &[u8])>>(&fs::read(path)?)? {
                    let known = tapes.records.entry(position).or_default();
                    known.extend(known.iter().all(|it| it != record).then(|| record.to_vec()));
                }
            }
        }
        Ok(())
    }

    /// Waits while another worker records the steps from a position on, and then tells others that this one does.
    pub(super) fn claim(&self, position: Position) -> Option<Claim> {
        Claim::acquire(self.0.folder.join(format!("{position}.claim")))
    }

    /// The known records of the request that leads to a position.
    pub(super) fn records(&self, position: Position) -> Vec<Record> {
        let tapes = lock(&self.0.tapes);
        tapes.records.get(&position).into_iter().flatten().filter_map(|bytes| decode(bytes).ok()).collect()
    }

    /// Stores encoded records, unless the tapes have reached their limit.
    pub(super) fn add_tape(&self, root: Position, records: &[(Position, Vec<u8>)]) -> io::Result<()> {
        let bytes = encode(&records)?;
        let used: u64 = self.entries()?.iter().filter(|entry| entry.is(TAPE)).map(|entry| entry.bytes).sum();
        if used + bytes.len() as u64 > MAX_TAPE_BYTES.min(self.0.max_bytes / 4) {
            return refuse("the tapes have reached their limit");
        }
        self.create(&format!("{root}-{}.{TAPE}", unique_name()), &mut |output| output.write_all(&bytes))
    }

    /// Opens the checkpoint at the last of these positions that has one, and returns that position's index too.
    pub(super) fn last_checkpoint(&self, positions: &[Position]) -> io::Result<Option<(usize, File)>> {
        let mut found = Vec::new();
        let indexes: BTreeMap<&Position, usize> = positions.iter().zip(0..).collect();
        for entry in fs::read_dir(&self.0.folder)? {
            let path = entry?.path();
            let stem = path.file_stem().filter(|_| path.extension().is_some_and(|it| it == CHECKPOINT));
            let index = stem.and_then(|stem| indexes.get(&Position::parse(stem.to_str()?)?));
            found.extend(index.map(|index| (*index, path.clone())));
        }
        found.sort_unstable();
        // Another process may have removed a checkpoint since.
        let last = found.into_iter().rev().find_map(|(index, path)| Some((index, File::open(path).ok()?)));
        last.iter().try_for_each(|(_, file)| renew(file)).map(|()| last)
    }

    /// Lets a checkpoint be the first to be removed, unless a run uses it.
    pub(super) fn demote(&self, position: Position) {
        _ = File::open(self.0.folder.join(format!("{position}.{CHECKPOINT}")))
            .and_then(|it| it.set_modified(SystemTime::UNIX_EPOCH));
    }

    /// Stores a checkpoint of about `bytes`, which `save` writes. Restoring it saves so much `work`.
    pub(super) fn add_checkpoint(
        &self,
        position: Position,
        bytes: u64,
        work: Duration,
        save: &mut dyn FnMut(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        let name = format!("{position}.{CHECKPOINT}");
        if !self.0.folder.join(&name).exists() {
            self.make_room(bytes)?;
            self.create(&name, &mut |output| {
                save(output).and_then(|()| output.write_all(&(work.as_millis() as u32).to_le_bytes()))
            })?;
            File::open(self.0.folder.join(name)).iter().try_for_each(renew)?;
            self.usage().saved += 1;
        }
        self.make_room(0)
    }

    /// Removes the checkpoints with the lowest priority, until `bytes` more fit.
    fn make_room(&self, bytes: u64) -> io::Result<()> {
        let (mut entries, disk) = (self.entries()?, rustix::fs::statvfs(&self.0.folder)?);
        let mut used: u64 = entries.iter().map(|entry| entry.bytes).sum();
        let limit = self.0.max_bytes.min((used + disk.f_bavail * disk.f_frsize).saturating_sub(RESERVED_BYTES));
        if bytes > limit / 2 {
            return refuse("a checkpoint would take more than half of the available space");
        }
        entries.sort_unstable_by_key(|entry| entry.priority);
        for entry in entries.iter().filter(|entry| entry.is(CHECKPOINT)) {
            if used + bytes > limit {
                _ = fs::remove_file(&entry.path);
                used -= entry.bytes;
            }
        }
        Ok(())
    }

    fn entries(&self) -> io::Result<Vec<Entry>> {
        let describe = |entry: fs::DirEntry| {
            let status = entry.metadata().ok()?;
            Some(Entry { path: entry.path(), bytes: status.len(), priority: status.modified().ok()? })
        };
        Ok(fs::read_dir(&self.0.folder)?.flatten().filter_map(describe).collect())
    }

    fn create(&self, name: &str, write: &mut dyn FnMut(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
        let draft = self.0.folder.join(format!("draft-{}", unique_name()));
        let mut output =
            BufWriter::with_capacity(64 << 10, File::options().write(true).create_new(true).mode(0o600).open(&draft)?);
        let result = write(&mut output).and_then(|()| output.flush());
        result.and_then(|()| fs::rename(&draft, self.0.folder.join(name))).inspect_err(|_| _ = fs::remove_file(&draft))
    }
}

/// Sets the priority of a checkpoint that is used now. Its last four bytes are the work that it saves, in milliseconds.
fn renew(checkpoint: &File) -> io::Result<()> {
    let mut work = [0; WORK_BYTES as usize];
    checkpoint.read_exact_at(&mut work, length_of(checkpoint)?)?;
    checkpoint.set_modified(SystemTime::now() + Duration::from_millis(u32::from_le_bytes(work).into()) * CREDIT_FACTOR)
}

/// The length of a stored checkpoint without the store's own bytes.
pub(super) fn length_of(checkpoint: &File) -> io::Result<u64> {
    Ok(checkpoint.metadata()?.len().saturating_sub(WORK_BYTES))
}

fn unique_name() -> String {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    format!("{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed))
}
