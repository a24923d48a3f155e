//! Decides which stops of a node erase its data, for every kind of broker.

use deployment::kafka::Storage;

use crate::Failure;

/// The way in which a node stops.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Stop {
    /// The process is killed.
    Crash,
    /// The machine loses power.
    PowerLoss,
    /// The process is shut down, and its container is replaced.
    Replacement,
    /// The process is shut down, and its container is removed before a new one is created.
    Removal,
}

impl Stop {
    pub fn erases(self, storage: Storage) -> bool {
        match storage {
            Storage::Persistent => false,
            Storage::AnonymousVolume => self == Stop::Removal,
            Storage::Container => matches!(self, Stop::Replacement | Stop::Removal),
            Storage::Pod => self != Stop::Crash,
            Storage::Memory => true,
        }
    }
}

/// Whether the nodes that a failure hits lose their data.
pub(crate) fn erases_nodes(storage: Storage, failure: Failure) -> bool {
    let stop = match failure {
        Failure::Recreate => Stop::Removal,
        Failure::RollingUpdate => Stop::Replacement,
        Failure::PowerLoss | Failure::PowerLossOfAll => Stop::PowerLoss,
        Failure::Crash | Failure::Quorum => Stop::Crash,
        _ => return false,
    };
    stop.erases(storage)
}

/// The step that must precede a deployment of edited settings, if that would erase data. `alternative` continues its sentence.
pub(crate) fn step_before_deployment(storage: Storage, alternative: &str) -> Option<String> {
    let step =
        || format!("Give the nodes persistent storage first, because a deployment erases their data{alternative}.");
    Stop::Replacement.erases(storage).then(step)
}
