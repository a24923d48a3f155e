//! Errors that prevent serving a cluster. Each message names the cause and the remedy.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

/// The reason why a cluster cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The number of nodes is invalid.
    #[error("--{what} {wanted}: {allowed}")]
    Size {
        /// The command-line option, without `--`.
        what: &'static str,
        /// The requested number.
        wanted: u32,
        /// A description of the valid numbers.
        allowed: &'static str,
    },
    /// The cluster has no node of the given name.
    #[error("there is no node `{name}`; the nodes are {known}")]
    UnknownNode {
        /// The unknown name.
        name: String,
        /// The names of all nodes, separated by commas.
        known: String,
    },
    /// A node's port would exceed 65535.
    #[error("{node} would listen on port {port}, and ports end at 65535; choose a smaller --port or --zookeeper-port")]
    NoSuchPort {
        /// The name of the node.
        node: String,
        /// The port number that is out of range.
        port: u32,
    },
    /// Two nodes would share a port.
    #[error("{first} and {second} would both listen on port {port}; change --port or --zookeeper-port")]
    SharedPort {
        /// The name of the first node.
        first: String,
        /// The name of the second node.
        second: String,
        /// The port assigned to both.
        port: u16,
    },
    /// `--node` was combined with port 0. Other processes cannot know the ports that this one picks.
    #[error("port 0 picks free ports that other processes cannot know; with --node, set --port and --zookeeper-port")]
    EphemeralNode,
    /// `--bind` is a wildcard address, to which clients cannot connect, and `--advertise` is missing.
    #[error("--bind {0} listens on all addresses; name the one for clients with --advertise HOST")]
    Unadvertised(std::net::IpAddr),
    /// The value of `--advertise` is not a host name or IP address.
    #[error("--advertise {0}: must be a host name or an address without a port; --port sets the ports")]
    Advertised(String),
    /// A port cannot be bound.
    #[error("{node} cannot listen on {address}: {source}; {help}")]
    Listen {
        /// The name of the node.
        node: String,
        /// The address that could not be bound.
        address: SocketAddr,
        /// The operating system's error.
        source: io::Error,
        /// The suggested remedy.
        help: &'static str,
    },
    /// A setting is not `NAME=VALUE`, is unknown, or has an invalid value.
    #[error("--set {given}: {reason}")]
    Setting {
        /// The argument of `--set`, with secrets hidden.
        given: String,
        /// The reason why the setting was rejected.
        reason: String,
    },
    /// Another process serves this node from this directory.
    #[error("{} is in use by another process; stop that process, or choose another --data", .0.display())]
    Locked(PathBuf),
    /// The data directory does not belong to this cluster, or its manifest cannot be parsed.
    #[error("{} {problem}", path.display())]
    Data {
        /// The directory or its manifest.
        path: PathBuf,
        /// The message after the path, including a line of help.
        problem: String,
    },
    /// The trace would overwrite a file that must be kept.
    #[error("{} {problem}; choose another --trace", path.display())]
    Trace {
        /// The argument of `--trace`.
        path: PathBuf,
        /// The message after the path.
        problem: &'static str,
    },
    /// An operation on a file or folder failed.
    #[error("cannot {what} {}: {source}", path.display())]
    File {
        /// The operation, such as `read`.
        what: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The control API cannot be started.
    #[error("--control {address}: {reason}")]
    Control {
        /// The argument of `--control`.
        address: SocketAddr,
        /// The cause and the remedy.
        reason: String,
    },
    /// A thread cannot be spawned.
    #[error("cannot start a thread for {node}: {source}")]
    Thread {
        /// The name of the node, or `--control`.
        node: String,
        /// The operating system's error.
        source: io::Error,
    },
    /// An option's value is invalid, or the option does not apply to this kind of broker.
    #[error("{given}: {reason}")]
    Option {
        /// The option as it was given, such as `--port 0`.
        given: String,
        /// The cause and the remedy.
        reason: String,
    },
}

impl ServeError {
    pub(crate) fn file(what: &'static str, path: &std::path::Path) -> impl FnOnce(io::Error) -> ServeError {
        let path = path.to_owned();
        move |source| ServeError::File { what, path, source }
    }
}
