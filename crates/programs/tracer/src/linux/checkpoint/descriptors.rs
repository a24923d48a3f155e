//! Saves and restores the table of a process's descriptors, with the state that refers to their numbers.

use std::fs;
use std::io;
use std::os::fd::AsFd;

use serde::{Deserialize, Serialize};

use super::open_files::OpenFiles;
use super::remote::Remote;
use super::{number_after, refuse};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::epoll::{Interest, data_of, take_events};
use crate::linux::layout::MAX_FDS;
use crate::linux::memory::words;
use crate::linux::shared_fd::SharedFd;
use crate::linux::thread::Id;

#[derive(Serialize, Deserialize)]
pub struct SavedDescriptor {
    fd: u64,
    /// The index of the open file.
    file: usize,
    closes_on_exec: bool,
    /// The `struct flock` of each lock of `F_SETLK`.
    locks: Vec<[u64; 4]>,
    /// The entries of an epoll instance, each with whether it has an event. Only the first descriptor of an instance has them.
    interests: Vec<(Interest, bool)>,
}

/// Parses a line of `/proc/PID/fdinfo` that describes a lock of `F_SETLK`.
fn parse_lock(line: &str) -> Option<[u64; 4]> {
    let ["lock:", _, "POSIX", _, mode, _, _, start, end] = line.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };
    let (kind, start) = (if mode == "WRITE" { libc::F_WRLCK } else { libc::F_RDLCK }, start.parse().ok()?);
    // The end of the file has no number, and the length 0.
    Some([kind as u64, start, end.parse().map_or(0, |end: u64| end + 1 - start), 0])
}

impl LiveProgram {
    /// Saves the descriptors of a process, and adds their open files to `files`.
    pub(super) fn save_descriptors(&mut self, id: Id, files: &mut OpenFiles) -> io::Result<Vec<SavedDescriptor>> {
        let (real, mut saved) = (self.thread(id).tracee.0, Vec::new());
        let names = fs::read_dir(format!("/proc/{real}/fd"))?.collect::<io::Result<Vec<_>>>()?;
        let mut numbers: Vec<i32> = names.iter().filter_map(|it| it.file_name().to_str()?.parse().ok()).collect();
        numbers.sort_unstable();
        for fd in numbers.into_iter().filter(|fd| *fd < MAX_FDS) {
            let info = fs::read_to_string(format!("/proc/{real}/fdinfo/{fd}"))?;
            let (known, file) = (files.count(), files.add(self.copy_descriptor(id, fd)?.into())?);
            let is_new_instance = file == known && info.contains("\ntfd:");
            saved.push(SavedDescriptor {
                fd: fd as u64,
                file,
                closes_on_exec: number_after(&info, "flags:", 8)? & libc::O_CLOEXEC as u64 != 0,
                locks: info.lines().filter_map(parse_lock).collect(),
                interests: if is_new_instance { self.save_interests(id, fd, files.get(file))? } else { Vec::new() },
            });
        }
        Ok(saved)
    }

    /// The kernel does not show which edges are pending. So their events are taken, and then armed again.
    fn save_interests(&mut self, id: Id, fd: i32, instance: &SharedFd) -> io::Result<Vec<(Interest, bool)>> {
        let (interests, tracee) = (Interest::all_of(instance)?, self.thread(id).tracee);
        let is_ambiguous = |it: &Interest| {
            it.is_edge_triggered() && interests.iter().filter(|other| other.data == it.data).count() > 1
        };
        let is_instance = |it: &Interest| {
            let link = fs::read_link(format!("/proc/{}/fd/{}", tracee.0, it.fd));
            link.is_ok_and(|link| link.as_os_str() == "anon_inode:[eventpoll]")
        };
        if interests.iter().any(|it| !it.can_be_rearmed(tracee) || is_ambiguous(it) || is_instance(it)) {
            return refuse("an epoll entry that is one-shot, nested, ambiguous or of a closed descriptor");
        }
        let events = take_events(instance, interests.len())?;
        self.rearm(id, fd, &interests, &events)?;
        Ok(interests.iter().map(|it| (*it, events.iter().any(|event| data_of(event) == it.data))).collect())
    }
}

/// Gives a process without descriptors the saved ones.
pub fn restore(remote: &mut Remote<'_>, saved: &[SavedDescriptor], files: &[SharedFd]) -> io::Result<()> {
    for SavedDescriptor { fd, file, closes_on_exec, .. } in saved {
        let received = remote.pass(files[*file].as_fd())?;
        if received != *fd {
            remote.call(Sysno::dup3, &[received, *fd, if *closes_on_exec { libc::O_CLOEXEC as u64 } else { 0 }])?;
            remote.call(Sysno::close, &[received])?;
        } else if *closes_on_exec {
            remote.call(Sysno::fcntl, &[*fd, libc::F_SETFD as u64, libc::FD_CLOEXEC as u64])?;
        }
    }
    for SavedDescriptor { fd, file, locks, interests, .. } in saved {
        // Closing any descriptor of a file releases these locks, so they come last.
        for lock in locks {
            remote.call(Sysno::fcntl, &[*fd, libc::F_SETLK as u64, remote.put(&words(lock))?])?;
        }
        for has_event in [false, true].into_iter().filter(|_| !interests.is_empty()) {
            // Adding an entry reports an edge that the program has already seen.
            take_events(&files[*file], interests.len())?;
            for (interest, _) in interests.iter().filter(|(_, it)| *it == has_event) {
                let event = remote.put(&interest.encode())?;
                remote.call(Sysno::epoll_ctl, &[*fd, libc::EPOLL_CTL_ADD as u64, interest.fd as u64, event])?;
            }
        }
    }
    Ok(())
}
