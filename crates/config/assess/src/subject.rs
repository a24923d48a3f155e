//! The parts of an assessment that depend on the kind of broker.

use deployment::{Location, Message};

use crate::{Assumed, Change, ClusterSummary, Effect, Error, Failure, Rollout, RunResult, Statement};

/// The description of one kind of broker's cluster.
pub(crate) trait Subject: Describe + Simulate + Improve + Clone {
    /// The cluster, if it is of this kind. Edited files are read again, and may describe any kind.
    fn extract(cluster: deployment::Cluster) -> Option<Self>;
}

/// Says what was understood of a cluster.
pub(crate) trait Describe {
    fn summary(&self) -> ClusterSummary;

    /// The nodes, version, topics and clients, including assumed ones. At most about 40 for any number of topics.
    fn statements(&self) -> Vec<Statement>;

    /// The parts that no file describes.
    fn assumed(&self) -> Vec<Assumed>;

    /// The risks that the standard failures do not show, because they depend on a load or a client that no file gives.
    fn warnings(&self) -> Vec<Message> {
        Vec::new()
    }
}

/// Writes the scenarios of a cluster, and judges their runs.
pub(crate) trait Simulate {
    /// The rows of the table, in a fixed order.
    fn rows(&self) -> Vec<RowSpec>;

    /// The ways in which the scenarios differ from the cluster.
    fn simplifications(&self) -> Vec<String>;

    /// The scenarios of a failure, which together cover `rows`; none if the failure cannot happen in this cluster. The
    /// rows may be those of the cluster before a [`Remedy`] changed it.
    fn failure_scenarios(&self, failure: Failure, rows: &[RowSpec]) -> Result<Vec<FailureScenario>, Error>;
}

/// Proposes changes. Only runs decide whether they help.
pub(crate) trait Improve: Sized {
    /// The changes that may lessen the effect of a failure on a row, most likely first. A remedy that is applied is not
    /// proposed again. A remedy that is only safe after another is only proposed after it. For
    /// [`Effect::Waits`], which most failures have, only a remedy that is likely to remove the effect is worth its runs.
    fn remedies(&self, row: &RowSpec, failure: Failure, observation: &Observation) -> Vec<Remedy<Self>>;

    /// The limit of this kind of broker that explains harm for which no remedy helps. The engine knows the limits of all
    /// brokers: duplicates, several failures at once, and a power loss of all nodes.
    fn limit(&self, _failure: Failure, _observation: &Observation) -> Option<Limit> {
        None
    }
}

/// Harm that every cluster suffers, and that no change prevents.
pub(crate) struct Limit {
    /// See [`Finding::rule`](crate::Finding::rule). The rule is also the id.
    pub rule: &'static str,
    /// See [`Finding::title`](crate::Finding::title).
    pub title: &'static str,
    /// See [`Finding::help`](crate::Finding::help).
    pub help: Option<&'static str>,
    /// See [`Finding::metric`](crate::Finding::metric).
    pub metric: Option<&'static str>,
}

/// Topics or queues of the same shape, with their clients.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RowSpec {
    /// The names; the first one is simulated for all.
    pub topics: Vec<String>,
    /// See [`Row::clients`](crate::Row::clients).
    pub clients: String,
    /// The index of the producer in the cluster, or `None` for an assumed one.
    pub producer: Option<usize>,
    /// The index of the consumer in the cluster, or `None` for an assumed one.
    pub consumer: Option<usize>,
    /// The library of the assumed clients.
    pub assumed_library: plan::ClientLibrary,
}

/// One scenario of a failure, such as the crash of one broker. A cell shows the worst of its scenarios.
pub(crate) struct FailureScenario {
    /// The end of the scenario's name, such as a broker's number; empty if the failure has one scenario.
    pub suffix: String,
    /// The scenario as TOML, without its `name`.
    pub text: String,
    /// Whether the effect may depend on the seed even if the first runs agree, as that of a power loss does.
    pub depends_on_chance: bool,
    /// Judges a run: an observation for each index into the `rows` that the scenario covers. The error says why the run
    /// proves nothing.
    pub judge: Box<Judge>,
}

pub(crate) type Judge = dyn Fn(&RunResult) -> Result<Vec<(usize, Observation)>, String>;

/// The effect of one run on one row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Observation {
    pub effect: Effect,
    /// The side that had the effect.
    pub side: Side,
    /// The longest wait of a record, in whole seconds.
    pub wait_seconds: u64,
    /// See [`Cell::detail`](crate::Cell::detail).
    pub detail: String,
}

/// The side of a topic or queue that has an effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Side {
    /// Writes are refused or delayed, or the brokers lose records or store them twice.
    Write,
    /// Stored records are processed late, twice or never.
    Read,
}

/// A change of a cluster `C`.
pub(crate) struct Remedy<C> {
    /// See [`Finding::id`](crate::Finding::id). Remedies with one id are the same change.
    pub id: String,
    /// If the id names a topic or queue: the id of each one that the remedy changes, beginning with `id`. Else empty.
    pub member_ids: Vec<String>,
    /// See [`Finding::rule`](crate::Finding::rule).
    pub rule: &'static str,
    /// See [`Finding::title`](crate::Finding::title).
    pub title: String,
    /// The way in which a running cluster gets the change.
    pub rollout: Rollout,
    pub location: Option<Location>,
    pub changes: Vec<Change>,
    /// See [`Fix::caveat`](crate::Fix::caveat).
    pub caveat: Option<String>,
    /// See [`Finding::metric`](crate::Finding::metric).
    pub metric: String,
    /// Whether a well-configured cluster lacks this change too, which makes the harm a limit and no finding: an fsync
    /// for each record, or a setting of an assumed client.
    pub is_optional: bool,
    /// Applies the change. To change an assumed client, it adds a client with the name [`RowSpec::clients`], which
    /// [`Simulate::failure_scenarios`] then uses for that row. Remedies can be applied one after another.
    pub apply: Box<dyn Fn(&mut C)>,
}
