//! Defines the errors that prevent a comparison.

use original::kafka::release::ReleaseError;
use sim::RunError;

/// An error that prevents the comparison.
#[derive(Debug, thiserror::Error)]
pub enum ConfirmError {
    /// No usable Kafka release or Java was found.
    #[error(transparent)]
    Release(#[from] ReleaseError),
    /// A required system tool is missing.
    #[error("`{tool}` not found: install the package {package}")]
    NoTool {
        /// The name of the executable.
        tool: &'static str,
        /// The Debian package that provides the tool.
        package: &'static str,
    },
    /// The system does not allow creating namespaces.
    #[error("this system allows no network namespaces ({0}); run it as root, or in a container with --privileged")]
    NoNamespaces(String),
    /// A command that configures the network failed.
    #[error("cannot set up the network between the machines: {0}")]
    Network(String),
    /// A process did not start.
    #[error("{machine} did not start; its log ends with:\n{log}")]
    NotStarted {
        /// The name of the machine, such as `broker-1`.
        machine: String,
        /// The last lines of the process's log.
        log: String,
    },
    /// The processes are running, but the cluster did not become ready in time.
    #[error("{} did not become ready within {seconds} s: {waiting}; --data DIR keeps the logs", system.title())]
    NotReady {
        /// The kind of broker.
        system: plan::System,
        /// The timeout that was exceeded.
        seconds: u64,
        /// The step that did not finish.
        waiting: String,
    },
    /// The plan needs something that this installation does not support.
    #[error("{0}")]
    Mismatch(String),
    /// Accessing a file or starting a program failed.
    #[error(transparent)]
    System(#[from] std::io::Error),
    /// The run itself failed with an error.
    #[error(transparent)]
    Run(#[from] RunError),
}
