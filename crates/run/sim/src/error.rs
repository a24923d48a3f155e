//! Defines the errors of a run.

use crate::real::Skipped;

/// A failure of the runner itself, which leaves no verdict about the cluster.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The runner itself panicked.
    #[error("the run broke: {0}")]
    Broke(String),
    /// The plan has a fault that needs a simulated world.
    #[error("not on real sockets: {0}")]
    NotReal(Skipped),
    /// User services were given for a real world.
    #[error("not on real sockets: services and checks of your own run only in simulated time")]
    NeedsSimulation,
    /// User services were given for a plan whose broker they cannot use.
    #[error(
        "service `{0}` cannot run on this cluster: services of your own need Kafka. To test an AMQP client, use `odradek serve --system rabbitmq`"
    )]
    NeedsKafka(String),
    /// A program or the original broker of the plan cannot be run, which is bad input. The text has the reason, and a line with `help:`.
    #[error("{0}")]
    Program(String),
}
