//! Renders the table that compares variants on different kinds of broker, for one seed or many.

use results::variants::{Cell, MeasureCells, Row};
use state::{Columns, SCREEN_WIDTH};

use crate::screens::variants::command;

/// The number of lines in the table's header.
pub const HEADER_LINES: usize = 2;

struct Column {
    header: [&'static str; HEADER_LINES],
    cell: fn(&MeasureCells) -> &Cell,
    is_time: bool,
    meaning: &'static str,
}

const COLUMNS: [Column; 8] = [
    Column {
        header: ["", "accepted"],
        cell: |it| &it.accepted,
        is_time: false,
        meaning: "taken by the broker, or sent without asking for its answer",
    },
    Column {
        header: ["", "lost"],
        cell: |it| &it.lost,
        is_time: false,
        meaning: "accepted, but never processed, and no longer waiting to be",
    },
    Column {
        header: ["sent", "twice"],
        cell: |it| &it.sent_twice,
        is_time: false,
        meaning: "processed more than once by one service",
    },
    Column {
        header: ["out of", "order"],
        cell: |it| &it.out_of_order,
        is_time: false,
        meaning: "processed after a later message with the same sender and key",
    },
    Column {
        header: ["longest wait", "of senders"],
        cell: |it| &it.longest_sender_wait_ms,
        is_time: true,
        meaning: "from sending a message until it was accepted or given up",
    },
    Column {
        header: ["longest time", "without mail"],
        cell: |it| &it.longest_without_mail_ms,
        is_time: true,
        meaning: "a service processed no new message, although one had been sent",
    },
    Column {
        header: ["slowest", "mail"],
        cell: |it| &it.slowest_mail_ms,
        is_time: true,
        meaning: "from sending a message until it was processed",
    },
    Column {
        header: ["can be", "read again"],
        cell: |it| &it.readable_again,
        is_time: false,
        meaning: "processed, and still there for a new reader at the end",
    },
];

impl Column {
    /// Formats a value. A mean that is above zero is never shown as zero.
    fn text(&self, value: f64) -> String {
        match value {
            _ if self.is_time => format!("{:.1} s", value / 1e3),
            _ if value.fract() == 0.0 || value >= 100.0 => format!("{value:.0}"),
            ..0.1 => "<0.1".to_owned(),
            _ => format!("{value:.1}"),
        }
    }
}

/// Renders the table for a single seed, and the explanation of its columns.
pub fn render_single_seed(rows: &[&Row]) -> String {
    let mut table = table(&["variant"]);
    for row in rows {
        table.add([row.variant.clone()].into_iter().chain(figures(row, |cell, _| cell.worst)));
    }
    table.render_to_fit() + &notes(rows)
}

/// Renders the mean and the maximum of each variant's runs, and the explanation of the columns.
pub fn render_sweep(scenario: &str, rows: &[&Row], program: &str) -> String {
    let mut table = table(&["variant", "runs"]);
    for row in rows {
        let mean = figures(row, |cell, runs| cell.total / runs as f64);
        table.add([row.variant.clone(), "mean".into()].into_iter().chain(mean));
        table.add([String::new(), "max".into()].into_iter().chain(figures(row, |cell, _| cell.worst)));
    }
    let passed: Vec<String> =
        rows.iter().map(|row| format!("{} {} of {}", row.variant, row.passed, row.runs)).collect();
    let mut text = wrap(&format!("{scenario}, passed: {}", passed.join(", "))) + &table.render_to_fit() + &notes(rows);
    text += "\nShow the worst run of each variant again:\n";
    for row in rows {
        let again = row.measures.as_ref().and_then(MeasureCells::worst_run).unwrap_or(&row.again);
        text += &format!("{}\n", command(again, program));
    }
    text
}

/// An empty table with a header of two lines.
fn table(labels: &[&'static str]) -> Columns {
    let upper: Vec<&str> = labels.iter().map(|_| "").chain(COLUMNS.iter().map(|it| it.header[0])).collect();
    let mut table = Columns::new(&upper, labels.len());
    table.add(labels.iter().copied().chain(COLUMNS.iter().map(|it| it.header[1])).map(str::to_owned));
    table
}

/// The cells of a row. `value` gets a cell and the number of measured runs.
fn figures(row: &Row, value: fn(&Cell, u64) -> f64) -> impl Iterator<Item = String> {
    COLUMNS.iter().map(move |column| match &row.measures {
        Some(cells) => column.text(value((column.cell)(cells), cells.runs)),
        None => "-".to_owned(),
    })
}

/// Names the messages that no column counts, and explains each column.
fn notes(rows: &[&Row]) -> String {
    let mut text = "\n".to_owned();
    for row in rows {
        let Some(cells) = &row.measures else { continue };
        let uncounted = [
            (&cells.not_accepted, "were sent, but never accepted"),
            (&cells.waiting, "were accepted, but still waited or were dead letters at the end"),
        ];
        for (cell, label) in uncounted.into_iter().filter(|(cell, _)| cell.runs > 0) {
            let runs = if cells.runs > 1 { format!(" in {} of {} runs", cell.runs, cells.runs) } else { String::new() };
            text += &wrap(&format!("{}: {} messages{runs} {label}", row.variant, cell.total));
        }
    }
    COLUMNS.iter().fold(text, |text, it| text + &format!("{:<27}{}\n", it.header.join(" ").trim(), it.meaning))
}

/// Leaves room for the indentation of a sweep's summary.
fn wrap(line: &str) -> String {
    let options = textwrap::Options::new(usize::from(SCREEN_WIDTH) - 2).subsequent_indent("  ");
    textwrap::fill(&state::one_line(line), options) + "\n"
}
