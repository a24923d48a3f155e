//! Recognises the kinds of files that commands write, so that an output replaces only an earlier one of its kind.

use std::path::Path;

use runner::files::output::FileKind;
use runner::trace_spool::TraceFile;
use scenario::Plan;
use serde_json::Value;

use crate::arguments::Format;
use crate::assess::{patch, scenario_folder};
use crate::export::{csv, perfetto, shiviz};
use crate::input::file::{TEXT_LIMIT, peek};
use crate::report::HTML_PREFIX;
use crate::sweep::{corpus, ledger};

/// The number of bytes at the start of a file that are searched for the marks of a kind.
const START: u64 = 4096;

/// The kind of an output file. Every function that replaces a file takes one.
#[derive(Clone, Copy)]
pub enum Kind {
    Junit,
    Html,
    Sarif,
    Patch,
    Export(Format),
    Trace,
    Plan,
    Snapshot,
    Ledger,
    CorpusEntry,
    CrashPoints,
    AssessedScenario,
    BenchPage,
    BenchRows,
}

impl FileKind for Kind {
    fn description(&self) -> &'static str {
        match self {
            Kind::Junit => "a JUnit report",
            Kind::Html => "a report in HTML",
            Kind::Sarif => "a SARIF report",
            Kind::Patch => "a patch",
            Kind::Export(Format::Perfetto) => "an export for Perfetto",
            Kind::Export(Format::Shiviz) => "an export for ShiViz",
            Kind::Export(Format::Svg) => "an SVG diagram",
            Kind::Export(Format::Csv) => "a CSV export",
            Kind::Trace => TraceFile.description(),
            Kind::Plan => "a plan",
            Kind::Snapshot => "a snapshot",
            Kind::Ledger => "a ledger",
            Kind::CorpusEntry => "a corpus entry",
            Kind::CrashPoints => "a table of crash points",
            Kind::AssessedScenario => "a scenario",
            Kind::BenchPage | Kind::BenchRows => "a table of flaws",
        }
    }

    fn matches(&self, file: &Path) -> bool {
        // Git may have changed the line endings of a file that was committed.
        let read = |limit| String::from_utf8_lossy(&peek(file, limit).unwrap_or_default()).replace("\r\n", "\n");
        let start = read(START);
        match self {
            Kind::Junit => {
                start.starts_with("<?xml")
                    && ["sweep", "test"].iter().any(|it| start.contains(&format!("<testsuites name=\"odradek {it}\"")))
            }
            Kind::Html => start.starts_with(HTML_PREFIX),
            Kind::Sarif => serde_json::from_str::<Value>(&read(TEXT_LIMIT))
                .is_ok_and(|report| report["runs"][0]["tool"]["driver"]["name"] == "Odradek"),
            Kind::Patch => start.starts_with(patch::MARKER),
            Kind::Export(Format::Perfetto) => start.starts_with(perfetto::PREFIX),
            Kind::Export(Format::Shiviz) => start.starts_with(shiviz::REGEX),
            Kind::Export(Format::Svg) => start.starts_with("<svg ") && start.contains("</style>\n<rect class=\"page\""),
            Kind::Export(Format::Csv) => start.lines().next() == Some(csv::HEADER),
            Kind::Trace => TraceFile.matches(file),
            Kind::Plan => Plan::parse("", &read(TEXT_LIMIT)).is_ok(),
            Kind::Snapshot => crate::snapshot::file::read(file).is_some(),
            Kind::Ledger => ledger::read(file).is_ok(),
            Kind::CorpusEntry => serde_json::from_str::<corpus::Entry>(&read(TEXT_LIMIT)).is_ok(),
            Kind::CrashPoints => start.starts_with(crate::crash_points::store::PREFIX),
            Kind::AssessedScenario => start.starts_with(scenario_folder::MARKER),
            Kind::BenchPage => start.trim_start_matches("# Flaw bench\n\nWritten by ").starts_with("`odradek flaws "),
            Kind::BenchRows => start.starts_with("{\"type\":\"searches\""),
        }
    }
}
