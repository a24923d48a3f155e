//! Starts a program, and leaves it stopped before its first instruction.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{CString, OsStr};
use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use rustix::fs::{Access, MemfdFlags, fstat, memfd_create};
use rustix::net::{AddressFamily, SocketFlags, SocketType, socketpair};
use rustix::pipe::{PipeFlags, pipe_with};

use super::arch::{STUB_CODE, Sysno, check_machine, random_instructions};
use super::calls::shared_memory::Segments;
use super::calls::unix_sockets::UnixSockets;
use super::clock::SimulatedClock;
use super::credentials::Identity;
use super::executable::Executable;
use super::inject::unexpected;
use super::layout::{CLOCK_PAGE, RETURN_STUB, SHARED, SHARED_SIZE};
use super::network::Network;
use super::overlay::{Caller, Entry, Kind, Overlay};
use super::spin::Spins;
use super::sys::core::Core;
use super::sys::shared::{Page, SharedPage};
use super::sys::spawn::{Child, FailedStep, spawn};
use super::sys::tracee::Tracee;
use super::sys::wait::{Group, Stop};
use super::thread::{FIRST_ID, INIT_ID, Process, Thread};
use super::watchdog::Watchdog;
use super::{LiveProgram, filter, vdso};
use crate::{Error, Exit, Options, Stream};

impl LiveProgram {
    pub(super) fn start(options: &Options, overlay: &Overlay, identity: &Identity) -> Result<LiveProgram, Error> {
        // Before version 23, Docker's default profile permits `ptrace` and not this call.
        let own_memory = Tracee(std::process::id() as i32).read::<1>(std::ptr::from_ref(options) as u64);
        own_memory.map_err(|source| Error::Forbidden { feature: "process_vm_readv", source })?;
        overlay.tree().on_program_started();
        let is_container = identity.container().is_some();
        assert_eq!(is_container, overlay.tree().container.is_some(), "a container's program needs a container's files");
        let (dir, credentials) = (first_directory(overlay, identity)?.path, identity.credentials());
        let caller = Caller { credentials: credentials.as_ref().filter(|_| is_container), ..Caller::default() };
        let resolve = |path: &Path| overlay.tree().resolve_executable(caller, &dir, path);
        let name = options.command.first().map_or(OsStr::new(""), |name| name);
        let path = find_program(name, options, resolve).ok_or_else(|| Error::NotFound(name.display().to_string()))?;
        let executable = Executable::find(&mut overlay.tree(), caller, &dir, &path)
            .map_err(|source| Error::NotExecutable { program: name.display().to_string(), source })?;
        let mut program = LiveProgram::fork(&executable.real, options, overlay, identity)?;
        program.report_read(dir.join(path));
        program.watchdog.begin_turn(program.group.leader());
        match run_until_executed(&mut program.group)? {
            Ok(()) => program.adopt_first_process(Some(executable))?,
            Err(exit) => return Err(start_error(exit, &program.clock.0, name)),
        }
        program.watchdog.end_turn();
        Ok(program)
    }

    /// Starts the executable at a real path without arguments, as the first process of a program that is being restored.
    pub(super) fn start_executable(
        path: &Path,
        spin_limit: Duration,
        overlay: &Overlay,
        identity: &Identity,
    ) -> io::Result<LiveProgram> {
        let (env, dir, host_name, hosts, seed) = Default::default();
        let command = vec![path.into()];
        let options = Options {
            command,
            env,
            dir,
            host_name,
            hosts,
            seed,
            has_other_random_bytes: false,
            spin_limit,
            loops: None,
        };
        let mut program = LiveProgram::fork(path, &options, overlay, identity)?;
        run_until_executed(&mut program.group)?
            .map_err(|exit| io::Error::other(format!("its start ended with {exit}")))?;
        program.adopt_first_process(None).map(|()| program)
    }

    fn fork(path: &Path, options: &Options, overlay: &Overlay, identity: &Identity) -> io::Result<LiveProgram> {
        check_machine()?;
        let memory = shared_memory()?;
        let page = SharedPage::map(memory.as_fd(), CLOCK_PAGE - SHARED)?;
        let (control, their_control) = socketpair(AddressFamily::UNIX, SocketType::DGRAM, SocketFlags::CLOEXEC, None)?;
        let (stdin, stdout, stderr) =
            (File::open("/dev/null")?, pipe_with(PipeFlags::CLOEXEC)?, pipe_with(PipeFlags::CLOEXEC)?);
        let variables = options.env.iter().map(|(name, value)| [name.as_bytes(), value.as_bytes()].join(&b'='));
        let replaces_random = random_instructions::need_replacing();
        let child = Child {
            path: CString::new(path.as_os_str().as_bytes())?,
            arguments: options.command.iter().map(|word| CString::new(word.as_bytes())).collect::<Result<_, _>>()?,
            env: variables.map(CString::new).collect::<Result<_, _>>()?,
            dir: CString::new(first_directory(overlay, identity)?.real.as_os_str().as_bytes())?,
            streams: [stdin.as_fd(), stdout.1.as_fd(), stderr.1.as_fd()],
            control: their_control.as_fd(),
            memory: memory.as_fd(),
            filter: filter::filter(!matches!(identity, Identity::Real), replaces_random),
        };
        // The child inherits the core.
        let core = Core::of_this_thread();
        let group = Group::new(spawn(&child, &page)?);
        let random_stream = |stream| {
            let mut generator = ChaCha8Rng::seed_from_u64(options.seed);
            generator.set_stream(stream);
            generator
        };
        Ok(LiveProgram {
            watchdog: Watchdog::start(group.leader(), options.spin_limit)?,
            group,
            _core: core,
            clock: SimulatedClock(page),
            threads: sorted::Map::new(),
            processes: BTreeMap::new(),
            next_id: FIRST_ID + 1,
            last_thread: FIRST_ID,
            schedule: random_stream(0),
            spins: Spins::new(options.loops.as_deref()),
            random: random_stream(if options.has_other_random_bytes { 2 } else { 1 }),
            replaces_random,
            unseeded_files: Vec::new(),
            futex_waits: 0,
            segments: Segments::default(),
            unix_sockets: UnixSockets::default(),
            socket_pairs: BTreeMap::new(),
            netlink: BTreeMap::new(),
            identity: identity.clone(),
            network: Network::new(&options.host_name, &options.hosts),
            overlay: overlay.clone(),
            mount: overlay.tree().mount.clone(),
            control,
            streams: [(Stream::Stdout, fstat(&stdout.0)?.st_ino), (Stream::Stderr, fstat(&stderr.0)?.st_ino)],
            stream_readers: [stdout.0, stderr.0],
            inputs: Vec::new(),
            outputs: Vec::new(),
            synced: None,
            reported: BTreeSet::new(),
            opened: BTreeSet::new(),
            exit: None,
            unsignalled_child: None,
        })
    }

    fn adopt_first_process(&mut self, executable: Option<Executable>) -> io::Result<()> {
        let (leader, id) = (self.group.leader(), self.first_id());
        self.threads.insert(id, Thread { credentials: self.identity.credentials(), ..Thread::new(leader, id)? });
        self.processes.insert(id, Process::first(leader, id));
        self.thread(id).attempt.executable = executable;
        self.load(id)?;
        if id == INIT_ID {
            self.inject(id, Sysno::prctl, &[libc::PR_SET_CHILD_SUBREAPER as u64, 1])?;
        }
        Ok(())
    }
}

/// The current directory of the first process.
fn first_directory(overlay: &Overlay, identity: &Identity) -> io::Result<Entry> {
    let mut tree = overlay.tree();
    let path = identity.container().map_or(&tree.dir, |process| &process.directory).clone();
    tree.follow(&path)
}

/// Finds the file to execute, as a shell would.
fn find_program(name: &OsStr, options: &Options, resolve: impl Fn(&Path) -> io::Result<Entry>) -> Option<PathBuf> {
    if name.as_bytes().contains(&b'/') {
        let is_forbidden = |error: io::Error| error.kind() == io::ErrorKind::PermissionDenied;
        return resolve(name.as_ref())
            .map_or_else(is_forbidden, |entry| entry.kind != Kind::Missing)
            .then(|| name.into());
    }
    let (_, search_path) = options.env.iter().find(|(variable, _)| variable == "PATH")?;
    let is_executable =
        |entry: Entry| entry.kind == Kind::File && rustix::fs::access(&entry.real, Access::EXEC_OK).is_ok();
    std::env::split_paths(search_path).map(|dir| dir.join(name)).find(|path| resolve(path).is_ok_and(is_executable))
}

fn shared_memory() -> io::Result<File> {
    let memory = File::from(memfd_create("odradek", MemfdFlags::CLOEXEC)?);
    memory.set_len(SHARED_SIZE)?;
    memory.write_all_at(&vdso::image(), 0)?;
    memory.write_all_at(&STUB_CODE, RETURN_STUB - SHARED)?;
    Ok(memory)
}

/// Lets the forked child run until it has executed the program. Returns its exit if it could not.
fn run_until_executed(group: &mut Group) -> io::Result<Result<(), Exit>> {
    let leader = group.leader();
    loop {
        match group.wait(leader, true)? {
            Stop::Executed => return Ok(Ok(())),
            Stop::Ended(exit) => return Ok(Err(exit)),
            Stop::Signal(libc::SIGSTOP) => leader.set_options()?,
            Stop::Call => {}
            other => return Err(unexpected(other)),
        }
        leader.resume(0)?;
    }
}

fn start_error(exit: Exit, page: &Page, program: &OsStr) -> Error {
    let source = io::Error::from_raw_os_error(page.start_error.load(Ordering::Relaxed));
    let failed_at = |step| exit == Exit::Status(step as i32);
    if failed_at(FailedStep::Execute) {
        Error::NotExecutable { program: program.display().to_string(), source }
    } else if failed_at(FailedStep::Ptrace) {
        Error::Forbidden { feature: "ptrace", source }
    } else if failed_at(FailedStep::Seccomp) {
        Error::Forbidden { feature: "seccomp", source }
    } else if failed_at(FailedStep::Setup) {
        let message = format!("cannot set its working directory or raise its limit of open files to 1026: {source}");
        Error::System(io::Error::new(source.kind(), message))
    } else {
        // A container's filter may kill the caller of a forbidden call.
        Error::Forbidden { feature: "ptrace", source: io::Error::other(format!("the attempt ended with {exit}")) }
    }
}
