//! Finds the simulated machine that the caller runs on, since rdkafka's interface has no parameter for it.

use host::Host;

/// The machine that runs the calling task.
///
/// # Panics
/// Outside a simulation.
pub(super) fn host() -> Host {
    host::current().expect("a Kafka client works inside a simulation only, in a build with `--cfg madsim`")
}
