//! Renders an assessment for the terminal.

mod changes;
mod findings;
mod table;
pub mod understood;

use anstyle::{AnsiColor, Style};
use assess::{Effect, Row, Severity};

use super::{Report, text};
use crate::output::Screen;

const PLAIN: Style = Style::new();
const BOLD: Style = Style::new().bold();

/// Renders everything that follows what was understood: the table, the findings, the limits, the changes and the verdict.
pub fn results(report: &Report, verbose: bool) -> Screen {
    let Report { assessment, gate, .. } = report;
    let mut screen = Screen::default();
    table::add(&mut screen, assessment, None, verbose);
    screen.paragraph(PLAIN, "", text::LEGEND);
    screen.blank();
    if verbose {
        add_cells(&mut screen, report, &assessment.table);
    }
    findings::add_findings(&mut screen, report, verbose);
    findings::add_limits(&mut screen, report, verbose);
    if !assessment.simplifications.is_empty() {
        screen.line(BOLD, "Simplified in the runs");
        assessment.simplifications.iter().for_each(|sentence| screen.paragraph(PLAIN, "  - ", sentence));
        screen.blank();
    }
    changes::add(&mut screen, report, verbose);
    let colour = match (gate.conclusion(assessment) == outcome::Conclusion::Pass, assessment.findings.is_empty()) {
        (false, _) => AnsiColor::Red,
        (true, false) => AnsiColor::Yellow,
        (true, true) => AnsiColor::Green,
    };
    // Scripts read the verdict from the last line, so it is not wrapped.
    screen.line(colour.on_default().bold(), &text::verdict(report));
    screen
}

/// Lists every cell with its events and its command.
fn add_cells(screen: &mut Screen, report: &Report, table: &[Row]) {
    for row in table {
        screen.paragraph(BOLD, "", &format!("{} with {}", row.topics.join(", "), row.clients));
        for cell in &row.cells {
            screen.line(effect_style(cell.effect), &format!("  {}: {cell}", cell.failure.label()));
            screen.paragraph(PLAIN, "    ", &cell.detail);
            screen.line(PLAIN, &format!("    {}", report.repeat.command(&cell.run)));
        }
        screen.blank();
    }
}

/// Splits off the items that are shown, and returns a line that counts the others, if there are any.
fn first_items<T>(items: &[T], limit: usize, verbose: bool) -> (&[T], Option<String>) {
    // A line that counts one item saves nothing.
    if verbose || items.len() <= limit + 1 {
        return (items, None);
    }
    (&items[..limit], Some(format!("and {} more, which --verbose lists", items.len() - limit)))
}

fn effect_style(effect: Effect) -> Style {
    match effect {
        Effect::Fine => AnsiColor::Green.on_default(),
        Effect::Waits => PLAIN,
        Effect::Twice => AnsiColor::Yellow.on_default(),
        Effect::Stops => AnsiColor::Red.on_default(),
        Effect::Lost => AnsiColor::Red.on_default().bold(),
    }
}

fn severity_style(severity: Severity) -> Style {
    match severity {
        Severity::NoEffect | Severity::Waits => BOLD,
        Severity::Twice => AnsiColor::Yellow.on_default().bold(),
        Severity::Stops | Severity::Lost => AnsiColor::Red.on_default().bold(),
    }
}
