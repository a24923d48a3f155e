//! Renders the table of crash points for a terminal and for a snapshot.

use std::path::Path;

use anstyle::{AnsiColor, Style};
use figures::text::counted;
use outcome::{CheckKind, CheckResult};
use results::crash_points::{CELLS, COLUMNS, InputCheck, Obstacle, Outcome, Row, Table};
use results::page::{GridRow, Page, Tone};
use runner::resume::describe_reuse;
use runner::shell_quote;
use state::one_line;

use crate::output::Screen;
use crate::screens::finding;
use crate::screens::result::describe_check;
use crate::snapshot::table::{STEPS_TITLE_END, TITLE_END};
use crate::snapshot::text::missing_checks;

/// The width beyond which a step's name gets a line of its own, so that the table fits the screen.
const MAX_STEP_WIDTH: usize = 32;

/// The whole result. `program` begins the suggested commands, and `folders` have the stored table or its shards.
pub fn screen(table: &Table, program: &str, folders: &[&Path], is_verbose: bool) -> Screen {
    let (mut screen, page) = (Screen::default(), Page::of_table(table));
    let (runs, seconds) = (counted(table.runs, "run"), table.wall_seconds);
    screen.line(Style::new().bold(), &format!("{}, {runs} in {seconds:.0} s", page.title));
    if table.reused > 0 {
        screen.line(Style::new(), &describe_reuse(&counted(table.reused, "crash point")));
    }
    screen.blank();
    match &table.obstacle {
        Some(obstacle) => add_obstacle(&mut screen, obstacle, program),
        None => {
            if !page.rows.is_empty() {
                add_grid(&page.rows, &mut screen);
                screen.blank();
            }
            table.describe_checks().iter().for_each(|line| screen.paragraph(Style::new(), "", line));
            add_legend(table, &mut screen);
            add_checks(table, &mut screen);
            finding::add_all(&mut screen, &page, program, is_verbose);
            add_next_steps(table, &mut screen, program, folders);
        }
    }
    for warning in &table.warnings {
        screen.paragraph(AnsiColor::Yellow.on_default(), "warning: ", warning);
    }
    screen.blank();
    let colour = if page.has_passed { AnsiColor::Green } else { AnsiColor::Red };
    screen.paragraph(colour.on_default().bold(), "", &page.verdict);
    screen
}

/// The text of a snapshot: the cells, without counts, times or folders. That of a quick table has only the steps, since the choice of
/// its cells depends on their results and on the release.
pub fn snapshot(table: &Table) -> String {
    let (mut screen, rows) = (Screen::default(), Page::of_table(table).rows);
    let title_end = if table.is_quick { STEPS_TITLE_END } else { TITLE_END };
    screen.line(Style::new(), &format!("{}{title_end}", table.scenario));
    screen.blank();
    if table.is_quick {
        for (row, _) in rows.iter().zip(grid_rows(table)).filter(|(_, row)| !row.is_whole_run) {
            row.heading.iter().for_each(|heading| screen.line(Style::new(), heading));
            screen.line(Style::new(), &format!("  {}", row.name));
        }
    } else {
        add_grid(&rows, &mut screen);
    }
    missing_checks(&table.checks).for_each(|line| screen.line(Style::new(), &line));
    screen.render(false)
}

/// The rows without those of the checks beside the table.
fn grid_rows(table: &Table) -> impl Iterator<Item = &Row> {
    table.rows.iter().filter(|row| InputCheck::of_row(row).is_none())
}

/// Adds the checks that did not hold, and that neither a cell nor the verdict shows.
fn add_checks(table: &Table, screen: &mut Screen) {
    let others = table
        .checks
        .iter()
        .filter(|it| Some(*it) != table.checks.decisive() && (it.kind, it.subject.as_str()) != CELLS);
    for check in others.filter(|it| it.result != CheckResult::Held) {
        match check.kind {
            CheckKind::Sweep => screen.paragraph(AnsiColor::Red.on_default(), "", &check.reason),
            CheckKind::Fault | CheckKind::Always if !check.required => {}
            _ if check.result == CheckResult::NotChecked => screen.paragraph(Style::new(), "", &describe_check(check)),
            _ => {}
        }
    }
}

/// Adds the steps by failures.
fn add_grid(rows: &[GridRow], screen: &mut Screen) {
    let names = rows.iter().map(|row| width(&row.name) + 2).filter(|width| *width <= MAX_STEP_WIDTH);
    let step_width = names.max().unwrap_or(0);
    let line = |name: &str, cells: Vec<(Style, &str)>| {
        let padded = cells.into_iter().zip(&COLUMNS).enumerate().map(|(index, ((style, text), column))| {
            let labels = rows.iter().map(|row| row.cells[index].label.as_str());
            let width = labels.chain(column.header).chain(["STUCK"]).map(str::len).max().unwrap_or(0);
            (style, if index + 1 == COLUMNS.len() { format!("  {text}") } else { format!("  {text:width$}") })
        });
        let padding = " ".repeat(step_width.saturating_sub(width(name)));
        std::iter::once((Style::new(), format!("{name}{padding}"))).chain(padded).collect::<Vec<_>>()
    };
    for index in 0..2 {
        screen.spans(line("", COLUMNS.iter().map(|it| (Style::new().bold(), it.header[index])).collect()));
    }
    for row in rows {
        row.heading.iter().for_each(|heading| screen.paragraph(Style::new().bold(), "", heading));
        let name = format!("  {}", row.name);
        let fits = width(&name) <= step_width;
        if !fits {
            screen.line(Style::new(), &name);
        }
        screen.spans(line(
            if fits { &name } else { "" },
            row.cells.iter().map(|it| (style(it.tone), it.label.as_str())).collect(),
        ));
    }
}

fn add_legend(table: &Table, screen: &mut Screen) {
    let shown =
        || grid_rows(table).flat_map(|row| COLUMNS.iter().map(|column| column.worst(row).map(|(_, cell)| cell)));
    let is_permitted = |outcome| shown().flatten().any(|cell| cell.outcome == outcome && cell.failed.is_none());
    let dash =
        if table.filter.is_empty() { "-: does not apply to this step." } else { "-: not selected, or does not apply." };
    let meanings = [
        (is_permitted(Outcome::Twice), "twice: an output was repeated, which the flow permits."),
        (is_permitted(Outcome::Other), "other: an input ended another way, which the scenario allows."),
        (
            is_permitted(Outcome::Differs),
            "differs: an input has other effects than without a fault, which the scenario allows.",
        ),
        (is_permitted(Outcome::Parked), "parked: an input is among the dead letters, which the scenario allows."),
        (is_permitted(Outcome::Lost), "lost: an input has no output, which the flow permits."),
        (
            shown().flatten().any(|cell| cell.label() == "known"),
            "known: the crash point fails only by accepted findings.",
        ),
        (
            shown().flatten().any(|cell| cell.is_inexact()),
            "?: the crash point has a finding that you have yet to accept.",
        ),
        (shown().any(|cell| cell.is_none()), dash),
    ];
    let legend: Vec<&str> = meanings.into_iter().filter_map(|(is_used, text)| is_used.then_some(text)).collect();
    if !legend.is_empty() {
        screen.paragraph(Style::new().dimmed(), "", &legend.join(" "));
    }
    let texts = table.describe_not_tried().into_iter().chain(describe_recovery_steps(table));
    texts.for_each(|text| screen.paragraph(Style::new(), "not tried: ", &text));
}

/// Lists the steps that a second round would try.
fn describe_recovery_steps(table: &Table) -> Option<String> {
    let has_row = |label: &&String| table.rows.iter().any(|row| **label == format!("{}: {}", row.service, row.step));
    let left: Vec<&str> = table.recovery_steps.iter().filter(|it| !has_row(it)).map(String::as_str).collect();
    let list = left.join("; ");
    (!left.is_empty() && !table.is_quick)
        .then(|| format!("the steps that only a recovery has; add --budget 5m to try them. {list}"))
}

/// Adds the commands that concern all new findings.
fn add_next_steps(table: &Table, screen: &mut Screen, program: &str, folders: &[&Path]) {
    let new = table.findings.iter().filter(|it| it.accepted.is_none() && it.outcome != Outcome::Error);
    let names: Vec<String> = new.map(|it| shell_quote(&it.name)).collect();
    if names.is_empty() {
        return;
    }
    let folders: Vec<String> = folders.iter().map(|it| shell_quote(&it.display().to_string())).collect();
    screen.blank();
    if let [folder] = folders.as_slice() {
        screen.line(Style::new(), &format!("page:   {program} report {folder}"));
    }
    if !table.file.is_empty() {
        let from: String =
            folders.iter().filter(|it| *it != crash_points::store::FOLDER).map(|it| format!(" --from {it}")).collect();
        screen.line(Style::new(), &format!("accept: {program} accept {}{from} --reason TEXT", names.join(" ")));
    }
}

fn add_obstacle(screen: &mut Screen, obstacle: &Obstacle, program: &str) {
    obstacle.details.iter().for_each(|line| screen.paragraph(Style::new(), "", line));
    if let Some(directory) = obstacle.directory.as_ref().map(|it| shell_quote(&it.display().to_string())) {
        screen.blank();
        screen.line(Style::new(), &format!("again: {program} replay {directory}"));
        screen.line(Style::new(), &format!("logs:  {program} show {directory} --output"));
    }
}

fn style(tone: Tone) -> Style {
    match tone {
        Tone::Quiet => Style::new().dimmed(),
        Tone::Good => AnsiColor::Green.on_default(),
        Tone::Warning => AnsiColor::Yellow.on_default(),
        Tone::Bad => AnsiColor::Red.on_default().bold(),
    }
}

fn width(text: &str) -> usize {
    textwrap::core::display_width(&one_line(text))
}
