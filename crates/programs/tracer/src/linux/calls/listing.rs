//! Lists private folders, whose entries are partly originals and partly copies.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use super::{Call, Response};
use crate::Access;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::inject::checked;
use crate::linux::memory::words;
use crate::linux::overlay::{DEVICES, Kind, Listed, errno};

impl LiveProgram {
    fn list_private(&self, path: &Path) -> io::Result<Vec<Listed>> {
        let folder = self.overlay.tree().find(path)?;
        let mut listing = Vec::new();
        for name in [".", ".."] {
            let inode = self.disk().number(&folder.real.join(name).metadata()?);
            listing.push(Listed { name: name.into(), kind: Kind::Directory, inode, is_special: false });
        }
        listing.extend(self.overlay.tree().list(&folder)?);
        Ok(listing)
    }

    /// Handles `getdents` and `getdents64`. The descriptor's offset is an index into the listing that was taken at
    /// offset 0, so a program that removes entries while it reads them misses none.
    pub(super) fn list_directory(&mut self, call: Call) -> io::Result<Response> {
        let fd = call.int(0);
        let real = call.tracee.path_of(fd)?;
        let path = self.overlay.tree().canonical(&real);
        let has_devices = self.identity.container().is_some() && path == *"/dev";
        if !real.is_dir() {
            return Ok(Response::Execute);
        } else if !self.overlay.is_private(&path) && !has_devices {
            self.overlay.tree().accesses.add(&path, Access::Listing);
            return Ok(Response::Execute);
        }
        let mut offset =
            checked(self.inject(call.thread, Sysno::lseek, &[fd as u64, 0, libc::SEEK_CUR as u64])?)? as u64;
        if offset == 0 || !self.process_of(call.thread).listings.contains_key(&fd) {
            let device = |name: &str| Listed { name: name.into(), kind: Kind::File, inode: 1, is_special: true };
            let listing = if has_devices { DEVICES.map(device).into() } else { self.list_private(&path)? };
            self.process_of(call.thread).listings.insert(fd, listing);
        }
        let mut bytes = Vec::new();
        for entry in self.process_of(call.thread).listings[&fd].iter().skip(offset as usize) {
            let record = encode(entry, offset + 1, call.is(Sysno::getdents64));
            match bytes.len() + record.len() <= call.int(2) as u32 as usize {
                true => bytes.extend(record),
                false if bytes.is_empty() => return errno(libc::EINVAL),
                false => break,
            }
            offset += 1;
        }
        if !bytes.is_empty() {
            call.tracee.write(call.arguments[1], &bytes)?;
            checked(self.inject(call.thread, Sysno::lseek, &[fd as u64, offset, libc::SEEK_SET as u64])?)?;
        }
        Ok(Response::Return(bytes.len() as i64))
    }
}

/// Encodes a `linux_dirent64`, which has the type before the name, or a `linux_dirent`, which has it in its last byte.
fn encode(entry: &Listed, next_offset: u64, is_64: bool) -> Vec<u8> {
    /// The size of the inode, the offset and the length.
    const HEADER: usize = 18;
    let file_type = match entry.kind {
        _ if entry.is_special => libc::DT_UNKNOWN,
        Kind::Directory => libc::DT_DIR,
        Kind::Link => libc::DT_LNK,
        Kind::File | Kind::Missing => libc::DT_REG,
    };
    let length = (HEADER + entry.name.len() + 2).next_multiple_of(8);
    let mut record = words(&[entry.inode, next_offset]);
    record.extend((length as u16).to_le_bytes());
    record.extend(entry.name.as_bytes());
    record.resize(length - 1, 0);
    record.insert(if is_64 { HEADER } else { length - 1 }, file_type);
    record
}
