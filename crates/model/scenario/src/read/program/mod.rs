//! Reads the keys that make a service a program.

mod container;
pub(crate) mod dependencies;
pub(crate) mod endpoints;
mod folders;
pub(crate) mod services;

use indexmap::IndexMap;
use plan::tables::container::keys::IMAGE;
use plan::tables::program::{keys, process};
use plan::tables::service;
use plan::write::{string_array, text};
use plan::{Duration, Problem, Program, limits};

use super::reader::Reader;
use crate::names::rules::check_name;
use crate::syntax::document::{Entry, Item, Node};
use crate::syntax::words::split_command;
use crate::table::Table;
use crate::table::key::KeyName;
use crate::table::values::Spanned;

/// Reads the program of a service that has `command` or `image`.
pub(crate) fn program(reader: &mut Reader, table: &mut Table<'_>, service: &str, count: u32) -> Option<Program> {
    if !table.is_program() {
        container::reject_keys(reader, table);
        reject_program_keys(reader, table);
        return None;
    }
    reject_built_in_keys(reader, table);
    for key in [process::COMMAND.name(), process::ENV.name()] {
        reader.record_location(format!("program.{service}.{key}"), table.value_span(key));
    }
    let mut program = process(reader, table, service.to_owned(), "program");
    folders::read_results(reader, table, &mut program);
    program.port = table.optional(process::PORT, &mut reader.report);
    program.aliases = endpoints::aliases(reader, table, process::ALIASES, service);
    if count == 1 && table.has(service::keys::COUNT) {
        reader.single_instances.push(service.to_owned());
    }
    if count > limits::PROGRAM_NODES {
        let message = format!("`count` of a program must be at most {}: each is a process", limits::PROGRAM_NODES);
        reader.report.error(table.value_span(service::keys::COUNT), Problem::new(message));
    }
    reader.names.programs.insert(service.to_owned());
    Some(program)
}

/// Reads the keys that programs and servers share. `label` names the kind of table in errors.
pub(crate) fn process(reader: &mut Reader, table: &mut Table<'_>, name: String, label: &str) -> Program {
    let command =
        table.entry(process::COMMAND).and_then(|entry| words(reader, &entry.item, "command", !table.has(IMAGE)));
    let mut program = Program::new(name, command.unwrap_or_default());
    program.env = texts(reader, table, process::ENV, check_variable);
    program.dir = dir(reader, table);
    folders::read(reader, table, &mut program);
    container::read(reader, table, &mut program);
    dependencies::read(reader, table, &mut program);
    program.facts = texts(reader, table, process::FACTS, check_fact);
    program.restart = restart(reader, table);
    table.fields(&mut program, &mut reader.report);
    program.hashes = texts(reader, table, process::HASHES, |_, _, _| Ok(()));
    if program.facts.len() > limits::FACTS {
        let message = format!("a {label} can have at most {} `facts`", limits::FACTS);
        reader.report.error(table.key_span(process::FACTS), Problem::new(message));
    }
    reader.names.facts.extend(program.facts.keys().cloned());
    program
}

fn reject_program_keys(reader: &mut Reader, table: &mut Table<'_>) {
    // A built-in service has `restart` too.
    let all = process::DECLARATIONS.iter().chain(keys::DECLARATIONS).map(|key| key.name);
    for key in all.filter(|key| *key != process::RESTART.name()) {
        if table.has(key) {
            table.entry(key);
            let help = "add the command that starts your program, such as command = [\"python\", \"billing.py\"]";
            reader.report.error(table.key_span(key), Problem::with_help(format!("`{key}` requires `command`"), help));
        }
    }
}

fn reject_built_in_keys(reader: &mut Reader, table: &Table<'_>) {
    let is_built_in =
        |entry: &&Entry| table.declaration(reader.names.system, &entry.key).is_some_and(|key| !key.is_for_programs);
    for Entry { key, span, .. } in table.all().iter().filter(is_built_in) {
        let help = match key.as_str() {
            "exactly_once" => "remove it; times = \"exactly-once\" in `flows` of [expect] checks a program's output",
            _ => "remove it; a program has its own settings, which `env` or its arguments can pass to it",
        };
        let message = format!("`{key}` configures a built-in service, and has no effect on a `command`");
        reader.report.error(*span, Problem::with_help(message, help));
    }
}

pub(crate) fn command(reader: &mut Reader, item: &Item) -> Option<Vec<String>> {
    words(reader, item, "command", true)
}

/// Reads the list of `key`. Unless `names_program`, its first word may be an argument of an entry point.
fn words(reader: &mut Reader, item: &Item, key: &str, names_program: bool) -> Option<Vec<String>> {
    let example = || vec!["python".to_owned(), "billing.py".to_owned()];
    let write = |words: Vec<String>| format!("write {key} = {}", string_array(&words));
    let Node::Array(items) = &item.node else {
        let message = format!("`{key}` must be a list of the program and its arguments, not {}", item.type_name());
        let words = item.text().and_then(|line| split_command(line).ok()).unwrap_or_else(example);
        return reader.report.check(item.span, Err(Problem::with_help(message, write(words))));
    };
    let words: Vec<Option<String>> = items.iter().map(|item| argument(reader, item)).collect();
    let words: Vec<String> = words.into_iter().collect::<Option<_>>()?;
    let result = match words.as_slice() {
        [] => Err(Problem::with_help(format!("`{key}` names no program"), write(example()))),
        _ if !names_program => Ok(words),
        [program, ..] if program.is_empty() => {
            Err(Problem::with_help(format!("`{key}` names no program"), write(example())))
        }
        // A path may contain spaces, but the name of an installed program does not.
        [line] if line.split_once(' ').is_some_and(|(first, _)| !first.contains('/')) => Err(Problem::with_help(
            format!("each argument in `{key}` needs its own quotes"),
            write(split_command(line).unwrap_or_else(|_| example())),
        )),
        _ => Ok(words),
    };
    reader.report.check(item.span, result)
}

fn argument(reader: &mut Reader, item: &Item) -> Option<String> {
    let result = quoted_text(item, "an argument").and_then(|word| check_text(&word).map(|()| word));
    endpoints::note_placeholders(reader, item.text().unwrap_or_default(), item.span);
    reader.report.check(item.span, result)
}

/// The value of a string. For a number or a boolean, the problem's help shows it in quotes.
fn quoted_text(value: &Item, label: &str) -> Result<String, Problem> {
    let message = format!("{label} must be a text, not {}", value.type_name());
    match &value.node {
        Node::Text(text) => Ok(text.clone()),
        Node::Table(_) => Err(Problem::with_help(message, "put a name with dots in quotes, as in \"a.b\" = \"c\"")),
        Node::Array(_) | Node::Datetime => Err(Problem::with_help(message, "write one text in quotes")),
        _ => Err(Problem::with_help(message, format!("write {}", text(&crate::syntax::document::to_toml(value))))),
    }
}

/// Checks a text that is passed to a process.
pub(crate) fn check_text(text: &str) -> Result<(), Problem> {
    if text.contains('\0') {
        return Err(Problem::new("a text for a program cannot contain the character NUL"));
    }
    if text.len() > limits::ARGUMENT_BYTES {
        return Err(Problem::new(format!("a text for a program must have at most {} bytes", limits::ARGUMENT_BYTES)));
    }
    Ok(())
}

/// Checks the name and the value of a table's entry.
type Check = fn(&Reader, &str, &str) -> Result<(), Problem>;

/// Reads a table of texts, in the order of the file. An invalid entry keeps its name, so that its users get no errors.
pub(crate) fn texts(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: impl KeyName,
    check: Check,
) -> IndexMap<String, String> {
    let key = key.name();
    let Some(Entry { item, .. }) = table.entry(key) else { return IndexMap::new() };
    let Some(entries) = item.entries() else {
        let message = format!("`{key}` must be a table, not {}", item.type_name());
        reader.report.error(item.span, Problem::with_help(message, format!("write {key} = {{ NAME = \"...\" }}")));
        return IndexMap::new();
    };
    let read = |Entry { key: name, item, .. }: &Entry| {
        let value = quoted_text(item, &format!("`{name}` in `{key}`"));
        let value = value.and_then(|value| check(reader, name, &value).map(|()| value));
        if key == process::ENV.name() {
            endpoints::note_placeholders(reader, item.text().unwrap_or_default(), item.span);
        }
        (name.clone(), reader.report.check(item.span, value).unwrap_or_default())
    };
    entries.iter().map(read).collect()
}

pub(crate) fn check_variable(_: &Reader, name: &str, value: &str) -> Result<(), Problem> {
    if name.is_empty() || name.contains(['=', '\0']) {
        return Err(Problem::new("the name of an environment variable cannot be empty, or contain `=` or NUL"));
    }
    check_text(value)
}

pub(crate) fn check_fact(_: &Reader, name: &str, pattern: &str) -> Result<(), Problem> {
    check_name(name)?;
    if pattern.len() > limits::PATTERN_BYTES {
        return Err(Problem::new(format!("a regular expression must have at most {} bytes", limits::PATTERN_BYTES)));
    }
    match regex_lite::Regex::new(pattern) {
        Ok(regex) if regex.captures_len() > 1 => Ok(()),
        Ok(_) => Err(Problem::with_help(
            format!("the regular expression of `{name}` has no group"),
            "put parentheses around the part that identifies the fact, as in 'invoiced (\\S+)'",
        )),
        Err(error) => Err(Problem::with_help(
            format!("the regular expression of `{name}` is invalid: {error}"),
            "write \\ before a literal ( [ { . * + or ?; look-around and backreferences are not supported",
        )),
    }
}

pub(crate) fn dir(reader: &mut Reader, table: &mut Table<'_>) -> String {
    let Some(Spanned { value, span }) = table.spanned(process::DIR, &mut reader.report) else {
        return process::DIR.default_value();
    };
    if value.is_empty() || value.contains('\0') {
        let help = "write a path relative to this file, such as \".\" or \"../billing\"";
        reader.report.error(span, Problem::with_help("`dir` is not a path", help));
    }
    value
}

pub(crate) fn restart(reader: &mut Reader, table: &mut Table<'_>) -> Duration {
    let Some(Entry { item, .. }) = table.entry(process::RESTART) else { return Program::RESTART };
    if item.text() == Some("never") {
        let problem = Problem::with_help("a program is always restarted", "write a delay that is longer than the run");
        reader.report.error(item.span, problem);
        return Program::RESTART;
    }
    table.value(process::RESTART, &mut reader.report)
}
