//! Describes the machine that every program sees, in place of the real one.

use std::path::Path;

use super::arch::MACHINE_NAME;
use super::clock::SECOND;
use super::credentials::{Identity, LAST_CAPABILITY};
use super::memory::words;
use crate::WORKING_DIRECTORY;

pub const PROCESSORS: u32 = 2;
/// The id of the ordinary user and of its group.
pub const USER_ID: u32 = 1000;
/// The folders with the descriptors of the caller, and of a container's first process.
pub const DESCRIPTOR_FOLDERS: [&str; 2] = ["/proc/self/fd", "/proc/1/fd"];
/// The dynamic loader's list of the machine's libraries. It changes when any library is installed, which changes no run that loads the same ones.
pub const LOADER_CACHE: &str = "/etc/ld.so.cache";
const MEMORY_KIB: u64 = 4 << 20;
const FREE_MEMORY_KIB: u64 = 3 << 20;

/// The replacement for a file that the program opens.
#[derive(PartialEq, Eq, Debug)]
pub enum Replacement {
    Content(Vec<u8>),
    /// The list of host names, which the network provides.
    Hosts,
    /// The process's auxiliary vector.
    AuxiliaryVector,
    /// The process's ids and capabilities.
    Status,
    /// The process's mappings, with the shown paths.
    Mappings,
    HostName,
    Missing,
}

/// Returns the replacement for a file that would describe the real machine, or `None` if the real file is used.
pub fn replacement(path: &str, identity: &Identity) -> Option<Replacement> {
    if let found @ Some(_) = identity.container().and_then(|_| in_container(path)) {
        return found;
    }
    let has_ordinary_user = matches!(identity, Identity::Ordinary);
    let for_each_processor = |line: fn(u32) -> String| (0..PROCESSORS).map(line).collect::<String>();
    let content = match path {
        "/etc/hosts" => return Some(Replacement::Hosts),
        "/proc/self/maps" => return Some(Replacement::Mappings),
        "/proc/self/auxv" => return Some(Replacement::AuxiliaryVector),
        "/etc/passwd" if has_ordinary_user => {
            format!("root:x:0:0::/root:/bin/sh\nodradek:x:{USER_ID}:{USER_ID}::{WORKING_DIRECTORY}:/bin/sh\n")
        }
        "/etc/group" if has_ordinary_user => format!("root:x:0:\nodradek:x:{USER_ID}:\n"),
        "/etc/nsswitch.conf" => "hosts: files dns\npasswd: files\ngroup: files\n".to_owned(),
        // With `use-vc`, queries use TCP.
        "/etc/resolv.conf" => "nameserver 127.0.0.53\noptions use-vc\n".to_owned(),
        "/etc/host.conf" | "/etc/gai.conf" => String::new(),
        "/proc/meminfo" => {
            format!("MemTotal: {MEMORY_KIB} kB\nMemFree: {FREE_MEMORY_KIB} kB\nMemAvailable: {FREE_MEMORY_KIB} kB\n")
        }
        "/proc/cpuinfo" => for_each_processor(|index| format!("processor\t: {index}\nmodel name\t: Simulated\n\n")),
        "/proc/stat" => format!(
            "cpu  1 0 1 1 0 0 0 0 0 0\n{}",
            for_each_processor(|index| format!("cpu{index} 1 0 1 1 0 0 0 0 0 0\n"))
        ),
        // Without a table of mounts `df` prints a warning, which RabbitMQ's disk monitor cannot parse.
        "/proc/mounts" | "/proc/self/mounts" => "/dev/root / ext4 rw,noatime 0 0\n".to_owned(),
        "/proc/self/mountinfo" => "1 0 240:0 / / rw,noatime - ext4 /dev/root rw\n".to_owned(),
        "/proc/loadavg" => "0.00 0.00 0.00 1/1 1\n".to_owned(),
        "/proc/self/stat" => format!("1 (program) R{}\n", " 1".repeat(49)),
        "/proc/self/statm" => "1 1 1 1 0 1 0\n".to_owned(),
        "/sys/devices/system/cpu/online" | "/sys/devices/system/cpu/possible" => format!("0-{}\n", PROCESSORS - 1),
        "/proc/self/exe" => return None,
        _ if DESCRIPTOR_FOLDERS.iter().any(|folder| path.starts_with(folder)) => return None,
        // All JVMs of a user share the folder of performance counters, and name their files by process id.
        _ if ["/proc/", "/sys/", "/tmp/hsperfdata_"].iter().any(|prefix| path.starts_with(prefix)) => {
            return Some(Replacement::Missing);
        }
        // A program must not take input from the user's terminal.
        "/dev/tty" => return Some(Replacement::Missing),
        _ => return None,
    };
    Some(Replacement::Content(content.into_bytes()))
}

/// The further files that entry scripts and runtimes read in a container. Its cgroup has no limits.
fn in_container(path: &str) -> Option<Replacement> {
    let content = match path {
        "/etc/hostname" | "/proc/sys/kernel/hostname" => return Some(Replacement::HostName),
        "/proc/self/status" => return Some(Replacement::Status),
        "/proc/sys/kernel/cap_last_cap" => &format!("{LAST_CAPABILITY}\n"),
        "/proc/self/cgroup" => "0::/\n",
        "/sys/fs/cgroup/memory.max" => "max\n",
        "/sys/fs/cgroup/cpu.max" => "max 100000\n",
        _ => return None,
    };
    Some(Replacement::Content(content.into()))
}

/// Whether a canonical path is one of the files in `/proc` and `/sys` that a program does not have.
pub fn is_hidden(path: &Path, identity: &Identity) -> bool {
    (path.starts_with("/proc") || path.starts_with("/sys"))
        && replacement(&path.to_string_lossy(), identity) == Some(Replacement::Missing)
}

/// The bytes of a `struct utsname`.
pub fn system_name(host_name: &str) -> Vec<u8> {
    let field = |text: &str| text.bytes().take(64).chain(std::iter::repeat(0)).take(65).collect::<Vec<u8>>();
    ["Linux", host_name, "6.1.0", "#1", MACHINE_NAME, "(none)"].into_iter().flat_map(field).collect()
}

/// The bytes of a `struct sysinfo`.
pub fn system_info(now_ns: i64) -> Vec<u8> {
    // The uptime, three loads, total and free memory, four unused sizes, the processes, two unused sizes, and the sizes' unit.
    words(&[(now_ns / SECOND) as u64, 0, 0, 0, MEMORY_KIB << 10, FREE_MEMORY_KIB << 10, 0, 0, 0, 0, 1, 0, 0, 1])
}
