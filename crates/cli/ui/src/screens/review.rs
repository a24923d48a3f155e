//! Shows the differences between a scenario or run and its changed version and the figures of both.

use anstyle::{AnsiColor, Style};
use figures::review::{Judgement, Kind, Review, Row};

use crate::output::Screen;

/// The width of a row's label, with the space after it.
const LABEL_WIDTH: usize = 10;
/// The widths beyond which a name or a value does not widen its column.
const MAX_WIDTHS: [usize; 3] = [50, 17, 17];

/// The style of a judgement's word.
pub fn style(judgement: Judgement) -> Style {
    match judgement {
        Judgement::Worse => AnsiColor::Red.on_default(),
        Judgement::Better => AnsiColor::Green.on_default(),
        Judgement::Different | Judgement::Same => Style::new(),
    }
}

/// Adds the rows, and then the table of figures. `sides` has the names of the two sides.
pub fn add(screen: &mut Screen, review: &Review, sides: [&str; 2]) {
    // The table has the figures that need no comment.
    let is_shown = |row: &&Row| row.kind != Kind::Figure || row.judgement > Judgement::Different || row.note.is_some();
    let rows: Vec<&Row> = review.rows.iter().filter(is_shown).collect();
    if !rows.is_empty() {
        add_rows(screen, &rows, sides);
    }
    let mut table = review.figures.clone();
    table.rows.iter_mut().zip(sides).for_each(|(row, side)| side.clone_into(&mut row.name));
    let figures = super::figures::render(&table, false);
    if figures.height() > 0 && !rows.is_empty() {
        screen.blank();
    }
    screen.append(figures);
    if let (0, Some(caption)) = (review.runs, review.caption())
        && !rows.is_empty()
    {
        screen.paragraph(Style::new().dimmed(), "", &caption);
    }
}

fn add_rows(screen: &mut Screen, rows: &[&Row], sides: [&str; 2]) {
    let cells = |row: &Row| [row.name.clone(), row.values[0].clone(), row.values[1].clone()];
    let header = [String::new(), sides[0].to_owned(), sides[1].to_owned()];
    let all: Vec<[String; 3]> =
        rows.iter().copied().filter(|it| it.kind != Kind::Warning).map(cells).chain([header.clone()]).collect();
    let widths = [0, 1, 2].map(|column| {
        let widths = all.iter().map(|cells| cells[column].chars().count());
        widths.filter(|width| *width <= MAX_WIDTHS[column]).max().unwrap_or(0)
    });
    let line = |label: &str, [name, base, new]: [String; 3], end: &str| {
        let [a, b, c] = widths;
        format!("{label:<LABEL_WIDTH$}{name:<a$}  {base:<b$}  {new:<c$}  {end}").trim_end().to_owned()
    };
    screen.line(Style::new().bold(), &line("", header, ""));
    let indent = " ".repeat(LABEL_WIDTH);
    for row in rows {
        if row.kind == Kind::Warning {
            screen.paragraph(AnsiColor::Yellow.on_default(), &format!("{:<LABEL_WIDTH$}", row.label()), &row.name);
            continue;
        }
        let seed = row.seed.map(|seed| format!("seed {seed}")).unwrap_or_default();
        screen.line(style(row.judgement), &line(row.label(), cells(row), &seed));
        row.note.iter().for_each(|note| screen.paragraph(Style::new(), &format!("{indent}  "), note));
    }
}
