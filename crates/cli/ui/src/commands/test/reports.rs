//! Writes the results of tests for CI: JSON Lines, JUnit XML and the summary of a GitHub job.

use std::io;
use std::path::Path;
use std::time::Duration;

use figures::review::Judgement;
use quick_junit::{Report, TestCase, TestCaseStatus, TestSuite};
use runner::error::CliError;
use runner::junit::{properties, status};
use state::{one_line, printable};

use super::against::{TestReview, describe_reviews, differing};
use super::result::{Summary, TestResult};
use crate::arguments::Test;
use crate::output;
use crate::screens::markdown::{block, cell, code, fenced};
use crate::screens::{junit, markdown};

/// GitHub drops a summary above 1 MiB, so neither section describes a further test after this many bytes.
const MAX_MARKDOWN: usize = 400_000;

/// Prints an object for each test and review, and one for the summary.
pub fn print_json(tests: &[TestResult], reviews: &[TestReview], summary: &Summary) -> io::Result<()> {
    let mut stdout = output::stdout();
    tests.iter().try_for_each(|test| output::write_json(&mut stdout, test))?;
    reviews.iter().try_for_each(|review| output::write_json(&mut stdout, review))?;
    output::write_json(&mut stdout, summary)
}

/// The lines that follow a test's difference: its weaker guarantees, its programs' output, its warnings and its commands.
fn notes(test: &TestResult) -> Vec<String> {
    let warnings = test.warnings.iter().map(|warning| format!("warning: {warning}"));
    let commands = test.commands().map(|(label, command)| format!("{label}: {command}"));
    let weaker = test.weaker.iter().map(|guarantee| format!("WEAKER: {guarantee}"));
    weaker.chain(test.table.iter().chain(&test.output).cloned()).chain(warnings).chain(commands).collect()
}

/// Writes one suite with a case for each test, and for each review that is worse or was not made.
pub fn write_junit(
    path: &Path,
    tests: &[TestResult],
    reviews: &[TestReview],
    arguments: &Test,
) -> Result<(), CliError> {
    let mut suite = TestSuite::new("scenarios");
    for test in tests {
        let explanation = test.explain().render(false).lines().map(str::to_owned).collect();
        let body = [vec![test.message()], explanation, test.diff.clone(), notes(test)].concat().join("\n");
        let status = status(test.conclusion(), test.is_good(), &test.message(), &test.label().to_lowercase(), &body);
        let mut case = TestCase::new(one_line(&test.name), status);
        case.add_properties(properties(&test.checks));
        if test.is_good() && !test.warnings.is_empty() {
            case.set_system_err(printable(&notes(test).join("\n")));
        }
        case.set_classname(one_line(&test.file)).set_time(Duration::from_secs_f64(test.wall_seconds));
        suite.add_test_case(case);
    }
    for review in reviews.iter().filter(|review| review.not_compared || review.judgement == Judgement::Worse) {
        let (label, body) = (review.label().to_lowercase(), super::terminal::review(review).render(false));
        let status = match review.conclusion(arguments) {
            outcome::Conclusion::Pass => {
                let mut permitted = TestCaseStatus::skipped();
                permitted.set_message("worse, which --fail-if-worse=false permits").set_description(printable(&body));
                permitted
            }
            conclusion => status(conclusion, arguments.allow_incomplete, &label, &label, &body),
        };
        let mut case = TestCase::new(one_line(&format!("{} against the base", review.name)), status);
        case.set_classname("review").set_time(Duration::ZERO);
        suite.add_test_case(case);
    }
    suite.set_time(Duration::from_secs_f64(tests.iter().map(|test| test.wall_seconds).sum()));
    let mut report = Report::new("odradek test");
    report.add_test_suite(suite);
    junit::write_report(path, &report)
}

/// Appends the totals and the differences to the summary of a GitHub job.
pub fn append_markdown(tests: &[TestResult], summary: &Summary) {
    markdown::append(|| {
        let verdict = summary.conclusion.min(outcome::Conclusion::Fail).label();
        let mut parts = vec![format!("## odradek test: {verdict}"), format!("{}.", summary.line())];
        parts.extend(summary.help().map(str::to_owned));
        for test in tests.iter().filter(|test| !(test.is_good() && test.diff.is_empty() && test.warnings.is_empty())) {
            if parts.iter().map(String::len).sum::<usize>() > MAX_MARKDOWN {
                parts.push("The job's log has the other tests.".to_owned());
                break;
            }
            parts.push(format!("### {} {}", test.label(), code(&test.name)));
            let message = test.message();
            parts.push(if message.contains('\n') { block(&printable(&message)) } else { cell(&message) });
            let explanation = test.explain().render(false).lines().map(str::to_owned).collect();
            let blocks = [("", explanation), ("diff", test.diff.clone()), ("", notes(test))];
            let blocks = blocks.iter().filter(|(_, lines)| !lines.is_empty());
            parts.extend(blocks.map(|(language, lines)| fenced(language, &printable(&lines.join("\n")))));
        }
        if !summary.orphans.is_empty() {
            parts.extend(["No test uses these snapshots:".to_owned(), block(&printable(&summary.orphans.join("\n")))]);
        }
        parts.join("\n\n") + "\n\n"
    });
}

/// Appends the comparison with the base to the summary of a GitHub job.
pub fn append_reviews(reviews: &[TestReview], base: &str) {
    markdown::append(|| {
        let mut parts = vec![format!("## {}", cell(&describe_reviews(reviews, base)))];
        for test in differing(reviews) {
            if parts.iter().map(String::len).sum::<usize>() > MAX_MARKDOWN {
                parts.push("The job's log has the other tests.".to_owned());
                break;
            }
            parts.push(format!("### {} {}", test.label(), code(&test.name)));
            parts.push(block(&super::terminal::review(test).render(false)));
        }
        parts.join("\n\n") + "\n\n"
    });
}
