//! Tests threads, child processes, signals and files.

use tracer::{Exit, Input};

use crate::harness::Run;

#[test]
fn signals_interrupt_or_restart_calls_as_on_linux_and_sigterm_ends_the_program() {
    let mut run = Run::start("signals", 1);
    run.input_at(20, Input::Terminate);
    run.until(30).unwrap();
    assert_eq!(run.printed, "signal 14 at 2\n9 left\nsignal 14 at 4\nsignal 14 at 5\n");
    assert_eq!(run.exit, Some(Exit::Signal(15)));
}

#[test]
fn dropping_a_program_kills_a_child_that_has_left_its_session() {
    let mut run = Run::start("orphans", 1);
    run.until(1).unwrap();
    let dir = run.dir.path().canonicalize().unwrap();
    let processes = std::fs::read_dir("/proc").unwrap().map(|entry| entry.unwrap().path());
    let own: Vec<_> = processes.filter(|it| it.join("cwd").read_link().is_ok_and(|cwd| cwd == dir)).collect();
    // A zombie has no executable.
    let count_running = || own.iter().filter(|process| process.join("exe").exists()).count();
    assert_eq!(count_running(), 2);
    drop(run);
    assert_eq!(count_running(), 0);
}

#[test]
fn the_machine_is_hidden_and_written_files_are_reported_after_all_descriptors_were_closed() {
    let mut run = Run::start("files", 1);
    assert_eq!(run.finish(), "-1 3\n");
    assert_eq!(run.written, [run.dir.path().canonicalize().unwrap().join("state")]);
}

#[test]
fn the_working_directory_has_the_same_path_in_every_run() {
    let mut run = Run::start("paths", 1);
    assert_eq!(run.finish(), "/odradek-work\n/odradek-work/a/new\n/odradek-work/a\n");
    assert_eq!(run.written, [run.dir.path().canonicalize().unwrap().join("a/old")]);
}
