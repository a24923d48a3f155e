//! Shows a plan that has only programs and stubs.

use std::io::{self, Write};

use figures::outcome::Outcome;
use maud::{Markup, html};
use scenario::Plan;
use sim::RunRecord;
use state::ClusterState;
use trace::Event;

use crate::profile::View;
use crate::report::ClusterReport;
use crate::report::lanes::Lanes;
use crate::state_listing::{print_problems, retain_node};

pub static VIEW: View =
    View { print_topology: |_, _| Ok(()), initial_state: |_| ClusterState::default(), print_state, new_report };

fn print_state(out: &mut dyn Write, mut state: ClusterState, node: Option<&str>) -> io::Result<()> {
    retain_node(&mut state, node, |_, _| {});
    print_problems(out, &state)
}

fn new_report(_: &Plan, _: &[Event], _: Option<&Event>, lanes: Option<&mut Lanes>) -> Box<dyn ClusterReport> {
    if let Some(lanes) = lanes {
        lanes.subjects = "programs and stubs";
    }
    Box::new(EmptyReport)
}

/// A report without sections on a cluster.
struct EmptyReport;

impl ClusterReport for EmptyReport {
    fn render(&self, _: &RunRecord, _: &Outcome) -> Markup {
        html! {}
    }
}
