//! Writes the scenarios of a Kafka cluster, and judges their runs.
//!
//! Topics of one [`shape`] form [`rows`]. For a failure, the rows become [`workload`]s on a reduced [`layout`] of nodes.
//! Each [`script`] of faults gives one scenario, whose [`expectations`] the [`judge`] reads back.

mod clients;
mod cluster_table;
mod consumer_faults;
mod expectations;
mod judge;
mod layout;
mod missing_topic;
mod node_faults;
mod rows;
mod script;
mod settings;
mod shape;
mod simplifications;
mod text;
mod timing;
mod workload;

use deployment::kafka::Cluster;
use plan::Config;

pub(super) use self::consumer_faults::weekend_rate;
use self::layout::Layout;
use self::script::Script;
use self::shape::Brokers;
use self::timing::Timing;
use self::workload::Workload;
use crate::subject::{FailureScenario, RowSpec, Simulate};
use crate::{Error, Failure};

/// Each record makes the simulator evaluate the conditions of all workloads, so several small scenarios cost less than
/// a large one.
const WORKLOADS_PER_SCENARIO: usize = 4;

impl Simulate for Cluster {
    fn rows(&self) -> Vec<RowSpec> {
        rows::rows(self)
    }

    fn simplifications(&self) -> Vec<String> {
        simplifications::simplifications(self)
    }

    fn failure_scenarios(&self, failure: Failure, rows: &[RowSpec]) -> Result<Vec<FailureScenario>, Error> {
        let brokers = Brokers::new(self);
        let can_exist = |workload: &Workload| workload.replication() <= brokers.kinds.len();
        let (workloads, missing): (Vec<_>, Vec<_>) =
            workload::workloads(&brokers, failure, rows)?.into_iter().partition(can_exist);
        if Setup::new(&brokers, &[], failure)?.scripts().is_empty() {
            return Ok(Vec::new());
        }
        let mut failure_scenarios = Vec::new();
        for workloads in workloads.chunks(WORKLOADS_PER_SCENARIO) {
            failure_scenarios.extend(Setup::new(&brokers, workloads, failure)?.failure_scenarios());
        }
        if !missing.is_empty() {
            failure_scenarios.push(missing_topic::failure_scenario(missing, brokers.kinds.len()));
        }
        Ok(failure_scenarios)
    }
}

/// The parts that all scenarios of one failure share.
struct Setup<'a> {
    failure: Failure,
    layout: Layout<'a>,
    workloads: &'a [Workload],
    /// The settings of `[cluster]` that come from the user's files.
    shared: Config,
    timing: Timing,
}

impl<'a> Setup<'a> {
    fn new(brokers: &'a Brokers<'a>, workloads: &'a [Workload], failure: Failure) -> Result<Setup<'a>, Error> {
        let mut layout = Layout::new(brokers, workloads);
        if layout.brokers.is_empty() || layout.metadata.is_empty() {
            return Err(Error::Unsupported("a cluster needs a broker, and a controller or ZooKeeper".into()));
        }
        // A cut between two brokers must leave the metadata quorum connected.
        layout.is_combined &= failure != Failure::SecondFailure;
        let shared = cluster_table::shared_config(&layout)?;
        let timing = Timing::new(&layout, workloads, &shared);
        Ok(Setup { failure, layout, workloads, shared, timing })
    }

    fn failure_scenarios(&self) -> Vec<FailureScenario> {
        let scripts = self.scripts();
        let has_one = scripts.len() == 1;
        let failure_scenario = |script: Script| {
            let workloads = self.workloads.to_vec();
            FailureScenario {
                suffix: if has_one { String::new() } else { script.suffix.clone() },
                text: self.text(&script),
                depends_on_chance: script.depends_on_chance,
                judge: Box::new(move |result| judge::judge(&script, &workloads, result)),
            }
        };
        scripts.into_iter().map(failure_scenario).collect()
    }

    fn scripts(&self) -> Vec<Script> {
        match self.failure {
            Failure::None => vec![self.script("without a failure")],
            Failure::Crash => self.crash(),
            Failure::Pause => self.pause(),
            Failure::RollingUpdate => self.rolling_update(),
            Failure::Recreate => self.recreate(),
            Failure::Rack => self.rack(),
            Failure::Controller => self.controller(),
            Failure::Quorum => self.quorum(),
            Failure::Partition => self.partition(),
            Failure::PowerLoss => self.power_loss(),
            Failure::SecondFailure => self.second_failure(),
            Failure::PowerLossOfAll => self.power_loss_of_all(),
            Failure::FullDisk => self.full_disk(),
            Failure::ConsumerRestart => self.consumer_restart(),
            Failure::SlowConsumer => self.slow_consumer(),
            Failure::Weekend => self.weekend(),
            Failure::PoisonMessage => Vec::new(),
        }
    }
}
