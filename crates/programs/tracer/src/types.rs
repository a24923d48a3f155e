//! Defines the values that pass between a [`Program`](crate::Program) and its caller.

use std::ffi::OsString;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Describes the program to start.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Options {
    /// The program and its arguments. A name without a slash is looked up in the `PATH` of `env`, and any other in `dir`.
    pub command: Vec<OsString>,
    /// The whole environment.
    pub env: Vec<(OsString, OsString)>,
    /// The working directory, which the program sees as [`WORKING_DIRECTORY`](crate::WORKING_DIRECTORY).
    pub dir: PathBuf,
    /// The name of the machine that the program sees. Its address is 127.0.0.1, unless `hosts` lists it.
    pub host_name: String,
    /// The names to list in `/etc/hosts`, whose order gives their addresses. Other names resolve too, but only with
    /// resolvers that honour `options use-vc`.
    pub hosts: Vec<String>,
    /// Decides the order of threads and all random bytes.
    pub seed: u64,
    /// Gives the program other random bytes, with the same order of threads.
    pub has_other_random_bytes: bool,
    /// The CPU time after which a thread that neither waits nor reads the clock is [`Error::Spins`](crate::Error::Spins).
    pub spin_limit: Duration,
    /// The loops in which threads yield: each [`Spin::remedy`] of the earlier attempts. `None` if the caller cannot make another
    /// attempt, so that such a loop gives [`Output::NotRepeatable`].
    pub loops: Option<Vec<Loop>>,
}

/// A loop in which a thread may wait for another without a system call.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Loop {
    /// The address of an instruction that each pass runs.
    pub address: u64,
    /// The simulated time after which a thread in the loop no longer yields.
    pub longest_wait: Duration,
}

/// A thread that has neither waited nor read the clock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Spin {
    /// The CPU time that the thread has used.
    pub limit: Duration,
    /// The names of the innermost function and of its callers, as far as they are known.
    pub stack: Vec<String>,
    /// The entry of [`Options::loops`] with which another attempt may get further. It replaces one with the same address.
    pub remedy: Option<Loop>,
}

/// A reading of the caller's clocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Clock {
    /// The monotonic time, in nanoseconds.
    pub now_ns: u64,
    /// The wall clock's time since the Unix epoch minus the monotonic time, in nanoseconds.
    pub wall_offset_ns: i64,
}

/// Identifies one of a program's connections. Ids are not reused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct ConnectionId(pub u32);

/// The reason why a connection attempt failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ConnectError {
    /// `ECONNREFUSED`.
    Refused,
    /// `ETIMEDOUT`.
    TimedOut,
}

/// An event for the program. One for a connection that the program has closed is ignored.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Input {
    /// The attempt of an [`Output::Connect`] succeeded.
    Connected(ConnectionId),
    /// The attempt of an [`Output::Connect`] failed. With [`ConnectError::TimedOut`], an open connection may fail too.
    ConnectFailed(ConnectionId, ConnectError),
    /// Bytes arrived from the peer.
    Received(ConnectionId, Vec<u8>),
    /// The caller has taken this many bytes of [`Output::Wrote`]. A program cannot write while 256 KiB are not taken.
    Taken(ConnectionId, usize),
    /// The peer sent FIN. The program reads the end of the stream after the bytes that it has received.
    PeerClosed(ConnectionId),
    /// The connection broke. The program gets `ECONNRESET`.
    Reset(ConnectionId),
    /// Sends SIGTERM to the program's first process.
    Terminate,
    /// Sends SIGINT to the program's first process.
    Interrupt,
}

/// A TCP port on which a program listens.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ListeningPort {
    /// The port's number.
    pub port: u16,
    /// False if the program has bound the port only to loopback addresses, which other machines cannot reach.
    pub is_reachable: bool,
    /// The number of further connections that fit into the backlog.
    pub room: usize,
}

/// The options with which a program detects that the peer of a connection is dead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SocketTimeouts {
    /// `TCP_KEEPIDLE`, or `None` without `SO_KEEPALIVE`.
    pub keepalive_idle: Option<Duration>,
    /// `TCP_KEEPINTVL`.
    pub keepalive_interval: Duration,
    /// `TCP_KEEPCNT`.
    pub keepalive_probes: u32,
    /// `TCP_USER_TIMEOUT`, unless it is 0.
    pub user_timeout: Option<Duration>,
}

/// The state of a program's sockets after a step.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SocketReport {
    /// The ports on which the program listens, each once.
    pub listening: Vec<ListeningPort>,
    /// The connections whose receive buffer is full. The caller should hold back further [`Input::Received`].
    pub full: Vec<ConnectionId>,
    /// The connections since the last report whose [`Output::Closed`] stands for RST: they had unread bytes, had not
    /// been accepted, or had `SO_LINGER` with a time of zero.
    pub aborted: Vec<ConnectionId>,
    /// The open connections whose timeouts may have changed since the last report. The caller enforces them.
    pub timeouts: Vec<(ConnectionId, SocketTimeouts)>,
    /// The number of threads in all the program's processes.
    #[serde(default)]
    pub threads: usize,
}

/// One of the two output streams.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Stream {
    /// Standard output.
    Stdout,
    /// Standard error.
    Stderr,
}

/// An action of the program.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Output {
    /// The program wrote to an output stream. The bytes need not be whole lines.
    Printed(Stream, Vec<u8>),
    /// The program began to open a TCP connection, and waits for [`Input::Connected`] or [`Input::ConnectFailed`].
    Connect {
        /// The new connection.
        id: ConnectionId,
        /// The name that the program resolved, in lower case; `localhost` for a loopback address; otherwise an IP address.
        host: String,
        /// The TCP port.
        port: u16,
    },
    /// The program wrote to a connection.
    Wrote(ConnectionId, Vec<u8>),
    /// The program sent FIN, and may still read.
    HalfClosed(ConnectionId),
    /// The program closed a connection or gave up its attempt.
    Closed(ConnectionId),
    /// The program used an address that cannot be bridged, such as `statsd:8125 (UDP)` or a Unix socket. Reported once.
    Unreachable(String),
    /// The program made a system call that is not simulated, and got `ENOSYS`. Reported once for each name.
    UnknownCall(String),
    /// The program executed or tried to open a path, or changed one outside its working directory. The path is
    /// absolute, and canonical if it is for writing. Reported once for each mode.
    Opened {
        /// The file or directory, which may not exist.
        path: PathBuf,
        /// Whether the program may change the file.
        for_writing: bool,
    },
    /// A thread with this [stack](Spin::stack) spins, and from now on real time decides where threads yield. Reported once.
    NotRepeatable(Vec<String>),
}

/// The way in which a run depends on a path of the host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Access {
    /// The path was looked up, and may not exist.
    Status,
    /// The file was opened, executed or copied.
    Content,
    /// The folder was listed.
    Listing,
    /// The path is an entry of one of the working directory's parents, and was reached from that directory.
    Neighbour,
}

/// An action that [`Program::run_watched`](crate::Program::run_watched) reports as it happens.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Action {
    /// An output that [`Step::outputs`] would have had.
    Output(Output),
    /// `fsync` or `fdatasync` has completed on the file with this name. A folder's name ends with `/`.
    Synced(String),
}

/// Gets each [`Action`] before the program executes any further code. `Break` ends the step there.
pub type Watcher<'a> = &'a mut dyn FnMut(Action) -> std::ops::ControlFlow<()>;

/// The way in which a process ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Exit {
    /// The process exited with this status.
    Status(i32),
    /// This signal ended the process.
    Signal(i32),
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exit::Status(status) => write!(f, "exit status {status}"),
            Exit::Signal(signal) => write!(f, "signal {signal}"),
        }
    }
}

/// The condition on which the program continues after a [`Step`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Next {
    /// At this monotonic time in nanoseconds, or at an earlier [`Input`].
    At(u64),
    /// At the next [`Input`].
    Input,
    /// Never: the first process has ended, and all others were killed.
    Exited(Exit),
}

/// The result of running a program until all its threads wait, or for about 1 ms of simulated time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Step {
    /// The program's actions, in order.
    pub outputs: Vec<Output>,
    /// The monotonic time in nanoseconds that the program's clock has reached. The outputs take effect then.
    pub until_ns: u64,
    /// The condition on which the program continues.
    pub next: Next,
}

/// The use that programs have made of a [`Cache`](crate::Cache).
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CacheUsage {
    /// The number of steps and other requests to which a tape has responded.
    pub replayed: u64,
    /// The number of checkpoints that were restored.
    pub restored: u64,
    /// The number of checkpoints that were saved.
    pub saved: u64,
    /// The latest reason why a checkpoint or a tape was not saved, which costs only time.
    pub refusal: Option<String>,
    /// The reason why the programs' runs must be discarded, and the cache must not be used again.
    pub mismatch: Option<String>,
}

/// A runtime that can list the stacks of its threads.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Runtime {
    /// Go's tracebacks after SIGABRT.
    Go,
    /// The thread dump of a JVM after SIGQUIT.
    Java,
    /// The JavaScript that is running in Node.js, with the functions that await it.
    Node,
    /// The threads and tasks of CPython, as `linux/stacks/dump.py` prints them.
    Python,
}

/// The text in which a process has listed its stacks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StackDump {
    /// The runtime, which decides the format.
    pub runtime: Runtime,
    /// All that the program printed meanwhile, so other lines may be among those of the stacks.
    pub text: String,
}
