//! Renders the findings and the grids of a sweep's folder as one HTML page.

use std::path::PathBuf;

use maud::{Html, html};
use outcome::causes::{Difference, DifferenceKind};
use results::page::{Entry, GridCell, Page, Tone};

use super::explanation::{self, with_code};
use super::replay::{self, Replay};
use super::{HTML_PREFIX, STYLE, figure_table, section, without_control_characters};

/// Returns the path of a stored run's report below the sweep's folder, if the run is there. A link to it would be dead
/// in a page that is sent alone.
type RunReport<'a> = &'a dyn Fn(&PathBuf) -> Option<String>;

/// Returns the name under which the page replays the example of a finding.
type Example<'a> = &'a dyn Fn(&Entry) -> Option<String>;

pub fn html(pages: &[Page], report_of: RunReport<'_>, replay: Option<&Replay>, example: Example<'_>) -> String {
    let title =
        pages.iter().find(|page| !page.has_passed).or(pages.first()).map(|it| format!("{}: {}", it.title, it.verdict));
    without_control_characters(html! {
        (Html::from_already_escaped_const(HTML_PREFIX)) (title.unwrap_or_default()) (Html::from_already_escaped_const("</title>"))
        style { (Html::from_already_escaped_const(STYLE)) }
        (replay::policy(replay))
        (Html::from_already_escaped_const("</head>"))
        body {
            @for page in pages { (article(page, report_of, example)) }
            @if let Some(replay) = replay { (replay.section()) }
        }
        (Html::from_already_escaped_const("</html>\n"))
    })
}

fn article(page: &Page, report_of: RunReport<'_>, example: Example<'_>) -> Html {
    html! {
        article {
            h1 { (page.title) }
            div class={ "verdict " (if page.has_passed { "pass" } else { "fail" }) } {
                p.headline { (page.verdict) }
                @for reason in &page.reasons { p { (with_code(reason)) } }
            }
            @if !page.entries.is_empty() || !page.fixed.is_empty() {
                (section("Findings", html! {
                    @for it in &page.entries { (entry(it, report_of, example(it))) "\n" }
                    @for name in &page.fixed { p.good { "Fixed: " code { (name) } } }
                }))
            }
            @if !page.figures.is_empty() {
                (section("Figures", html! { @for table in &page.figures { (figure_table::render(table)) } }))
            }
            (section("Table", html! { (grid(page, report_of)) @for note in &page.notes { p.quiet { (note) } } }))
        }
    }
}

fn entry(entry: &Entry, report_of: RunReport<'_>, recording: Option<String>) -> Html {
    html! {
        details.finding.known[entry.accepted.is_some()] open[entry.accepted.is_none()] {
            summary { b { (entry.label) } " " (entry.explanation.harm) " " span.quiet { (entry.status()) } }
            p {
                b { "When: " } (with_code(&entry.example))
                @if let Some(name) = recording { " " button hidden data-open=(name) { "Replay" } }
            }
            (explanation::render(&entry.explanation))
            @for text in &entry.caveats { p { (with_code(text)) } }
            p.quiet { code { (entry.name) } @if let Some(reason) = &entry.accepted { " is accepted: " (reason) } }
            details {
                summary.quiet { "Evidence" }
                p { (with_code(&entry.summary)) }
                @if !entry.other_signatures.is_empty() { p { "It also violates " (entry.other_signatures.join(", ")) "." } }
                @if !entry.code.is_empty() {
                    table.rows { @for row in &entry.code {
                        tr.minor[row.is_caller] { td { code { (row.place()) } } td { code { (row.text) } } td { (row.remark) } }
                    } }
                }
                @if let Some(it) = &entry.difference { (difference(it)) }
                pre.chain { @for (label, arguments) in &entry.commands { (label) ": odradek " (arguments) "\n" } }
            }
            details {
                summary.quiet { "Its runs, and their reports in the sweep's folder" }
                ul { @for (description, run) in &entry.runs {
                    li { (description) @if let Some(report) = report_of(run) { ": " code { (report) } } }
                } }
            }
        }
    }
}

pub fn difference(difference: &Difference) -> Html {
    let class = |kind| match kind {
        DifferenceKind::Decisive => "bad",
        DifferenceKind::Fault => "faulty",
        DifferenceKind::Equal => "minor",
        _ => "",
    };
    html! {
        table.rows {
            caption.quiet { (difference.title()) }
            @for row in &difference.rows {
                tr class=(class(row.kind)) {
                    td { code { (row.kind.symbol()) } }
                    td { (row.label) @if !row.request.is_empty() { br; code { (row.request) } } }
                    td { (row.remark) }
                }
            }
        }
        p.quiet { (DifferenceKind::LEGEND) }
    }
}

fn grid(page: &Page, report_of: RunReport<'_>) -> Html {
    let class = |cell: &GridCell| match cell.tone {
        Tone::Quiet => "minor",
        Tone::Good => "good",
        Tone::Warning => "faulty",
        Tone::Bad => "bad",
    };
    let tooltip = |cell: &GridCell| match cell.run.as_ref().and_then(report_of) {
        Some(report) => format!("{}\n{report}", cell.description).trim_start().to_owned(),
        None => cell.description.clone(),
    };
    html! {
        div.wide { table.numbers.grid {
            tr { th {} @for column in &page.columns { th { (column) } } }
            @for row in &page.rows {
                @if let Some(heading) = &row.heading { tr { th colspan=(page.columns.len() + 1) { (heading) } } }
                tr {
                    td { (row.name) }
                    @for cell in &row.cells {
                        td class=(class(cell)) title=(tooltip(cell)) { (cell.label) }
                    }
                }
                "\n"
            }
        } }
    }
}
