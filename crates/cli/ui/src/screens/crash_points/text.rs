//! Renders the table of crash points for a terminal and for a snapshot.

use anstyle::{AnsiColor, Style};
use crash_points::single_instance_help;
use figures::text::counted;
use results::crash_points::{CELLS, Cell, FailedTrial, Failure, Load, Obstacle, Outcome, Row, Table};
use runner::resume::describe_reuse;
use runner::shell_quote;
use sim::{CheckKind, CheckResult, Conclusion};
use state::one_line;

use crate::output::Screen;
use crate::screens::journey::mistake_lines;
use crate::screens::result::describe_check;
use crate::snapshot::text::missing_checks;

/// The width beyond which a step's name gets a line of its own, so that the table fits the screen.
const MAX_STEP_WIDTH: usize = 32;

/// A column of the table, which shows the worst result of similar failures.
struct Column {
    /// In two lines.
    header: [&'static str; 2],
    failures: &'static [Failure],
}

const COLUMNS: [Column; 9] = {
    use Failure::*;
    [
        Column { header: ["kill", "before"], failures: &[KillBefore, StallKill] },
        Column { header: ["kill", "after"], failures: &[KillAfter] },
        Column { header: ["", "SIGTERM"], failures: &[Sigterm] },
        Column { header: ["", "reset"], failures: &[RequestLost, ResponseLost, FailsAgain] },
        Column { header: ["", "late"], failures: &[Late] },
        Column { header: ["", "silent"], failures: &[Silence, Pause] },
        Column { header: ["", "error"], failures: &[Error] },
        Column { header: ["peer", "down"], failures: &[PeerDown, LeaderMoves, DownAtStart] },
        Column { header: ["two at", "once"], failures: &[Rebalance, InputTwice] },
    ]
};

/// The whole result. `program` begins the suggested commands.
pub fn screen(table: &Table, program: &str) -> Screen {
    let mut screen = Screen::default();
    let (runs, seconds) = (counted(table.runs, "run"), table.wall_seconds);
    screen.line(
        Style::new().bold(),
        &format!("{}, seed {}: crash points, {runs} in {seconds:.0} s", table.scenario, table.seed),
    );
    if table.reused > 0 {
        screen.line(Style::new(), &describe_reuse(&counted(table.reused, "cell")));
    }
    screen.blank();
    match &table.obstacle {
        Some(obstacle) => add_obstacle(&mut screen, obstacle, program),
        None => {
            add_grid(table, &mut screen);
            screen.blank();
            add_legend(table, &mut screen);
            add_checks(table, &mut screen);
            add_failures(table, &mut screen, program);
        }
    }
    for warning in &table.warnings {
        screen.paragraph(AnsiColor::Yellow.on_default(), "warning: ", warning);
    }
    screen.blank();
    let colour = if table.checks.conclusion() == Conclusion::Pass { AnsiColor::Green } else { AnsiColor::Red };
    screen.paragraph(colour.on_default().bold(), "", &verdict_line(table));
    screen
}

/// The text of a snapshot: the cells, without counts, times or folders.
pub fn snapshot(table: &Table) -> String {
    let mut screen = Screen::default();
    screen.line(Style::new(), &format!("{}: crash points", table.scenario));
    screen.blank();
    add_grid(table, &mut screen);
    missing_checks(&table.checks).for_each(|line| screen.line(Style::new(), &line));
    screen.render(false)
}

/// The verdict with its reason.
pub fn verdict_line(table: &Table) -> String {
    let reason = match table.checks.decisive() {
        Some(check) if check.kind == CheckKind::Sweep => check.reason.clone(),
        Some(check) => describe_check(check),
        None if table.left_to_other_shards > 0 => {
            format!("the flows hold at this shard's {}", table.describe_tried())
        }
        None => format!("the flows hold at {}", table.describe_tried()),
    };
    format!("{}: {reason}", table.checks.conclusion().label())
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
fn add_grid(table: &Table, screen: &mut Screen) {
    let names = table.rows.iter().map(|row| width(&row.name()) + 2).filter(|width| *width <= MAX_STEP_WIDTH);
    let step_width = names.max().unwrap_or(0);
    let line = |name: &str, cells: [(Style, String); COLUMNS.len()]| {
        let padded = cells.into_iter().zip(&COLUMNS).enumerate().map(|(index, ((style, text), column))| {
            let labels = table.rows.iter().filter_map(|row| worst(row, column)).map(|cell| cell.outcome.label());
            let width = labels.chain(column.header).chain(["STUCK"]).map(str::len).max().unwrap_or(0);
            (style, if index + 1 == COLUMNS.len() { format!("  {text}") } else { format!("  {text:width$}") })
        });
        let padding = " ".repeat(step_width.saturating_sub(width(name)));
        std::iter::once((Style::new(), format!("{name}{padding}"))).chain(padded).collect::<Vec<_>>()
    };
    for index in 0..2 {
        screen.spans(line("", COLUMNS.map(|it| (Style::new().bold(), it.header[index].to_owned()))));
    }
    for rows in table.rows.chunk_by(|one, next| (&one.service, &one.after) == (&next.service, &next.after)) {
        let after = rows[0].after.as_ref().map(|earlier| format!(", recovering from {earlier}")).unwrap_or_default();
        screen.paragraph(Style::new().bold(), "", &format!("{}{after}", rows[0].service));
        for row in rows {
            let name = format!("  {}", row.name());
            let fits = width(&name) <= step_width;
            if !fits {
                screen.line(Style::new(), &name);
            }
            screen.spans(line(if fits { &name } else { "" }, COLUMNS.map(|it| styled(worst(row, &it)))));
        }
    }
}

fn add_legend(table: &Table, screen: &mut Screen) {
    let shown = || table.rows.iter().flat_map(|row| COLUMNS.iter().map(|column| worst(row, column)));
    let is_permitted = |outcome| shown().flatten().any(|cell| cell.outcome == outcome && cell.failed.is_none());
    let dash =
        if table.filter.is_empty() { "-: does not apply to this step." } else { "-: not selected, or does not apply." };
    let meanings = [
        (is_permitted(Outcome::Twice), "twice: an output was repeated, which the flow permits."),
        (is_permitted(Outcome::Other), "other: an input ended another way, which the scenario allows."),
        (is_permitted(Outcome::Parked), "parked: an input is among the dead letters, which the scenario allows."),
        (is_permitted(Outcome::Lost), "lost: an input has no output, which the flow permits."),
        (shown().any(|cell| cell.is_none()), dash),
    ];
    let legend: Vec<&str> = meanings.into_iter().filter_map(|(is_used, text)| is_used.then_some(text)).collect();
    if !legend.is_empty() {
        screen.paragraph(Style::new().dimmed(), "", &legend.join(" "));
    }
    let texts = describe_not_tried(table).into_iter().chain(describe_recovery_steps(table));
    texts.for_each(|text| screen.paragraph(Style::new(), "not tried: ", &text));
}

/// Describes the gaps of the table, one sentence each.
pub fn describe_not_tried(table: &Table) -> Vec<String> {
    let count = table.count(Outcome::NotTried) as u64;
    let left = (count > 0)
        .then(|| format!("{} with `?`: left to other shards, or out by an early end", counted(count, "crash point")));
    let incomplete =
        table.cells().filter(|(.., cell)| cell.outcome == Outcome::NotReached).map(|(row, failure, cell)| {
            format!("{}: {}", row.describe(failure), cell.reason.as_deref().unwrap_or("the fault hit nothing"))
        });
    let filtered = (!table.filter.is_empty()).then(|| format!("the crash points outside {}", table.filter));
    left.into_iter().chain(filtered).chain(incomplete).chain(table.not_tried.iter().cloned()).collect()
}

/// Lists the steps that a second round would try.
fn describe_recovery_steps(table: &Table) -> Option<String> {
    let has_row = |label: &&String| table.rows.iter().any(|row| **label == format!("{}: {}", row.service, row.step));
    let left: Vec<&str> = table.recovery_steps.iter().filter(|it| !has_row(it)).map(String::as_str).collect();
    let list = left.join("; ");
    (!left.is_empty()).then(|| format!("the steps that only a recovery has; add --budget 5m to try them. {list}"))
}

/// Adds the first trial of each signature and mistake, the worst first.
fn add_failures(table: &Table, screen: &mut Screen, program: &str) {
    let mut failures: Vec<(&Row, Failure, &Cell, &FailedTrial)> =
        table.cells().filter_map(|(row, failure, cell)| Some((row, failure, cell, cell.failed.as_ref()?))).collect();
    failures.sort_by_key(|(.., cell, trial)| (std::cmp::Reverse(cell.outcome), group(trial)));
    for same in failures.chunk_by(|one, next| group(one.3) == group(next.3)) {
        let (row, failure, cell, trial) = same[0];
        let load = match trial.load {
            Load::Single => "",
            Load::Backlog => ", with a backlog",
            Load::LastBacklog => ", with a backlog and no later input",
        };
        let more = if same.len() > 1 { format!(" (and {} more)", same.len() - 1) } else { String::new() };
        screen.blank();
        let title = format!("{}{load}{more}", row.describe(failure));
        screen.paragraph(AnsiColor::Red.on_default().bold(), &format!("{} ", cell.label()), &title);
        screen.paragraph(Style::new(), "  ", &trial.summary);
        trial.mistake.iter().flat_map(mistake_lines).for_each(|line| screen.paragraph(Style::new(), "  ", &line));
        if trial.adds_instance {
            let help = single_instance_help(&row.service);
            screen.paragraph(Style::new(), "  ", &format!("This trial adds a second instance. {help}."));
        }
        commands(trial, program).iter().for_each(|command| screen.line(Style::new(), &format!("  {command}")));
    }
}

/// The key by which failures are grouped. Those with a known mistake come first.
fn group(trial: &FailedTrial) -> (&str, bool, Option<&str>) {
    (&trial.signature, trial.mistake.is_none(), trial.mistake.as_ref().map(|mistake| mistake.slug.as_str()))
}

/// The labelled commands that explain and keep the failure.
pub(super) fn commands(trial: &FailedTrial, program: &str) -> Vec<String> {
    let directory = shell_quote(&trial.directory.display().to_string());
    match trial.violation {
        Some(number) => vec![
            format!("why:  {program} show {directory} --why violation:{number}"),
            format!("look: {program} view {directory}"),
            format!("save: {program} shrink {directory} --save"),
        ],
        None => vec![format!("again: {program} replay {directory}")],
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

/// The cell that a column shows: one that failed, else one without a result, else the worst.
fn worst<'a>(row: &'a Row, column: &Column) -> Option<&'a Cell> {
    let cells = column.failures.iter().filter_map(|failure| row.cells.get(failure));
    cells.max_by_key(|cell| (cell.failed.is_some(), !cell.was_tried(), cell.outcome))
}

fn styled(cell: Option<&Cell>) -> (Style, String) {
    match cell {
        None => (Style::new().dimmed(), "-".into()),
        Some(cell) if cell.failed.is_some() => (AnsiColor::Red.on_default().bold(), cell.label()),
        Some(cell) if cell.outcome == Outcome::Fine => (AnsiColor::Green.on_default(), cell.label()),
        Some(cell) => (AnsiColor::Yellow.on_default(), cell.label()),
    }
}

fn width(text: &str) -> usize {
    textwrap::core::display_width(&one_line(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_failure_has_one_column() {
        for failure in Failure::ALL {
            assert_eq!(COLUMNS.iter().filter(|column| column.failures.contains(&failure)).count(), 1, "{failure:?}");
        }
        assert_eq!(COLUMNS.iter().map(|column| column.failures.len()).sum::<usize>(), Failure::ALL.len());
    }
}
