//! Finds the simulated machine that the caller runs on, since rdkafka's interface has no parameter for it.

use host::Host;

/// The machine that runs the calling task.
///
/// # Panics
/// Outside a simulation.
#[track_caller]
pub(super) fn host() -> Host {
    host::current().expect(
        "a simulated Kafka client was used outside a simulation: this build has `--cfg madsim`; build for production \
         without it",
    )
}
