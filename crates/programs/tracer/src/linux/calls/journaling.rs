//! Passes the calls that change files by path to the disk's model.

use std::fs::Metadata;
use std::io;
use std::path::Path;

use super::Call;
use super::operands::Effect;
use super::paths::Passed;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::{creat, link, linkat, truncate, utime, utimensat, utimes};
use crate::linux::clock::SECOND;
use crate::linux::disk::{Change, Number, Retained};
use crate::linux::overlay::{Entry, Kind};

/// The state of one path of a call, before the call.
#[derive(Default)]
pub struct Before {
    /// The file, if it exists in the storage folder.
    number: Option<Number>,
    is_last_name: bool,
    /// The file, if the call removes its name and a power loss can undo that.
    retained: Option<Retained>,
}

impl LiveProgram {
    fn is_on_disk(&self, entry: &Entry) -> bool {
        let tree = self.overlay.tree();
        tree.is_private(&entry.path) && !tree.is_in_memory(&entry.path)
    }

    fn stored_status(&self, entry: &Entry) -> Option<Metadata> {
        // A commit that is due comes first, because it removes the journal's links, which the status counts.
        let _disk = self.overlay.is_private(&entry.path).then(|| self.disk())?;
        entry.real.symlink_metadata().ok()
    }

    /// Returns the error with which the device refuses a call. Opening an existing file changes nothing yet.
    pub(super) fn check_device_for(&self, call: Call, entries: &[(&Passed, Entry)]) -> io::Result<()> {
        let Some((passed, entry)) = entries.last().filter(|(_, entry)| self.is_on_disk(entry)) else { return Ok(()) };
        let may_create = call.is(creat) || call.is_open() && call.int(passed.operand.index + 1) & libc::O_CREAT != 0;
        let check = |needs_space: bool| self.check_device(needs_space.then_some(0), || Some(entry.path.clone()));
        match (passed.operand.effect, entry.kind) {
            (Effect::Watch, _) => Ok(()),
            _ if entries.len() == 2 => check(false),
            (effect, Kind::Missing) if may_create || effect == Effect::Create => check(true),
            (_, Kind::Missing) => Ok(()),
            (Effect::Change, _) if call.is_open() => Ok(()),
            _ => check(false),
        }
    }

    /// Examines a path after its original has been copied. The copy of a removed original is empty, and is not kept.
    pub(super) fn before_change(&self, passed: &Passed, entry: &Entry, was_original: bool) -> Before {
        let Some(status) = self.stored_status(entry) else { return Before::default() };
        let number = self.disk().number(&status);
        let is_undoable = !was_original && !status.is_dir() && self.is_on_disk(entry);
        let mut tree = self.overlay.tree();
        let is_last_name = tree.is_last_name(&status);
        let is_retained = passed.operand.effect == Effect::Remove && is_undoable;
        Before {
            number: Some(number),
            is_last_name,
            retained: is_retained.then(|| tree.retain(number, &entry.real)).flatten(),
        }
    }

    pub(super) fn after_failure(&self, before: Vec<Before>) {
        before.into_iter().filter_map(|before| before.retained).for_each(|file| self.disk().release(file));
    }

    /// Records a call that has returned `result`.
    pub(super) fn after_change(
        &mut self,
        call: Call,
        entries: &[(&Passed, Entry)],
        mut before: Vec<Before>,
        result: i64,
    ) -> io::Result<()> {
        let Some(((passed, entry), last)) = entries.last().zip(before.pop()) else { return Ok(()) };
        match (entries, before.pop()) {
            ([(first, from), _], Some(source)) if first.operand.effect == Effect::Move => {
                self.after_rename((from, source), (entry, last), passed.operand.effect == Effect::Move);
            }
            _ if !self.overlay.is_private(&entry.path) || passed.operand.effect == Effect::Watch => {}
            _ if passed.operand.effect == Effect::Remove => {
                self.on_name_removed(entry, &last);
                self.log(entry, last.retained.map(|file| Change::Removed(entry.path.clone(), file)));
            }
            _ => match last.number {
                None => self.after_creation(call, entry)?,
                // O_TMPFILE creates a file without a name in a folder.
                Some(_) if call.is_open() && entry.kind == Kind::Directory => {
                    let real = super::durability::descriptor_path(call, result as i32);
                    let status = Some(real.metadata()?).filter(Metadata::is_file);
                    status.iter().try_for_each(|status| self.add_file(call, &entry.real, &real, status))?;
                }
                Some(number) if passed.operand.effect == Effect::Truncate || call.is(truncate) => {
                    match self.is_on_disk(entry) {
                        true => self.disk().on_resized(number, entry.real.symlink_metadata()?.len()),
                        false => self.disk().on_modified(number),
                    }
                }
                Some(_) if call.is_open() => {}
                Some(number) => self.after_attribute_change(call, number)?,
            },
        }
        Ok(())
    }

    /// Numbers a file that the call has created in the real folder `parent`.
    fn add_file(&self, call: Call, parent: &Path, real: &Path, status: &Metadata) -> io::Result<()> {
        let time = self.disk().wall_time();
        self.disk().add(status, time);
        self.file_credentials(call.thread)
            .map_or(Ok(()), |own| self.overlay.tree().on_created(own, parent, real, status))
    }

    fn after_creation(&self, call: Call, entry: &Entry) -> io::Result<()> {
        let status = entry.real.symlink_metadata()?;
        let linked = self.disk().known_number(&status).filter(|_| call.is(link) || call.is(linkat));
        match linked {
            Some(number) => {
                self.disk().inode(number).is_removed = false;
                self.disk().on_status_changed(number);
            }
            None => self.add_file(call, entry.real.parent().unwrap_or(&entry.real), &entry.real, &status)?,
        }
        self.on_folder_changed(entry);
        self.log(entry, Some(Change::Created(entry.path.clone())));
        Ok(())
    }

    fn after_rename(&self, (from, source): (&Entry, Before), (to, target): (&Entry, Before), is_exchange: bool) {
        // A rename between two names of one file does nothing.
        if source.number.is_some() && source.number == target.number {
            return self.after_failure(vec![target]);
        }
        self.on_folder_changed(from);
        source.number.inspect(|number| self.disk().on_status_changed(*number));
        if !is_exchange {
            self.on_name_removed(to, &target);
        }
        match source.number {
            // auto_da_alloc writes the data before the rename is committed.
            Some(number) if to.kind != Kind::Missing => self.disk().write_back(number),
            Some(_) => {}
            None => {
                _ = self.stored_status(to).map(|status| self.disk().add(&status, self.clock.read(libc::CLOCK_REALTIME)))
            }
        }
        let is_undoable = self.is_on_disk(from) && self.is_on_disk(to) && !is_exchange;
        if is_undoable && (to.kind == Kind::Missing || target.retained.is_some()) {
            let (from, to) = (from.path.clone(), to.path.clone());
            return self.disk().log(Change::Renamed { from, to, replaced: target.retained });
        }
        self.after_failure(vec![target]);
        self.disk().commit();
    }

    fn on_name_removed(&self, entry: &Entry, before: &Before) {
        if let Some(number) = before.number {
            self.disk().inode(number).is_removed = before.is_last_name;
            self.disk().on_status_changed(number);
        }
        self.on_folder_changed(entry);
    }

    /// Sets the times of the folder that has gained or lost an entry.
    fn on_folder_changed(&self, entry: &Entry) {
        let folder = entry.real.parent().filter(|_| self.overlay.is_private(&entry.path));
        if let Some(status) = folder.and_then(|folder| folder.metadata().ok()) {
            let mut disk = self.disk();
            let number = disk.number(&status);
            disk.on_modified(number);
        }
    }

    /// Adds a change to the journal, or commits for one that cannot be undone.
    fn log(&self, entry: &Entry, change: Option<Change>) {
        match change {
            _ if !self.is_on_disk(entry) => {}
            Some(change) => self.disk().log(change),
            None => self.disk().commit(),
        }
    }

    /// Records a change of a file's mode, owner or times, which is durable at once.
    pub(super) fn after_attribute_change(&self, call: Call, number: Number) -> io::Result<()> {
        let now = self.disk().wall_time();
        let nanoseconds = |seconds: u64, rest: u64| (seconds as i64).saturating_mul(SECOND).saturating_add(rest as i64);
        let address = call.arguments[if call.is(utimensat) { 2 } else { 1 }];
        let [accessed, modified] = match call.name {
            Some(utime | utimes | utimensat) if address == 0 => [Some(now); 2],
            Some(utime) => call.tracee.read_words(address)?.map(|seconds| Some(nanoseconds(seconds, 0))),
            Some(utimes | utimensat) => {
                let [first, first_rest, second, second_rest] = call.tracee.read_words(address)?;
                [(first, first_rest), (second, second_rest)].map(|(seconds, rest)| match rest as i64 {
                    _ if call.is(utimes) => Some(nanoseconds(seconds, rest * 1000)),
                    libc::UTIME_NOW => Some(now),
                    libc::UTIME_OMIT => None,
                    _ => Some(nanoseconds(seconds, rest)),
                })
            }
            _ => [None; 2],
        };
        let mut disk = self.disk();
        let times = &mut disk.inode(number).times;
        times.accessed = accessed.unwrap_or(times.accessed);
        (times.modified, times.changed) = (modified.unwrap_or(times.modified), now);
        Ok(())
    }
}
