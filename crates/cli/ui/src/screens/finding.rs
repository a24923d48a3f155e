//! Renders findings for a terminal, and with `--verbose` their evidence: the lines of code, the first difference and all commands.

use anstyle::{AnsiColor, Style};
use outcome::causes::{Difference, DifferenceKind};
use results::page::{CodeRow, Entry, Page};
use state::SCREEN_WIDTH;

use super::explanation::{self, Layout, width};
use crate::output::Screen;

const WIDTH: usize = SCREEN_WIDTH as usize;
/// The width up to which the first column of an aligned list is padded.
const MAX_PADDED: usize = 56;
/// The number of lines of a finding without `--verbose`.
pub const MAX_LINES: usize = 15;
const INDENT: &str = "  ";

/// Adds the new findings in full, and the known and the fixed ones in short.
pub fn add_all(screen: &mut Screen, page: &Page, program: &str, is_verbose: bool) {
    let (new, known): (Vec<&Entry>, Vec<&Entry>) = page.entries.iter().partition(|it| it.accepted.is_none());
    for entry in new {
        screen.blank();
        add(screen, entry, program, is_verbose);
    }
    if !known.is_empty() || !page.fixed.is_empty() {
        screen.blank();
    }
    for Entry { name, count, accepted, .. } in known {
        let reason = accepted.as_deref().unwrap_or_default();
        screen.paragraph(AnsiColor::Yellow.on_default(), "known: ", &format!("{name}, at {count}: {reason}"));
    }
    page.fixed.iter().for_each(|name| screen.paragraph(AnsiColor::Green.on_default(), "fixed: ", name));
}

pub fn add(screen: &mut Screen, entry: &Entry, program: &str, is_verbose: bool) {
    let unlimited = Layout { indent: INDENT, max_lines: usize::MAX };
    let mut head = Screen::default();
    let title = format!("{} ({})", entry.explanation.harm, entry.status());
    head.paragraph(AnsiColor::Red.on_default().bold(), &format!("{}  ", entry.label), &title);
    unlimited.add_labelled(&mut head, "when", &entry.example);
    let mut foot = Screen::default();
    entry.caveats.iter().for_each(|text| unlimited.add_labelled(&mut foot, "note", text));
    unlimited.add_command(&mut foot, "name", &entry.name);
    unlimited.add_command(&mut foot, "why", &format!("{program} {}", entry.explanation.command));
    let max_lines = if is_verbose { usize::MAX } else { MAX_LINES.saturating_sub(head.height() + foot.height()) };
    screen.append(head);
    explanation::add(screen, &entry.explanation, Layout { max_lines, ..unlimited });
    screen.append(foot);
    if is_verbose {
        entry.commands.iter().for_each(|(label, it)| unlimited.add_command(screen, label, &format!("{program} {it}")));
        add_evidence(screen, entry);
    }
}

fn add_evidence(screen: &mut Screen, entry: &Entry) {
    screen.paragraph(Style::new(), "  evidence: ", &entry.summary);
    if !entry.other_signatures.is_empty() {
        screen.paragraph(Style::new(), INDENT, &format!("It also violates {}.", entry.other_signatures.join(", ")));
    }
    add_code(screen, &entry.code);
    entry.difference.iter().for_each(|difference| add_difference(screen, difference));
}

pub fn add_code(screen: &mut Screen, rows: &[CodeRow]) {
    let place_width =
        rows.iter().map(|row| width(&row.place())).filter(|width| *width <= MAX_PADDED / 2).max().unwrap_or(0);
    let first = |row: &CodeRow| match row.line {
        Some(_) if row.is_caller => format!("  {}    {}", padded(&row.place(), place_width), row.text),
        Some(_) => format!("  {}  {}", padded(&row.place(), place_width), row.text),
        None => format!("  {}", row.text),
    };
    let style = |row: &CodeRow| if row.is_caller { Style::new().dimmed() } else { Style::new().bold() };
    add_aligned(screen, rows.iter().map(|row| (style(row), first(row), row.remark.as_str(), "")).collect());
}

pub fn add_difference(screen: &mut Screen, difference: &Difference) {
    screen.paragraph(Style::new(), "  ", &format!("{}:", difference.title()));
    let style = |kind| match kind {
        DifferenceKind::Decisive => AnsiColor::Red.on_default().bold(),
        DifferenceKind::Equal => Style::new().dimmed(),
        _ => Style::new(),
    };
    let rows = difference.rows.iter();
    let rows =
        rows.map(|it| (style(it.kind), format!("    {} {}", it.kind.symbol(), it.label), &*it.remark, &*it.request));
    add_aligned(screen, rows.collect());
    screen.line(Style::new().dimmed(), &format!("    {}", DifferenceKind::LEGEND));
}

/// Adds rows of a text, a remark that is aligned with the others, and a detail below. A remark that does not fit gets its own line.
fn add_aligned(screen: &mut Screen, rows: Vec<(Style, String, &str, &str)>) {
    let widths = rows.iter().filter(|row| !row.2.is_empty()).map(|row| width(&row.1));
    let column = widths.filter(|width| *width <= MAX_PADDED).max().unwrap_or(0);
    for (style, text, remark, detail) in rows {
        let line = format!("{}   {remark}", padded(&text, column));
        let fits = width(&line) <= WIDTH;
        screen.line(style, if fits { line.trim_end() } else { &text });
        let below = [if fits { "" } else { remark }, detail].into_iter().filter(|it| !it.is_empty());
        below.for_each(|text| screen.paragraph(Style::new(), "        ", text));
    }
}

fn padded(text: &str, column: usize) -> String {
    format!("{text}{}", " ".repeat(column.saturating_sub(width(text))))
}
