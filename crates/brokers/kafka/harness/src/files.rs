//! Finds the files of a broker that disk faults act on.

use harness::context::RunContext;
use host::World;
use plan::Plan;
use program_harness::original::files_in;
use trace::Name;

use super::nodes::log_dirs;

/// The path prefixes on the disk of the log directory `log_dir`, counted from 1.
pub(super) fn log_dir_prefixes(plan: &Plan, log_dir: u32) -> Vec<String> {
    let failing = log_dirs(&plan.cluster).into_iter().nth(log_dir.saturating_sub(1) as usize);
    // `metadata.log.dir` is the first of `log.dirs`.
    let metadata = (log_dir == 1 && plan.cluster.controllers > 0).then(|| "metadata".to_owned());
    failing.into_iter().chain(metadata).map(|directory| format!("{directory}/")).collect()
}

/// The path and length of the longest segment of a replica.
pub(super) fn longest_segment(
    world: &World,
    plan: &Plan,
    node: Name,
    topic: &str,
    partition: u32,
) -> Option<(String, u64)> {
    let disk = world.disk(node);
    let directories = log_dirs(&plan.cluster).into_iter();
    let mut candidate_paths = directories.map(|directory| format!("{directory}/{topic}-{partition}"));
    let (directory, entries) = candidate_paths.find_map(|path| disk.list(&path).ok().map(|entries| (path, entries)))?;
    let files = entries.into_iter().filter(|entry| entry.name.ends_with(".log"));
    let segments = files.filter_map(|entry| {
        let path = format!("{directory}/{}", entry.name);
        let length = disk.read(&path).ok()?.len() as u64;
        Some((path, length))
    });
    segments.filter(|(_, length)| *length > 0).max_by_key(|(_, length)| *length)
}

/// The same on a node of the original.
pub(super) fn longest_real_segment(run: &RunContext, node: Name, topic: &str, partition: u32) -> Option<(String, u64)> {
    let mut paths = log_dirs(&run.plan.cluster).into_iter().map(|directory| format!("{directory}/{topic}-{partition}"));
    let (files, directory) = paths.find_map(|path| Some((files_in(run, node, &path)?, path)))?;
    let segments = files.into_iter().filter(|(name, length)| name.ends_with(".log") && *length > 0);
    segments.max_by_key(|(_, length)| *length).map(|(name, length)| (format!("{directory}/{name}"), length))
}
