//! The parts of the commands that only RabbitMQ needs.

mod plan;
pub mod report;
pub(crate) mod serve;
mod state;

use ::plan::Plan;
use ::state::ClusterState;
use confirm::{Installation, RabbitMq};

use super::{FoundInstallation, Profile, View, given_folder};
use crate::arguments::Confirm;

/// The environment variable with the default for `--rabbitmq`.
const FOLDER_ENV: &str = "ODRADEK_RABBITMQ";

pub static PROFILE: Profile = Profile {
    view: View {
        print_topology: plan::print_topology,
        initial_state: |_| ClusterState::default(),
        print_state: state::print,
        new_report: |plan, record, events, violation, lanes| {
            report::LAYOUT.report(plan, record, events, violation, lanes)
        },
    },
    committed_header: "acked",
    failed_with: "got no confirm:",
    missing_confirms_note: Some(
        "Without confirms, a message counts as confirmed once it is written to the connection.",
    ),
    reason_has_expected_loss: true,
    story_roles: "leaders",
    notable_events: "fault, election, ISR change or truncation",
    leadership_event: "QueueLeaderStarted",
    configure_served: serve::configure,
    installation_option: |arguments| arguments.rabbitmq.clone(),
    find_installation,
    modelled_release: |plan| if plan.queueing().is_rabbitmq_3() { "3.10.8" } else { "4.2.5" },
};

fn find_installation(arguments: &Confirm, plan: &Plan) -> FoundInstallation {
    Ok(Installation::RabbitMq(RabbitMq::find(given_folder(arguments, plan, Some(FOLDER_ENV))?.as_deref())?))
}
