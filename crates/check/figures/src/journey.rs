//! Lays out the journey of a message as a sequence diagram: the participants' lifelines at the left, and each row's label at
//! the right.

use plan::Flow;
use trace::{Event, EventId, EventKind, Journey, JourneyMessage, JourneyRow, JourneyRowKind};

/// The diagram of one message.
#[derive(Clone, Debug)]
pub struct Diagram<'a> {
    /// For example `o-17: no invoice`.
    pub title: String,
    /// Whether the message is the one that violates the flow.
    pub has_failed: bool,
    /// The names of the lifelines, from left to right.
    pub participants: Vec<&'a str>,
    /// From top to bottom.
    pub rows: Vec<(Shape, &'a JourneyRow)>,
}

/// The part of a row that is drawn on the lifelines, which are given by their indexes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Shape {
    /// An arrow from the first lifeline to the second.
    Arrow(usize, usize),
    /// A mark on one lifeline.
    Mark(usize),
    /// A line across all lifelines.
    Rule,
}

/// The meaning of a row's colour.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tone {
    /// A request or a note.
    Plain,
    /// A response or a printed line.
    Quiet,
    /// A fault.
    Warning,
    /// An error or the violation.
    Bad,
}

impl Tone {
    /// Returns the tone of a row.
    pub fn of(row: &JourneyRow) -> Tone {
        match row.kind {
            JourneyRowKind::Response | JourneyRowKind::Printed => Tone::Quiet,
            JourneyRowKind::Fault => Tone::Warning,
            JourneyRowKind::Error | JourneyRowKind::Violation => Tone::Bad,
            _ => Tone::Plain,
        }
    }
}

/// Returns a row's label on one line. A printed line is quoted.
pub fn label(row: &JourneyRow) -> String {
    let text = state::one_line(&row.text).replace('\t', " ");
    if row.kind == JourneyRowKind::Printed { format!("prints \"{text}\"") } else { text }
}

/// Returns the diagrams of a journey, the failing message first. A participant keeps its order in both.
pub fn diagrams(journey: &Journey) -> Vec<Diagram<'_>> {
    fn names(message: &JourneyMessage) -> impl Iterator<Item = &str> {
        message.rows.iter().flat_map(|row| [row.from.as_str(), row.to.as_str()]).filter(|name| !name.is_empty())
    }
    let mut order = Vec::new();
    for name in journey.messages.iter().flat_map(names) {
        if !order.contains(&name) {
            order.push(name);
        }
    }
    let diagram = |(index, message)| {
        let participants: Vec<&str> =
            order.iter().copied().filter(|it| names(message).any(|name| name == *it)).collect();
        let lifeline = |name: &str| participants.iter().position(|it| *it == name);
        let shape = |row: &JourneyRow| match (lifeline(&row.from), lifeline(&row.to)) {
            (Some(from), Some(to)) if from != to => Shape::Arrow(from, to),
            (Some(only), _) | (_, Some(only)) => Shape::Mark(only),
            (None, None) => Shape::Rule,
        };
        let JourneyMessage { id, result, rows, .. } = message;
        let rows = rows.iter().map(|row| (shape(row), row)).collect();
        Diagram {
            title: state::one_line(&format!("{id}: {result}")).into_owned(),
            has_failed: index == 0,
            participants,
            rows,
        }
    };
    journey.messages.iter().enumerate().map(diagram).collect()
}

/// Returns the journeys of a trace, each with the id of its violation.
pub fn journeys(events: &[Event]) -> impl Iterator<Item = (EventId, &Journey)> {
    events.iter().filter_map(|event| match &event.kind {
        EventKind::JourneyTraced { journey } => Some((event.cause, &**journey)),
        _ => None,
    })
}

/// Whether the violations of this oracle are numbered before all others.
pub fn is_flow(oracle: &str) -> bool {
    oracle == Flow::SLUG
}
