//! The result of an assessment. Its fields are those of `odradek assess --json`.

use std::fmt;

use deployment::{Edit, FileSummary, Location, Message, Origin};
use serde::Serialize;

use crate::{ChangeSet, Failure};

/// The table of topics by failures, and the findings.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Assessment {
    /// The files that were read.
    pub files: Vec<FileSummary>,
    /// The cluster's size and version.
    pub cluster: ClusterSummary,
    /// The values that the runs rest on, with their origins.
    pub understood: Vec<Statement>,
    /// The parts that no file describes. The result holds only if they are well configured.
    pub assumed: Vec<Assumed>,
    /// The parts of the files that were not understood or are not simulated, and may change the result.
    pub warnings: Vec<Message>,
    /// The parts of the files that were left out for a known reason.
    pub skipped: Vec<Message>,
    /// The ways in which the runs differ from the deployment, such as fewer partitions, one sentence each.
    pub simplifications: Vec<String>,
    /// The rows of the table. All have cells for the same failures.
    pub table: Vec<Row>,
    /// The problems of this deployment, worst first.
    pub findings: Vec<Finding>,
    /// The harm that a well-configured cluster suffers too, worst first: from several failures at once, from
    /// at-least-once delivery, or from the defaults of an assumed client.
    pub limits: Vec<Finding>,
    /// All fixes together, proved on the edited files; `None` if no finding has a fix or the files were not given.
    pub changes: Option<ChangeSet>,
    /// The fixes that [`ChangeOptions::patch`](crate::ChangeOptions::patch) asks for, proved in the same way.
    pub patch: Option<ChangeSet>,
    /// The number of runs.
    pub runs: u64,
    /// The number of reasons for which runs could not be judged. `simplifications` has them.
    #[serde(skip)]
    pub unjudged: usize,
}

impl Assessment {
    /// The settings of durability, replication or timeouts that the runs ignore.
    pub fn ignored_settings(&self) -> std::collections::BTreeSet<&str> {
        self.warnings.iter().filter_map(|warning| warning.ignored_setting.as_deref()).collect()
    }

    /// Whether a finding may be missing, because a setting was ignored or a run could not be judged.
    pub fn is_incomplete(&self) -> bool {
        self.unjudged > 0 || !self.ignored_settings().is_empty()
    }
}

/// The size and version of a cluster.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct ClusterSummary {
    /// "kafka", "rabbitmq" or "activemq".
    pub system: &'static str,
    /// The version that the files give, or that is assumed.
    pub version: String,
    /// The number of brokers.
    pub brokers: u32,
    /// The number of KRaft controllers, including brokers that are controllers too.
    pub controllers: u32,
    /// The number of members of ZooKeeper.
    pub zookeepers: u32,
    /// The number of topics or queues.
    pub topics: u32,
}

/// A value that was understood.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Statement {
    /// The heading, such as "nodes", "version", "topics" or "clients". Statements with one heading are adjacent.
    pub section: &'static str,
    /// The statement, such as "parcels: 6 partitions, 3 replicas".
    pub text: String,
    /// The line or default that it came from.
    pub origin: Origin,
}

/// Topics or queues of the same shape, with their clients.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Row {
    /// The names; the first one is simulated for all.
    pub topics: Vec<String>,
    /// The clients, such as "Java", "librdkafka" or the name of an application.
    pub clients: String,
    /// The results, in the order of [`Failure::ALL`], without the failures that cannot happen in this cluster.
    pub cells: Vec<Cell>,
}

/// The effect of a failure on a service, from harmless to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// No record is delayed noticeably.
    Fine,
    /// Records are delayed, and the service recovers by itself.
    Waits,
    /// Records are stored or processed more than once.
    Twice,
    /// Records cannot be written or processed for as long as the failure lasts.
    Stops,
    /// Acknowledged records are gone from the brokers, or are never processed.
    Lost,
}

/// The worst effect of one failure on one row.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Cell {
    /// The failure.
    pub failure: Failure,
    /// The worst effect in any run.
    pub effect: Effect,
    /// The longest wait of a record in the runs with that effect, in whole seconds.
    pub wait_seconds: u64,
    /// The number of runs of [`Cell::run`]'s scenario that had the effect.
    pub occurrences: u32,
    /// The number of runs of that scenario.
    pub runs: u32,
    /// The events of [`Cell::run`] in one sentence, in the user's names.
    pub detail: String,
    /// A run that shows the effect.
    pub run: RunReference,
}

impl fmt::Display for Cell {
    /// Writes "fine", "waits 12 s" or "lost in 3 of 20 runs".
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.effect {
            Effect::Fine => return formatter.write_str("fine"),
            Effect::Waits => return write!(formatter, "waits {} s", self.wait_seconds),
            Effect::Twice => formatter.write_str("twice")?,
            Effect::Stops => formatter.write_str("stops")?,
            Effect::Lost => formatter.write_str("lost")?,
        }
        if self.occurrences < self.runs {
            write!(formatter, " in {} of {} runs", self.occurrences, self.runs)?;
        }
        Ok(())
    }
}

/// A scenario and a seed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct RunReference {
    /// The name of a [`ScenarioFile`](crate::ScenarioFile) that the runner was given.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
}

/// The severity of a finding, from the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// A line has no effect where it stands.
    NoEffect,
    /// See [`Effect::Waits`].
    Waits,
    /// See [`Effect::Twice`].
    Twice,
    /// See [`Effect::Stops`].
    Stops,
    /// See [`Effect::Lost`].
    Lost,
}

/// One cause, with all cells that it explains.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Finding {
    /// The key in a file of accepted findings: the rule, and a subject after `/` if the rule has one. It is unique, and
    /// has no line number, no count and no white space.
    pub id: String,
    /// The ids that together accept the finding: one for each topic or queue if the id names one, and else the id.
    pub member_ids: Vec<String>,
    /// The ids of the causes that are a part of this one, such as a single controller in a cluster of one node.
    pub merged_ids: Vec<String>,
    /// The kind of finding, such as "offsets-replication".
    pub rule: &'static str,
    /// The worst effect.
    pub severity: Severity,
    /// The cause in one sentence, such as "Consumer offsets have one replica".
    pub title: String,
    /// The line that is the cause, or to which the fix is added.
    pub location: Option<Location>,
    /// The cells, worst first. Empty for a line without effect.
    pub evidence: Vec<Evidence>,
    /// The change that was simulated, if one is known and helps.
    pub fix: Option<Fix>,
    /// Advice that no run supports, such as the name to write for a line without effect.
    pub help: Option<String>,
    /// The metric that would have warned, with its threshold.
    pub metric: Option<String>,
}

impl Finding {
    /// Whether all topics or queues of the finding are accepted. `RULE/*` accepts all findings of a rule.
    pub fn is_accepted_by(&self, has_id: impl Fn(&str) -> bool) -> bool {
        has_id(&format!("{}/*", self.rule)) || self.member_ids.iter().all(|id| has_id(id))
    }
}

/// A cell of the table, and the same cell after the fix.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Evidence {
    /// The index in [`Assessment::table`].
    pub row: usize,
    /// The cell as the files are. For harm that other causes hide, the cell after the fixes of those causes.
    pub before: Cell,
    /// The cell after [`Finding::fix`], and after the fixes of [`Fix::together_with`]; `None` if that was not run.
    pub after: Option<Cell>,
}

/// A change of the deployment that was simulated.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Fix {
    /// The parts of the change.
    pub changes: Vec<Change>,
    /// The ids of the findings whose fixes were applied too, because one alone does not help.
    pub together_with: Vec<String>,
    /// A cost of the change, or harm that it brings.
    pub caveat: Option<String>,
    /// The way in which a running cluster gets the change.
    pub rollout: Rollout,
}

/// The way in which a change reaches a cluster that is running and holds data.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(tag = "class", rename_all = "kebab-case")]
pub enum Rollout {
    /// Deploying the edited files is safe and has the simulated effect, at most after a rolling restart.
    InPlace,
    /// Deploying the edited files alone does harm, or leaves the existing topics and queues as they are.
    Procedure {
        /// The steps in their order, each a sentence with its command.
        steps: Vec<String>,
    },
    /// A running cluster cannot take the change.
    NewCluster {
        /// The harm that the change does to a running cluster, and the way to migrate, in whole sentences.
        reason: String,
    },
}

/// A part of a deployment that no file describes, and that is taken to be well configured.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Assumed {
    /// The brokers, or their number.
    Brokers,
    /// Some topic or queue.
    Topics,
    /// The producers or publishers of some row.
    Producers,
    /// The consumers of some row.
    Consumers,
}

/// One changed value.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Change {
    /// The change in the broker's own terms, such as "offsets.topic.replication.factor=3 on all brokers".
    pub summary: String,
    /// The distinct edits of the user's files; empty if no file has a place for the value.
    pub edits: Vec<Edit>,
}
