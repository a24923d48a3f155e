//! Reads the keys that make a service a program.

mod container;
pub(crate) mod dependencies;
pub(crate) mod endpoints;
mod folders;
pub(crate) mod services;

use plan::tables::container::keys::IMAGE;
use plan::tables::program::{keys, process};
use plan::tables::service;
use plan::write::string_array;
use plan::{Problem, Program, limits};

use super::reader::Reader;
use super::texts::{self, quoted_text};
use crate::names::rules::check_name;
use crate::syntax::document::{Entry, Item, Node};
use crate::syntax::words::split_command;
use crate::table::Table;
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
    let program = process(reader, table, service.to_owned(), "program");
    folders::check_results(reader, table, &program);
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
    // A command has a syntax of its own, with help for a line of a shell.
    let command = table.take(process::COMMAND).and_then(|item| words(reader, item, "command", !table.has(IMAGE)));
    let health = table.take(process::HEALTH).and_then(|item| words(reader, item, "health", true));
    if table.text(process::RESTART) == Some("never") {
        table.take(process::RESTART);
        let problem = Problem::with_help("a program is always restarted", "write a delay that is longer than the run");
        reader.report.error(table.value_span(process::RESTART), problem);
    }
    reader.start_keys.insert(name.clone(), [process::DEPENDS_ON, process::HEALTH].map(|key| table.value_span(key)));
    let mut program = Program { health: health.unwrap_or_default(), ..Program::new(name, command.unwrap_or_default()) };
    reader.fields(table, &mut program);
    check_env(reader, table);
    table.check(process::DIR, check_dir(&program.dir), &mut reader.report);
    folders::check_shared_folders(reader, table, &program);
    container::read(reader, table, &mut program);
    texts::check(reader, table, process::FACTS, check_fact);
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

/// Checks the variables under `env`.
pub(crate) fn check_env(reader: &mut Reader, table: &mut Table<'_>) {
    texts::check(reader, table, process::ENV, check_variable);
    for (_, Spanned { value, span }) in texts::entries(table, process::ENV) {
        endpoints::note_placeholders(reader, value, span);
    }
}

fn check_variable(name: &str, value: &str) -> Result<(), Problem> {
    if name.is_empty() || name.contains(['=', '\0']) {
        return Err(Problem::new("the name of an environment variable cannot be empty, or contain `=` or NUL"));
    }
    check_text(value)
}

fn check_fact(name: &str, pattern: &str) -> Result<(), Problem> {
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

fn check_dir(dir: &str) -> Result<(), Problem> {
    if dir.is_empty() || dir.contains('\0') {
        let help = "write a path relative to this file, such as \".\" or \"../billing\"";
        return Err(Problem::with_help("`dir` is not a path", help));
    }
    Ok(())
}
