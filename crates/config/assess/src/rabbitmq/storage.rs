//! Decides which failures erase the data of the nodes.

use deployment::Origin;
use deployment::kafka::Storage;
use deployment::rabbitmq::Cluster;

use crate::Failure;
pub(super) use crate::storage::erases_nodes;

/// Whether a file runs the nodes in containers, and so gives their storage.
pub(super) fn is_known(cluster: &Cluster) -> bool {
    let storage = &cluster.storage;
    storage.value != Storage::Persistent || storage.site.is_some() || !matches!(storage.origin, Origin::Assumed(_))
}

/// Whether a failure erases every copy of a queue with this number of copies.
pub(super) fn erases_queue(storage: Storage, failure: Failure, copies: u32) -> bool {
    erases_nodes(storage, failure) && (copies == 1 || matches!(failure, Failure::Recreate | Failure::PowerLossOfAll))
}

/// The place of the data, to follow "is".
pub(super) fn place(storage: Storage) -> &'static str {
    match storage {
        Storage::Persistent => "on persistent storage",
        Storage::AnonymousVolume => "in an anonymous volume, which `docker compose down` gives up",
        Storage::Container => "in the container, without a volume",
        Storage::Pod => "in the pod, without a persistent volume",
        Storage::Memory => "in memory",
    }
}
