//! Lists the commands of a script as they are written, in all branches.

use super::parser::Parser;
use super::syntax::{Command, Part, Redirect, Statement, Word};
use crate::shell::text::{Text, UNKNOWN};

/// The words of each simple command, followed by the files of its redirections. Expansions are [`UNKNOWN`]. `None` if
/// the syntax is not understood.
pub(crate) fn written_commands(script: &str) -> Option<Vec<Vec<String>>> {
    let script = Text::new(script, &Text::default().position(0));
    Parser::new(&script).script().ok().map(|statements| of_list(&statements))
}

fn of_list(statements: &[Statement]) -> Vec<Vec<String>> {
    let mut commands = Vec::new();
    for (command, redirects) in statements.iter().flat_map(|statement| &statement.pipeline) {
        // A compound command's own words become arguments of `:`, which does nothing.
        let mut words = vec![":".to_owned()];
        match command {
            Command::Simple(simple) => words = simple.iter().map(literal).collect(),
            Command::If(branches) => {
                commands.extend(branches.iter().flat_map(|it| [of_list(&it.0), of_list(&it.1)].concat()))
            }
            Command::Case(_, cases) => commands.extend(cases.iter().flat_map(|(_, body)| of_list(body))),
            Command::For(_, items, body) => {
                words.extend(items.iter().map(literal));
                commands.extend(of_list(body));
            }
            Command::Loop(_, body) | Command::Group(body) => commands.extend(of_list(body)),
            Command::Function(_, body) => commands.extend(of_list(body)),
        }
        for Redirect::Read(word) | Redirect::Inline(word) | Redirect::Write(word) | Redirect::Append(word) in redirects
        {
            words.push(literal(word));
        }
        commands.push(words);
    }
    commands
}

fn literal(word: &Word) -> String {
    let text = |part: &Part| if let Part::Text(text) = part { text.as_str().into() } else { UNKNOWN.to_string() };
    word.parts.iter().map(text).collect()
}
