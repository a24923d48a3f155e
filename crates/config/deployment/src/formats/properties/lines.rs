//! Turns the lines of a properties file into settings, and refuses the parts of a template that matter.

use plan::Scope;
use scenario::{Properties, parse_properties};

use crate::edit::Operation;
use crate::kafka::quorum::{BOOTSTRAP_SERVERS, ROLES, VOTERS, ZOOKEEPER_CONNECT};
use crate::syntax::template::{has_placeholder, unrendered};
use crate::{EditKind, EditSite, Input, Message, Settings, Sourced};

/// The settings that take effect.
pub(crate) fn settings(input: &Input) -> Result<Settings, Message> {
    let text = without_statements(&input.text);
    let properties = Properties::lines(&text)
        .map_err(|(line, problem)| Message { help: problem.help, ..Message::new(input.at(line), problem.message) })?;
    check_statements(input, &text)?;
    // Embedded text begins with empty lines. A new line comes last, where no other line overrides it.
    let filled: Vec<usize> =
        (1..).zip(input.text.lines()).filter(|it| !it.1.trim().is_empty()).map(|it| it.0).collect();
    let addition = filled.last().map(|last| Operation::insert_line(&input.at(*last), "{name}={value}"));
    let site =
        EditSite::new(input.at(*filled.first().unwrap_or(&1)), EditKind::Add, "{name}={value}").edited_by(addition);
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    for property in properties {
        let template = format!("{}={{value}}", property.name);
        let operation = Operation::set_property(&input.at(property.line), "{value}");
        let value = Sourced::at(property.value, input.at(property.line), template);
        settings.insert(property.name, value.edited_by([operation]));
    }
    Ok(settings)
}

/// Whether a line is a statement or a comment of a template, or is generated as a whole.
fn is_statement(line: &str) -> bool {
    ["{%", "{#", "{{", "<%"].iter().any(|opening| line.trim_start().starts_with(opening))
}

/// Empties the lines that are statements of a template.
pub(super) fn without_statements(text: &str) -> String {
    text.split('\n').map(|line| if is_statement(line) { "" } else { line }).collect::<Vec<_>>().join("\n")
}

/// Checks that no statement generates settings, or decides whether one that matters is there.
fn check_statements(input: &Input, stripped: &str) -> Result<(), Message> {
    let mut properties = parse_properties(stripped).unwrap_or_default().into_iter().peekable();
    let mut open_blocks = Vec::new();
    for (number, line) in (1..).zip(input.text.split('\n')) {
        if let Some(property) = properties.next_if(|property| property.line == number) {
            let line = open_blocks.last().filter(|_| matters(&property.name));
            if let Some(line) = line.copied().or(has_placeholder(&property.name).then_some(number)) {
                return Err(unrendered(input.at(line)));
            }
        } else if is_statement(line) && !line.contains("ansible_managed") && !line.trim_start().starts_with("{#") {
            let words = || line.split(|c: char| !c.is_ascii_alphabetic()).filter(|word| !word.is_empty());
            match words().next().unwrap_or_default() {
                "if" | "for" | "range" | "with" if !words().any(|word| word.starts_with("end")) => {
                    open_blocks.push(number)
                }
                "end" | "endif" | "endfor" => drop(open_blocks.pop()),
                "else" | "elif" | "set" => {}
                _ => return Err(unrendered(input.at(number))),
            }
        }
    }
    Ok(())
}

fn matters(name: &str) -> bool {
    let scopes = [Scope::Cluster, Scope::Topic, Scope::Producer, Scope::Consumer];
    scopes.into_iter().any(|scope| plan::kafka::setting(scope, name).is_some())
        || [ROLES, VOTERS, BOOTSTRAP_SERVERS, ZOOKEEPER_CONNECT].contains(&name)
        || name.starts_with("server.")
}
