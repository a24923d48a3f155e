//! Shows a table of figures as text. Columns that do not fit the screen continue in a further block.

use anstyle::{AnsiColor, Style};
use figures::table::{Layout, Table};
use state::{Columns, SCREEN_WIDTH, one_line};
use textwrap::core::display_width;
use textwrap::{Options, WordSplitter};

use crate::output::Screen;

/// The width at which the name of a row is wrapped.
const NAME_WIDTH: usize = 30;
/// The least width at which a header is wrapped.
const HEADER_WIDTH: usize = 12;
/// The space between two columns.
const GAP: usize = 2;
const WEAKER: &str = "WEAKER";

/// The lines of a column's header, and its text in each row.
struct Column {
    header: Vec<String>,
    cells: Vec<String>,
}

impl Column {
    fn new(header: &str, cells: Vec<String>) -> Column {
        let width = max_width(&cells).max(HEADER_WIDTH);
        Column { header: wrap(header, width), cells }
    }

    fn width(&self) -> usize {
        max_width(self.header.iter().chain(&self.cells))
    }
}

/// Returns the table with its caption, its weaker guarantees and its notes. `is_verbose` adds all figures, and their definitions.
pub fn render(table: &Table, is_verbose: bool) -> Screen {
    let layout = table.layout(is_verbose);
    let mut screen = Screen::default();
    if !layout.caption.is_empty() && !layout.columns.is_empty() {
        screen.paragraph(Style::new().bold(), "", &layout.caption);
    }
    let names: Vec<Vec<String>> = layout.rows.iter().map(|row| wrap(&row.name, NAME_WIDTH)).collect();
    let has_weaker = layout.rows.iter().any(|row| row.is_weaker);
    let names_width = max_width(names.iter().flatten()) + if has_weaker { GAP + WEAKER.len() } else { 0 };
    // The seeds end the last block, since a block of their own would say little.
    let seeds = worst_seeds(&layout);
    let reserved = names_width + seeds.as_ref().map_or(0, |seeds| GAP + seeds.width());
    let mut blocks = split_into_blocks(columns(&layout), usize::from(SCREEN_WIDTH).saturating_sub(reserved));
    if let Some(last) = blocks.last_mut() {
        last.extend(seeds);
    }
    for (index, block) in blocks.iter().enumerate() {
        if index > 0 {
            screen.blank();
        }
        add_block(&mut screen, &layout, &names, block);
    }
    for sentence in &layout.weaker {
        screen.paragraph(AnsiColor::Red.on_default(), &format!("{WEAKER}  "), sentence);
    }
    layout.notes.iter().for_each(|note| screen.paragraph(Style::new().dimmed(), "", note));
    if is_verbose {
        for figure in &layout.columns {
            screen.paragraph(Style::new().dimmed(), "", &format!("{}: {}", figure.name(), figure.metric.meaning()));
        }
    }
    screen
}

/// Returns the tables of a sweep, each after an empty line and with the command of its most harmful run.
pub fn render_sweep(tables: &[Table], program: &str, is_verbose: bool) -> Screen {
    let mut screen = Screen::default();
    for table in tables {
        let rendered = render(table, is_verbose);
        if rendered.height() == 0 {
            continue;
        }
        screen.blank();
        screen.append(rendered);
        if let Some(row) = table.worst_row() {
            super::result::command(&mut screen, "worst", &format!("{program} {}", row.again));
        }
    }
    screen
}

fn columns(layout: &Layout<'_>) -> Vec<Column> {
    let mut columns = Vec::new();
    for (index, figure) in layout.columns.iter().enumerate() {
        let texts: Vec<_> = layout.rows.iter().map(|row| Some(row.spreads[index]?.texts(figure.metric))).collect();
        let width = max_width(texts.iter().flatten().filter_map(|(_, worst)| worst.as_ref()));
        let cell = |texts| match texts {
            Some((median, Some(worst))) => format!("{median} / {worst:>width$}"),
            Some((only, None)) => only,
            None => "-".to_owned(),
        };
        columns.push(Column::new(&figure.name(), texts.into_iter().map(cell).collect()));
    }
    columns
}

/// The column of each row's worst seed. With one row, the command below the table has that.
fn worst_seeds(layout: &Layout<'_>) -> Option<Column> {
    if layout.rows.len() < 2 || layout.rows.iter().all(|it| it.row.runs == 1 || it.row.again.is_empty()) {
        return None;
    }
    let cells = layout.rows.iter().map(|it| it.row.worst_seed.to_string()).collect();
    Some(Column { header: vec!["worst".into(), "seed".into()], cells })
}

fn split_into_blocks(columns: Vec<Column>, room: usize) -> Vec<Vec<Column>> {
    let (mut blocks, mut used) = (Vec::<Vec<Column>>::new(), 0);
    for column in columns {
        let width = GAP + column.width();
        used += width;
        match blocks.last_mut() {
            Some(block) if used <= room => block.push(column),
            _ => {
                blocks.push(vec![column]);
                used = width;
            }
        }
    }
    blocks
}

fn add_block(screen: &mut Screen, layout: &Layout<'_>, names: &[Vec<String>], block: &[Column]) {
    let has_weaker = layout.rows.iter().any(|row| row.is_weaker);
    let line = |name: &str, mark: &str, cells: Vec<String>| -> Vec<String> {
        let mark = has_weaker.then(|| mark.to_owned());
        [name.to_owned()].into_iter().chain(mark).chain(cells).collect()
    };
    let height = block.iter().map(|column| column.header.len()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for above_rows in (0..height).rev() {
        let cells = block.iter().map(|column| column.header.iter().nth_back(above_rows).cloned().unwrap_or_default());
        lines.push((Style::new().bold(), line("", "", cells.collect())));
    }
    for (index, (row, name)) in layout.rows.iter().zip(names).enumerate() {
        let (style, mark) = if row.is_weaker { (AnsiColor::Red.on_default(), WEAKER) } else { (Style::new(), "") };
        lines.push((style, line(&name[0], mark, block.iter().map(|column| column.cells[index].clone()).collect())));
        lines.extend(name[1..].iter().map(|rest| (style, line(rest, "", vec![String::new(); block.len()]))));
    }
    let header: Vec<&str> = lines[0].1.iter().map(String::as_str).collect();
    let mut columns = Columns::new(&header, 1 + usize::from(has_weaker));
    lines[1..].iter().for_each(|(_, cells)| columns.add(cells.iter().cloned()));
    for ((style, _), text) in lines.iter().zip(columns.render().lines()) {
        screen.line(*style, text);
    }
}

/// Returns at least one line.
fn wrap(text: &str, width: usize) -> Vec<String> {
    let options = Options::new(width).word_splitter(WordSplitter::NoHyphenation).break_words(false);
    textwrap::wrap(&one_line(text), options).into_iter().map(String::from).collect()
}

fn max_width<'a>(texts: impl IntoIterator<Item = &'a String>) -> usize {
    texts.into_iter().map(|text| display_width(text)).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use figures::table::{Figures, Series};
    use outcome::{FlowRecord, RunRecord, Verdict};

    use super::*;

    #[test]
    fn columns_that_do_not_fit_continue_in_a_block_that_repeats_the_names() {
        let flow = |index: u64| FlowRecord {
            flow: format!("flow-{index}"),
            duplicates: 1_000 + index,
            ..FlowRecord::default()
        };
        let record = RunRecord { verdict: Verdict::Pass, flows: (0..12).map(flow).collect(), ..RunRecord::default() };
        let mut series = Series::default();
        series.add(&Figures::of(&record), "");
        let text = render(&Table::new(&[("only".to_owned(), &series)]), false).render(false);
        assert!(text.lines().all(|line| line.len() <= usize::from(SCREEN_WIDTH)), "{text}");
        let rows: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("only")).collect();
        assert_eq!((rows.len(), rows.concat().split_whitespace().count()), (2, 12), "{text}");
    }
}
