//! The parts of the commands that only Kafka needs. Only this module of the crate imports `wire`.

mod error_codes;
mod plan;
pub mod report;
pub mod serve;
mod state;

use ::plan::Plan;
use ::state::ClusterState;
use confirm::{Installation, Kafka};

pub use self::error_codes::explain_error_code;
use super::{FoundInstallation, Profile, View};
use crate::arguments::Confirm;

pub static PROFILE: Profile = Profile {
    view: View {
        print_topology: plan::print_topology,
        initial_state: |_| ClusterState::default(),
        print_state: state::print,
        new_report: report::new,
    },
    committed_header: "committed",
    failed_with: "failed with",
    missing_confirms_note: None,
    reason_has_expected_loss: false,
    story_roles: "leaders, ISRs",
    notable_events: "fault, election, ISR change or truncation",
    leadership_event: "LeadershipDecided",
    configure_served: serve::configure,
    installation_option: |arguments| arguments.kafka.clone(),
    find_installation,
    modelled_release: |plan| match plan.quorum().controllers {
        0 if plan.machines().is_at_least(3, 7) => "3.9.1",
        0 => "3.6.1",
        _ => "4.3.2",
    },
};

fn find_installation(arguments: &Confirm, Plan { name, .. }: &Plan) -> FoundInstallation {
    let help = || format!("{name} is for Kafka: name an unpacked release of Apache Kafka with --kafka DIR");
    Ok(Installation::Kafka(Kafka::find(arguments.kafka.as_ref().ok_or_else(help)?)?))
}
