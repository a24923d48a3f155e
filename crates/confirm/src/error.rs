//! The errors that prevent a comparison.

use sim::RunError;

use crate::kafka::release::ReleaseError;

/// Why there is nothing to compare.
#[derive(Debug, thiserror::Error)]
pub enum ConfirmError {
    /// There is no Kafka to run.
    #[error(transparent)]
    Release(#[from] ReleaseError),
    /// A tool of the system is missing.
    #[error("there is no `{tool}` on this machine: install the package {package}")]
    NoTool {
        /// The tool.
        tool: &'static str,
        /// What Debian calls its package.
        package: &'static str,
    },
    /// The system makes no namespaces.
    #[error("this system allows no network namespaces ({0}); run it as root, or in a container with --privileged")]
    NoNamespaces(String),
    /// A command about the network failed.
    #[error("the network between the machines cannot be made: {0}")]
    Network(String),
    /// A process did not start.
    #[error("{machine} did not start; its log ends with:\n{log}")]
    NotStarted {
        /// Whose.
        machine: String,
        /// Its last lines.
        log: String,
    },
    /// The processes run, and the cluster did not become ready.
    #[error("Kafka did not become ready within {seconds} s: {waiting}; --data DIR keeps the logs")]
    NotReady {
        /// The timeout.
        seconds: u64,
        /// The step that did not finish.
        waiting: String,
    },
    /// The plan wants what this Kafka is not.
    #[error("{0}")]
    Mismatch(String),
    /// A file or a program could not be used.
    #[error(transparent)]
    System(#[from] std::io::Error),
    /// The run broke.
    #[error(transparent)]
    Run(#[from] RunError),
}
