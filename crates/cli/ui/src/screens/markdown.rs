//! Writes a sweep's summary as Markdown for a CI job. GitHub shows the file that `GITHUB_STEP_SUMMARY` names on the
//! job's page.

use std::fmt::Write as _;
use std::path::Path;

use results::sweep::Summary;
use state::one_line;
use sweep::ledger::KnownFailures;

use crate::output;

/// GitHub drops the summary of a step that has more bytes.
const MAX_SUMMARY: usize = 1 << 20;
/// The bytes of those that are kept for the headings of results that do not fit.
const RESERVE: usize = 10_000;

/// Appends a text to `GITHUB_STEP_SUMMARY`, if it is set. A write error is only a warning.
pub fn append(text: impl FnOnce() -> String) {
    let Some(path) = std::env::var_os("GITHUB_STEP_SUMMARY").filter(|path| !path.is_empty()) else { return };
    let path = Path::new(&path);
    let length = path.metadata().map_or(0, |file| file.len() as usize);
    if let Err(error) = output::append(path, &shorten(text(), MAX_SUMMARY.saturating_sub(length))) {
        errln!("{error}");
        runner::progress::print_warning("the job summary was not written");
    }
}

/// Returns a text of at most `room` bytes. A cut could end inside a block of code, so a longer text is reduced to its heading.
fn shorten(text: String, room: usize) -> String {
    const NOTE: &str = "A result is too long for the summary. The job's log has it.\n\n";
    if text.len() + RESERVE <= room {
        return text;
    }
    let heading = text.lines().next().filter(|line| line.starts_with('#')).unwrap_or_default();
    let short = format!("{heading}\n\n{NOTE}");
    if short.len() <= room { short } else { String::new() }
}

/// Renders the summary of a sweep.
pub fn sweep(summary: &Summary, program: &str, known: &KnownFailures) -> String {
    let mut text = format!("## odradek sweep: {}\n\n", summary.verdict_label());
    let mut line = |line: String| writeln!(text, "{line}").expect("writing to a string cannot fail");
    line(format!("{}: {}.", summary.runs_label(), summary.describe_counts()));
    line(format!("{}.", super::sweep::describe_repeats(summary)));
    crate::screens::sweep::notes(summary).iter().for_each(|note| line(format!("{}.", cell(note))));
    let lists = [
        ("", &summary.coverage.lines()),
        ("**missing**: ", &summary.missing),
        ("**not deterministic**: ", &summary.mismatches),
        ("**never reached**: ", &summary.unreached_marks),
        ("**warning**: ", &summary.warnings),
    ];
    if lists.iter().any(|(_, items)| !items.is_empty()) {
        line(String::new());
    }
    for (label, items) in lists {
        items.iter().for_each(|item| line(format!("- {label}{}", cell(item))));
    }
    for failure in &summary.signatures {
        let occurrences = super::sweep::describe_occurrences(failure, known);
        line(format!("\n{}", block(&super::sweep::failure(failure, &occurrences, program, false).render(false))));
    }
    let saves = summary.signatures.iter().filter_map(|it| it.save.as_ref());
    let saves: Vec<String> = saves.map(|save| one_line(&format!("{program} {save}")).to_string()).collect();
    if !saves.is_empty() {
        line(format!("\nShrink each failure and save it as a regression test:\n\n{}", block(&saves.join("\n"))));
    }
    for it in summary.signatures.iter().filter(|it| !it.output.is_empty() && it.explanation.is_some()) {
        let output: Vec<_> = crate::screens::sweep::output_lines(it).map(one_line).collect();
        line(format!("\n{}:\n\n{}", code(&it.signature), block(&output.join("\n"))));
    }
    let tables = super::figures::render_sweep(&summary.figures, program, false).render(false);
    if !tables.is_empty() {
        line(format!("\n{}", block(tables.trim_start_matches('\n'))));
    }
    text.push('\n');
    text
}

/// Escapes text so that it is shown literally and stays within its table cell.
pub fn cell(text: &str) -> String {
    let escape = |character| match character {
        '\\' | '|' | '`' | '*' | '_' | '~' | '[' | ']' | '<' | '&' | '$' => format!("\\{character}"),
        other => other.to_string(),
    };
    one_line(text).chars().map(escape).collect()
}

/// A code span. Markdown has no escapes within one, so the delimiter is longer than any run of backticks in the text.
pub fn code(text: &str) -> String {
    let (text, delimiter) = (one_line(text), backticks(text, 1));
    let padding = if delimiter.len() > 1 { " " } else { "" };
    format!("{delimiter}{padding}{text}{padding}{delimiter}")
}

/// A fenced code block.
pub fn block(text: &str) -> String {
    fenced("", text)
}

/// A fenced code block that is highlighted as `language`.
pub fn fenced(language: &str, text: &str) -> String {
    let fence = backticks(text, 3);
    format!("{fence}{language}\n{}\n{fence}", text.trim_end_matches('\n'))
}

/// Returns at least `min` backticks, and more than `text` has in a row.
fn backticks(text: &str, min: usize) -> String {
    let longest = text.split(|character| character != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(min.max(longest + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_that_would_exceed_the_limit_is_reduced_to_its_heading() {
        let text = format!("## FAIL\n\n{}", block(&"a".repeat(20_000)));
        assert_eq!(shorten(text.clone(), MAX_SUMMARY), text);
        assert!(shorten(text.clone(), 20_000).starts_with("## FAIL\n\nA result is too long"));
        assert_eq!(shorten(text, 10), "");
    }

    #[test]
    fn markdown_syntax_in_a_cell_is_escaped() {
        assert_eq!(cell("a \\| b\n`c` <d> ![e](f)"), r"a \\\| b\\n\`c\` \<d> !\[e\](f)");
    }

    #[test]
    fn code_delimiters_are_longer_than_any_backticks_inside() {
        assert_eq!(code("a < b"), "`a < b`");
        assert_eq!(code("`a` ``b``"), "``` `a` ``b`` ```");
        assert_eq!(block("```\n"), "````\n```\n````");
    }
}
