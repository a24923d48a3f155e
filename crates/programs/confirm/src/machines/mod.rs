//! Starts, signals and kills the process of each machine.

pub mod disk;
pub mod java;
pub mod kafka;
pub mod namespaces;
pub mod network;

use std::fs::File;
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use sorted::Map;
use trace::Name;

use crate::error::ConfirmError;
use crate::machines::disk::Disk;
use crate::machines::network::Network;

/// How many log lines the error for a failed start includes.
const LOG_TAIL_LINES: usize = 12;

/// Builds the commands that run one kind of broker.
pub trait Launch: Send + Sync {
    /// The name and listening port of each machine.
    fn ports(&self) -> Vec<(String, u16)>;

    /// The command that runs the machine's server.
    fn server_command(&self, name: &str) -> Command;
}

/// The processes of a cluster.
pub struct Machines {
    launcher: Arc<dyn Launch>,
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
    /// Creates the machines without starting them.
    pub fn new(launcher: Arc<dyn Launch>, data: &Path, fsync_shim: Option<PathBuf>, network: &Network) -> Machines {
        let address = |name: &str| network.address(Name::new(name)).unwrap_or(Ipv4Addr::LOCALHOST);
        let socket = |(name, port): (String, u16)| (name.clone(), SocketAddr::from((address(&name), port)));
        let sockets = launcher.ports().into_iter().map(socket).collect();
        Machines { launcher, data: data.to_owned(), sockets, fsync_shim, running: Mutex::default() }
    }

    /// The folder with a machine's disk, configuration and log.
    pub fn folder(&self, name: &str) -> PathBuf {
        self.data.join(name)
    }

    /// Runs `command` as the machine's process, and appends its output to the machine's log.
    ///
    /// # Errors
    /// If the log cannot be opened or the process cannot be spawned.
    pub fn spawn(&self, name: &str, mut command: Command) -> Result<(), ConfirmError> {
        let log = File::options().create(true).append(true).open(self.folder(name).join("log"))?;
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
        Disk::new(self.folder(name))
    }

    /// Whether a machine accepts connections.
    pub fn is_listening(&self, name: &str) -> bool {
        self.socket(name).is_some_and(|socket| TcpStream::connect_timeout(&socket, Duration::from_secs(1)).is_ok())
    }

    /// The error for a machine that did not start, with the end of its log.
    pub fn not_started(&self, name: &str) -> ConfirmError {
        let log = std::fs::read(self.folder(name).join("log")).unwrap_or_default();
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

/// Writes a file that must not exist yet.
pub fn write_new(path: &Path, content: &str) -> std::io::Result<()> {
    std::io::Write::write_all(&mut File::create_new(path)?, content.as_bytes())
}

/// The tail of a log, without the frames of Java stack traces.
fn last_lines(log: &str) -> String {
    let lines: Vec<&str> = log.lines().filter(|line| !line.trim_start().starts_with("at ")).collect();
    lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n")
}
