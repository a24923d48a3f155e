//! Runs the functions of table.c, which make each system call that the tracer knows.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use tracer::Program;

use crate::comparison::{STARTS, assert_same_as_native, trace};
use crate::harness::compile;

pub fn executable() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| compile("table").canonicalize().unwrap())
}

/// The functions that reach a state which no checkpoint can hold, with the reasons.
const REFUSED: &[(&str, &str)] = &[
    ("memory", "the state of a call of mlockall"),
    ("descriptors", "a descriptor of anon_inode:inotify"),
    ("names", "a removed file that is still in use"),
    ("named_pipes", "an open named pipe"),
    ("attributes", "the state of a call of setxattr"),
];

fn assert_as_on_linux(functions: &[&str]) {
    for function in functions {
        let refusals = assert_same_as_native(executable, function, &STARTS);
        let expected = REFUSED.iter().filter(|it| it.0 == *function).map(|it| it.1);
        assert_eq!(refusals, Vec::from_iter(expected), "in {function}");
    }
}

#[test]
#[ignore = "slow"]
fn calls_on_memory_and_robust_futexes_have_the_results_of_linux() {
    assert_as_on_linux(&["memory", "futexes"]);
}

#[test]
#[ignore = "slow"]
fn calls_on_descriptors_have_the_results_of_linux() {
    assert_as_on_linux(&["descriptors", "polls", "sockets"]);
}

#[test]
#[ignore = "slow"]
fn calls_on_files_have_the_results_of_linux() {
    assert_as_on_linux(&["files", "names", "attributes", "named_pipes"]);
}

#[test]
#[ignore = "slow"]
fn calls_on_clocks_have_the_results_of_linux() {
    assert_as_on_linux(&["clocks", "timers"]);
}

#[test]
#[ignore = "slow"]
fn calls_on_processes_have_the_results_of_linux() {
    assert_as_on_linux(&["processes", "signals", "identity"]);
}

#[test]
#[ignore = "slow"]
fn the_ordinary_user_may_set_its_own_ids_as_on_linux() {
    assert_same_as_native(executable, "users", &[Program::start_as_ordinary_user]);
}

#[test]
#[ignore = "slow"]
fn absent_calls_are_not_reported_and_take_no_time_so_that_an_outer_filter_may_refuse_them() {
    let mut run = trace(executable, "absent", 1, Program::start_in);
    assert_eq!((&*run.finish(), &run.outputs[..]), ("0\n", &[][..]));
}
