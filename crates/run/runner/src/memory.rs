//! Finds the memory that this process may use, and refuses a run that is estimated to need more.

use std::path::Path;
use std::sync::LazyLock;

use plan::Plan;
use rustix::process::{Resource, getrlimit};

use crate::files::input::{TEXT_LIMIT, peek};

/// The variable that starts a run whatever its estimate.
const SKIP_VARIABLE: &str = "ODRADEK_SKIP_MEMORY_CHECK";

/// Returns the text of a file of the operating system, if it exists.
type ReadFile<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// The memory that a node of an original usually takes, in bytes.
const ORIGINAL_NODE_BYTES: u64 = 350 << 20;
/// The memory below which no such node works.
const MIN_ORIGINAL_NODE_BYTES: u64 = 100 << 20;

static RESIDENT_LIMIT: LazyLock<Option<(u64, &str)>> =
    LazyLock::new(|| resident_limit(&|path| String::from_utf8(peek(path, TEXT_LIMIT)?).ok()));

/// The bytes of memory and swap that this process can get. `None` outside Linux.
pub(crate) fn limit() -> Option<u64> {
    RESIDENT_LIMIT.map(|(bytes, _)| bytes)
}

/// The number of runs of a plan on an original for which there is memory, and at least 1. `None` for any other plan.
pub fn originals_that_fit(plan: &Plan) -> Option<usize> {
    let runs = RESIDENT_LIMIT.as_ref()?.0.checked_div(original_nodes(plan) * ORIGINAL_NODE_BYTES)?;
    Some(usize::try_from(runs).unwrap_or(usize::MAX).max(1))
}

/// The number of further runs of this plan that may go on at once: one for each core, as far as they fit into the memory.
pub fn max_jobs(plan: &Plan) -> usize {
    let cores = crate::pool::size(None).min(originals_that_fit(plan).unwrap_or(usize::MAX));
    let fit = |jobs: &usize| {
        limit().is_none_or(|limit| scenario::exceeds_resident_memory(plan, limit / *jobs as u64, false).is_none())
    };
    (1..=cores).rev().find(fit).unwrap_or(1)
}

fn original_nodes(plan: &Plan) -> u64 {
    let quorum = plan.quorum();
    let nodes = plan.machines().brokers + quorum.zookeepers + if quorum.combined { 0 } else { quorum.controllers };
    if plan.original.is_selected() { nodes.into() } else { 0 }
}

/// Describes the limit that the run would exceed, with a line of help.
pub fn refusal(plan: &Plan) -> Option<String> {
    if std::env::var_os(SKIP_VARIABLE).is_some_and(|value| value == "1") {
        return None;
    }
    let (nodes, skip) = (original_nodes(plan), format!("{SKIP_VARIABLE}=1 starts the run anyway"));
    if let Some((limit, source)) = RESIDENT_LIMIT.filter(|(limit, _)| nodes * MIN_ORIGINAL_NODE_BYTES > *limit) {
        let (needed, limit) = ((nodes * ORIGINAL_NODE_BYTES) >> 20, limit >> 20);
        return Some(format!(
            "the {nodes} nodes of the original need about {needed} MiB of memory, above the limit of {limit} MiB \
             ({source})\nhelp: use fewer nodes, or raise the limit; {skip}"
        ));
    }
    // A worker streams its events, so it holds no trace.
    let traced = false;
    let address_space =
        || Some((scenario::exceeds_memory(plan, getrlimit(Resource::As).current?, traced)?, "`ulimit -v`"));
    let resident = || {
        RESIDENT_LIMIT
            .and_then(|(limit, source)| Some((scenario::exceeds_resident_memory(plan, limit, traced)?, source)))
    };
    let (excess, source) = address_space().or_else(resident)?;
    let help = "lower `rate` or `value`, shorten [phases], or raise the limit";
    Some(format!("{excess} ({source})\nhelp: {help}; {skip}"))
}

/// The bytes of memory and swap that the process can get, and the source of that limit. `None` outside Linux.
fn resident_limit(read: ReadFile<'_>) -> Option<(u64, &'static str)> {
    let meminfo = read(Path::new("/proc/meminfo"))?;
    let total = |name: &str| {
        let kibibytes = meminfo.lines().find_map(|line| line.strip_prefix(name)?.strip_suffix("kB"))?;
        kibibytes.trim().parse::<u64>().ok()?.checked_mul(1024)
    };
    let (memory, swap) = (total("MemTotal:")?, total("SwapTotal:").unwrap_or(0));
    let limit = |controller, file| cgroup_limit(read, controller, file).unwrap_or(u64::MAX);
    let version_1 = limit("memory", "memory.limit_in_bytes").saturating_add(swap);
    let version_1 = version_1.min(limit("memory", "memory.memsw.limit_in_bytes"));
    let version_2 = limit("", "memory.max").saturating_add(swap.min(limit("", "memory.swap.max")));
    Some((memory.saturating_add(swap), "the machine's memory").min((version_1.min(version_2), "the process's cgroup")))
}

/// The lowest number in `file` of the process's cgroup and its ancestors. The controller of version 2 has no name.
fn cgroup_limit(read: ReadFile<'_>, controller: &str, file: &str) -> Option<u64> {
    let groups = read(Path::new("/proc/self/cgroup"))?;
    let group = groups.lines().find_map(|line| line.split_once(':')?.1.strip_prefix(controller)?.strip_prefix(":/"))?;
    let root = Path::new("/sys/fs/cgroup").join(controller);
    Path::new(group).ancestors().filter_map(|group| read(&root.join(group).join(file))?.trim().parse().ok()).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_of_the_machine_and_the_enclosing_cgroups_applies() {
        let limit = |files: &[(&str, &str)]| {
            let system =
                [("meminfo", "MemTotal:  8 kB\nSwapTotal:  1 kB\n"), ("self/cgroup", "4:memory:/c\n0::/a/b\n")];
            resident_limit(&|path| system.iter().chain(files).find(|it| path.ends_with(it.0)).map(|it| it.1.to_owned()))
        };
        let cgroup = |bytes| Some((bytes, "the process's cgroup"));
        assert_eq!(limit(&[("a/b/memory.max", "max\n")]), Some((9 * 1024, "the machine's memory")));
        assert_eq!(limit(&[("a/b/memory.max", "3000\n"), ("a/memory.max", "2000\n")]), cgroup(3024));
        assert_eq!(limit(&[("a/b/memory.max", "3000\n"), ("a/b/memory.swap.max", "0\n")]), cgroup(3000));
        assert_eq!(limit(&[("cgroup/memory/memory.limit_in_bytes", "1000\n")]), cgroup(2024), "a container's root");
        assert_eq!(resident_limit(&|_| None), None);
    }
}
