//! Defines the caller's handle of a program, which is either live or that of an overlay with a cache.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::rc::Rc;

use super::cache::{Player, Request, Response, StepResult};
use super::credentials::Identity;
use super::{LiveProgram, Overlay};
use crate::{Clock, ConnectionId, ContainerProcess, Error, Input, Options, Output, SocketReport, Step, Watcher};

/// A program with all its threads and processes, which run only during [`Program::run`]. Dropping it kills them, and so does
/// the end of the thread that started it.
///
/// While a program exists, no other thread of this process should start a process. That process would briefly hold the
/// program's descriptors open, which can change a run.
pub struct Program(Kind);

enum Kind {
    Live(Box<LiveProgram>),
    Cached(CachedProgram),
}

/// A program of a player, with the results of its steps that the caller has not taken.
struct CachedProgram {
    player: Rc<Player>,
    number: u32,
    sockets: SocketReport,
    unseeded_files: Vec<PathBuf>,
    unsignalled_child: Option<String>,
}

impl Program {
    /// Starts a program. It does nothing until [`Program::run`].
    ///
    /// # Errors
    /// If the program is missing or cannot be executed, or if the machine forbids tracing.
    pub fn start(options: &Options) -> Result<Program, Error> {
        Program::start_in(options, &Overlay::transparent(&options.dir)?)
    }

    /// Like [`Program::start`], with the files and the working directory of an overlay.
    ///
    /// # Errors
    /// As for [`Program::start`].
    pub fn start_in(options: &Options, overlay: &Overlay) -> Result<Program, Error> {
        Program::start_with(options, overlay, Identity::Real)
    }

    /// Like [`Program::start_in`], but the program sees the ordinary user `odradek` as itself and as the owner of all
    /// files, whether or not the real user is root.
    ///
    /// # Errors
    /// As for [`Program::start`].
    pub fn start_as_ordinary_user(options: &Options, overlay: &Overlay) -> Result<Program, Error> {
        Program::start_with(options, overlay, Identity::Ordinary)
    }

    /// Starts a program in an overlay [of a container](Overlay::of_container).
    ///
    /// # Errors
    /// As for [`Program::start`].
    pub fn start_in_container(
        options: &Options,
        overlay: &Overlay,
        process: &ContainerProcess,
    ) -> Result<Program, Error> {
        Program::start_with(options, overlay, Identity::Container(process.clone()))
    }

    fn start_with(options: &Options, overlay: &Overlay, identity: Identity) -> Result<Program, Error> {
        overlay.tree().accesses.on_program_started();
        let Some(player) = overlay.player.clone() else {
            return Ok(Program(Kind::Live(Box::new(LiveProgram::start(options, overlay, &identity)?))));
        };
        let number = player.start(Request::Start { options: Box::new(options.clone()), identity })?;
        let (sockets, unseeded_files, unsignalled_child) = Default::default();
        Ok(Program(Kind::Cached(CachedProgram { player, number, sockets, unseeded_files, unsignalled_child })))
    }

    /// Queues an event, which the program notices in its next step.
    pub fn input(&mut self, input: Input) {
        match &mut self.0 {
            Kind::Live(program) => program.input(input),
            // The next step fails too.
            Kind::Cached(it) => _ = it.player.send(it.number, Request::Input(input), None),
        }
    }

    /// Makes all changes to the machine's files durable at once.
    pub fn sync_files(&mut self) {
        match &mut self.0 {
            Kind::Live(program) => program.overlay.tree().disk.sync_all(),
            Kind::Cached(it) => _ = it.player.send(it.number, Request::SyncFiles, None),
        }
    }

    /// Queues an established connection from the machine `host`, which the program can accept in its next step. Inputs
    /// for it may follow at once. Returns `None` unless the port is [reachable](crate::ListeningPort::is_reachable).
    pub fn connect_from(&mut self, host: &str, port: u16) -> Option<ConnectionId> {
        match &mut self.0 {
            Kind::Live(program) => program.connect_from(host, port),
            Kind::Cached(it) => match it.player.send(it.number, Request::Connect { host: host.into(), port }, None) {
                Ok(Response::Connected(id)) => id,
                _ => None,
            },
        }
    }

    /// Describes the sockets as the latest step has left them.
    pub fn report_sockets(&mut self) -> SocketReport {
        match &mut self.0 {
            Kind::Live(program) => program.report_sockets(),
            Kind::Cached(CachedProgram { sockets, .. }) => {
                let lasting = SocketReport { aborted: Vec::new(), timeouts: Vec::new(), ..sockets.clone() };
                std::mem::replace(sockets, lasting)
            }
        }
    }

    /// Runs the program until all its threads wait, or for about 1 ms of simulated time.
    ///
    /// # Errors
    /// If the program spins, waits for something outside the simulation, or cannot be traced any more. It is dead then.
    pub fn run(&mut self, clock: Clock) -> Result<Step, Error> {
        self.run_step(clock, None)
    }

    /// Like [`Program::run`], but passes each action to `watcher`. The step has only the outputs that the watcher did
    /// not get. A watcher that never ends a step does not change the run.
    ///
    /// # Errors
    /// As [`Program::run`].
    pub fn run_watched(&mut self, clock: Clock, watcher: Watcher<'_>) -> Result<Step, Error> {
        self.run_step(clock, Some(watcher))
    }

    fn run_step(&mut self, clock: Clock, watcher: Option<Watcher<'_>>) -> Result<Step, Error> {
        match &mut self.0 {
            Kind::Live(program) => program.run(clock, watcher),
            Kind::Cached(program) => program.run(clock, watcher),
        }
    }

    /// Returns the actions that no [`Step`] has returned. After an error of [`Program::run`], these are the program's last.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        match &mut self.0 {
            Kind::Live(program) => program.take_outputs(),
            Kind::Cached(it) => it.player.take_outputs(it.number),
        }
    }

    /// Returns the executables and libraries whose code seems to read the processor's random numbers at a place that
    /// the tracer could not replace, so that the seed does not decide them. Each file is returned once.
    pub fn take_unseeded_files(&mut self) -> Vec<PathBuf> {
        match &mut self.0 {
            Kind::Live(program) => program.take_unseeded_files(),
            Kind::Cached(program) => std::mem::take(&mut program.unseeded_files),
        }
    }

    /// Returns the name of a process with a handler for SIGTERM that was still alive when that signal killed the first one.
    pub fn take_unsignalled_child(&mut self) -> Option<String> {
        match &mut self.0 {
            Kind::Live(program) => program.take_unsignalled_child(),
            Kind::Cached(program) => program.unsignalled_child.take(),
        }
    }

    /// Ends the program, after each of its processes with a known [runtime](crate::Runtime) has listed its stacks. With
    /// `is_at_action`, only the process of the latest [`Action`](crate::Action) does, and that action's thread stays in its call.
    ///
    /// A program with a cache has no stacks.
    pub fn into_stacks(self, is_at_action: bool) -> Vec<crate::StackDump> {
        match self.0 {
            Kind::Live(mut program) => program.dump_stacks(is_at_action),
            Kind::Cached(_) => Vec::new(),
        }
    }

    /// For tests: saves a checkpoint in an empty file, kills the program and restores it. Returns the reason if the program could
    /// not be saved, and so goes on.
    pub fn save_and_restore(&mut self, file: &File) -> io::Result<Option<String>> {
        let Kind::Live(program) = &mut self.0 else { return Err(io::ErrorKind::Unsupported.into()) };
        let mut output = BufWriter::new(file);
        if let Err(refusal) = program.save(&mut output).and_then(|()| output.flush()) {
            return Ok(Some(refusal.to_string()));
        }
        program.group.kill();
        **program = LiveProgram::restore(file, file.metadata()?.len(), &program.overlay)?;
        Ok(None)
    }
}

impl CachedProgram {
    fn run(&mut self, clock: Clock, watcher: Option<Watcher<'_>>) -> Result<Step, Error> {
        let request = Request::Step { clock, is_watched: watcher.is_some() };
        let Response::Step(result) = self.player.send(self.number, request, watcher)? else {
            unreachable!("a step has the response of a step")
        };
        let StepResult { step, sockets, unseeded_files, unsignalled_child } = *result;
        (self.sockets.listening, self.sockets.full) = (sockets.listening, sockets.full);
        self.sockets.aborted.extend(sockets.aborted);
        self.sockets.timeouts.extend(sockets.timeouts);
        self.unseeded_files.extend(unseeded_files);
        self.unsignalled_child = unsignalled_child.or(self.unsignalled_child.take());
        Ok(step)
    }
}

impl Drop for CachedProgram {
    fn drop(&mut self) {
        self.player.kill(self.number);
    }
}
