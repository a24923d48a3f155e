//! Renders the table with a line for each failure and a column for topics with equal results.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use anstyle::Style;
use assess::{Assessment, Cell, ChangeSet, Effect};
use state::{SCREEN_WIDTH, one_line};
use textwrap::core::display_width;

use super::{BOLD, PLAIN, effect_style};
use crate::assess::text;
use crate::output::Screen;

/// The space between columns.
const GAP: usize = 2;
/// The maximum width of a line of a column's heading.
const HEADING_WIDTH: usize = 24;
/// The maximum width of several names in one line of a heading.
const SHORT_LIST_WIDTH: usize = 18;
/// The maximum number of lines that name a column's topics, and its clients.
const HEADING_LINES: usize = 3;

/// The results of each of these topics with each of these clients.
#[derive(Clone)]
struct Column<'a> {
    topics: Vec<&'a str>,
    clients: Vec<&'a str>,
    cells: Vec<Entry<'a>>,
}

/// A cell, with the other effect that it had before the changes.
#[derive(Clone, Copy)]
struct Entry<'a> {
    cell: &'a Cell,
    earlier: Option<Effect>,
}

impl Entry<'_> {
    fn text(&self) -> String {
        text::cell_after(self.cell, self.earlier)
    }
}

/// Adds the table of the files, or of the files with `changes`. Only with `verbose` may it take several blocks.
pub fn add(screen: &mut Screen, assessment: &Assessment, changes: Option<&ChangeSet>, verbose: bool) {
    let table = changes.map_or(&assessment.table, |changes| &changes.table);
    let earlier = changes.map(text::earlier_effects).unwrap_or_default();
    let Some(first) = table.first() else { return };
    let subject = text::destinations(assessment);
    let labels: Vec<&str> = first.cells.iter().map(|cell| cell.failure.label()).collect();
    let label_width = labels.iter().map(|label| label.len()).max().unwrap_or(0).max("clients".len());
    let rows = table.iter().enumerate().map(|(index, row)| Column {
        topics: row.topics.iter().map(String::as_str).collect(),
        clients: vec![&row.clients],
        cells: row
            .cells
            .iter()
            .map(|cell| Entry { cell, earlier: earlier.get(&(index, cell.failure)).copied() })
            .collect(),
    });
    let mut columns = merge(rows.collect(), Entry::text);
    let exact_count = columns.len();
    let is_too_wide = |columns: &[Column<'_>]| !verbose && blocks(columns, label_width).len() > 1;
    if is_too_wide(&columns) {
        columns = merge(columns, |entry| entry.cell.effect);
    }
    if is_too_wide(&columns) {
        columns.sort_by_cached_key(|column| Reverse(column.effects_from_worst()));
    }
    let mut shown = blocks(&columns, label_width);
    shown.truncate(if verbose { usize::MAX } else { 1 });
    for block in &shown {
        add_heading(screen, block, label_width, &subject, |column| &column.topics);
        add_heading(screen, block, label_width, "clients", |column| &column.clients);
        for (index, label) in labels.iter().enumerate() {
            let cell =
                |column: &Column<'_>| (effect_style(column.cells[index].cell.effect), column.cells[index].text());
            add_line(screen, block, (PLAIN, format!("{label:<label_width$}")), cell);
        }
        screen.blank();
    }
    if shown.iter().map(|block| block.len()).sum::<usize>() < columns.len() {
        screen.line(PLAIN, &format!("These are the worst of {} columns; --verbose shows all.", columns.len()));
    }
    if columns.len() < exact_count {
        screen.paragraph(PLAIN, "", "A column of several topics or clients shows the worst figure among them.");
    }
}

/// Merges the columns whose cells have equal keys: first those of the same topics, and then those of the same clients.
/// So a column never claims a pair of topic and client that has another result.
fn merge<'a, K: Ord>(columns: Vec<Column<'a>>, key: impl Fn(&Entry<'a>) -> K) -> Vec<Column<'a>> {
    let keys = |column: &Column<'a>| column.cells.iter().map(&key).collect::<Vec<_>>();
    let columns = merge_by(columns, |it| (it.topics.clone(), keys(it)), |into, it| into.clients.extend(&it.clients));
    merge_by(columns, |it| (it.clients.clone(), keys(it)), |into, it| into.topics.extend(&it.topics))
}

fn merge_by<'a, K: Ord>(
    columns: Vec<Column<'a>>,
    key: impl Fn(&Column<'a>) -> K,
    add_names: impl Fn(&mut Column<'a>, &Column<'a>),
) -> Vec<Column<'a>> {
    let (mut merged, mut indices) = (Vec::<Column<'a>>::new(), BTreeMap::new());
    for column in columns {
        let index = *indices.entry(key(&column)).or_insert(merged.len());
        let Some(into) = merged.get_mut(index) else {
            merged.push(column);
            continue;
        };
        add_names(into, &column);
        for (entry, Entry { cell, earlier }) in into.cells.iter_mut().zip(column.cells) {
            let worst = entry.cell;
            let is_worse = match cell.effect {
                Effect::Waits => cell.wait_seconds > worst.wait_seconds,
                _ => cell.occurrences * worst.runs > worst.occurrences * cell.runs,
            };
            *entry = Entry { cell: if is_worse { cell } else { worst }, earlier: entry.earlier.max(earlier) };
        }
    }
    merged
}

impl Column<'_> {
    fn width(&self) -> usize {
        let cells = self.cells.iter().map(Entry::text);
        let texts = heading(&self.topics).into_iter().chain(heading(&self.clients)).chain(cells);
        texts.map(|text| display_width(&text)).max().unwrap_or(0)
    }

    fn effects_from_worst(&self) -> Vec<Effect> {
        let mut effects: Vec<Effect> = self.cells.iter().map(|entry| entry.cell.effect).collect();
        effects.sort_by_key(|effect| Reverse(*effect));
        effects
    }
}

/// Splits the columns into blocks that fit the screen.
fn blocks<'a, 'b>(columns: &'b [Column<'a>], label_width: usize) -> Vec<&'b [Column<'a>]> {
    let (mut blocks, mut start, mut width) = (Vec::new(), 0, label_width);
    for (index, column) in columns.iter().enumerate() {
        if width + GAP + column.width() > SCREEN_WIDTH.into() {
            blocks.push(&columns[start..index]);
            (start, width) = (index, label_width);
        }
        width += GAP + column.width();
    }
    blocks.push(&columns[start..]);
    blocks
}

/// Lists names in one line if that is short. Otherwise gives each a line, and counts those for which there is none.
fn heading(names: &[&str]) -> Vec<String> {
    let list = one_line(&text::names(names, HEADING_LINES)).into_owned();
    if list.len() <= SHORT_LIST_WIDTH {
        return vec![list];
    }
    let shown = if names.len() > HEADING_LINES { HEADING_LINES - 1 } else { names.len() };
    let more = (shown < names.len()).then(|| format!("and {} more", names.len() - shown));
    names[..shown].iter().map(|name| shorten(&one_line(name))).chain(more).collect()
}

/// Replaces the middle of a long name, because the names of one cluster often share their beginning.
fn shorten(name: &str) -> String {
    if display_width(name) <= HEADING_WIDTH {
        return name.to_owned();
    }
    let characters: Vec<char> = name.chars().collect();
    let keep = |count: usize| {
        let (start, end) = (&characters[..count], &characters[characters.len() - count..]);
        format!("{}..{}", String::from_iter(start), String::from_iter(end))
    };
    let candidates = (0..=(HEADING_WIDTH / 2).min(characters.len() / 2)).rev().map(keep);
    candidates.into_iter().find(|text| display_width(text) <= HEADING_WIDTH).unwrap_or_default()
}

fn add_heading<'a>(
    screen: &mut Screen,
    block: &[Column<'a>],
    label_width: usize,
    label: &str,
    names: impl for<'b> Fn(&'b Column<'a>) -> &'b Vec<&'a str>,
) {
    for index in 0..block.iter().map(|column| heading(names(column)).len()).max().unwrap_or(0) {
        let label = format!("{:<label_width$}", if index == 0 { label } else { "" });
        let name = |column: &Column<'a>| (BOLD, heading(names(column)).into_iter().nth(index).unwrap_or_default());
        add_line(screen, block, (BOLD, label), name);
    }
}

fn add_line<'a>(
    screen: &mut Screen,
    block: &[Column<'a>],
    label: (Style, String),
    content: impl Fn(&Column<'a>) -> (Style, String),
) {
    // Padding is written before the next text, so that no line ends in spaces.
    let (mut spans, mut padding) = (vec![label], GAP);
    for column in block {
        let (style, text) = content(column);
        let width = display_width(&text);
        if width > 0 {
            spans.push((style, " ".repeat(std::mem::take(&mut padding)) + &text));
        }
        padding += column.width() - width + GAP;
    }
    screen.spans(spans);
}
