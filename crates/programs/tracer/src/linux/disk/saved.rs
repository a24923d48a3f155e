//! Saves the disk's model without its real paths and inode numbers, which differ between runs.

use std::collections::BTreeMap;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::{Dirty, Disk, FIRST_NUMBER, Inode, Journal, Number};

/// The state of a [`Disk`].
#[derive(Serialize, Deserialize)]
pub struct SavedDisk {
    journal: Journal,
    inodes: Vec<Inode>,
    dirty: BTreeMap<Number, Dirty>,
    first_use: Option<i64>,
    /// The times of the latest call, and the earliest writeback. A program that starts later does not notice them.
    pub times: [i64; 3],
}

impl Disk {
    /// The number that a program would see for a file, unless its first use is yet to assign one.
    pub fn assigned_number(&self, file: &Metadata) -> Option<Number> {
        self.known_number(file).filter(|number| {
            let inode = &self.inodes[(number - FIRST_NUMBER) as usize];
            !inode.is_removed || file.nlink() <= inode.retained_links
        })
    }

    /// Saves the model of the files in the folder `storage`.
    pub fn save(&self, storage: &Path) -> SavedDisk {
        let Disk {
            device: _,
            journal,
            numbers: _,
            inodes,
            dirty,
            modified: _,
            next_writeback,
            now,
            wall_time,
            first_use,
        } = self;
        let mut journal = journal.clone();
        for link in journal.links() {
            *link = link.strip_prefix(storage).expect("the link is in the storage folder").to_owned();
        }
        let times = [*now, *wall_time, *next_writeback];
        SavedDisk { journal, inodes: inodes.clone(), dirty: dirty.clone(), first_use: *first_use, times }
    }

    /// Replaces the model. `numbers` has the simulated numbers by the real numbers of the restored files.
    pub fn restore(&mut self, saved: SavedDisk, storage: &Path, numbers: BTreeMap<u64, Number>) {
        let SavedDisk { mut journal, inodes, dirty, first_use, times } = saved;
        journal.links().for_each(|link| *link = storage.join(&link));
        (self.journal, self.inodes, self.dirty, self.first_use) = (journal, inodes, dirty, first_use);
        [self.now, self.wall_time, self.next_writeback] = times;
        numbers.iter().for_each(|(real, number)| self.inode(*number).real_number = *real);
        self.numbers = numbers;
    }
}
