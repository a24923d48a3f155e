//! Declares the layouts that depend on the kind of broker.

use state::{ClusterState, QueueState};
use trace::Name;

use super::map::content::Exchange;
use super::timeline::row::Row;
use super::timeline::rows::Options;
use super::{QueueLanes, ResultRow, View};
use crate::model::{Model, Periods, QueueHistory, Queues, Wait};

/// Property names and values, for the inspector.
type Facts = Vec<(String, String)>;
/// Rows of leaders, and the number of partitions or queues without one.
type LeaderRows = (Vec<Row>, usize);

/// The parts of the layouts that depend on the kind of broker.
pub(crate) struct Layouts {
    /// The obstacle that keeps a service waiting in a state, if one is visible there.
    pub obstacle_of_wait: fn(&Model, &ClusterState, service: Name, &Wait) -> Option<String>,
    /// A running node's role on the map.
    pub node_role: fn(&ClusterState, Name) -> Option<String>,
    /// The problem that a running node has noticed itself.
    pub node_trouble: fn(&ClusterState, Name) -> Option<String>,
    /// A node's roles and problems.
    pub node_facts: fn(&ClusterState, Name) -> Facts,
    /// The map's column between the producers and the brokers.
    pub exchanges: fn(&Model) -> Vec<Exchange>,
    /// Whether a binding has a routing key, which the map writes beside it.
    pub has_binding_keys: bool,
    /// Whether a leader sends copies to other brokers, which the map draws as flows.
    pub replicates: bool,
    /// The facts that begin the description of a queue.
    pub queue_facts: fn(&ClusterState, Name, &QueueState) -> Facts,
    /// The periods in which brokers served a queue.
    pub queue_leaders: for<'a> fn(&'a Queues, &'a QueueHistory) -> &'a Periods,
    /// The full timeline's rows for the lanes of queues.
    pub queue_rows: fn(&Model, &Options, &QueueLanes) -> Vec<Row>,
    /// The overview's rows of leaders.
    pub overview_rows: fn(&Model, &View, &Options) -> LeaderRows,
    /// The rows of records.
    pub contents: super::topics::Contents,
    /// The rows of the result table below those of the services.
    pub result_rows: fn(&Model) -> Vec<ResultRow>,
    /// The names of the counts of a service, or of all, in the order of `ClientState`'s fields.
    pub count_names: fn(&Model, Option<Name>, CountsIn) -> [&'static str; 6],
}

/// A part of the app that lists the counts of clients.
#[derive(Clone, Copy)]
pub(crate) enum CountsIn {
    /// The description of a node or a service.
    Subject,
    /// The statistics of a time range.
    Range,
    /// The result table.
    Result,
}

impl Model {
    pub(crate) fn layouts(&self) -> &'static Layouts {
        &self.support().layouts
    }
}
