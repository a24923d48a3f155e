//! Runs a function of a C program both natively and traced, and compares the output and the exit.

use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;

use tracer::{Error, Exit, Options, Overlay, Program};

use crate::harness::{Run, exclusive, options};

/// Compiles the program at its first use. The caller holds [`exclusive`].
type Executable = fn() -> &'static Path;
type Start = fn(&Options, &Overlay) -> Result<Program, Error>;

pub const STARTS: [Start; 2] = [Program::start_in, Program::start_as_ordinary_user];

/// Runs a function to its end in an overlay of an empty folder.
pub fn trace(executable: Executable, function: &str, seed: u64, start: Start) -> Run {
    let (guard, scratch) = (exclusive(), tempfile::tempdir().unwrap());
    let dir = scratch.path().join("dir");
    std::fs::create_dir(&dir).unwrap();
    let overlay = Overlay::new(&dir, &scratch.path().join("storage"), |_, _| false).unwrap();
    let options = Options { seed, ..options(&[executable().to_str().unwrap(), function], &dir) };
    let mut run = Run::of(start(&options, &overlay).unwrap(), scratch, guard);
    run.until(100).unwrap();
    run
}

pub fn assert_same_as_native(executable: Executable, function: &str, starts: &[Start]) {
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
}
