//! Runs one program several times with a cache, and compares it with runs from the start.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use tempfile::TempDir;
use tracer::{Cache, CacheUsage, ConnectionId, Input, Overlay, Program};

use crate::checkpoints::executable;
use crate::harness::{Run, SECOND, Stepping, exclusive, options};

const LIMIT: u64 = 1 << 30;

/// A working directory with the file `original`, and the folder of a cache.
struct Project {
    dir: TempDir,
    folder: TempDir,
}

impl Project {
    fn new() -> Project {
        let project = Project { dir: tempfile::tempdir().unwrap(), folder: tempfile::tempdir().unwrap() };
        fs::write(project.dir.path().join("original"), "abc").unwrap();
        project
    }

    /// Sends each process of the server its messages, and kills it. Returns all output and the final log.
    fn run(&self, cache: Option<&Cache>, processes: &[&[&str]]) -> (String, String) {
        let (storage, mut printed) = (tempfile::tempdir().unwrap(), String::new());
        let overlay = Overlay::new(self.dir.path(), &storage.path().join("storage"), |_, _| false).unwrap();
        let overlay = cache.cloned().into_iter().fold(overlay, Overlay::with_cache);
        for (start, messages) in (0..).step_by(100).zip(processes) {
            let guard = exclusive();
            let program =
                Program::start_in(&options(&[executable().to_str().unwrap(), "server"], self.dir.path()), &overlay);
            let mut run = Run::of(program.unwrap(), tempfile::tempdir().unwrap(), guard);
            (run.stepping, run.clock.now_ns) = (Stepping::AtOutputs, start * SECOND);
            let received = messages.iter().map(|message| Input::Received(ConnectionId(0), message.as_bytes().into()));
            for (second, input) in (start + 1..).zip([Input::Connected(ConnectionId(0))].into_iter().chain(received)) {
                _ = run.until(second);
                run.program.input(input);
            }
            _ = run.until(start + 50);
            printed += &run.printed;
        }
        (printed, fs::read_to_string(overlay.working_directory().unwrap().join("log")).unwrap_or_default())
    }

    /// Runs the server with a cache of its own process, as another worker has, and checks the result.
    fn usage(&self, limit: u64, processes: &[&[&str]]) -> CacheUsage {
        let cache = Cache::new(self.folder.path(), limit);
        assert_eq!(self.run(Some(&cache), processes), self.run(None, processes));
        let usage = cache.take_usage();
        assert_eq!(usage.mismatch, None);
        usage
    }

    fn checkpoints(&self) -> Vec<fs::Metadata> {
        let paths = fs::read_dir(self.folder.path()).unwrap().map(|entry| entry.unwrap().path());
        paths
            .filter(|path| path.extension().unwrap() == "checkpoint")
            .map(|path| Path::metadata(&path).unwrap())
            .collect()
    }
}

#[test]
#[ignore = "slow"]
fn a_run_with_another_input_branches_from_a_checkpoint_that_only_its_owner_can_read() {
    let project = Project::new();
    assert_eq!(project.usage(LIMIT, &[&["a", "b"]]).replayed, 0);
    project.usage(LIMIT, &[&["a", "c"]]);
    let usage = project.usage(LIMIT, &[&["a", "dd", "e"]]);
    assert!(usage.replayed > 0 && usage.restored == 1, "{usage:?}");
    assert!(project.checkpoints().iter().all(|file| file.permissions().mode() & 0o077 == 0));
}

#[test]
#[ignore = "slow"]
fn a_restart_follows_a_tape_only_if_the_first_process_has_left_the_same_files() {
    let project = Project::new();
    project.usage(LIMIT, &[&["a"], &["b"]]);
    let same = project.usage(LIMIT, &[&["a"], &["b"]]);
    let other = project.usage(LIMIT, &[&["aa"], &["b"]]);
    assert!(same.replayed > 2 * other.replayed, "{same:?} {other:?}");
}

#[test]
#[ignore = "slow"]
fn a_checkpoint_that_does_not_fit_is_refused_and_costs_only_time() {
    let project = Project::new();
    project.usage(40_000, &[&["a"]]);
    let usage = project.usage(40_000, &[&["b"]]);
    assert!(usage.refusal.unwrap().contains("available space") && project.checkpoints().is_empty());
}

#[test]
#[ignore = "slow"]
fn the_checkpoint_that_was_used_longest_ago_makes_room_for_a_new_one() {
    let project = Project::new();
    let restart_after = |first, limit| ["x", "y"].map(|last| project.usage(limit, &[&[first], &[last]]).saved);
    restart_after("a", LIMIT);
    let limit = project.checkpoints().iter().map(fs::Metadata::len).max().unwrap() * 7 / 2;
    let saved: u64 = ["bb", "ccc", "dddd"].into_iter().flat_map(|first| restart_after(first, limit)).sum();
    assert!(saved >= 3 && project.checkpoints().iter().map(fs::Metadata::len).sum::<u64>() <= limit, "{saved}");
}

#[test]
#[ignore = "slow"]
fn a_program_that_does_not_repeat_its_tape_is_a_mismatch() {
    let (project, messages) = (Project::new(), ["a", "?", "b"]);
    project.usage(LIMIT, &[&messages]);
    fs::write(project.dir.path().join("original"), "abcdef").unwrap();
    let cache = Cache::new(project.folder.path(), LIMIT);
    project.run(Some(&cache), &[&["a", "?", "c"]]);
    assert!(cache.take_usage().mismatch.unwrap().contains("did not repeat"));
}

#[test]
#[ignore = "slow"]
fn a_damaged_checkpoint_is_a_mismatch() {
    let project = Project::new();
    ["a", "b"].into_iter().for_each(|message| _ = project.usage(LIMIT, &[&[message]]));
    for path in fs::read_dir(project.folder.path()).unwrap().map(|entry| entry.unwrap().path()) {
        path.extension().filter(|it| *it == "checkpoint").inspect(|_| fs::write(&path, "damaged file").unwrap());
    }
    let cache = Cache::new(project.folder.path(), LIMIT);
    project.run(Some(&cache), &[&["c"]]);
    assert!(cache.take_usage().mismatch.unwrap().contains("cannot restore"));
}
