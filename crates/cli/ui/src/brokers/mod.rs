//! The parts of the commands that depend on the kind of broker. The module of each broker defines its [`Profile`].

pub mod activemq;
pub mod kafka;
pub mod no_cluster;
pub mod queue;
pub mod rabbitmq;
pub mod served;
pub mod state_listing;

use std::error::Error;
use std::io;
use std::io::Write;
use std::path::PathBuf;

use confirm::Installation;
use outcome::{Records, RunRecord, Verdict};
use plan::{Plan, System};
pub use runner::report::cluster_system;
use state::ClusterState;
use trace::Event;

use crate::arguments::{Confirm, Serve};
use crate::brokers::served::ServedCluster;
use crate::report::ClusterReport;
use crate::report::lanes::Lanes;
use runner::error::CliError;

/// The result of looking for a real broker on this machine.
pub type FoundInstallation = Result<Installation, Box<dyn Error>>;

/// The sentences and the code of one kind of broker.
pub struct Profile {
    pub view: View,

    /// The header of the column for the records that a program has finished with.
    pub committed_header: &'static str,
    /// The words between a count of failed records and their error.
    pub failed_with: &'static str,
    /// Explains the count of acknowledged records in a run with [`runner::Report::lacks_confirms`].
    pub missing_confirms_note: Option<&'static str>,
    /// Whether the reason of a run that passes with an expected loss has the size of that loss.
    pub reason_has_expected_loss: bool,
    /// The roles that `diff` compares in the stories of two traces.
    pub story_roles: &'static str,
    /// The events that `likelihood` lists for a jump.
    pub notable_events: &'static str,
    /// The kind of event that shows a change of leader.
    pub leadership_event: &'static str,

    /// Builds the cluster that the options of `serve` describe.
    pub configure_served: fn(&Serve) -> Result<ServedCluster, CliError>,
    /// The value of the option of `confirm` that names this broker's folder.
    pub installation_option: fn(&Confirm) -> Option<PathBuf>,
    /// Finds the real broker for a plan.
    pub find_installation: fn(&Confirm, &Plan) -> FoundInstallation,
    /// The version of the original that the plan's built-in brokers follow.
    pub modelled_release: fn(&Plan) -> &'static str,
}

impl Profile {
    pub fn of(system: System) -> &'static Profile {
        match system {
            System::Kafka => &kafka::PROFILE,
            System::RabbitMq => &rabbitmq::PROFILE,
            System::ActiveMq => &activemq::PROFILE,
        }
    }
}

/// The verdict for display: [`RunRecord::reason`], except that a run that passes with an expected loss states the loss.
pub fn verdict_line(record: &RunRecord, system: Option<System>) -> String {
    let Records { acked, lost, .. } = record.records;
    let expected: sorted::Set<&str> = record.violations.iter().map(|it| it.oracle.as_str()).collect();
    let has_expected_loss = record.verdict == Verdict::Pass && lost > 0 && !expected.is_empty();
    if !has_expected_loss || system.is_none_or(|system| Profile::of(system).reason_has_expected_loss) {
        return record.reason.clone();
    }
    let oracles = Vec::from_iter(expected).join(", ");
    format!("PASS: {lost} of {acked} acknowledged records lost, as the scenario expects ({oracles})")
}

/// Renders a report's sections on the cluster, and appends the cluster's lanes. Without a complete trace, there are no
/// events and no lanes.
pub type NewReport = fn(&Plan, &RunRecord, &[Event], violation: Option<&Event>, Option<&mut Lanes>) -> ClusterReport;

/// Shows the cluster in `plan`, `show --at` and `report`. A plan without a cluster has a view too.
pub struct View {
    /// Prints the topics or queues of a plan.
    pub print_topology: fn(&mut dyn Write, &Plan) -> io::Result<()>,
    /// The state before the first event.
    pub initial_state: fn(&Plan) -> ClusterState,
    /// Prints a state, or the part of it that involves `node`.
    pub print_state: fn(&mut dyn Write, ClusterState, node: Option<&str>) -> io::Result<()>,
    pub new_report: NewReport,
}

impl View {
    pub fn of(plan: &Plan) -> &'static View {
        cluster_system(plan).map_or(&no_cluster::VIEW, |system| &Profile::of(system).view)
    }
}

/// The folder that the option for the plan's broker names, or else the environment `variable`.
///
/// # Errors
/// If the option of another broker is given.
pub fn given_folder(arguments: &Confirm, plan: &Plan, variable: Option<&str>) -> Result<Option<PathBuf>, String> {
    let (name, system) = (&plan.name, plan.system());
    match System::ALL.iter().find_map(|it| Some((*it, (Profile::of(*it).installation_option)(arguments)?))) {
        Some((given, folder)) if given == system => Ok(Some(folder)),
        Some((other, _)) => Err(format!("{name} is for {}: replace --{other} with --{system} DIR", system.title())),
        None => Ok(variable.and_then(std::env::var_os).filter(|folder| !folder.is_empty()).map(PathBuf::from)),
    }
}
