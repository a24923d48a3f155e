//! Saves and restores the kernel's open files, to which descriptors refer: files, pipes, sockets, eventfds and epoll instances.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::path::{Path, PathBuf};

use rustix::event::{EventfdFlags, epoll, eventfd};
use rustix::fs::{FlockOperation, Mode, OFlags, SeekFrom, fcntl_getfl, fcntl_setfl, fstat};
use rustix::pipe::{self, PipeFlags, SpliceFlags};
use serde::{Deserialize, Serialize};

use super::memory_files::{MemoryFiles, memfd_name};
use super::pages::PageWriter;
use super::sockets::{self, SavedSocket};
use super::{number_after, refuse};
use crate::linux::LiveProgram;
use crate::linux::overlay::Location;
use crate::linux::shared_fd::SharedFd;

/// The devices that keep no state for an open file.
const DEVICES: [&str; 5] = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"];

#[derive(Serialize, Deserialize)]
enum Kind {
    /// Standard output or standard error, by its index in the program's streams.
    Stream(usize),
    /// A file or folder, with its exclusive or shared lock of `flock`.
    File {
        location: Location,
        is_exclusive: Option<bool>,
    },
    /// One of the [`MemoryFiles`].
    Memory(u64),
    Pipe {
        inode: u64,
        capacity: usize,
        unread: Vec<u8>,
    },
    Socket(SavedSocket),
    /// An eventfd with its count.
    Event(u64),
    /// The interest list is saved with the descriptors of a process.
    Epoll,
}

#[derive(Serialize, Deserialize)]
pub struct OpenFile {
    kind: Kind,
    flags: u32,
    position: u64,
}

/// The distinct open files of a program, each with its inode.
#[derive(Default)]
pub struct OpenFiles(Vec<(u64, SharedFd)>);

/// The path by which the tracer opens the file of its own descriptor again.
fn path_of(descriptor: &impl AsFd) -> PathBuf {
    format!("/proc/self/fd/{}", descriptor.as_fd().as_raw_fd()).into()
}

/// Whether two descriptors share one open file. Containers forbid `kcmp`, so this changes a flag of the first for a moment.
fn is_same(first: &OwnedFd, second: &OwnedFd) -> io::Result<bool> {
    let flags = fcntl_getfl(first)?;
    if flags != fcntl_getfl(second)? || fcntl_setfl(first, flags ^ OFlags::NONBLOCK).is_err() {
        return Ok(false);
    }
    let changed = fcntl_getfl(second);
    fcntl_setfl(first, flags)?;
    Ok(changed? != flags)
}

fn save_pipe(end: &OwnedFd, inode: u64, flags: OFlags) -> io::Result<Kind> {
    if flags.contains(OFlags::DIRECT) {
        return refuse("a pipe for packets");
    }
    let (capacity, mut unread) = (pipe::fcntl_getpipe_size(end)?, Vec::new());
    if let (false, count @ 1..) = (flags.contains(OFlags::WRONLY), rustix::io::ioctl_fionread(end)?) {
        let (reader, writer) = pipe::pipe_with(PipeFlags::CLOEXEC)?;
        pipe::fcntl_setpipe_size(&writer, capacity)?;
        unread.resize(pipe::tee(end, &writer, count as usize, SpliceFlags::NONBLOCK)?, 0);
        io::Read::read_exact(&mut File::from(reader), &mut unread)?;
    }
    Ok(Kind::Pipe { inode, capacity, unread })
}

impl OpenFiles {
    /// Adds the open file of a descriptor unless it is known, and returns its index.
    pub fn add(&mut self, copy: SharedFd) -> io::Result<usize> {
        let inode = fstat(&copy)?.st_ino;
        for (index, (_, known)) in self.0.iter().enumerate().filter(|(_, (other, _))| *other == inode) {
            if is_same(known, &copy)? {
                return Ok(index);
            }
        }
        self.0.push((inode, copy));
        Ok(self.0.len() - 1)
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    pub fn get(&self, index: usize) -> &SharedFd {
        &self.0[index].1
    }

    pub fn save(
        &self,
        program: &mut LiveProgram,
        memory: &mut MemoryFiles,
        writer: &mut PageWriter<'_>,
    ) -> io::Result<Vec<OpenFile>> {
        let mut peers = program.socket_pairs.clone();
        for socket in program.network.all_sockets() {
            peers.extend(socket.pair()?.into_iter().flat_map(|(own, other)| [(own, other), (other, own)]));
        }
        let links = self.0.iter().map(|(_, copy)| fs::read_link(path_of(copy))).collect::<io::Result<Vec<_>>>()?;
        let socket_with = |inode: u64| {
            let index = links.iter().position(|link| link == Path::new(&format!("socket:[{inode}]")))?;
            Some((inode, &*self.0[index].1))
        };
        let save = |((inode, copy), link): (&(u64, SharedFd), &PathBuf)| {
            let (text, flags) = (link.to_string_lossy(), fcntl_getfl(copy)?);
            let info = fs::read_to_string(format!("/proc/self/fdinfo/{}", copy.as_raw_fd()))?;
            let kind = match text.split_once(":[").filter(|_| !link.is_absolute()) {
                Some(("pipe", _)) => match program.streams.iter().position(|(_, stream)| stream == inode) {
                    Some(index) => Kind::Stream(index),
                    None => save_pipe(copy, *inode, flags)?,
                },
                Some(("socket", _)) if number_after(&info, "scm_fds:", 10).is_ok_and(|count| count > 0) => {
                    return refuse("a socket with unread descriptors");
                }
                Some(("socket", _)) => {
                    Kind::Socket(SavedSocket::of(copy, *inode, peers.get(inode).copied().and_then(socket_with))?)
                }
                Some(("anon_inode", "eventfd]")) => Kind::Event(number_after(&info, "eventfd-count:", 16)?),
                Some(("anon_inode", "eventpoll]")) => Kind::Epoll,
                _ if let Some(name) = memfd_name(&text) => {
                    Kind::Memory(memory.add_file(name, &File::open(path_of(copy))?, writer)?)
                }
                _ if let Ok(status) = fs::metadata(path_of(copy))
                    && text.ends_with(" (deleted)")
                    && program.overlay.tree().is_mapped(&status)
                    && !info.contains("lock:") =>
                {
                    match program.overlay.tree().locate_by_inode(link, *inode)? {
                        Some(location) => Kind::File { location, is_exclusive: None },
                        None => Kind::Memory(memory.add_file("removed", &File::open(path_of(copy))?, writer)?),
                    }
                }
                _ if !link.is_absolute() || !DEVICES.contains(&&*text) && crate::linux::overlay::is_virtual(link) => {
                    return refuse(format!("a descriptor of {text}"));
                }
                _ if program.is_named_pipe(link, &path_of(copy)) => return refuse("an open named pipe"),
                _ if info.contains(" OFDLCK ") => return refuse("a lock of F_OFD_SETLK"),
                _ => Kind::File {
                    location: program.overlay.tree().locate(link)?,
                    is_exclusive: info.lines().find(|line| line.contains(" FLOCK ")).map(|it| it.contains(" WRITE ")),
                },
            };
            Ok(OpenFile { kind, flags: flags.bits(), position: number_after(&info, "pos:", 10)? })
        };
        self.0.iter().zip(&links).map(save).collect()
    }
}

/// Creates the open files of a program. Also returns the new inode of each socket by its former one.
pub fn restore(
    files: &[OpenFile],
    program: &LiveProgram,
    memory: &BTreeMap<u64, File>,
) -> io::Result<(Vec<SharedFd>, BTreeMap<u64, u64>)> {
    let sockets =
        files.iter().filter_map(|file| if let Kind::Socket(socket) = &file.kind { Some(socket) } else { None });
    let sockets = sockets::restore(&Vec::from_iter(sockets))?;
    // The ends that the program lacks are closed on return.
    let (mut pipes, mut created) = (BTreeMap::new(), Vec::new());
    for OpenFile { kind, flags, position } in files {
        let flags = OFlags::from_bits_retain(*flags);
        // The paths in `/proc` are symbolic links, and `shm_open` sets `O_NOFOLLOW`.
        let open_flags = flags.difference(OFlags::NOFOLLOW) | OFlags::CLOEXEC;
        let open = |path: &Path| rustix::fs::open(path, open_flags, Mode::empty()).map(SharedFd::from);
        let new = match kind {
            Kind::Stream(index) => open(&path_of(&program.stream_readers[*index]))?,
            Kind::File { location, is_exclusive } => {
                let file = open(&program.overlay.tree().real_path(location))?;
                let operation = |is_exclusive| match is_exclusive {
                    true => FlockOperation::NonBlockingLockExclusive,
                    false => FlockOperation::NonBlockingLockShared,
                };
                is_exclusive.map(|it| rustix::fs::flock(&file, operation(it))).transpose()?;
                file
            }
            Kind::Memory(inode) => open(&path_of(&memory[inode]))?,
            Kind::Pipe { inode, capacity, unread } => {
                if !pipes.contains_key(inode) {
                    pipes.insert(*inode, pipe::pipe_with(PipeFlags::CLOEXEC | PipeFlags::NONBLOCK)?);
                }
                let (reader, writer) = &pipes[inode];
                if pipe::fcntl_getpipe_size(writer)? != *capacity {
                    pipe::fcntl_setpipe_size(writer, *capacity)?;
                }
                if rustix::io::ioctl_fionread(reader)? == 0 && rustix::io::write(writer, unread)? != unread.len() {
                    return Err(io::ErrorKind::WriteZero.into());
                }
                open(&path_of(reader))?
            }
            Kind::Socket(socket) => sockets[&socket.inode].clone(),
            Kind::Event(count) => {
                let event = eventfd(0, EventfdFlags::CLOEXEC)?;
                rustix::io::write(&event, &count.to_ne_bytes()).map(|_| event.into())?
            }
            Kind::Epoll => epoll::create(epoll::CreateFlags::CLOEXEC)?.into(),
        };
        if !flags.contains(OFlags::PATH) {
            fcntl_setfl(&new, flags)?;
        }
        if *position != 0 {
            rustix::fs::seek(&new, SeekFrom::Start(*position))?;
        }
        created.push(new);
    }
    let inodes = sockets.iter().map(|(former, socket)| Ok((*former, fstat(socket)?.st_ino)));
    Ok((created, inodes.collect::<io::Result<_>>()?))
}
