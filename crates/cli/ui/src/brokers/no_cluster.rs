//! Shows a plan that has only programs and stubs.

use std::io;
use std::io::Write;

use outcome::RunRecord;
use plan::Plan;
use state::ClusterState;
use trace::Event;

use super::View;
use super::state_listing::{print_problems, retain_node};
use crate::report::ClusterReport;
use crate::report::lanes::Lanes;

pub static VIEW: View =
    View { print_topology: |_, _| Ok(()), initial_state: |_| ClusterState::default(), print_state, new_report };

fn print_state(out: &mut dyn Write, mut state: ClusterState, node: Option<&str>) -> io::Result<()> {
    retain_node(&mut state, node, |_, _| {});
    print_problems(out, &state)
}

fn new_report(_: &Plan, _: &RunRecord, _: &[Event], _: Option<&Event>, lanes: Option<&mut Lanes>) -> ClusterReport {
    if let Some(lanes) = lanes {
        lanes.subjects = "programs and stubs";
    }
    ClusterReport::default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::brokers::cluster_system;
    use crate::input::examples;
    use crate::report;
    use runner::programs;

    fn plan() -> Plan {
        let mut plan = examples::plan();
        plan.cluster = None;
        plan
    }

    #[track_caller]
    fn assert_names_no_cluster(text: &str) {
        let words = ["broker", "controller", "record", "topic", "acked", "leader"];
        assert!(words.iter().all(|word| !text.to_lowercase().contains(word)), "{text}");
    }

    #[test]
    fn without_a_cluster_the_plan_the_state_and_the_sweep_name_no_broker_or_record() {
        let (plan, mut printed) = (plan(), Vec::new());
        (View::of(&plan).print_topology)(&mut printed, &plan).unwrap();
        (View::of(&plan).print_state)(&mut printed, ClusterState::default(), None).unwrap();
        assert!(printed.is_empty());
        let mut series = figures::table::Series::default();
        series.add(&figures::table::Figures::of(&examples::hung()), "run a.toml");
        let table = figures::table::Table::new(&[("slow".to_owned(), &series)]);
        let text = crate::screens::figures::render_sweep(&[table], "odradek", true).render(false);
        assert!(text.contains("slow") && text.contains("1 of 1"), "{text}");
        assert_names_no_cluster(&text);
    }

    #[test]
    fn without_a_cluster_the_report_names_no_broker_or_record() {
        let (plan, mut lanes) = (plan(), report::lanes::lanes(&[], &[]));
        let cluster = (View::of(&plan).new_report)(&plan, &examples::hung(), &[], None, Some(&mut lanes));
        let page = report::html(&report::Report {
            verdict_line: String::new(),
            record: &examples::hung(),
            system: cluster_system(&plan),
            intent: "",
            story: None,
            explanation: None,
            digest: "",
            output: &[],
            lanes: Some(lanes),
            connections: Default::default(),
            cluster,
            journeys: &[],
            ways: Vec::new(),
            plan: "",
            hides_passwords: false,
            build: "",
            replay: None,
        });
        assert_names_no_cluster(page.split_once("<body>").unwrap().1);
    }

    #[test]
    fn a_command_in_real_time_refuses_a_plan_without_a_cluster() {
        let error = programs::refuse_in_real_time(&plan(), "confirm", "").unwrap_err().to_string();
        assert!(error.contains("has no cluster"), "{error}");
    }
}
