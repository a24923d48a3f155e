//! Renders a table of figures as HTML, with a plot of each figure.

use figures::table::{Figure, Layout, Spread, Table, Unit};
use maud::{Html, html};

/// The width of a plot's names, of its longest bar, and of the text after that, in the SVG's units.
const NAME_WIDTH: f64 = 170.0;
const BAR_WIDTH: f64 = 220.0;
const TEXT_WIDTH: f64 = 160.0;
const ROW_HEIGHT: f64 = 22.0;
/// The most characters of a name in a plot.
const MAX_NAME: usize = 24;

pub fn render(table: &Table) -> Html {
    let layout = table.layout(false);
    html! {
        @if !layout.caption.is_empty() { h3 { (layout.caption) } }
        @if !layout.columns.is_empty() { (numbers(&layout)) }
        @for sentence in &layout.weaker { p.bad { b { "WEAKER " } (sentence) } }
        @for note in &layout.notes { p.quiet { (note) } }
        @if !layout.columns.is_empty() && table.rows.iter().any(|row| row.runs > 1) {
            p.quiet { "A bar ends at the median, and its line at the worst run." }
        }
        div.plots { @for (index, figure) in layout.columns.iter().enumerate() { (plot(&layout, index, figure)) } }
        @if let Some(row) = table.worst_row() { pre.chain { "worst: odradek " (row.again) } }
    }
}

fn numbers(layout: &Layout<'_>) -> Html {
    html! {
        div.wide { table.numbers {
            tr {
                th {}
                @for figure in &layout.columns { th title=(figure.metric.meaning()) { (figure.name()) } }
                th { "worst seed" }
            }
            @for row in &layout.rows {
                tr.bad[row.is_weaker] {
                    td { (row.name) @if row.is_weaker { " " b { "WEAKER" } } }
                    @for (figure, spread) in layout.columns.iter().zip(&row.spreads) {
                        td { (spread.map_or("-".to_owned(), |spread| spread.text(figure.metric))) }
                    }
                    td title={ "odradek " (row.row.again) } { (row.row.worst_seed) }
                }
                "\n"
            }
        } }
    }
}

/// Draws a bar for each row's median, and a line to its worst. The axis begins at zero.
fn plot(layout: &Layout<'_>, column: usize, figure: &Figure) -> Html {
    let unit = figure.metric.unit();
    let ends = |spread: Spread| match unit {
        Unit::Runs => [spread.runs_above_zero as f64; 2],
        _ => [spread.median, spread.worst],
    };
    let full = |spread: Spread| if unit == Unit::Runs { spread.runs as f64 } else { spread.worst };
    let scale = layout.rows.iter().filter_map(|row| row.spreads[column]).map(full).fold(f64::MIN_POSITIVE, f64::max);
    let length = |value: f64| (value / scale * BAR_WIDTH).round();
    let height = ROW_HEIGHT * layout.rows.len() as f64;
    html! {
        figure {
            figcaption title=(figure.metric.meaning()) { (figure.name()) }
            svg.plot role="img" aria-label=(figure.name()) viewBox={ "0 0 " (NAME_WIDTH + BAR_WIDTH + TEXT_WIDTH) " " (height) } {
                line.rail x1=(NAME_WIDTH) x2=(NAME_WIDTH) y1="0" y2=(height) {}
                @for (index, row) in layout.rows.iter().enumerate() {
                    @let y = ROW_HEIGHT * (index as f64 + 0.5);
                    g.weaker[row.is_weaker] {
                        title { (row.name) }
                        text x=(NAME_WIDTH - 8.0) y=(y) text-anchor="end" { (strings::shorten(&row.name, MAX_NAME, "…")) }
                        @if let Some(spread) = row.spreads[column] {
                            @let [median, worst] = ends(spread).map(length);
                            rect x=(NAME_WIDTH) y=(y - 6.0) width=(median) height="12" {}
                            path d={ "M" (NAME_WIDTH + median) " " (y) "H" (NAME_WIDTH + worst) "m0 -5v10" } {}
                            text x=(NAME_WIDTH + worst + 6.0) y=(y) { (spread.text(figure.metric)) @if row.is_weaker { " WEAKER" } }
                        }
                    }
                }
            }
        }
    }
}
