//! Renders the cause, the steps and the fix of a failure for a terminal, in a limited number of lines.

use anstyle::{AnsiColor, Style};
use results::explanation::{Explanation, Line, Step, StepKind};
use state::{SCREEN_WIDTH, one_line};
use textwrap::core::display_width;

use crate::output::Screen;

const WIDTH: usize = SCREEN_WIDTH as usize;
/// The width of a label such as `cause: `.
const LABEL_WIDTH: usize = 7;
/// The width up to which steps are padded, so that their remarks are aligned.
const MAX_PADDED: usize = 74;
/// The number of lines of a cause or of a fix. `--verbose` has the rest.
const MAX_SENTENCE_LINES: usize = 4;

/// The number of ranges of affected records in a limited screen, and in an unlimited one.
const MAX_RANGES: [usize; 2] = [3, 30];

/// The room that an explanation has.
#[derive(Clone, Copy)]
pub struct Layout<'a> {
    /// The spaces before each line.
    pub indent: &'a str,
    /// The number of lines for the cause, the steps and the fix. Steps are left out to meet it.
    pub max_lines: usize,
}

impl Layout<'_> {
    /// The room below the verdict of a single run. The verdict and the command take up to three lines of a finding.
    pub const BELOW_VERDICT: Layout<'static> = Layout { indent: "", max_lines: super::finding::MAX_LINES - 3 };

    /// Adds a text after a label, wrapped below itself.
    pub fn add_labelled(self, screen: &mut Screen, label: &str, text: &str) {
        screen.paragraph(Style::new(), &self.prefix(label), text);
    }

    /// Adds a command that can be pasted.
    pub fn add_command(self, screen: &mut Screen, label: &str, command: &str) {
        screen.line(Style::new(), &format!("{}{command}", self.prefix(label)));
    }

    fn prefix(self, label: &str) -> String {
        let label = if label.is_empty() { String::new() } else { format!("{label}: ") };
        format!("{}{label:LABEL_WIDTH$}", self.indent)
    }

    /// Like [`Layout::add_labelled`], but cuts a long text, unless the lines are unlimited.
    fn sentences(self, label: &str, text: &str) -> Screen {
        let mut screen = Screen::default();
        self.add_labelled(&mut screen, label, text);
        if self.max_lines < usize::MAX {
            screen.truncate(MAX_SENTENCE_LINES);
        }
        screen
    }
}

/// Adds everything between the harm and the command.
pub fn add(screen: &mut Screen, explanation: &Explanation, layout: Layout<'_>) {
    let mut affected = Screen::default();
    if !explanation.affected.is_empty() {
        let max_ranges = MAX_RANGES[usize::from(layout.max_lines == usize::MAX)];
        affected = layout.sentences("which", &explanation.describe_affected(max_ranges));
    }
    let mut cause = Screen::default();
    if !explanation.cause.is_empty() {
        cause = layout.sentences(if explanation.has_cause() { "cause" } else { "seen" }, &explanation.cause);
    }
    if !explanation.possibility.is_empty() {
        layout.add_labelled(&mut cause, "maybe", &explanation.possibility);
    }
    let mut fix = Screen::default();
    if let Some(known) = &explanation.fix {
        fix = layout.sentences("fix", &known.text);
        known.setting.iter().for_each(|line| add_line_of_code(&mut fix, &layout.prefix(""), line));
    }
    let room = layout.max_lines.saturating_sub(affected.height() + cause.height() + fix.height());
    screen.append(affected);
    screen.append(cause);
    screen.append(fix);
    add_steps(screen, &choose_steps(&explanation.steps, room), layout);
}

/// Leaves out the least important steps, the later ones first, until the rest fit into `room` lines.
fn choose_steps(steps: &[Step], room: usize) -> Vec<&Step> {
    let mut chosen: Vec<&Step> = steps.iter().collect();
    while chosen.iter().map(|step| 1 + usize::from(step.code.is_some())).sum::<usize>() > room {
        let importance = |index: &usize| {
            let step = chosen[*index];
            (step.kind == StepKind::Failed, step.code.is_some(), step.kind)
        };
        let least = (0..chosen.len()).rev().min_by_key(importance).expect("some step takes a line");
        chosen.remove(least);
    }
    chosen
}

fn add_steps(screen: &mut Screen, steps: &[&Step], layout: Layout<'_>) {
    let widths = steps.iter().filter(|step| !step.remark.is_empty()).map(|step| width(&step.text));
    let column = widths.filter(|width| *width <= MAX_PADDED).max().unwrap_or(0);
    for (index, step) in steps.iter().enumerate() {
        let (style, pointer) = match step.kind {
            StepKind::Failed => (AnsiColor::Red.on_default().bold(), '>'),
            StepKind::Fault => (AnsiColor::Yellow.on_default(), ' '),
            StepKind::Unusual => (Style::new(), ' '),
            StepKind::Usual => (Style::new().dimmed(), ' '),
        };
        let prefix = layout.prefix(if index == 0 { "steps" } else { "" });
        let padding = " ".repeat(column.saturating_sub(width(&step.text)));
        let room = WIDTH.saturating_sub(prefix.len() + width(&step.remark) + 5);
        let line = format!("{prefix}{pointer} {}{padding}   {}", shorten(&step.text, room), step.remark);
        screen.line(style, line.trim_end());
        step.code.iter().for_each(|line| add_line_of_code(screen, &format!("{}    ", layout.prefix("")), line));
    }
}

fn add_line_of_code(screen: &mut Screen, prefix: &str, line: &Line) {
    let note = if line.note.is_empty() { String::new() } else { format!("  ({})", line.note) };
    let place = line.place();
    let room = WIDTH.saturating_sub(prefix.len() + width(&place) + 2 + note.len());
    screen.line(Style::new().bold(), &format!("{prefix}{place}  {}{note}", shorten(&line.code(), room)));
}

/// Cuts a text to a width, but keeps enough to recognise it.
fn shorten(text: &str, room: usize) -> String {
    const MIN_WIDTH: usize = 30;
    console::truncate_str(&one_line(text), room.max(MIN_WIDTH), "...").into_owned()
}

pub fn width(text: &str) -> usize {
    display_width(&one_line(text))
}

#[cfg(test)]
mod tests {
    use results::explanation::Fix;

    use super::*;

    #[test]
    fn long_sentences_and_many_steps_fit_the_limit_and_keep_the_failed_step() {
        let step = |kind, text: &str| Step { kind, text: text.into(), remark: "at 1.000s".into(), ..Step::default() };
        let mut steps = vec![step(StepKind::Usual, "usual"); 9];
        steps.extend([step(StepKind::Failed, &"안".repeat(90)), step(StepKind::Fault, "fault: kill")]);
        let fix = Some(Fix { text: "word ".repeat(200), ..Fix::default() });
        let explanation = Explanation { cause: "word ".repeat(200), fix, steps, ..Explanation::default() };
        let mut screen = Screen::default();
        add(&mut screen, &explanation, Layout { indent: "  ", max_lines: 11 });
        let text = screen.render(false);
        assert_eq!(text.lines().count(), 11, "{text}");
        assert!(text.contains("> 안") && text.contains("fault: kill") && text.contains("word ...\n"), "{text}");
        assert!(text.lines().all(|line| width(line) <= WIDTH + 4), "{text}");
    }
}
