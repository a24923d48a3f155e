//! Simulates a disk as a page cache over durable data.
//!
//! A crash keeps the page cache, while a power loss keeps an arbitrary subset of the unsynced data. Faults are overlays
//! that leave the underlying data intact. The disk outlives its node's processes.

mod buffer;
mod content;
mod data;
mod device;
mod dirty;
mod handle;
mod rules;
mod tree;
mod view;

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;

use sorted::Map;
use trace::{EventId, EventKind, Fingerprint, Name};

use super::latency::LatencyTable;
use super::world::Inner;
use super::{DiskFault, Keep};
use crate::Entropy;
pub(crate) use data::{FileData, HashCache, SharedBuffers};
use device::Device;
pub(super) use device::{Timer, fire};
pub(crate) use handle::{DiskHandle, FileHandle};
pub(crate) use rules::Histories;
use tree::{Directory, File, Item, Losses};
pub use view::DiskView;

/// A node's disk.
pub(crate) struct SimDisk {
    node: Name,
    seed: u64,
    /// The number of disks that the node had before this one.
    generation: u32,
    capacity: Cell<u64>,
    /// In bytes a second; `None` is unlimited.
    bandwidth: Option<u64>,
    used: Cell<u64>,
    /// The bytes that count as used besides `used`, by the path of their file.
    reservations: RefCell<Map<String, u64>>,
    root: Rc<Directory>,
    device: RefCell<Device>,
    faults: RefCell<Vec<(EventId, ActiveFault)>>,
    hits: RefCell<Map<EventId, u64>>,
    power_losses: Cell<u32>,
    histories: Histories,
}

/// An active fault, with its precomputed state.
struct ActiveFault {
    kind: DiskFault,
    /// The sync latency, for a slow disk.
    latency: Option<LatencyTable>,
    /// The bytes in use when the fault began, which are all that a full disk can hold.
    used: u64,
}

impl SimDisk {
    pub(super) fn new(world: &Inner, node: Name, generation: u32) -> Rc<SimDisk> {
        let options = &world.options;
        let entropy = Entropy::new(options.seed, &["disk", node.as_str(), "sync", &generation.to_string()]);
        Rc::new(SimDisk {
            node,
            seed: options.seed,
            generation,
            capacity: Cell::new(options.disk_capacity),
            bandwidth: options.disk_bandwidth,
            used: Cell::new(0),
            reservations: RefCell::default(),
            root: Rc::default(),
            device: RefCell::new(Device::new(LatencyTable::new(options.disk_sync), entropy)),
            faults: RefCell::default(),
            hits: RefCell::default(),
            power_losses: Cell::new(0),
            histories: Histories::default(),
        })
    }

    pub fn generation(&self) -> u32 {
        self.generation
    }

    fn stream(&self, purpose: &str, number: u64) -> Entropy {
        Entropy::new(self.seed, &["disk", self.node.as_str(), purpose, &number.to_string()])
    }

    // ---- power loss

    /// Discards unsynced data, and returns the `UnsyncedLost` event that counts it.
    pub fn power_loss(&self, keep: Keep, now: u64) -> EventKind {
        self.write_back_all(now);
        self.device.borrow_mut().power_loss();
        let number = self.power_losses.replace(self.power_losses.get() + 1);
        let mut losses = Losses::default();
        self.root.power_loss(keep, &mut self.stream("power-loss", u64::from(number)), &mut losses);
        let mut used = 0;
        self.root.walk("", &mut |_, file| {
            file.linked.set(true);
            used += file.content.borrow().len() as u64;
        });
        self.used.set(used);
        EventKind::UnsyncedLost {
            pages_kept: losses.pages.kept,
            pages_lost: losses.pages.lost,
            entries_lost: losses.entries,
        }
    }

    // ---- faults

    pub fn add_fault(&self, id: EventId, kind: DiskFault, now: u64) {
        self.write_back_all(now);
        let mut latency = None;
        match &kind {
            DiskFault::BitRot { path, position, length, flips } => {
                if let Ok(Item::File(file)) = self.root.find(path) {
                    let mut entropy = self.stream("bit-rot", id.0);
                    file.content.borrow_mut().flip_bits(id, *position, *length, *flips, &mut entropy);
                }
            }
            DiskFault::Slow { sync, .. } => latency = Some(LatencyTable::new(*sync)),
            _ => {}
        }
        self.faults.borrow_mut().push((id, ActiveFault { kind, latency, used: self.occupied() }));
    }

    pub(super) fn heal(self: &Rc<Self>, world: &Rc<Inner>, id: EventId) {
        let before = self.faults.borrow().len();
        self.faults.borrow_mut().retain(|(fault, _)| *fault != id);
        if self.faults.borrow().len() != before {
            self.root.walk("", &mut |_, file| file.content.borrow_mut().heal(id));
            device::resume(world, self);
        }
    }

    fn count_hit(&self, fault: EventId) {
        *self.hits.borrow_mut().entry(fault).or_insert(0) += 1;
    }

    pub fn hits(&self, fault: EventId) -> u64 {
        self.hits.borrow().get(&fault).copied().unwrap_or(0)
    }

    /// Returns the first fault for which `matches` is true, and counts a hit for it.
    fn hit_fault(&self, matches: impl Fn(&DiskFault) -> bool) -> Option<EventId> {
        let faults = self.faults.borrow();
        let (id, _) = faults.iter().find(|(_, fault)| matches(&fault.kind))?;
        self.count_hit(*id);
        Some(*id)
    }

    /// Fails with EIO if an error fault covers `path`.
    fn check_io(&self, path: &str) -> io::Result<()> {
        let is_io_error =
            |fault: &DiskFault| matches!(fault, DiskFault::Error { prefix } if path.starts_with(prefix.as_str()));
        match self.hit_fault(is_io_error) {
            Some(_) => Err(io::Error::other(format!("{path}: input/output error"))),
            None => Ok(()),
        }
    }

    /// Fails with ENOSPC if the disk has no room for `bytes` more.
    fn check_space(&self, path: &str, bytes: u64) -> io::Result<()> {
        let needed = self.occupied().saturating_add(bytes);
        // A new file or directory needs some space too.
        let is_taken = || self.hit_full_fault(needed + u64::from(bytes == 0)).is_some();
        if needed > self.capacity.get() || is_taken() {
            return Err(io::Error::new(io::ErrorKind::StorageFull, path.to_string()));
        }
        Ok(())
    }

    fn free_space(&self) -> u64 {
        let capacity = self.capacity.get();
        self.hit_full_fault(capacity).unwrap_or(capacity).saturating_sub(self.occupied())
    }

    /// Counts a hit for the [`DiskFault::Full`] that leaves the least space, if that is less than `needed`, and returns the space.
    fn hit_full_fault(&self, needed: u64) -> Option<u64> {
        let faults = self.faults.borrow();
        let full = faults.iter().filter(|(_, fault)| matches!(fault.kind, DiskFault::Full) && fault.used < needed);
        let (id, fault) = full.min_by_key(|(_, fault)| fault.used)?;
        self.count_hit(*id);
        Some(fault.used)
    }

    /// Returns the fault that misdirects a write to `path`, if any. Each such fault fires only once.
    fn misdirecting_fault(&self, path: &str) -> Option<EventId> {
        let faults = self.faults.borrow();
        let found = faults.iter().find(|(id, fault)| match &fault.kind {
            DiskFault::MisdirectedWrite { prefix } => path.starts_with(prefix.as_str()) && self.hits(*id) == 0,
            _ => false,
        });
        found.map(|(id, _)| *id)
    }

    // ---- space

    /// The bytes of all files and reservations.
    fn occupied(&self) -> u64 {
        self.used.get() + self.reservations.borrow().values().sum::<u64>()
    }

    fn on_resized(&self, file: &File, before: usize, after: usize) {
        if file.linked.get() {
            let used = self.used.get() + after as u64 - before as u64;
            self.used.set(used);
        }
    }

    fn on_unlinked(&self, item: &Item) {
        match item {
            Item::File(file) => {
                let length = file.content.borrow().len();
                self.on_resized(file, length, 0);
                file.linked.set(false);
            }
            Item::Directory(directory) => {
                let mut files = Vec::new();
                directory.walk("", &mut |_, file| files.push(file.clone()));
                files.into_iter().for_each(|file| self.on_unlinked(&Item::File(file)));
            }
        }
    }

    /// Hashes the paths and contents of all files, ignoring faults.
    pub fn hash(&self, hashes: &mut HashCache) -> u64 {
        let mut fingerprint = Fingerprint::default();
        self.root.walk("", &mut |path, file| {
            fingerprint.bytes(path.as_bytes());
            fingerprint.number(hashes.hash(file.content.borrow().data()));
        });
        fingerprint.finish()
    }

    /// Drops the stored wakers, which keep tasks alive.
    pub fn clear(&self) {
        self.device.borrow_mut().power_loss();
    }
}
