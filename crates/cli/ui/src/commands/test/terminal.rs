//! Shows the results of tests in the terminal, and asks about pending snapshots.

use std::io;
use std::io::{BufRead, Read};

use anstyle::{AnsiColor, Style};
use runner::Status;

use super::against::{TestReview, describe_reviews, differing};
use super::result::{State, Summary, TestResult};
use crate::output::Screen;
use crate::screens::{result, review};

/// The most bytes of an answer that are read.
const MAX_ANSWER: u64 = 1024;
/// The column at which a line has the name of its test.
const NAME_COLUMN: usize = 20;

fn label(test: &TestResult) -> (Style, String) {
    let colour = match test.state {
        State::Pass if test.incomplete => AnsiColor::Yellow,
        State::Pass | State::Accepted => AnsiColor::Green,
        State::New | State::Changed => AnsiColor::Yellow,
        State::Fail | State::Invalid | State::Broken => AnsiColor::Red,
    };
    (colour.on_default().bold(), format!("{:>8}", test.label()))
}

/// Returns the line of a finished test.
pub fn line(test: &TestResult) -> Screen {
    let note = if test.state == State::Pass && test.snapshot.is_none() { " (verdict only)" } else { "" };
    let mut screen = Screen::default();
    screen.spans([label(test), (Style::new(), format!(" [{:>7.2}s] {}{note}", test.wall_seconds, test.name))]);
    test.remark.iter().for_each(|remark| screen.paragraph(Style::new(), &" ".repeat(NAME_COLUMN), remark));
    screen
}

/// Returns the reason, the difference and the commands of a test.
pub fn details(test: &TestResult) -> Screen {
    let mut screen = Screen::default();
    screen.blank();
    let (style, _) = label(test);
    screen.spans([(style, format!("--- {}", test.label())), (Style::new().bold(), format!(" {}", test.name))]);
    match test.state {
        _ if !test.table.is_empty() => test.table.iter().for_each(|line| screen.line(Style::new(), line)),
        // An error quotes the scenario's lines, which must not be wrapped.
        State::Invalid | State::Broken => test.message().lines().for_each(|line| screen.line(Style::new(), line)),
        _ => screen.paragraph(Style::new(), "", &test.message()),
    }
    screen.append(test.explain());
    test.weaker.iter().for_each(|it| screen.paragraph(AnsiColor::Red.on_default().bold(), "WEAKER: ", it));
    if !test.diff.is_empty() {
        screen.blank();
        for line in &test.diff {
            let style = match line.chars().next() {
                Some('-') => AnsiColor::Red.on_default(),
                Some('+') => AnsiColor::Green.on_default(),
                _ => Style::new(),
            };
            screen.line(style, line);
        }
        screen.blank();
    }
    result::last_lines(&mut screen, "", &test.output);
    test.warnings.iter().for_each(|it| screen.paragraph(AnsiColor::Yellow.on_default(), "warning: ", it));
    test.commands().for_each(|(label, command)| result::command(&mut screen, label, command));
    screen
}

/// Returns the comparison of a test with the base.
pub fn review(test: &TestReview) -> Screen {
    let mut screen = Screen::default();
    review::add(&mut screen, &test.review, ["base", "this change"]);
    test.notes.iter().for_each(|note| screen.paragraph(AnsiColor::Yellow.on_default(), "note: ", note));
    if !test.lanes.is_empty() {
        screen.blank();
        test.lanes.iter().for_each(|line| screen.line(Style::new(), line));
    }
    test.view.iter().for_each(|command| result::command(&mut screen, "look", command));
    screen
}

/// Prints the totals, and then the tests that differ from the base, the worst first.
pub fn print_reviews(reviews: &[TestReview], base: &str) -> io::Result<()> {
    let (mut totals, worst) = (Screen::default(), reviews.iter().map(|it| it.judgement).max());
    totals.blank();
    totals.line(worst.map_or(Style::new(), review::style).bold(), &describe_reviews(reviews, base));
    totals.print()?;
    for test in differing(reviews) {
        let mut heading = Screen::default();
        heading.blank();
        let label = (review::style(test.judgement).bold(), format!("=== {}", test.label()));
        heading.spans([label, (Style::new().bold(), format!(" {}", test.name))]);
        heading.print()?;
        review(test).print()?;
    }
    Ok(())
}

/// Returns the warnings of the tests that pass, the unused snapshots and the totals.
pub fn summary(tests: &[TestResult], summary: &Summary) -> Screen {
    let (mut screen, yellow) = (Screen::default(), AnsiColor::Yellow.on_default());
    screen.blank();
    for test in tests.iter().filter(|test| test.is_good()) {
        test.warnings.iter().for_each(|it| screen.paragraph(yellow, "warning: ", &format!("{}: {it}", test.name)));
    }
    if !summary.orphans.is_empty() {
        screen.line(yellow, "warning: no test uses these snapshots; delete them if their scenarios are gone:");
        summary.orphans.iter().for_each(|path| screen.line(Style::new(), &format!("  {path}")));
    }
    let colour = match summary.status {
        Status::Good if summary.worse > 0 => AnsiColor::Yellow,
        Status::Good => AnsiColor::Green,
        _ => AnsiColor::Red,
    };
    let totals = format!(" [{:>7.2}s] {}", summary.wall_seconds, summary.line());
    screen.spans([(colour.on_default().bold(), " Summary".to_owned()), (Style::new(), totals)]);
    summary.help().iter().for_each(|help| screen.line(Style::new(), help));
    screen
}

/// An answer to the question whether to accept a snapshot.
#[derive(PartialEq, Eq)]
pub enum Answer {
    Yes,
    No,
    /// No, and ask no further question.
    Quit,
}

/// Asks until standard input gives an answer or ends.
pub fn ask(test: &TestResult) -> io::Result<Answer> {
    loop {
        let mut question = Screen::default();
        question.line(Style::new().bold(), &format!("Accept the snapshot of {}? [y]es, [N]o, [q]uit", test.name));
        question.print()?;
        let mut answer = Vec::new();
        let length = io::stdin().lock().take(MAX_ANSWER).read_until(b'\n', &mut answer).unwrap_or(0);
        if length == 0 || length as u64 == MAX_ANSWER {
            return Ok(Answer::Quit);
        }
        match answer.trim_ascii().to_ascii_lowercase().as_slice() {
            b"y" | b"yes" => return Ok(Answer::Yes),
            b"" | b"n" | b"no" => return Ok(Answer::No),
            b"q" | b"quit" => return Ok(Answer::Quit),
            _ => {}
        }
    }
}
