//! Keeps the durable content of one file while the real file has newer data.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::Losses;
use crate::linux::layout::PAGE_SIZE;

/// The difference between a file and its durable content. Appending saves nothing, and overwriting saves a page once.
#[derive(Clone, Serialize, Deserialize)]
pub struct Dirty {
    /// The monotonic time of the first write.
    pub since: i64,
    /// The journal's position at the latest write.
    pub journal_position: u64,
    durable_length: u64,
    length: u64,
    /// The durable bytes of the overwritten pages, by offset.
    overwritten: BTreeMap<u64, Vec<u8>>,
}

/// The changes to a real file that a power loss makes.
pub struct Rollback {
    pages: BTreeMap<u64, Vec<u8>>,
    length: u64,
    /// The journal's changes before this position have survived, because a later change of the length has.
    pub journal_position: u64,
}

/// The offsets of the pages that overlap a range.
fn pages(range: Range<u64>) -> impl Iterator<Item = u64> {
    let start = if range.is_empty() { range.end } else { range.start - range.start % PAGE_SIZE };
    (start..range.end).step_by(PAGE_SIZE as usize)
}

impl Dirty {
    pub fn new(since: i64, length: u64) -> Dirty {
        Dirty { since, journal_position: 0, durable_length: length, length, overwritten: BTreeMap::new() }
    }

    pub fn bytes(&self) -> u64 {
        self.overwritten.len() as u64 * PAGE_SIZE + (self.length - self.durable_length)
    }

    pub fn before_write(&mut self, path: &Path, range: Range<u64>) -> io::Result<()> {
        self.length = self.length.max(range.end);
        let durable = pages(range.start..range.end.min(self.durable_length));
        let unsaved: Vec<u64> = durable.filter(|offset| !self.overwritten.contains_key(offset)).collect();
        if unsaved.is_empty() {
            return Ok(());
        }
        let file = File::open(path)?;
        for offset in unsaved {
            let mut page = vec![0; PAGE_SIZE.min(self.durable_length - offset) as usize];
            let count = file.read_at(&mut page, offset)?;
            page.truncate(count);
            self.overwritten.insert(offset, page);
        }
        Ok(())
    }

    /// Makes the pages of a range durable, and any that were appended before them.
    pub fn write_back(&mut self, range: Range<u64>) {
        self.durable_length = self.durable_length.max(range.end.min(self.length));
        pages(range).for_each(|offset| _ = self.overwritten.remove(&offset));
    }

    pub fn resize(&mut self, length: u64) {
        (self.durable_length, self.length) = (length, length);
        self.overwritten.split_off(&length);
        if let Some(mut last) = self.overwritten.last_entry() {
            let rest = length - last.key();
            last.get_mut().truncate(rest as usize);
        }
    }

    /// Decides the pages that are lost. `survivors` returns how many of a number of consecutive pages survive.
    ///
    /// With `data=ordered`, a length is committed after its data, so the appended pages that survive are a prefix.
    pub fn lose_power(mut self, survivors: &mut impl FnMut(u64) -> u64, losses: &mut Losses) -> Rollback {
        let appended = match self.length > self.durable_length {
            true => self.length.div_ceil(PAGE_SIZE) - self.durable_length / PAGE_SIZE,
            false => 0,
        };
        let (total, kept) = (appended + self.overwritten.len() as u64, survivors(appended));
        let length = ((self.durable_length / PAGE_SIZE + kept) * PAGE_SIZE).clamp(self.durable_length, self.length);
        // A page with overwritten and appended bytes is written as a whole.
        let shared_page = (kept > 0).then(|| self.durable_length - self.durable_length % PAGE_SIZE);
        self.overwritten.retain(|offset, _| Some(*offset) != shared_page && survivors(1) == 0);
        let lost = appended - kept + self.overwritten.len() as u64;
        losses.pages_lost = losses.pages_lost.saturating_add(lost.try_into().unwrap_or(u32::MAX));
        losses.pages_kept = losses.pages_kept.saturating_add((total - lost).try_into().unwrap_or(u32::MAX));
        Rollback { pages: self.overwritten, length, journal_position: if kept > 0 { self.journal_position } else { 0 } }
    }
}

impl Rollback {
    pub fn apply(&self, path: &Path) -> io::Result<()> {
        let before = path.metadata()?;
        fs::set_permissions(path, Permissions::from_mode(0o600))?;
        let file = File::options().write(true).open(path)?;
        self.pages.iter().try_for_each(|(offset, page)| file.write_all_at(page, *offset))?;
        // A write that the kernel refused has not extended the file.
        file.set_len(self.length.min(before.len()))?;
        file.set_permissions(before.permissions())
    }
}
