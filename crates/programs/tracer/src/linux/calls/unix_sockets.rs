//! Lets the processes of a program reach each other over Unix sockets, and no socket outside.
//!
//! The sockets are the kernel's, but the kernel never sees a program's address. The tracer binds a socket to a file
//! that it removes at once, and connects others through its handle of that file.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::event::PollFlags;
use rustix::fs::{AtFlags, Mode, OFlags};
use rustix::io::Errno;
use rustix::net::{self, AddressFamily, SendFlags, SocketAddrUnix, SocketFlags, SocketType};

use super::durability::descriptor_path;
use super::operands::Effect;
use super::paths::{Passed, or_failure};
use super::transfer::{Buffers, may_wait};
use super::{Call, Response, SUCCESS};
use crate::Output;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::{self, *};
use crate::linux::descriptors::{Descriptor, is_blocking, ready_events};
use crate::linux::layout::SCRATCH;
use crate::linux::overlay::{LastLink, errno};
use crate::linux::shared_fd::SharedFd;
use crate::linux::thread::Wait;

/// The sockets of optional daemons. The C library tries the first for each lookup, libuuid the second for each UUID, and
/// servers in Go the third at their start.
const OPTIONAL_DAEMONS: [&[u8]; 3] = [b"/nscd/socket", b"/uuidd/request", b"/systemd/journal/socket"];
const FAMILY: [u8; 2] = (libc::AF_UNIX as u16).to_le_bytes();
const MAX_ADDRESS: usize = size_of::<libc::sockaddr_un>();
/// The time between attempts to reach a socket whose queue is full, for which the kernel has no event.
const RETRY_NS: i64 = 1_000_000;
/// The size of the largest datagram that is read from a program, in bytes.
const MAX_DATAGRAM: u64 = 1 << 20;

/// The identity of an address.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    /// The real inode of a socket file in the program's own folders.
    File(u64),
    /// An abstract name, or a path elsewhere, at which no file is created.
    Name(Vec<u8>),
}

#[derive(Default)]
pub struct UnixSockets {
    /// The handles of the files to which the kernel has bound the sockets.
    handles: BTreeMap<Key, OwnedFd>,
    /// The address that the program has passed, by the kernel's.
    shown: BTreeMap<Vec<u8>, Vec<u8>>,
    /// In a container: the process, the user and the group of each socket, by the kernel's address.
    owners: BTreeMap<Vec<u8>, [u32; 3]>,
}

impl UnixSockets {
    /// Whether no socket has been bound.
    pub fn is_empty(&self) -> bool {
        self.handles.is_empty()
    }
}

fn address_of(handle: &OwnedFd) -> io::Result<SocketAddrUnix> {
    Ok(SocketAddrUnix::new(format!("/proc/self/fd/{}", handle.as_raw_fd()))?)
}

/// Binds a socket to a file without a name. Returns the file's handle, and the address that the kernel reports.
fn bind_hidden(own: &OwnedFd) -> io::Result<(OwnedFd, Vec<u8>)> {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let flags = OFlags::PATH | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    let folder = rustix::fs::open(std::env::temp_dir().join("."), flags, Mode::empty())?;
    loop {
        let name = format!(".odradek-socket-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        // The folder's own path may not fit into an address.
        let path = format!("/proc/self/fd/{}/{name}", folder.as_raw_fd());
        match net::bind(own, &SocketAddrUnix::new(&path)?) {
            // Processes in different containers can have the same id.
            Err(Errno::ADDRINUSE) => continue,
            result => result?,
        }
        let handle = rustix::fs::openat(&folder, &name, flags, Mode::empty());
        rustix::fs::unlinkat(&folder, &name, AtFlags::empty())?;
        return Ok((handle?, [&FAMILY, path.as_bytes(), &[0]].concat()));
    }
}

/// Whether the socket that was bound to a file is still open. A socket of another type gives another error.
fn is_open(handle: &OwnedFd) -> io::Result<bool> {
    let probe = net::socket_with(AddressFamily::UNIX, SocketType::DGRAM, SocketFlags::CLOEXEC, None)?;
    Ok(net::connect(probe, &address_of(handle)?) != Err(Errno::CONNREFUSED))
}

/// Reads the name in a `sockaddr_un`. An abstract name starts with a zero, and a path ends before one.
fn read_name(call: Call, address: u64, length: u32) -> io::Result<Vec<u8>> {
    let bytes = call.tracee.read_bytes(address, (length as usize).min(MAX_ADDRESS))?;
    match bytes.strip_prefix(&FAMILY) {
        Some(name @ [0, ..]) => Ok(name.to_vec()),
        Some(path) => Ok(path.iter().copied().take_while(|byte| *byte != 0).collect()),
        None => errno(libc::EINVAL),
    }
}

fn is_path(name: &[u8]) -> bool {
    name.first().is_some_and(|first| *first != 0)
}

/// The address to which a call sends, with its length.
fn destination(call: Call) -> io::Result<Option<(u64, u32)>> {
    let [address, length] = match call.name {
        Some(sendmsg) => call.tracee.read_words(call.arguments[1])?,
        _ => [call.arguments[4], call.arguments[5]],
    };
    Ok((address != 0 && length as u32 != 0).then_some((address, length as u32)))
}

impl LiveProgram {
    /// Handles `socketpair`. The kernel does not show the other end of a socket, which a checkpoint needs.
    pub(super) fn create_socket_pair(&mut self, call: Call) -> io::Result<Response> {
        let result = self.inject(call.thread, socketpair, &call.arguments)?;
        if result == 0 {
            let inode = |address| descriptor_path(call, call.tracee.read_int(address)?).metadata().map(|it| it.ino());
            let (first, second) = (inode(call.arguments[3])?, inode(call.arguments[3] + 4)?);
            self.socket_pairs.extend([(first, second), (second, first)]);
        }
        Ok(Response::Return(result))
    }

    /// Returns `None` if the call is not on a Unix or netlink socket, or needs no other treatment than on a pipe.
    pub(super) fn use_local_socket(&mut self, call: Call, name: Sysno) -> io::Result<Option<Response>> {
        let (bind | connect | accept | accept4 | getsockname | getpeername | getsockopt | setsockopt | sendto
        | sendmsg | recvfrom | recvmsg) = name
        else {
            return Ok(None);
        };
        let Some(Descriptor::Waitable(copy)) = self.descriptor(call.thread, call.int(0))? else { return Ok(None) };
        if let Some(response) = self.use_netlink(call, &copy)? {
            return Ok(Some(response));
        }
        let [_, second, third, _, fifth, sixth] = call.arguments;
        let is_ready = |copy| ready_events(copy, PollFlags::IN).map(|events| !events.is_empty());
        let result = match name {
            bind => self.bind_unix(call, &copy),
            connect => self.connect_unix(call, &copy),
            sendto | sendmsg => match destination(call)? {
                Some(to) => self.send_datagram(call, &copy, to),
                None => return Ok(None),
            },
            accept | accept4 if is_blocking(&copy)? && !is_ready(&copy)? => {
                Ok(self.wait_until_ready(call, copy, PollFlags::IN, None))
            }
            accept | accept4 | getsockname | getpeername if second != 0 => self.show_address(call, 1, (second, third)),
            recvfrom if fifth != 0 && is_ready(&copy)? => self.show_address(call, 4, (fifth, sixth)),
            getsockopt if (call.int(1), call.int(2)) == (libc::SOL_SOCKET, libc::SO_PEERCRED) => {
                self.show_peer(call, &copy)
            }
            _ => return Ok(None),
        };
        or_failure(result).map(Some)
    }

    fn locate_socket(&self, call: Call, name: &[u8], last_link: LastLink) -> io::Result<Passed> {
        let operand = call.path(1, (last_link, Effect::Create));
        let base = self.overlay.tree().canonical(&call.tracee.path_of(libc::AT_FDCWD)?);
        Ok(Passed { operand, path: OsStr::from_bytes(name).into(), base })
    }

    /// Whether a canonical path is in the working directory or another private folder.
    pub(super) fn is_own_path(&self, path: &Path) -> bool {
        let tree = self.overlay.tree();
        tree.is_private(path) || path.starts_with(&tree.dir)
    }

    fn bind_unix(&mut self, call: Call, copy: &OwnedFd) -> io::Result<Response> {
        let mut name = read_name(call, call.arguments[1], call.int(2) as u32)?;
        if name.is_empty() {
            // Linux chooses five hexadecimal digits.
            name = format!("\0{:05x}", self.unix_sockets.shown.len()).into_bytes();
        }
        let mut key = Key::Name(name.clone());
        if is_path(&name) {
            let passed = self.locate_socket(call, &name, LastLink::Keep)?;
            let entry = self.resolve(call, &passed)?;
            if self.is_own_path(&entry.path) {
                let arguments = [libc::AT_FDCWD as u64, 0, u64::from(libc::S_IFSOCK | 0o777), 0, 0, 0];
                match self.change_paths(Call { name: Some(mknodat), arguments, ..call }, &[passed]) {
                    Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return errno(libc::EADDRINUSE),
                    result => _ = result?,
                }
                key = Key::File(entry.real.symlink_metadata()?.ino());
            }
        }
        if let (Key::Name(_), Some(handle)) = (&key, self.unix_sockets.handles.get(&key))
            && is_open(handle)?
        {
            return errno(libc::EADDRINUSE);
        }
        let (handle, real) = bind_hidden(copy)?;
        self.record_owner(call, &real);
        self.unix_sockets.handles.insert(key, handle);
        self.unix_sockets.shown.insert(real, [&FAMILY[..], &name, if is_path(&name) { &[0] } else { &[] }].concat());
        Ok(SUCCESS)
    }

    /// The kernel's address for one of the program's. Any other address is reported as unreachable.
    fn find_socket(&mut self, call: Call, (address, length): (u64, u32)) -> io::Result<SocketAddrUnix> {
        let name = read_name(call, address, length)?;
        let passed = self.locate_socket(call, &name, LastLink::Follow)?;
        let entry = is_path(&name).then(|| self.resolve(call, &passed).ok()).flatten();
        let file = entry.filter(|entry| self.is_own_path(&entry.path)).and_then(|it| it.real.symlink_metadata().ok());
        let key = match &file {
            Some(file) if file.file_type().is_socket() => Key::File(file.ino()),
            _ => Key::Name(name.clone()),
        };
        if let Some(handle) = self.unix_sockets.handles.get(&key) {
            return address_of(handle);
        }
        if file.is_none() && !OPTIONAL_DAEMONS.iter().any(|path| name.ends_with(path)) {
            let name = String::from_utf8_lossy(&name);
            self.report_once(Output::Unreachable, format!("{} (Unix socket)", name.trim_matches('\0')));
        }
        errno(if file.is_none() && is_path(&name) { libc::ENOENT } else { libc::ECONNREFUSED })
    }

    fn record_owner(&mut self, call: Call, address: &[u8]) {
        let ([user, group], process) = (self.shown_ids(call.thread), self.threads[&call.thread].process as u32);
        self.unix_sockets.owners.extend(self.identity.container().map(|_| (address.to_vec(), [process, user, group])));
    }

    fn connect_unix(&mut self, call: Call, copy: &OwnedFd) -> io::Result<Response> {
        let address = self.find_socket(call, (call.arguments[1], call.int(2) as u32))?;
        // The kernel takes the tracer for the client, so `SO_PEERCRED` finds the real one by an address.
        if let Some(Ok((_, real))) = self.identity.container().map(|_| bind_hidden(copy)) {
            self.record_owner(call, &real);
            self.unix_sockets.shown.insert(real, FAMILY.into());
        }
        let was_blocking = is_blocking(copy)?;
        rustix::io::ioctl_fionbio(copy, true)?;
        let result = net::connect(copy, &address);
        rustix::io::ioctl_fionbio(copy, !was_blocking)?;
        self.retry_if_full(result.map(|()| 0), was_blocking)
    }

    fn send_datagram(&mut self, call: Call, copy: &SharedFd, to: (u64, u32)) -> io::Result<Response> {
        let (address, bytes) = (self.find_socket(call, to)?, Buffers::of(call)?.read(call, 0, MAX_DATAGRAM)?);
        let result = net::sendto(copy, &bytes, SendFlags::DONTWAIT | SendFlags::NOSIGNAL, &address);
        self.retry_if_full(result, may_wait(call, copy)?)
    }

    fn retry_if_full(&self, result: Result<usize, Errno>, waits: bool) -> io::Result<Response> {
        Ok(match result {
            Err(Errno::AGAIN) if waits => Response::Wait(Wait::until(Some(self.clock.now() + RETRY_NS))),
            result => Response::Return(result? as i64),
        })
    }

    /// Runs a call that returns an address through the arguments from `index` on, and returns the program's name for it.
    fn show_address(&mut self, mut call: Call, index: usize, (to, length_to): (u64, u64)) -> io::Result<Response> {
        call.tracee.write(SCRATCH, &(MAX_ADDRESS as u32).to_le_bytes())?;
        (call.arguments[index], call.arguments[index + 1]) = (SCRATCH + 8, SCRATCH);
        let result = self.inject(call.thread, call.name.expect("the call is known"), &call.arguments)?;
        if result >= 0 {
            let real = call.tracee.read_bytes(SCRATCH + 8, call.tracee.read_int(SCRATCH)? as usize)?;
            call.tracee.write_sized(to, length_to, self.unix_sockets.shown.get(&real).unwrap_or(&real))?;
        }
        Ok(Response::Return(result))
    }

    /// Handles `SO_PEERCRED`. Outside a container, a connection that the tracer has opened counts as one of the first process.
    fn show_peer(&mut self, call: Call, copy: &OwnedFd) -> io::Result<Response> {
        let real = net::sockopt::socket_peercred(copy)?.pid.as_raw_nonzero().get();
        let peer =
            self.processes.iter().find(|(_, process)| process.leader.0 == real).map_or(self.first_id(), |(id, _)| *id);
        let [user, group] = self.shown_ids(call.thread);
        let address = net::getpeername(copy).ok().flatten().and_then(|address| SocketAddrUnix::try_from(address).ok());
        let owner = address.and_then(|it| self.unix_sockets.owners.get(&[&FAMILY, it.path_bytes()?, &[0]].concat()));
        let fields = owner.copied().unwrap_or([peer as u32, user, group]).map(u32::to_le_bytes);
        call.tracee.write_sized(call.arguments[3], call.arguments[4], fields.as_flattened()).map(|()| SUCCESS)
    }
}
