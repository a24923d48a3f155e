//! Compiles program.c, and runs its functions with scripted inputs.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use tempfile::TempDir;
use tracer::{Action, Clock, Error, Exit, Input, Next, Options, Output, Program, Step};

pub const SECOND: u64 = 1_000_000_000;
/// The wall clock at the start, in seconds.
pub const EPOCH: i64 = 1_700_000_000;

/// No thread may start a process while another runs a program.
pub fn exclusive() -> MutexGuard<'static, ()> {
    static LOCK: Mutex<()> = Mutex::new(());
    LOCK.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Compiles a C file of this folder. The caller holds [`exclusive`].
pub fn compile(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("traced-{name}"));
    let source = format!("{}/tests/all/{name}.c", env!("CARGO_MANIFEST_DIR"));
    assert!(Command::new("cc").args(["-O1", "-pthread", &source, "-o"]).arg(&path).status().unwrap().success());
    path
}

fn executable() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| compile("program"))
}

pub fn options(command: &[&str], dir: &Path) -> Options {
    Options {
        command: command.iter().map(Into::into).collect(),
        env: vec![("PATH".into(), "/usr/bin:/bin".into())],
        dir: dir.to_owned(),
        host_name: "test".into(),
        hosts: vec!["listed".into()],
        seed: 1,
        has_other_random_bytes: false,
        spin_limit: Duration::from_secs(20),
        loops: Some(Vec::new()),
    }
}

/// The points at which the steps of a run end.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stepping {
    Plain,
    /// Each output ends a step too.
    AtOutputs,
    /// The same, and the program is restored from a checkpoint after each step.
    Restored,
}

/// One run of a function of program.c.
pub struct Run {
    pub program: Program,
    pub clock: Clock,
    pub printed: String,
    /// All outputs but printed text and opened files.
    pub outputs: Vec<Output>,
    /// The files that were opened for writing.
    pub written: Vec<PathBuf>,
    pub exit: Option<Exit>,
    pub stepping: Stepping,
    /// The number of restores, and the distinct reasons why checkpoints were refused.
    pub restores: u32,
    pub refusals: Vec<String>,
    /// The end of each step, in nanoseconds.
    pub times: Vec<u64>,
    pub dir: TempDir,
    _exclusive: MutexGuard<'static, ()>,
}

impl Run {
    pub fn start(function: &str, seed: u64) -> Run {
        let (_exclusive, dir) = (exclusive(), tempfile::tempdir().unwrap());
        let mut options = Options { seed, ..options(&[executable().to_str().unwrap(), function], dir.path()) };
        if matches!(function, "spin" | "lock_twice") {
            options.spin_limit = Duration::from_millis(400);
        }
        Run::of(Program::start(&options).unwrap(), dir, _exclusive)
    }

    pub fn of(program: Program, dir: TempDir, _exclusive: MutexGuard<'static, ()>) -> Run {
        let clock = Clock { now_ns: 0, wall_offset_ns: EPOCH * SECOND as i64 };
        let (printed, outputs, written, restores, refusals, times) = Default::default();
        Run {
            program,
            clock,
            printed,
            outputs,
            written,
            exit: None,
            stepping: Stepping::Plain,
            restores,
            refusals,
            times,
            dir,
            _exclusive,
        }
    }

    /// Runs the program until it ends, or up to a time in seconds.
    pub fn until(&mut self, seconds: u64) -> Result<(), Error> {
        while self.exit.is_none() {
            let step = self.step()?;
            self.times.push(step.until_ns);
            for output in step.outputs {
                match output {
                    Output::Printed(_, bytes) => self.printed += &String::from_utf8(bytes).unwrap(),
                    Output::Opened { path, for_writing } => self.written.extend(for_writing.then_some(path)),
                    other => self.outputs.push(other),
                }
            }
            match step.next {
                Next::Exited(exit) => self.exit = Some(exit),
                Next::At(time) if time < seconds * SECOND => self.clock.now_ns = time,
                Next::At(_) | Next::Input => break,
            }
        }
        self.clock.now_ns = seconds * SECOND;
        Ok(())
    }

    fn step(&mut self) -> Result<Step, Error> {
        if self.stepping == Stepping::Plain {
            return self.program.run(self.clock);
        }
        let mut outputs = Vec::new();
        let mut step = self.program.run_watched(self.clock, &mut |action| match action {
            Action::Output(Output::Opened { for_writing: false, .. }) | Action::Synced(_) => ControlFlow::Continue(()),
            Action::Output(output) => {
                outputs.push(output);
                ControlFlow::Break(())
            }
        })?;
        step.outputs.splice(..0, outputs);
        if self.stepping == Stepping::Restored && !matches!(step.next, Next::Exited(_)) {
            match self.program.save_and_restore(&tempfile::tempfile().unwrap()).unwrap() {
                None => self.restores += 1,
                Some(reason) if self.refusals.contains(&reason) => {}
                Some(reason) => self.refusals.push(reason),
            }
        }
        Ok(step)
    }

    /// Gives the program an input at a time in seconds.
    pub fn input_at(&mut self, seconds: u64, input: Input) {
        self.until(seconds).unwrap();
        self.program.input(input);
    }

    /// Runs the program to its successful end, and returns what it printed.
    pub fn finish(&mut self) -> String {
        self.until(10_000).unwrap();
        assert_eq!(self.exit, Some(Exit::Status(0)), "{}", self.printed);
        self.printed.clone()
    }
}

pub fn printed_by(function: &str, seed: u64) -> String {
    Run::start(function, seed).finish()
}
