//! The parts of the commands that only ActiveMQ needs.

mod plan;
mod report;
pub mod serve;
mod state;

use ::plan::Plan;
use confirm::{ActiveMq, Installation};

use super::{FoundInstallation, Profile, View, given_folder};
use crate::arguments::Confirm;

/// The environment variable with the default for `--activemq`.
const FOLDER_ENV: &str = "ODRADEK_ACTIVEMQ";

pub static PROFILE: Profile = Profile {
    view: View {
        print_topology: plan::print_topology,
        initial_state: state::initial,
        print_state: state::print,
        new_report: |plan, record, events, violation, lanes| {
            report::LAYOUT.report(plan, record, events, violation, lanes)
        },
    },
    committed_header: "acked",
    failed_with: "were not accepted:",
    missing_confirms_note: Some(
        "A message that is sent without asking for a response counts as accepted once it is written.",
    ),
    reason_has_expected_loss: true,
    story_roles: "primaries",
    notable_events: "fault or change of primary",
    leadership_event: "PrimaryChanged",
    configure_served: serve::configure,
    installation_option: |arguments| arguments.activemq.clone(),
    find_installation,
    modelled_release: |_| "6.3.3",
};

fn find_installation(arguments: &Confirm, plan: &Plan) -> FoundInstallation {
    let name = &plan.name;
    let help = || format!("{name} is for ActiveMQ: name a folder with its jars with --activemq DIR or {FOLDER_ENV}");
    Ok(Installation::ActiveMq(ActiveMq::find(&given_folder(arguments, plan, Some(FOLDER_ENV))?.ok_or_else(help)?)?))
}
