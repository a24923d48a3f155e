//! Resolves a program's paths name by name, as path_resolution(7) describes. The kernel gets paths without links,
//! because it would follow a link to an original.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use super::aliases::{in_dir, starts_at_parent};
use super::tree::{Entry, Kind, Tree, is_below};
use super::{errno, rebase};
use crate::Access;
use crate::linux::credentials::Credentials;
use crate::linux::sys::tracee::Tracee;

/// Linux's limit on the symbolic links in one path.
const MAX_LINKS: usize = 40;
/// The links that lead each process to its own folder.
const OWN_PROCESS: [&str; 2] = ["/proc/self", "/proc/thread-self"];
const INIT_PROCESS: &str = "/proc/1";

/// The treatment of a link that is the last name of a path.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LastLink {
    Follow,
    /// The link is followed only if a slash comes after it, as by `lstat`.
    Inspect,
    /// The link is never followed, as by `unlink`.
    Keep,
}

/// The names of a path, from the last to the first. [`Path::components`] would drop a final `.`.
pub fn reversed_names(path: &Path) -> impl Iterator<Item = OsString> {
    let names = path.as_os_str().as_bytes().rsplit(|byte| *byte == b'/');
    names.filter(|name| !name.is_empty()).map(|name| OsStr::from_bytes(name).to_owned())
}

/// The thread for which a path is resolved. The default is the tracer itself.
#[derive(Clone, Copy, Default)]
pub struct Caller<'a> {
    pub tracee: Option<Tracee>,
    /// Process 1 of a container.
    pub init: Option<Tracee>,
    /// The canonical path of the process's program, if the kernel has executed another file.
    pub executable: Option<&'a Path>,
    /// `None` if the kernel decides on permissions.
    pub credentials: Option<&'a Credentials>,
}

impl Caller<'_> {
    /// The path under which the tracer finds a file that the thread has in `/proc/self` or `/proc/1`.
    pub fn own_path(self, path: &Path) -> Option<PathBuf> {
        let mut folders = OWN_PROCESS.map(|own| (own, self.tracee)).into_iter().chain([(INIT_PROCESS, self.init)]);
        let (own, tracee) = folders.find(|(own, _)| is_below(path, own.as_ref()))?;
        rebase(path, own, format!("/proc/{}", tracee?.0))
    }

    /// The target of a link, if that is `/proc/self/exe` and the kernel's would be wrong.
    pub fn executable_at(self, link: &Path) -> Option<PathBuf> {
        self.executable.filter(|_| link == "/proc/self/exe").map(Path::to_owned)
    }
}

impl Tree {
    /// Looks up a canonical path.
    pub fn find(&mut self, path: &Path) -> io::Result<Entry> {
        self.resolve(Caller::default(), Path::new("/"), path, LastLink::Keep)
    }

    /// Resolves a path that starts at the canonical path `base` if it is relative. Only its last name may be missing.
    pub fn resolve(&mut self, caller: Caller<'_>, base: &Path, path: &Path, last: LastLink) -> io::Result<Entry> {
        let entry = self.walk(caller, base, path, last)?;
        caller.credentials.iter().try_for_each(|own| self.check_search(own, base, &entry.path)).map(|()| entry)
    }

    fn walk(&mut self, caller: Caller<'_>, base: &Path, path: &Path, last: LastLink) -> io::Result<Entry> {
        let ends_with_slash = |path: &Path| path.as_os_str().as_bytes().ends_with(b"/");
        let mut has_slash = ends_with_slash(path);
        let follows_last = last == LastLink::Follow || last == LastLink::Inspect && has_slash;
        let starts_in_dir = in_dir(path, &self.dir).is_some() || path.is_relative() && base.starts_with(&self.dir);
        let may_reach_neighbour = starts_in_dir || starts_at_parent(path) || path.is_relative() && base != "/";
        let own_names = if may_reach_neighbour && self.container.is_none() { reversed_names(path).count() } else { 0 };
        let mut names: Vec<OsString> = reversed_names(&base.join(path)).collect();
        let (mut current, mut links) = (PathBuf::from("/"), 0);
        while let Some(name) = names.pop() {
            match name.as_bytes() {
                b"." => continue,
                b".." => {
                    current.pop();
                    continue;
                }
                b"1" if caller.init.is_some() => current.push(name),
                // The links of a real process would lead to its files.
                number if current == Path::new("/proc") && number.iter().all(u8::is_ascii_digit) => {
                    return errno(libc::ENOENT);
                }
                _ => current.push(name),
            }
            if let Some(target) = self.aliases.redirection.as_ref().and_then(|it| it.target(&current, &names)) {
                links += 1;
                if links > MAX_LINKS {
                    return errno(libc::ELOOP);
                }
                names.extend(reversed_names(&target));
                current = "/".into();
                continue;
            }
            if let Some(target) = self.aliases.target(&current) {
                // Only the working directory's parents are sure to be the folders that they were at the start.
                if !self.directories.contains(target.as_os_str()) && !is_below(&self.dir, target) {
                    names.extend(reversed_names(target));
                    current = "/".into();
                    continue;
                }
                current.clone_from(target);
            } else if links == 0 && names.len() < own_names && self.is_neighbour(&current) {
                self.accesses.add(&current, Access::Neighbour);
            }
            if self.directories.contains(current.as_os_str()) {
                continue;
            }
            let mut entry = self.look_up_for(caller, &current)?;
            if entry.kind == Kind::Link && (follows_last || !names.is_empty()) {
                links += 1;
                match self.target(caller, &entry)? {
                    _ if links > MAX_LINKS => return errno(libc::ELOOP),
                    Some(target) => {
                        has_slash |= names.is_empty() && ends_with_slash(&target);
                        names.extend(reversed_names(&current.with_file_name(target)));
                        current = "/".into();
                        continue;
                    }
                    None => entry.kind = Kind::File,
                }
            }
            match entry.kind {
                Kind::Directory => _ = self.directories.insert(entry.path.into()),
                Kind::Missing if !names.is_empty() => return errno(libc::ENOENT),
                // The slash makes the kernel refuse to create anything but a folder.
                Kind::Missing if has_slash => return Ok(Entry { real: entry.real.join(""), ..entry }),
                _ if has_slash || !names.is_empty() => return errno(libc::ENOTDIR),
                _ => return Ok(entry),
            }
        }
        self.look_up_for(caller, &current)
    }

    /// Resolves the path of a file that is about to be executed.
    pub fn resolve_executable(&mut self, caller: Caller<'_>, base: &Path, path: &Path) -> io::Result<Entry> {
        let entry = self.resolve(caller, base, path, LastLink::Follow)?;
        self.on_read(&entry);
        caller.credentials.iter().try_for_each(|own| self.check_access(own, &entry.real, libc::X_OK)).map(|()| entry)
    }

    /// Whether a path is an entry of one of the working directory's parents that does not lead to that directory.
    fn is_neighbour(&self, path: &Path) -> bool {
        path.parent().is_some_and(|parent| parent != self.dir && self.dir.starts_with(parent))
            && !self.dir.starts_with(path)
    }

    fn look_up_for(&mut self, caller: Caller<'_>, path: &Path) -> io::Result<Entry> {
        let Some(own) = caller.own_path(path) else { return self.look_up(path.to_owned()) };
        let kind = Kind::of(fs::symlink_metadata(&own)?.file_type());
        let real = if path.starts_with(INIT_PROCESS) { own } else { path.to_owned() };
        Ok(Entry { path: path.to_owned(), real, kind, is_original: false })
    }

    /// The target of a link. `None` for a link in /proc to a pipe or a deleted file, which only the kernel can follow.
    fn target(&self, caller: Caller<'_>, link: &Entry) -> io::Result<Option<PathBuf>> {
        if let found @ Some(_) = caller.executable_at(&link.path) {
            return Ok(found);
        }
        let real = caller.own_path(&link.path).unwrap_or_else(|| link.real.clone());
        let target = fs::read_link(&real)?;
        if !link.path.starts_with("/proc") {
            return Ok(Some(target));
        }
        Ok(real.with_file_name(&target).symlink_metadata().is_ok().then(|| self.canonical(&target)))
    }

    /// The target that `readlink` returns for the link at a canonical path.
    pub fn shown_target(&self, link: &Path, target: &Path) -> PathBuf {
        if link.starts_with("/proc") { self.shown(target) } else { self.aliases.shown_target(link, target) }
    }
}
