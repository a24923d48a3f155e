//! Reduces the story of a run with programs to the lines that hold on another machine.
//!
//! Another runtime or library makes other system calls, which changes the order of all tasks. An election may then take
//! a second round, and a change may fall below the next fault. So the faults and the programs' own events are listed
//! apart, without the cluster's changes, and without counts.

use std::collections::BTreeSet;

use plan::Plan;
use state::story::{ClosingLine, Statement, Story};

/// The warnings of programs that name a path, or that depend on the runtime.
pub const MACHINE_WARNINGS: [&str; 5] =
    ["writes-outside", "old-temporary-file", "unknown-call", "unseeded-random", "output-omitted"];

/// The services that are programs, if the snapshot of this plan is reduced. The cluster's story is the purpose of a run on
/// an original, so that one is kept whole.
pub fn reduced_services(plan: &Plan) -> Option<Vec<&str>> {
    let services: Vec<&str> = plan.all_programs().map(|program| program.service.as_str()).collect();
    if services.is_empty() || plan.original.is_selected() {
        return None;
    }
    Some(services)
}

/// Returns the title, the faults, the events of the programs of `services`, the violations, and the closing lines.
pub fn stable_lines(story: &Story, services: &[&str]) -> Vec<String> {
    let mut lines = vec![story.title.clone()];
    let mut events = BTreeSet::new();
    for chapter in &story.chapters {
        if let Statement::FaultBegan(fault) = &chapter.heading.statement {
            lines.push(format!("#{} {}", fault.number, fault.label()));
        }
        let changes = chapter.net.iter().flat_map(Statement::with_details);
        events.extend(changes.filter(|change| is_stable(change, services)).map(Statement::text));
    }
    lines.extend(events);
    for line in &story.closing {
        match line {
            ClosingLine::Result(text) | ClosingLine::Measured { portable: Some(text), .. } => lines.push(text.clone()),
            _ => {}
        }
    }
    lines
}

fn is_stable(change: &Statement, services: &[&str]) -> bool {
    match change {
        Statement::Violation { .. } | Statement::ProgramFailure { .. } => true,
        Statement::ProgramWarning { node, problem, .. } => {
            is_node_of(node, services) && !MACHINE_WARNINGS.contains(&problem.as_str())
        }
        Statement::ChangeOf { subject, .. } | Statement::Sentence { subject, .. } => is_node_of(subject, services),
        Statement::Partitions { partitions, .. } => {
            partitions.first_listed_topic.as_ref().is_some_and(|topic| is_node_of(topic, services))
        }
        _ => false,
    }
}

/// Whether a name has the form `SERVICE-SUFFIX`. Stored snapshots also have the lines of the topics and queues that are named so.
pub fn is_node_of(name: &str, services: &[&str]) -> bool {
    name.rsplit_once('-').is_some_and(|(service, _)| services.contains(&service))
}

#[cfg(test)]
mod tests {
    use state::{ClusterState, DigestBuilder};
    use trace::{Event, EventId, EventKind, Name, Phase};

    use super::*;

    fn story_of(events: Vec<(&str, EventKind)>) -> Story {
        let mut state = ClusterState::default();
        let mut builder = DigestBuilder::new("title".into(), Vec::new());
        for ((node, kind), number) in events.into_iter().zip(1..) {
            let event = Event { id: EventId(number), at: number, node: Name::new(node), cause: EventId::ROOT, kind };
            state.apply(&event);
            builder.observe(&event, &state);
        }
        builder.finish_story(&state)
    }

    #[test]
    fn paths_counts_durations_and_other_nodes_are_left_out() {
        let fault = Name::new("f");
        let exit = || EventKind::ProgramExited { status: Name::new("exit status 1"), was_requested: false };
        let mut story = story_of(vec![
            ("world", EventKind::PhaseBegan { phase: Phase::Chaos }),
            ("a-0", EventKind::ProgramWarned { problem: Name::new("writes-outside"), subject: Name::new("/var/a") }),
            (
                "world",
                EventKind::FaultBegan {
                    fault,
                    kind: Name::new("crash"),
                    target: trace::FaultTarget::node(Name::new("broker-1")),
                },
            ),
            ("a-0", exit()),
            ("b-0", exit()),
            ("world", EventKind::FaultEnded { fault }),
            ("a-0", exit()),
        ]);
        story.closing = vec![
            ClosingLine::Measured { text: "t lost 3".into(), portable: Some("t lost some".into()) },
            ClosingLine::Coverage("proved   3 oracles".into()),
            ClosingLine::Verdict("PASS".into()),
        ];
        let expected = ["title", "#1 crash broker-1", "a-0 ended with exit status 1", "t lost some"];
        assert_eq!(stable_lines(&story, &["a"]), expected);
    }
}
