//! Renders a run as one self-contained HTML file. Its text needs no script, and is escaped.

pub mod annotations;
pub mod application;
pub mod chart;
mod explanation;
mod figure_table;
pub mod findings;
mod journey;
pub mod lanes;
pub mod replay;
pub mod sarif;
pub mod story;
pub mod timeline;

use figures::colours::{PALETTE_ON_DARK, PALETTE_ON_LIGHT};
use maud::{Html, html};

pub use self::sarif::SARIF;
use crate::output;
use outcome::{RunRecord, Verdict};
use plan::System;
use results::explanation::Explanation;
pub use runner::directory::HTML_PREFIX;
use state::story::Story;

use crate::report::story::{Kind, Row};
use runner::programs::output::Printed;

pub const HTML: output::Kind = output::Kind("a report in HTML", |file| output::start_of(file).starts_with(HTML_PREFIX));

/// The maximum number of violations listed.
const MAX_VIOLATIONS: usize = 40;

/// The maximum number of lines shown at each end of the output between two entries of the story.
const MAX_OUTPUT_LINES: usize = 250;

/// The sections of a report that depend on the kind of broker.
#[derive(Default)]
pub struct ClusterReport {
    /// The CSS rules that these sections and the cluster's lanes need besides [`STYLE`].
    pub style: &'static str,
    /// The sections on records or messages.
    pub sections: Html,
}

/// The content of a report.
pub struct Report<'a> {
    pub record: &'a RunRecord,
    /// `None` for a run without a harm, and for one of an older build.
    pub explanation: Option<&'a Explanation>,
    /// `None` if the plan has no cluster.
    pub system: Option<System>,
    /// The verdict with its reason.
    pub verdict_line: String,
    /// The scenario's purpose, in a sentence.
    pub intent: &'a str,
    /// The story with times. `None` without a complete trace.
    pub story: Option<Story>,
    /// The content of `digest.txt`.
    pub digest: &'a str,
    /// The output of the run's programs.
    pub output: &'a [Printed],
    /// The timeline. `None` without a complete trace.
    pub lanes: Option<lanes::Lanes>,
    /// Empty without a complete trace.
    pub connections: application::ConnectionTable,
    pub cluster: ClusterReport,
    /// The journeys of the messages that violate flows.
    pub journeys: &'a [trace::Journey],
    /// The plan as TOML.
    pub plan: &'a str,
    /// The chains of the flows.
    pub ways: Vec<Vec<figures::way::Stop>>,
    /// Whether `plan` has asterisks for its passwords.
    pub hides_passwords: bool,
    /// The version and commit of the build that made the run. Empty if unknown.
    pub build: &'a str,
    /// `None` for a page with only text.
    pub replay: Option<&'a replay::Replay>,
}

/// Renders the HTML document.
pub fn html(report: &Report<'_>) -> String {
    let record = report.record;
    let name = results::crash_points::name_of(&record.scenario, record.variant.as_deref());
    let title = format!("{name}, seed {}", record.seed);
    let outcome = crate::report::story::outcome(record);
    let (word, class) = match record.verdict {
        Verdict::Pass if outcome.has_trouble() => ("PASS", "warn"),
        Verdict::Pass => ("PASS", "pass"),
        Verdict::Fail | Verdict::Error => (record.conclusion().label(), "fail"),
    };
    let causes = record.flows.iter().flat_map(|flow| flow.causes.values().flatten());
    let differences: Vec<_> = causes.map(|cause| &cause.difference).filter(|it| !it.rows.is_empty()).collect();
    let page = html! {
        (Html::from_already_escaped_const(HTML_PREFIX)) (word) ": " (title) (Html::from_already_escaped_const("</title>"))
        style { (Html::from_already_escaped_const(STYLE)) (Html::from_already_escaped(broker_style())) (Html::from_already_escaped_const(report.cluster.style)) }
        (replay::policy(report.replay))
        (Html::from_already_escaped_const("</head>"))
        body {
            header {
                h1 { (title) }
                p.intent { (report.intent) }
                div class={ "verdict " (class) } {
                    @match report.explanation {
                        Some(failure) if record.verdict == Verdict::Fail => {
                            p.headline { (failure.harm) "." }
                            (explanation::render(failure))
                            details { summary.quiet { "Evidence" } p { (explanation::with_code(&record.reason)) } }
                        }
                        harm => {
                            @if report.system.is_some() || !record.flows.is_empty() {
                                p.headline { (outcome.headline(report.system.unwrap_or_default())) }
                            }
                            @if let Some(done_twice) = outcome.describe_done_twice() { p { (done_twice) } }
                            @if let Some(harm) = harm {
                                // The headline already has the harm of a violation.
                                @let text = if harm.signature.is_empty() { harm.headline() } else { harm.cause.clone() };
                                p { (explanation::with_code(&text)) }
                                (explanation::affected(harm))
                                (explanation::steps(harm))
                            }
                            p { (report.verdict_line) }
                        }
                    }
                }
                p.quiet {
                    (format!("{:.1}", record.simulated_seconds)) " s simulated, " (record.events) " events, "
                    "faults with an effect: " (record.faults) "; fingerprint " (record.fingerprint)
                    @if !report.build.is_empty() { "; odradek " (report.build) }
                }
            }
            @if let Some(replay) = report.replay { (replay.section()) }
            @if !report.ways.is_empty() { (section("The path of an input", application::ways(&report.ways))) }
            @if !differences.is_empty() {
                (section("The first difference", html! { @for it in differences { (findings::difference(it)) } }))
            }
            @for it in report.journeys { (section(&format!("One message of the flow {}", it.flow), journey::render(it))) }
            (section("What happened", story(report)))
            @if let Some(lanes) = &report.lanes { (section("Over time", timeline_section(lanes, report.system.is_some()))) }
            (application::render(record, &report.connections))
            (report.cluster.sections)
            @if !record.violations.is_empty() { (section("Violations", violations(record))) }
            (section("What was proved", oracles(record)))
            (section("How to repeat", reproduction_section(report)))
        }
        (Html::from_already_escaped_const("</html>\n"))
    };
    without_control_characters(page)
}

/// Returns the text of a page. HTML forbids control characters, which maud does not escape.
pub fn without_control_characters(page: Html) -> String {
    page.into_string()
        .replace(|character| state::is_unprintable(character) && !matches!(character, '\t' | '\n'), "\u{fffd}")
}

/// The rules that give each broker's bars its colour, in both colour schemes.
fn broker_style() -> String {
    let rules = |colours: &[u32]| -> String {
        colours.iter().enumerate().map(|(index, colour)| format!("rect.broker{index}{{fill:#{colour:06x}}}")).collect()
    };
    format!("{}\n@media(prefers-color-scheme:dark){{{}}}\n", rules(PALETTE_ON_LIGHT), rules(PALETTE_ON_DARK))
}

/// Renders a part of a page with its heading.
pub fn section(title: &str, content: Html) -> Html {
    html! { "\n" section { h2 { (title) } (content) } }
}

/// Renders a table of numbers with these headers.
pub fn numbers(headers: &[&str], rows: Html) -> Html {
    html! { table.numbers { tr { @for header in headers { th { (header) } } } (rows) } }
}

/// Formats a duration for a table.
pub fn seconds(seconds: f64) -> String {
    format!("{seconds:.1} s")
}

fn story(report: &Report<'_>) -> Html {
    let Some(timed) = &report.story else {
        return html! { p.quiet { "The run kept no trace, so the story has no times." } pre { (report.digest) } (output(report.output)) };
    };
    let class = |kind| match kind {
        Kind::Heading => "chapter",
        Kind::Change => "",
        Kind::Note => "note",
        Kind::Violation => "bad",
    };
    let entries = story::entries_of(timed);
    html! {
        p { (timed.title) }
        table.story {
            @for row in story::interleave(&entries, report.output) {
                @match row {
                    Row::Story(entry) => { tr class=(class(entry.kind)) { td { (entry.time()) } td { (entry.text) } } "\n" }
                    Row::Output(lines) => { tr { td {} td { (output(lines)) } } "\n" }
                }
            }
        }
    }
}

/// Renders lines of output, folded. The middle of a long output is left out.
fn output(lines: &[Printed]) -> Html {
    let (first, rest) = lines.split_at(lines.len().min(MAX_OUTPUT_LINES));
    let (omitted, last) = rest.split_at(rest.len().saturating_sub(MAX_OUTPUT_LINES));
    html! {
        @if let Some(last_line) = lines.last() {
            details style="margin:0" {
                summary.quiet {
                    (lines.len()) @if lines.len() == 1 { " line of output: " } @else { " lines of output, the last: " }
                    code { (last_line.text.chars().take(100).collect::<String>()) }
                }
                pre.chain {
                    @for line in first { (line) "\n" }
                    @if !omitted.is_empty() { "... " (omitted.len()) " lines, which `odradek show --output` prints\n" }
                    @for line in last { (line) "\n" }
                }
            }
        }
    }
}

fn timeline_section(lanes: &lanes::Lanes, has_cluster: bool) -> Html {
    html! {
        div.wide { (timeline::render(lanes)) }
        p.quiet {
            "Point at a bar for its times. "
            @if has_cluster { "Each broker has its own colour; amber and red mean trouble. " }
            "A red line is a violation."
        }
        @if lanes.has_charts() {
            p.quiet { "Depth: the strong band at the base is unacknowledged messages, the grey area above it ready ones. An amber strip below marks dead-lettered messages." }
        }
        @if lanes.omitted_queues > 0 { p.quiet { (lanes.omitted_queues) " more queues are not shown." } }
        @if lanes.omitted_partitions > 0 { p.quiet { (lanes.omitted_partitions) " more partitions are not shown." } }
    }
}

/// The table of counts and the table of outages, with these headers.
pub fn records(record: &RunRecord, count_headers: &[&str; 7], outage_headers: &[&str; 2]) -> Html {
    let (counts, blocked) = (&record.records, results::variants::longest_outages(record));
    html! {
        (numbers(count_headers, html! {
            tr {
                @for count in [counts.sent, counts.acked, counts.failed, counts.unknown, counts.delivered] { td { (count) } }
                @for count in [counts.duplicated, counts.lost] { td class=[(count > 0).then_some("bad")] { (count) } }
            }
        }))
        @if !blocked.is_empty() {
            (numbers(outage_headers, html! {
                @for (topic, longest) in blocked { tr { td { (topic) } td { (seconds(*longest)) } } }
            }))
        }
    }
}

/// The fates of the acknowledged records, with a row for each topic and reader.
pub fn fates(record: &RunRecord, headers: &[&str; 4]) -> Html {
    let rows = html! {
        @for row in &record.fates {
            tr {
                td { (row.topic) } td { (row.reader) } td { (row.acked) }
                td {
                    @for (fate, count) in &row.fates { div { (count) " " (fate.label()) } }
                    @for cause in &row.causes { div { (cause) } }
                }
            }
        }
    };
    html! { @if !record.fates.is_empty() { (numbers(headers, rows)) } }
}

fn violations(record: &RunRecord) -> Html {
    html! {
        ol.violations {
            @for it in record.violations.iter().take(MAX_VIOLATIONS) {
                li {
                    b { (it.oracle) } " at " (it.at) " "
                    @if it.expected { span.expected { "expected" } } @else { span.bad { "not expected" } }
                    br; (it.summary) br; code { (it.signature) }
                }
            }
        }
        @if record.violations.len() > MAX_VIOLATIONS { p.quiet { "... and " (record.violations.len() - MAX_VIOLATIONS) " more" } }
    }
}

fn oracles(record: &RunRecord) -> Html {
    let active = record.oracles.iter().filter(|oracle| oracle.facts > 0).count();
    let rows = html! {
        @for it in &record.oracles {
            tr { td { (it.oracle) } td { (it.facts) } td class=[(it.violations > 0).then_some("bad")] { (it.violations) } }
        }
    };
    html! {
        ul { @for check in record.checks.for_display() { li { code { (check.name()) } ": " (check.describe_result()) } } }
        p { (active) " oracles made checks; " (record.oracles.len() - active) " had nothing to check." }
        details { summary { "Every oracle" } (numbers(&["oracle", "checks", "violations"], rows)) }
        @if !record.vacuous.is_empty() { p.quiet { "Proved nothing: " (record.vacuous.join("; ")) } }
        @if let Some(original) = record.original.as_ref().filter(|it| !it.unchecked.is_empty()) {
            p { "Not checked on the original " (original.releases.join(" and ")) ": " (original.unchecked.join(", ")) }
        }
    }
}

fn reproduction_section(report: &Report<'_>) -> Html {
    html! {
        @if !report.record.again.is_empty() { pre { (report.record.again) } }
        p { "Or save the plan below as " code { "plan.toml" } ": it holds all that was drawn, and runs without the scenario's file." }
        @if report.hides_passwords { p { "Asterisks hide its passwords, so a program that checks one needs the " code { "plan.toml" } " in the run's folder, which refers to them." } }
        pre { "odradek replay plan.toml" }
        details { summary { "plan.toml" } pre { (report.plan) } }
    }
}

pub const STYLE: &str = include_str!("report.css");

#[cfg(test)]
mod tests {
    use super::*;

    fn record() -> RunRecord {
        let error = runner::WorkerError::Runner("<script>alert(1)</script> & \"more\"".into());
        let mut plan = crate::input::examples::plan();
        plan.name = "<i>name</i>".into();
        let job =
            runner::Job { again: "odradek run 'a&b' --seed 3".into(), ..runner::Job::new(&plan, Default::default()) };
        runner::report::error_record(&job, &error)
    }

    #[test]
    fn a_report_is_self_contained_and_escapes_all_text() {
        let record = record();
        let report = Report {
            ways: Vec::new(),
            record: &record,
            explanation: None,
            system: Some(System::default()),
            verdict_line: record.reason.clone(),
            intent: "<b>intent</b>",
            story: None,
            digest: "<u>digest</u>",
            output: &[Printed { at: 0, node: "a-0".into(), text: "<script>printed".into() }],
            lanes: None,
            connections: Default::default(),
            cluster: crate::brokers::kafka::report::new(&crate::input::examples::plan(), &record, &[], None, None),
            journeys: &[crate::screens::journey::tests::journey("<script>in a journey")],
            plan: "name = \"<em>\"",
            hides_passwords: false,
            build: "1 <2>",
            replay: None,
        };
        let page = html(&report);
        for markup in [
            "<script",
            "<i>",
            "<b>intent",
            "<u>",
            "<a ",
            "<em>",
            "<2>",
            "http://",
            "https://",
            "url(",
            "@import",
            "src=",
        ] {
            assert!(!page.contains(markup), "{markup}");
        }
        for text in [
            "&lt;script&gt;printed",
            "&lt;script&gt;in a journey",
            "&lt;i&gt;name",
            "a&amp;b",
            "ERROR",
            "kept no trace",
        ] {
            assert!(page.contains(text), "{text}");
        }
    }
}
