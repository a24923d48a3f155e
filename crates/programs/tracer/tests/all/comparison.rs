//! Runs a function of a C program both natively and traced, and compares the output and the exit.

use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;

use tracer::{Error, Exit, Options, Overlay, Program};

use crate::harness::{Run, Stepping, exclusive, options};

/// Compiles the program at its first use. The caller holds [`exclusive`].
type Executable = fn() -> &'static Path;
type Start = fn(&Options, &Overlay) -> Result<Program, Error>;

pub const STARTS: [Start; 2] = [Program::start_in, Program::start_as_ordinary_user];

/// Runs a function to its end in an overlay of an empty folder.
pub fn trace(executable: Executable, function: &str, seed: u64, start: Start) -> Run {
    trace_with(executable, function, seed, start, Stepping::Plain)
}

fn trace_with(executable: Executable, function: &str, seed: u64, start: Start, stepping: Stepping) -> Run {
    let (guard, scratch) = (exclusive(), tempfile::tempdir().unwrap());
    let dir = scratch.path().join("dir");
    std::fs::create_dir(&dir).unwrap();
    let overlay = Overlay::new(&dir, &scratch.path().join("storage"), |_, _| false).unwrap();
    overlay.keep_private("/dev/shm".as_ref()).unwrap();
    let options = Options { seed, ..options(&[executable().to_str().unwrap(), function], &dir) };
    let mut run = Run::of(start(&options, &overlay).unwrap(), scratch, guard);
    run.stepping = stepping;
    run.until(100).unwrap();
    run
}

/// Asserts that restoring a function at each step changes neither its output nor its times. Returns the reasons of refused checkpoints.
pub fn assert_same_after_restores(executable: Executable, function: &str, start: Start) -> Vec<String> {
    let [plain, restored] = [Stepping::AtOutputs, Stepping::Restored].map(|stepping| {
        let Run { printed, outputs, exit, times, restores, refusals, .. } =
            trace_with(executable, function, 1, start, stepping);
        (printed, (outputs, exit, times), restores, refusals)
    });
    restored.0.lines().zip(plain.0.lines()).for_each(|(ours, theirs)| assert_eq!(ours, theirs, "in {function}"));
    assert_eq!((&restored.0, &restored.1), (&plain.0, &plain.1), "in {function}");
    assert!(restored.2 > 0 || !restored.3.is_empty(), "{function} has no step after which it could be saved");
    restored.3
}

/// Also makes the comparison of [`assert_same_after_restores`], and returns its result.
pub fn assert_same_as_native(executable: Executable, function: &str, starts: &[Start]) -> Vec<String> {
    let native = {
        let (_guard, dir) = (exclusive(), tempfile::tempdir().unwrap());
        Command::new(executable()).arg(function).current_dir(&dir).output().unwrap()
    };
    let exit = native.status.code().map(Exit::Status).or(native.status.signal().map(Exit::Signal));
    let printed = String::from_utf8(native.stdout).unwrap();
    assert!(!printed.is_empty(), "{function} printed nothing: {exit:?}");
    for (seed, start) in (1..).zip(starts) {
        let run = trace(executable, function, seed, *start);
        run.printed.lines().zip(printed.lines()).for_each(|(ours, theirs)| assert_eq!(ours, theirs, "in {function}"));
        assert!(run.printed == printed, "native:\n{printed}\ntraced:\n{}", run.printed);
        assert_eq!((run.exit, &run.outputs[..]), (exit, &[][..]));
    }
    assert_same_after_restores(executable, function, starts[0])
}
