//! Replaces the processor's instructions for random numbers, which cannot be made to fault, in a process's private mappings of code.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::sync::Mutex;

use super::LiveProgram;
use super::arch::random_instructions::replace;
use super::thread::Id;

/// The instructions in one file.
#[derive(Clone, Default)]
pub struct Sites {
    /// The positions of the opcodes in the file.
    pub offsets: Vec<u64>,
    /// Whether a match looks like an instruction, but could not be confirmed.
    pub may_be_incomplete: bool,
}

/// The sites of a file, which is searched once.
fn sites_of(path: &str) -> io::Result<Sites> {
    static KNOWN: Mutex<BTreeMap<(u64, u64, i64, i64), Sites>> = Mutex::new(BTreeMap::new());
    let file = File::open(path)?;
    let key = file.metadata().map(|it| (it.dev(), it.ino(), it.ctime(), it.ctime_nsec()))?;
    let mut known = KNOWN.lock().expect("the lock is not poisoned");
    Ok(known.entry(key).or_insert_with(|| Sites::find(&file)).clone())
}

/// The addresses, the file offset and the path in a line of `/proc/PID/maps`, if it is a private mapping of code.
fn parse_code_mapping(line: &str) -> Option<(Range<u64>, u64, &str)> {
    let [addresses, permissions, offset, _, _, path] = line.splitn(6, ' ').collect::<Vec<_>>().try_into().ok()?;
    let (number, (start, end)) = (|text| u64::from_str_radix(text, 16).ok(), addresses.split_once('-')?);
    let path = Some(path.trim_start()).filter(|path| path.starts_with('/') && permissions.ends_with("xp"))?;
    Some((number(start)?..number(end)?, number(offset)?, path))
}

impl LiveProgram {
    /// Whether the file behind a thread's descriptor needs a look at the mappings, which few libraries do.
    pub(in crate::linux) fn may_have_random_instructions(&mut self, id: Id, fd: i32) -> bool {
        let sites = sites_of(&format!("/proc/{}/fd/{fd}", self.thread(id).tracee.0));
        !sites.is_ok_and(|sites| sites.offsets.is_empty() && !sites.may_be_incomplete)
    }

    /// Replaces the instructions in the code that has just been mapped at these addresses.
    pub(in crate::linux) fn replace_random_instructions(&mut self, id: Id, addresses: Range<u64>) -> io::Result<()> {
        let tracee = self.thread(id).tracee;
        let maps = std::fs::read(format!("/proc/{}/maps", tracee.0))?;
        for (mapping, offset, path) in String::from_utf8_lossy(&maps).lines().filter_map(parse_code_mapping) {
            if mapping.end <= addresses.start || addresses.end <= mapping.start {
                continue;
            }
            // A file that has been removed cannot be searched.
            let Ok(sites) = sites_of(path) else { continue };
            let path = self.overlay.tree().canonical(path.as_ref());
            if sites.may_be_incomplete && self.reported.insert(path.display().to_string()) {
                self.unseeded_files.push(path);
            }
            let in_memory = sites.offsets.iter().filter_map(|site| Some(mapping.start + site.checked_sub(offset)?));
            for address in in_memory.filter(|address| mapping.contains(address)) {
                let (word, index) = (address - address % 8, (address % 8) as usize);
                let mut code = tracee.read(word)?;
                replace(&mut code[index..]);
                tracee.replace_code(word, code)?;
            }
        }
        Ok(())
    }
}
