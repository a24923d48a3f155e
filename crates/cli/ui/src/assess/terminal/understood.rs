//! Lists what was understood of the files, with the origin of each value.

use anstyle::{AnsiColor, Style};
use assess::Statement;
use deployment::{Deployment, Message};
use state::{SCREEN_WIDTH, one_line};
use textwrap::core::display_width;

use super::{BOLD, PLAIN, first_items};
use crate::output::Screen;

/// The number of files, and of messages of one kind, that are listed without `--verbose`.
const MAX_LISTED: usize = 8;
/// The number of statements with one heading that are listed without `--verbose`.
const MAX_STATEMENTS: usize = 12;
/// The width of the column of headings.
const HEADING_WIDTH: usize = 12;
/// The column in which origins begin, if the statement leaves room.
const ORIGIN_COLUMN: usize = 56;

/// Renders the files, the statements, the skipped parts and the warnings.
pub fn screen(deployment: &Deployment, verbose: bool) -> Screen {
    let mut screen = Screen::default();
    screen.line(BOLD, "Understood");
    let (files, more) = first_items(&deployment.files, MAX_LISTED, verbose);
    add_list(&mut screen, "files", files.iter().map(|file| format!("{} ({})", file.path, file.format)).chain(more));
    for section in assess::understood(deployment).chunk_by(|left, right| left.section == right.section) {
        let (shown, more) = first_items(section, MAX_STATEMENTS, verbose);
        for (index, statement) in shown.iter().enumerate() {
            add_statement(&mut screen, if index == 0 { statement.section } else { "" }, statement);
        }
        add_list(&mut screen, "", more.into_iter());
    }
    let (skipped, more) = first_items(&deployment.skipped, MAX_LISTED, verbose);
    add_list(&mut screen, "skipped", skipped.iter().map(|it| format!("{}: {}", it.location, it.text)).chain(more));
    screen.blank();
    add_messages(&mut screen, "warning: ", &assess::warnings(deployment), verbose);
    screen
}

/// Adds messages with their help, each after `prefix`.
pub fn add_messages(screen: &mut Screen, prefix: &str, messages: &[Message], verbose: bool) {
    let (shown, more) = first_items(messages, MAX_LISTED, verbose);
    for Message { location, text, help, .. } in shown {
        screen.paragraph(AnsiColor::Yellow.on_default(), prefix, &format!("{location}: {text}"));
        help.iter().for_each(|help| screen.paragraph(PLAIN, &format!("{:>1$}", "help: ", prefix.len()), help));
    }
    more.iter().for_each(|more| screen.paragraph(AnsiColor::Yellow.on_default(), prefix, more));
    if !messages.is_empty() {
        screen.blank();
    }
}

fn prefix(heading: &str) -> String {
    format!("  {heading:<0$} ", HEADING_WIDTH - 3)
}

fn add_list(screen: &mut Screen, heading: &str, items: impl Iterator<Item = String>) {
    for (index, item) in items.enumerate() {
        screen.paragraph(PLAIN, &prefix(if index == 0 { heading } else { "" }), &item);
    }
}

/// Adds a statement with its origin in a second column, or after it if the line has no room for that.
fn add_statement(screen: &mut Screen, heading: &str, Statement { text, origin, .. }: &Statement) {
    let (left, origin) = (prefix(heading) + &one_line(text), format!("[{origin}]"));
    let last_column = usize::from(SCREEN_WIDTH).saturating_sub(display_width(&one_line(&origin)));
    let start = ORIGIN_COLUMN.min(last_column).max(display_width(&left) + 1);
    if start > last_column {
        return screen.paragraph(PLAIN, &prefix(heading), &format!("{text} {origin}"));
    }
    let padding = " ".repeat(start - display_width(&left));
    screen.spans([(PLAIN, left + &padding), (Style::new().dimmed(), origin)]);
}
