//! The common interface of the parts of a cluster, for any kind of broker.

use crate::message::{Location, Message};
use crate::origin::Sourced;

/// The part of a cluster that one format describes, for any kind of broker. The reader chooses among the parts before
/// it calls that kind's `combine`, which so gets the parts of one cluster only.
pub(crate) trait ClusterPart {
    /// The name for `--cluster`. Parts with different names are different clusters.
    fn name(&self) -> Option<&Sourced<String>>;
    /// The line of the first broker that the part runs. Two parts with brokers are different clusters.
    fn first_broker(&self) -> Option<&Location>;
    /// The line of the first client.
    fn first_client(&self) -> Option<&Location>;
    /// Whether the part has more than clients and the topics or queues that those declare.
    fn describes_cluster(&self) -> bool;
}

/// Takes the remarks that arise while the parts of a cluster are combined.
pub(crate) struct Remarks<'a> {
    /// The location of a message that concerns the files as a whole.
    pub first_location: Location,
    /// See [`Deployment::ineffective`](crate::Deployment::ineffective).
    pub ineffective: &'a mut Vec<Message>,
    /// See [`Deployment::warnings`](crate::Deployment::warnings).
    pub warnings: &'a mut Vec<Message>,
}
