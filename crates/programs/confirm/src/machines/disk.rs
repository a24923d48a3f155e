//! Imitates power loss and disk replacement on the files of a real process.
//!
//! A preloaded library (`fsync_shim.c`) copies each file at each fsync to `synced/INODE`, and links it as `synced/INODE.pin` so that the inode
//! number is not reused. A power loss restores the copies. Directory entries stay as they are.

use std::fs;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::machines::kafka::is_index;

/// Compiles the fsync shim into `folder`, and returns the library's path.
///
/// # Errors
/// If the C compiler fails. The message names the packages to install.
pub fn build_fsync_shim(folder: &Path) -> Result<PathBuf, String> {
    let library = folder.join("fsync-shim.so");
    let compile = || {
        let mut cc = Command::new("cc");
        cc.args(["-shared", "-fPIC", "-O1", "-pthread", "-x", "c", "-", "-o"]).arg(&library);
        let mut cc = cc.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
        cc.stdin.take().expect("stdin is piped").write_all(include_bytes!("fsync_shim.c"))?;
        cc.wait_with_output()
    };
    let failure = match compile() {
        Ok(output) if output.status.success() => return Ok(library),
        Ok(output) => String::from_utf8_lossy(&output.stderr).lines().next().unwrap_or_default().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(format!("imitating it needs a C compiler, and `cc` failed ({failure}): install the packages gcc and libc6-dev"))
}

/// The files of one machine: the folders `data`, `data-2` and so on.
pub struct Disk {
    machine: PathBuf,
    synced: PathBuf,
}

impl Disk {
    /// The disk in a machine's folder.
    pub fn new(machine: PathBuf) -> Disk {
        Disk { synced: machine.join("synced"), machine }
    }

    /// Creates the empty folders.
    pub fn create(&self) -> io::Result<()> {
        fs::create_dir(self.machine.join("data"))?;
        fs::create_dir(&self.synced)
    }

    /// Makes `command` record its fsyncs.
    pub fn record_syncs(&self, command: &mut Command, shim: &Path) {
        command.env("LD_PRELOAD", shim).env("ODRADEK_SYNCED", &self.synced);
    }

    /// Treats each file that was never synced as synced now. The process may be running.
    pub fn sync_new_files(&self) -> io::Result<()> {
        let (link, copy) = (self.synced.join("new-pin"), self.synced.join("new-copy"));
        for file in self.files()?.iter().filter(|file| !is_index(file)) {
            match fs::hard_link(file, &link) {
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                result => result?,
            }
            fs::copy(&link, &copy)?;
            let synced = self.synced_copy(&link)?;
            // Unlike a rename, a link does not replace the copy that the process may just have made.
            for (temporary, target) in [(&link, synced.with_extension("pin")), (&copy, synced)] {
                match fs::hard_link(temporary, target) {
                    Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error),
                    _ => fs::remove_file(temporary)?,
                }
            }
        }
        Ok(())
    }

    /// Imitates a power loss that all written data survives. The process must have ended.
    pub fn keep_unsynced(&self) -> io::Result<()> {
        fs::remove_dir_all(&self.synced)?;
        fs::create_dir(&self.synced)?;
        self.sync_new_files()
    }

    /// Imitates a power loss that reverts each file to its last fsync. The process must have ended.
    pub fn drop_unsynced(&self) -> io::Result<()> {
        for file in self.files()? {
            let synced = self.synced_copy(&file)?;
            if is_index(&file) {
                fs::remove_file(file)?;
            } else if synced.exists() {
                // Writes into the file, which keeps its inode.
                fs::copy(synced, file)?;
            } else {
                fs::File::create(file)?;
            }
        }
        Ok(())
    }

    /// Imitates a new disk: deletes each top-level entry of the data directories unless `preserve` returns true for it.
    pub fn replace(&self, preserve: impl Fn(&Path) -> io::Result<bool>) -> io::Result<()> {
        for directory in self.directories()? {
            for entry in fs::read_dir(directory)? {
                let path = entry?.path();
                if preserve(&path)? {
                    continue;
                }
                if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
            }
        }
        self.keep_unsynced()
    }

    fn synced_copy(&self, file: &Path) -> io::Result<PathBuf> {
        Ok(self.synced.join(fs::metadata(file)?.ino().to_string()))
    }

    fn directories(&self) -> io::Result<Vec<PathBuf>> {
        let numbered = (2..).map(|number| self.machine.join(format!("data-{number}")));
        let first = self.machine.join("data").canonicalize()?;
        Ok(std::iter::once(first).chain(numbered.take_while(|directory| directory.is_dir())).collect())
    }

    fn files(&self) -> io::Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        for entry in self.directories()?.into_iter().flat_map(|directory| walkdir::WalkDir::new(directory).min_depth(1))
        {
            let entry = entry?;
            if !entry.file_type().is_dir() {
                files.push(entry.into_path());
            }
        }
        Ok(files)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machines::kafka::preserve_on_new_disk;

    /// Runs `script` on a new disk with the fsync shim loaded. `sync FILE` calls fsync, and `sync -d FILE` fdatasync.
    fn disk_after(folder: &Path, script: &str) -> Disk {
        let disk = Disk::new(folder.to_owned());
        disk.create().unwrap();
        let mut shell = Command::new("sh");
        disk.record_syncs(&mut shell, &build_fsync_shim(folder).unwrap());
        assert!(shell.args(["-ec", script]).current_dir(folder.join("data")).status().unwrap().success());
        disk
    }

    fn contents(disk: &Disk) -> Vec<String> {
        let content =
            |file: PathBuf| format!("{}={}", file.file_name().unwrap().display(), fs::read_to_string(&file).unwrap());
        let mut contents: Vec<String> = disk.files().unwrap().into_iter().map(content).collect();
        contents.sort();
        contents
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_power_loss_leaves_each_file_as_it_was_at_its_last_fsync() {
        let folder = tempfile::tempdir().unwrap();
        let script = "mkdir orders-0 ../data-2
            printf a >orders-0/appended; sync orders-0/appended; printf b >>orders-0/appended; sync -d orders-0/appended
            printf c >>orders-0/appended
            printf old >rewritten; sync rewritten; printf new >rewritten
            printf moved >temporary; sync temporary; mv temporary renamed
            printf gone >recreated; sync recreated; rm recreated; printf other >recreated
            printf x >../data-2/unsynced; printf x >0.index";
        let disk = disk_after(folder.path(), script);
        for _ in 0..2 {
            disk.drop_unsynced().unwrap();
            assert_eq!(contents(&disk), ["appended=ab", "recreated=", "renamed=moved", "rewritten=old", "unsynced="]);
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn data_that_survived_one_power_loss_survives_the_next() {
        let folder = tempfile::tempdir().unwrap();
        let disk = disk_after(folder.path(), "printf a >log; sync log; printf b >>log; printf 1 >myid");
        disk.keep_unsynced().unwrap();
        fs::write(folder.path().join("data/log"), "abc").unwrap();
        disk.sync_new_files().unwrap();
        disk.drop_unsynced().unwrap();
        assert_eq!(contents(&disk), ["log=ab", "myid=1"]);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_replaced_disk_is_formatted_and_has_no_directory_id() {
        let folder = tempfile::tempdir().unwrap();
        let script = "mkdir orders-0; printf a >orders-0/log; printf 'directory.id=x\\nnode.id=1' >meta.properties";
        let disk = disk_after(folder.path(), script);
        disk.replace(|path| preserve_on_new_disk(path, true)).unwrap();
        disk.drop_unsynced().unwrap();
        assert_eq!(contents(&disk), ["meta.properties=node.id=1"]);
        disk.replace(|path| preserve_on_new_disk(path, false)).unwrap();
        assert_eq!(contents(&disk), [""; 0]);
    }
}
