//! The metadata store, like Khepri: a Raft group of all nodes. Reads are local, and a change needs a majority.

mod arguments;
mod changes;
mod cleanup;
mod creation;
mod import;
mod queue_info;
mod store;

pub use rabbitmq_metadata::DeleteReason as DeletionReason;

pub use self::cleanup::{delete_in_background, deletion_reason};
pub use self::import::check_definitions;
pub use self::queue_info::{QueueInfo, trace_name};
pub use self::store::{CHANGE_TIMEOUT, METADATA_GROUP, MetadataStore};
