//! `odradek show`: prints a trace's events, the cluster's state at a time, the explanation of a violation, or a causal chain.

use std::io::Write;

use figures::journey::{is_flow, journeys};
use plan::System;
use runner::Status;
use runner::error::CliError;
use sorted::{Map, Set};
use state::{ClusterState, explain_event, format_event};
use trace::{Event, EventId, EventKind, Header};

use super::show_why::StoredRun;
use crate::arguments::Show;
use crate::brokers::{Profile, View};
use crate::input;

/// Prints the view that the options select, or an overview.
pub fn show(arguments: &Show) -> Result<Status, CliError> {
    if arguments.output {
        return super::show_output::show_output(arguments);
    }
    let (header, events) = match arguments.at {
        Some(at) => input::trace_until(&arguments.trace, at)?,
        None => input::partial_trace(&arguments.trace)?,
    };
    let system = input::system_of(&header, &events);
    let mut out = crate::output::listing();
    let has_event_filter =
        arguments.from.is_some() || arguments.to.is_some() || arguments.node.is_some() || arguments.kind.is_some();
    if let Some(number) = arguments.why.as_deref().and_then(|selector| selector.strip_prefix("wait:")) {
        StoredRun::open(arguments, &header, &events)?.explain_wait(number)?;
    } else if let Some(selector) = &arguments.why {
        let violation = selected_event(&events, selector).and_then(|id| events.iter().find(|event| event.id == id));
        match violation.map(|event| &event.kind) {
            Some(EventKind::Violation { signature, .. }) => {
                super::show_inside::show_causes(arguments, signature.as_str())?
            }
            _ if arguments.stacks => {
                return Err(CliError::input(format!("error: --stacks: {selector} is no violation of this run")));
            }
            _ => {}
        }
        print_journey(&mut out, &events, selector)?;
        match violation {
            Some(report) if selector.starts_with("violation:") => {
                out.flush()?;
                StoredRun::open(arguments, &header, &events)?.explain_violation(report)?;
            }
            _ => print_causes(&mut out, system, &events, selector)?,
        }
    } else if let Some(at) = arguments.at.filter(|_| arguments.stacks || arguments.query.is_some()) {
        return super::show_inside::show_at(arguments, &events, at);
    } else if let Some(at) = arguments.at {
        let state = state_at(&header, &events, at)?;
        if let Some(node) = &arguments.node {
            check_node(node, &events)?;
        }
        let view = input::plan_of(&header).map_or(&Profile::of(system).view, |plan| View::of(&plan));
        print_state(&mut out, state, at, view, arguments.node.as_deref())?;
    } else if has_event_filter {
        list_events(&mut out, arguments, system, &events)?;
    } else {
        print_overview(&mut out, system, &header, &events)?;
    }
    Ok(Status::Good)
}

/// Replays the events up to `at` and returns the cluster's state.
fn state_at(header: &Header, events: &[Event], at: u64) -> Result<ClusterState, CliError> {
    if header.dropped > 0 {
        return Err(CliError::input(format!(
            "error: --at: the trace lacks its first {} events, and the state depends on them\n\
             help: record the run again with --trace full",
            header.dropped
        )));
    }
    let mut state =
        input::plan_of(header).map_or_else(ClusterState::default, |plan| (View::of(&plan).initial_state)(&plan));
    events.iter().take_while(|event| event.at <= at).for_each(|event| state.apply(event));
    Ok(state)
}

fn print_overview(out: &mut impl Write, system: System, header: &Header, events: &[Event]) -> Result<(), CliError> {
    let title = format!("{}, seed {}; odradek {} ({})", header.scenario, header.seed, header.version, header.commit);
    writeln!(out, "{}", state::one_line(&title))?;
    let seconds = events.last().map_or(0.0, |event| event.at as f64 / 1e9);
    writeln!(out, "{} events over {seconds:.3} simulated seconds", events.len())?;
    if header.dropped > 0 {
        writeln!(out, "{} events before them were not kept", header.dropped)?;
    }
    let mut counts: Map<&str, u64> = Map::new();
    events.iter().for_each(|event| *counts.entry(event.kind.name()).or_default() += 1);
    writeln!(out)?;
    for (kind, count) in &counts {
        writeln!(out, "{count:>9} {kind}")?;
    }
    writeln!(out)?;
    let is_notable = |event: &&Event| {
        matches!(
            event.kind,
            EventKind::PhaseBegan { .. }
                | EventKind::FaultBegan { .. }
                | EventKind::FaultEnded { .. }
                | EventKind::FaultWithoutEffect { .. }
                | EventKind::NodePanicked { .. }
                | EventKind::FatalError { .. }
                | EventKind::ProgramExited { was_requested: false, .. }
                | EventKind::ProgramWarned { .. }
                | EventKind::ProgramFailed { .. }
                | EventKind::Violation { .. }
        )
    };
    let mut warnings = Set::new();
    let is_new = |event: &&Event| match event.kind {
        EventKind::ProgramWarned { problem, subject } => warnings.insert((event.node, problem, subject)),
        _ => true,
    };
    for event in events.iter().filter(is_notable).filter(is_new) {
        writeln!(out, "{}", format_event(system, event))?;
    }
    writeln!(out, "\nask further with --at T, --from T --to T, --node N, --kind K, --why EVENT or --why violation:1")?;
    if counts.contains_key("ProgramPrinted") {
        writeln!(out, "--output prints the programs' output between the lines of the story")?;
    }
    Ok(())
}

fn list_events(out: &mut impl Write, arguments: &Show, system: System, events: &[Event]) -> Result<(), CliError> {
    if let Some(kind) = &arguments.kind
        && !EventKind::names().contains(&kind.as_str())
    {
        let nearest = EventKind::names().iter().max_by(|a, b| {
            let similarity = |name: &str| strsim::jaro_winkler(&name.to_lowercase(), &kind.to_lowercase());
            similarity(a).total_cmp(&similarity(b))
        });
        let nearest = nearest.expect("EventKind has variants");
        return Err(CliError::input(format!("error: --kind {kind}: unknown event kind; did you mean `{nearest}`?")));
    }
    if let Some(node) = &arguments.node {
        check_node(node, events)?;
    }
    let is_selected = |event: &&Event| {
        arguments.from.is_none_or(|from| event.at >= from)
            && arguments.to.is_none_or(|to| event.at < to)
            && arguments.node.as_ref().is_none_or(|node| event.node.as_str() == node)
            && arguments.kind.as_ref().is_none_or(|kind| event.kind.name() == kind)
    };
    let mut found = events.iter().filter(is_selected).peekable();
    if found.peek().is_none() {
        errln!("no such event");
    }
    for event in found {
        writeln!(out, "{}", format_event(system, event))?;
    }
    Ok(())
}

fn check_node(node: &str, events: &[Event]) -> Result<(), CliError> {
    let nodes: Set<&str> = events.iter().map(|event| event.node.as_str()).collect();
    if nodes.contains(node) {
        return Ok(());
    }
    let nodes: Vec<&str> = nodes.into_iter().collect();
    Err(CliError::input(format!(
        "error: --node {node}: node not found in the trace; its nodes are {}",
        nodes.join(", ")
    )))
}

fn selected_event(events: &[Event], selector: &str) -> Option<EventId> {
    match selector.strip_prefix("violation:") {
        Some(number) => find_violation(events, number).ok(),
        None => selector.parse().ok().map(EventId),
    }
}

/// Prints the journey of the selected violation, if it has one.
fn print_journey(out: &mut impl Write, events: &[Event], selector: &str) -> Result<(), CliError> {
    let selected = selected_event(events, selector);
    if let Some((_, journey)) = journeys(events).find(|(violation, _)| Some(*violation) == selected) {
        writeln!(out, "{}", crate::screens::journey::render(journey))?;
    }
    Ok(())
}

/// Prints the causal chain, the effect first.
fn print_causes(out: &mut impl Write, system: System, events: &[Event], selector: &str) -> Result<(), CliError> {
    let event_id = match selector.split_once(':') {
        Some(("violation", number)) => find_violation(events, number),
        Some(("mark", mark)) => match find_mark(system, events, mark)? {
            Some(first) => Ok(first),
            None => return print_unreached_mark(out, system, events, mark),
        },
        _ => selector
            .parse()
            .map(EventId)
            .map_err(|_| "expected an event number, violation:N, wait:N or mark:NAME".to_owned()),
    };
    let event_id = event_id.map_err(|problem| CliError::input(format!("error: --why {selector}: {problem}")))?;
    match explain_event(system, events, event_id) {
        Some(text) => Ok(out.write_all(text.as_bytes())?),
        None => Err(CliError::input(format!("error: --why {selector}: event not found in the trace"))),
    }
}

/// Finds the violation with this number, counted from 1. Those of flows come first.
fn find_violation(events: &[Event], number: &str) -> Result<EventId, String> {
    let violations = [true, false].into_iter().flat_map(|of_flow| {
        events.iter().filter(
            move |it| matches!(it.kind, EventKind::Violation { oracle, .. } if is_flow(oracle.as_str()) == of_flow),
        )
    });
    let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let found = index.and_then(|index| violations.clone().nth(index));
    found
        .map(|event| event.id)
        .ok_or_else(|| format!("the trace has {} violations, numbered from 1", violations.count()))
}

/// Finds the first event that reached a mark.
fn find_mark(system: System, events: &[Event], mark: &str) -> Result<Option<EventId>, CliError> {
    let catalogue = system.catalogue();
    let marks = catalogue.marks.iter().map(|mark| mark.slug).chain(catalogue.buggify.iter().map(|mark| mark.name));
    if !marks.clone().any(|known| known == mark) {
        let message = format!(
            "error: --why mark:{mark}: unknown mark; expected one of: {}",
            marks.collect::<Vec<_>>().join(", ")
        );
        return Err(CliError::input(message));
    }
    Ok(sim::first_mark(events, mark))
}

/// Prints the meaning of a mark that the run never reached, and the run's faults.
fn print_unreached_mark(out: &mut impl Write, system: System, events: &[Event], mark: &str) -> Result<(), CliError> {
    let meaning = system.catalogue().marks.iter().find(|known| known.slug == mark).map_or("", |mark| mark.meaning);
    writeln!(out, "the run never reached the mark {mark}. What it stands for: {meaning}")?;
    let faults: Vec<&Event> = events
        .iter()
        .filter(|event| matches!(event.kind, EventKind::FaultBegan { .. } | EventKind::FaultWithoutEffect { .. }))
        .collect();
    if faults.is_empty() {
        writeln!(out, "no fault began that could have brought it about")?;
        return Ok(());
    }
    writeln!(out, "these faults did not bring it about:")?;
    faults.into_iter().try_for_each(|fault| writeln!(out, "{}", format_event(system, fault)))?;
    Ok(())
}

/// Prints the state, or the part of it that involves `node`.
fn print_state(
    out: &mut impl Write,
    state: ClusterState,
    at: u64,
    view: &View,
    node: Option<&str>,
) -> Result<(), CliError> {
    let phase = state.phase.map_or("before the start".to_owned(), |(phase, _)| format!("{phase:?}").to_lowercase());
    writeln!(out, "at {:.6}s ({phase}), after event {}", at as f64 / 1e9, state.last)?;
    Ok((view.print_state)(out, state, node)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use export::examples::events;

    #[test]
    fn a_causal_chain_names_a_fault_only_if_it_is_a_recorded_cause() {
        let causes = |selector: &str| {
            let mut out = Vec::new();
            print_causes(&mut out, System::Kafka, &events(), selector).expect("the event is in the trace");
            String::from_utf8(out).expect("the output is UTF-8")
        };
        let fault = format_event(System::Kafka, &events()[3]);
        assert!(!causes("5").contains(&fault), "{}", causes("5"));
        assert!(causes("6").contains(&fault), "{}", causes("6"));
    }

    #[test]
    fn state_is_refused_for_a_trace_with_dropped_events() {
        let header = |dropped| Header {
            format: Header::FORMAT.into(),
            schema: trace::SCHEMA_VERSION,
            scenario: "s".into(),
            seed: 1,
            plan: String::new(),
            version: "0".into(),
            commit: "c".into(),
            dropped,
        };
        assert!(state_at(&header(0), &events(), 0).is_ok());
        let error = state_at(&header(9), &events(), 0).expect_err("its beginning is missing").to_string();
        assert!(error.contains("first 9 events") && error.contains("--trace full"), "{error}");
    }
}
