//! `odradek diff`: reviews two runs, and finds the first difference between their traces with its causes on both sides.

use std::io::Write;

use anstyle::Style;
use figures::review::{self, Judgement, Review};
use plan::System;
use runner::Status;
use runner::error::CliError;
use serde_json::{Value, json};
use sorted::Map;
use state::{Causes, Side, StoryDivergence, describe, divergence, format_event, story_divergence, system_of};
use trace::{Event, Header};

use crate::arguments::Diff;
use crate::brokers::Profile;
use crate::input::StoredRun;
use crate::output::Screen;
use crate::{output, screens};

/// The maximum number of events printed of a causal chain.
const MAX_CAUSES: usize = 12;

/// A trace with its label in the output, such as `left` or `recorded`.
type NamedTrace<'a> = (&'a str, &'a [Event]);

/// Compares two traces: status 0 if they are equal, 1 if not.
pub fn diff(arguments: &Diff) -> Result<Status, CliError> {
    let runs = [StoredRun::read(&arguments.left)?, StoredRun::read(&arguments.right)?];
    let [(left_header, left), (right_header, right)] = runs.each_ref().map(|run| (&run.header, run.events.as_slice()));
    let sides =
        runs.each_ref().map(|run| Some(review::Side::of_trace(run.plan.as_ref()?, &run.events, run.record.as_ref())));
    let review = sides[0].as_ref().zip(sides[1].as_ref()).map(|(left, right)| Review::of(left, right));
    let mut out = output::stdout();
    let equal = divergence(left, right).is_none();
    if arguments.json {
        let mut json = as_json(left, right, left_header.plan == right_header.plan);
        json["review"] = json!(review);
        output::write_json(&mut out, &json)?;
    } else {
        for (name, path, header) in [("left", &arguments.left, left_header), ("right", &arguments.right, right_header)]
        {
            let Header { scenario, seed, commit, dropped, .. } = header;
            let ring = if *dropped > 0 { format!(", without its first {dropped} events") } else { String::new() };
            writeln!(out, "{name:<6} {}: {scenario}, seed {seed}, commit {commit}{ring}", path.display())?;
        }
        let mut screen = Screen::default();
        if let Some(review) = review.filter(|review| !equal || review.judgement() != Judgement::Same) {
            screen.blank();
            screens::review::add(&mut screen, &review, ["left", "right"]);
        }
        let lanes = screens::lanes::stacked([("left", &runs[0]), ("right", &runs[1])]);
        if !lanes.is_empty() {
            screen.blank();
            lanes.iter().for_each(|line| screen.line(Style::new(), line));
        }
        out.flush()?;
        screen.print()?;
        writeln!(out)?;
        print_difference(&mut out, ("left", left), ("right", right))?;
    }
    Ok(if equal { Status::Good } else { Status::Failed })
}

/// Prints the first difference between two traces with both causal chains, and then the first difference in their
/// stories.
pub fn print_difference(out: &mut impl Write, left: NamedTrace<'_>, right: NamedTrace<'_>) -> Result<(), CliError> {
    let ((_, left_events), (_, right_events)) = (left, right);
    let Some(found) = divergence(left_events, right_events) else {
        let events = left_events.len().min(right_events.len());
        writeln!(out, "the traces are equal: {events} events (a fingerprint also covers the disks and the scheduler)")?;
        return Ok(());
    };
    match found.last_common {
        Some(last) => writeln!(out, "{} events are equal, up to {:.6}s", found.common, last.at as f64 / 1e9)?,
        None => writeln!(out, "the first events differ already")?,
    }
    for ((name, events), (other_name, _), side) in [(left, right, found.left), (right, left, found.right)] {
        writeln!(out)?;
        let Side { event: Some(event), elsewhere } = side else {
            writeln!(out, "{name} ends here")?;
            continue;
        };
        let system = system_of(events);
        writeln!(out, "{name} goes on with this event; its causes follow:")?;
        let causes = Causes::new(events).why(event.id);
        for link in causes.iter().take(MAX_CAUSES) {
            writeln!(out, "   {}", format_event(system, link))?;
        }
        if causes.len() > MAX_CAUSES {
            writeln!(out, "   ... and {} more causes", causes.len() - MAX_CAUSES)?;
        }
        match elsewhere {
            Some(same_event) => {
                let at = same_event.at as f64 / 1e9;
                writeln!(out, "   ({other_name} has this event too: event {}, at {at:.6}s)", same_event.id)?;
            }
            None => writeln!(out, "   ({other_name} never has this event)")?,
        }
    }
    if let (Some(one), Some(two)) = (found.left.event, found.right.event) {
        let fields = differing_fields(one, two);
        if !fields.is_empty() {
            writeln!(out, "\nthe two events differ only in {}", fields.join(", "))?;
        }
    }
    writeln!(out)?;
    let Some(StoryDivergence { subject, left: one, right: two }) = story_divergence(left_events, right_events) else {
        let roles = Profile::of(system_of(left_events)).story_roles;
        writeln!(out, "apart from their times, the faults, {roles} and violations are the same")?;
        return Ok(());
    };
    writeln!(out, "the first difference in the story concerns {subject} (times and unrelated order are ignored):")?;
    for ((name, events), event) in [(left, one), (right, two)] {
        match event {
            Some(event) => writeln!(out, "   {name:<8} {}", format_event(system_of(events), event))?,
            None => writeln!(out, "   {name:<8} has no further event of it")?,
        }
    }
    Ok(())
}

/// Lists the fields in which two events differ. Empty unless both have the same kind and node.
fn differing_fields(left: &Event, right: &Event) -> Vec<String> {
    if left.node != right.node || left.kind.name() != right.kind.name() {
        return Vec::new();
    }
    let fields_of = |event: &Event| {
        let mut fields = Map::new();
        fields.insert("time".to_owned(), format!("{:.6}s", event.at as f64 / 1e9));
        fields.insert("cause".to_owned(), event.cause.to_string());
        if let Some(Value::Object(kind)) = json!(event.kind).get(event.kind.name()) {
            // A record's text is null in ring traces, which do not keep it.
            let kept = kind.iter().filter(|(_, value)| !value.is_null());
            fields.extend(kept.map(|(name, value)| (name.clone(), value.to_string())));
        }
        fields
    };
    let (left, right) = (fields_of(left), fields_of(right));
    let both = left.iter().filter_map(|(name, value)| Some((name, value, right.get(name)?)));
    both.filter(|(_, one, other)| one != other).map(|(name, one, other)| format!("{name} ({one}, {other})")).collect()
}

fn as_json(left: &[Event], right: &[Event], same_plan: bool) -> Value {
    let found = divergence(left, right);
    let side = |events: &[Event], side: Option<Side<'_>>| {
        let event = side?.event?;
        let system = system_of(events);
        let event_json = |event| event_json(system, event);
        let causes = Causes::new(events).why(event.id);
        let causes: Vec<Value> = causes.iter().skip(1).map(|event| event_json(event)).collect();
        Some(json!({ "event": event_json(event), "past": causes, "elsewhere": side?.elsewhere.map(event_json) }))
    };
    let of = |events, event: Option<&Event>| event.map(|event| event_json(system_of(events), event));
    let story = story_divergence(left, right)
        .map(|it| json!({ "subject": it.subject, "left": of(left, it.left), "right": of(right, it.right) }));
    json!({
        "type": "diff",
        "schema": 1,
        "equal": found.is_none(),
        "same_plan": same_plan,
        "common": found.map_or(left.len().min(right.len()), |found| found.common),
        "left": side(left, found.map(|found| found.left)),
        "right": side(right, found.map(|found| found.right)),
        "story": story,
    })
}

/// Converts an event to JSON, with its description.
fn event_json(system: System, event: &Event) -> Value {
    json!({
        "id": event.id,
        "at": event.at,
        "node": event.node,
        "cause": event.cause,
        "kind": event.kind,
        "words": describe(system, &event.kind),
    })
}
