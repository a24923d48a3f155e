//! Plots the likelihood curves as text, with time downwards and the faults between the points.

use trace::{Event, EventKind};

use super::{Jump, Likelihood, Point, format_event};
use crate::brokers::Profile;

/// The width of a 100 % bar, in characters.
const WIDTH: usize = 20;
/// The maximum number of events listed for a jump.
const MAX_LISTED_EVENTS: usize = 14;

/// Renders the plot and the jumps for a terminal. `events` is the trace of the failing run.
pub fn text(likelihood: &Likelihood, events: &[Event]) -> String {
    let mut text = format!(
        "{}, seed {}: {}\nit failed at {}; each point stands for {} runs with new random choices from that instant on\n\n",
        likelihood.scenario,
        likelihood.seed,
        likelihood.signature,
        seconds(likelihood.failed_at_ns),
        likelihood.tails
    );
    let headers = ["no later fault begins", "later faults as planned"];
    text += &format!("{:>10}  {:<w$}  {}\n", "instant", headers[0], headers[1], w = WIDTH + 8);
    let mut shown_until_ns = 0;
    for (index, point) in likelihood.points.iter().enumerate() {
        let upto = likelihood.points.get(index + 1).map_or(likelihood.failed_at_ns, |next| next.at_ns);
        text += &row(point);
        for event in events.iter().filter(|event| (point.at_ns.max(shown_until_ns)..upto).contains(&event.at)) {
            if let EventKind::FaultBegan { fault, kind, target } = &event.kind {
                text += &format!("{:>10}  -- {fault}: {kind} {target}\n", seconds(event.at));
            }
        }
        shown_until_ns = upto;
    }
    text.push('\n');
    if likelihood.jumps.is_empty() {
        text += &describe_flat_curves(&likelihood.points);
    }
    for jump in &likelihood.jumps {
        text += &describe_jump(jump, events);
    }
    text
}

fn row(point: &Point) -> String {
    let (without, with) = (bar(point.without_later_faults), bar(point.with_later_faults));
    format!("{:>10}  {without}  {with}\n", seconds(point.at_ns))
}

/// `|#####     |  50 %`
fn bar(share: f64) -> String {
    let full = (share * WIDTH as f64).round() as usize;
    format!("|{}{}| {:>3.0} %", "#".repeat(full), " ".repeat(WIDTH - full), share * 100.0)
}

fn seconds(ns: u64) -> String {
    format!("{:.3}s", ns as f64 / 1e9)
}

fn describe_flat_curves(points: &[Point]) -> String {
    let likely = points.first().is_some_and(|point| point.with_later_faults >= 0.5);
    let why = match likely {
        true => "the failure is likely from the start; look at the plan's settings and first faults",
        false => "the failure depends on chance up to the end, or more --tails are needed to show a rise",
    };
    format!("no curve rises by a tenth or more anywhere: {why}\n")
}

fn describe_jump(jump: &Jump, events: &[Event]) -> String {
    let curve = match jump.curve {
        "without_later_faults" => "without later faults",
        _ => "with the later faults",
    };
    let mut text = format!(
        "largest jump {curve}: {:.0} % -> {:.0} % between {} and {}\n",
        jump.before * 100.0,
        jump.after * 100.0,
        seconds(jump.from_ns),
        seconds(jump.to_ns)
    );
    let system = state::system_of(events);
    if jump.events.is_empty() {
        let notable = Profile::of(system).notable_events;
        text += &format!("   no {notable} in between: the order of frames and tasks decides\n");
    }
    // Search by id instead of indexing, so that gaps in the trace do no harm.
    let find = |id: &u64| events.binary_search_by_key(id, |event| event.id.0).ok().map(|index| &events[index]);
    for event in jump.events.iter().take(MAX_LISTED_EVENTS).filter_map(find) {
        text += &format!("   {}\n", format_event(system, event));
    }
    if jump.events.len() > MAX_LISTED_EVENTS {
        text += &format!("   ... and {} more\n", jump.events.len() - MAX_LISTED_EVENTS);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use trace::{EventId, Name};

    #[test]
    fn the_plot_shows_both_curves_and_the_fault_in_the_jump() {
        let second = 1_000_000_000;
        let point = |at: u64, with_later_faults, without_later_faults| Point {
            at_ns: at * second,
            with_later_faults,
            without_later_faults,
        };
        let points = vec![point(10, 0.5, 0.0), point(12, 0.5, 0.0), point(14, 1.0, 1.0)];
        let name = Name::new;
        let kind = EventKind::FaultBegan {
            fault: name("cut"),
            kind: name("isolate"),
            target: trace::FaultTarget::node(name("broker-1")),
        };
        let events = [Event { id: EventId(5), at: 13 * second, node: name("world"), cause: EventId(0), kind }];
        let mut jumps = crate::screens::likelihood::jumps(&points);
        jumps.iter_mut().for_each(|jump| jump.find_events(&events));
        let found = Likelihood {
            kind: "likelihood",
            schema: 1,
            scenario: "x".into(),
            seed: 1,
            signature: "lost-write/x".into(),
            failed_at_ns: 15 * second,
            tails: 10,
            points,
            jumps,
        };
        let text = text(&found, &events);
        assert!(text.contains("|####################| 100 %"), "{text}");
        assert!(text.contains("0 % -> 100 % between 12.000s and 14.000s"), "{text}");
        assert_eq!(text.matches("13.000s  -- cut: isolate broker-1").count(), 1, "{text}");
        assert_eq!(found.jumps[0].faults, ["cut"]);
    }
}
