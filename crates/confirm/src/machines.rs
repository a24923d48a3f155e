//! Starts, signals and kills the process of each machine.

use std::fs::File;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use sorted::Map;

use crate::disk::Disk;
use crate::error::ConfirmError;
use crate::kafka::launcher::Launcher;

/// How many log lines the error for a failed start includes.
const LOG_TAIL_LINES: usize = 12;

/// The processes of a cluster.
pub struct Machines {
    launcher: Launcher,
    /// The parent of the machines' folders, which are named after the machines.
    data: PathBuf,
    sockets: Map<String, SocketAddr>,
    /// The library that records a process's fsyncs; see [`Disk`].
    fsync_shim: Option<PathBuf>,
    running: Mutex<Map<String, Process>>,
}

struct Process {
    child: Child,
    /// Whether SIGTERM was sent.
    terminating: bool,
}

impl Process {
    fn has_ended(&mut self) -> bool {
        !matches!(self.child.try_wait(), Ok(None))
    }
}

impl Machines {
    /// Creates the machines without starting them. `address` maps a machine's name to its IP address.
    pub fn new(
        launcher: Launcher,
        data: &Path,
        fsync_shim: Option<PathBuf>,
        address: impl Fn(&str) -> Ipv4Addr,
    ) -> Machines {
        let socket = |(name, port): (&str, u16)| (name.to_owned(), SocketAddr::from((address(name), port)));
        let sockets = launcher.ports().map(socket).collect();
        Machines { launcher, data: data.to_owned(), sockets, fsync_shim, running: Mutex::default() }
    }

    /// The builder of the machines' command lines.
    pub fn launcher(&self) -> &Launcher {
        &self.launcher
    }

    /// Runs `command` as the machine's process, and appends its output to the machine's log.
    ///
    /// # Errors
    /// If the log cannot be opened or the process cannot be spawned.
    pub fn spawn(&self, name: &str, mut command: Command) -> Result<(), ConfirmError> {
        let folder = self.data.join(name);
        let log = File::options().create(true).append(true).open(folder.join("log"))?;
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        self.running().insert(name.to_owned(), Process { child: command.spawn()?, terminating: false });
        Ok(())
    }

    fn running(&self) -> MutexGuard<'_, Map<String, Process>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The address and port on which a machine listens.
    pub fn socket(&self, name: &str) -> Option<SocketAddr> {
        self.sockets.get(name).copied()
    }

    /// Starts a machine's process, unless it is already running.
    ///
    /// # Errors
    /// If the process cannot be spawned.
    pub fn start(&self, name: &str) -> Result<(), ConfirmError> {
        if !self.has_ended(name) {
            return Ok(());
        }
        let mut command = self.launcher.server_command(name);
        if let Some(shim) = &self.fsync_shim {
            self.disk(name).record_syncs(&mut command, shim);
        }
        self.spawn(name, command)
    }

    /// A machine's files.
    pub fn disk(&self, name: &str) -> Disk {
        Disk::new(self.data.join(name))
    }

    /// Whether a machine accepts connections.
    pub fn is_listening(&self, name: &str) -> bool {
        self.socket(name).is_some_and(|socket| TcpStream::connect_timeout(&socket, Duration::from_secs(1)).is_ok())
    }

    /// The error for a machine that did not start, with the end of its log.
    pub fn not_started(&self, name: &str) -> ConfirmError {
        let log = std::fs::read(self.data.join(name).join("log")).unwrap_or_default();
        ConfirmError::NotStarted { machine: name.to_owned(), log: last_lines(&String::from_utf8_lossy(&log)) }
    }

    /// Whether a machine has no running process.
    pub fn has_ended(&self, name: &str) -> bool {
        self.running().get_mut(name).is_none_or(Process::has_ended)
    }

    /// Whether a machine's process has exited with status 0.
    pub fn has_succeeded(&self, name: &str) -> bool {
        let status = self.running().get_mut(name).and_then(|process| process.child.try_wait().ok()?);
        status.is_some_and(|status| status.success())
    }

    /// Whether a machine's process got SIGTERM and has not exited yet.
    pub fn is_terminating(&self, name: &str) -> bool {
        self.running().get_mut(name).is_some_and(|process| process.terminating && !process.has_ended())
    }

    /// The id of a machine's process, unless it was killed or got SIGTERM.
    pub fn process_id(&self, name: &str) -> Option<u32> {
        self.running().get(name).filter(|process| !process.terminating).map(|process| process.child.id())
    }

    /// Sends SIGKILL and waits for the process to exit.
    pub fn kill(&self, name: &str) {
        if let Some(Process { mut child, .. }) = self.running().remove(name) {
            // These fail if the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Sends SIGTERM.
    pub fn terminate(&self, name: &str) {
        self.signal(name, "TERM");
        if let Some(process) = self.running().get_mut(name) {
            process.terminating = true;
        }
    }

    /// Sends a signal, such as `STOP` or `CONT`.
    pub fn signal(&self, name: &str, signal: &str) {
        if let Some(process) = self.running().get_mut(name)
            && !process.has_ended()
        {
            // This fails only if the process has already exited.
            let _ = Command::new("sh").args(["-c", &format!("kill -{signal} {}", process.child.id())]).status();
        }
    }
}

impl Drop for Machines {
    fn drop(&mut self) {
        let names: Vec<String> = self.running().keys().cloned().collect();
        names.iter().for_each(|name| self.kill(name));
    }
}

/// The tail of a log, without the frames of Java stack traces.
fn last_lines(log: &str) -> String {
    let lines: Vec<&str> = log.lines().filter(|line| !line.trim_start().starts_with("at ")).collect();
    lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n")
}
