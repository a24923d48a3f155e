//! Lists the commands that a container runs, with those of its mounted scripts.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::locator::{Locator, Position};
use super::service::Service;
use super::source;
use crate::reader::Reader;
use crate::shell::text::{self, Text};
use crate::shell::{self, Budget, Files, Shell};
use crate::{Message, Origin, Sourced};

/// The [`Budget`] for the commands of one service.
const MAX_WORK: usize = 5_000_000;
/// The programs that may name a tool without running it.
const IGNORED: [&str; 4] = ["echo", "printf", "chmod", "wait"];

/// A word of a command, after expansion.
#[derive(Clone)]
pub(super) struct Argument {
    pub text: String,
    pub position: Position,
}

/// The commands of a container.
#[derive(Default)]
pub(super) struct Commands {
    pub list: Vec<Vec<Argument>>,
    /// The variables that the commands read.
    pub variables: BTreeSet<String>,
    /// The scripts that the commands run and that could not be read.
    pub unread: Vec<Message>,
}

impl Commands {
    pub fn of(service: &Service, reader: &mut Reader<'_>) -> Result<Commands, Message> {
        let (mut scripts, mut words) = (Scripts { service, reader, positions: Vec::new() }, Vec::new());
        for line in [&service.entrypoint, &service.command].into_iter().flatten() {
            let mut locator = Locator::new(&line.file, line.location.line);
            for word in &line.words {
                words.push(shell::Argument {
                    text: scripts.locate(word, &mut locator, line.is_list),
                    raw: word.as_str().into(),
                });
            }
        }
        let sourced = |value| Sourced { value, origin: Origin::Line(service.location.clone()), site: None };
        let variables = service.environment.iter().map(|(name, it)| (name.clone(), sourced(it.text.value.clone())));
        let budget = Budget::new(MAX_WORK, "the commands", service.location.clone());
        let mut shell = Shell::new(&mut scripts, Rc::new(variables.collect()), service.location.clone(), &budget);
        shell.follows_any_wrapper = true;
        shell.run(&words)?;
        let Shell { mut history, used_variables, unread, .. } = shell;
        history.retain(|command| command.first().is_some_and(|first| !IGNORED.contains(&first.program())));
        let list = history.iter().map(|command| command.iter().map(|word| scripts.argument(word)).collect()).collect();
        Ok(Commands { list, variables: used_variables, unread })
    }

    /// The arguments of each call of a tool, such as `kafka-topics`, with or without its folder and `.sh`.
    pub fn calls<'a>(&'a self, tool: &'a str) -> impl Iterator<Item = &'a [Argument]> {
        self.list.iter().filter_map(move |command| {
            Some(&command[command.iter().position(|argument| program(&argument.text) == tool)?..])
        })
    }

    /// Whether the last command calls one of these programs.
    pub fn end_with(&self, programs: &[&str]) -> bool {
        self.list.last().is_some_and(|last| last.iter().any(|argument| programs.contains(&program(&argument.text))))
    }
}

/// The values of an option, which is written `--name value` or `--name=value`. Each has the position of the option.
pub(super) fn options<'a>(arguments: &'a [Argument], name: &'a str) -> impl Iterator<Item = Argument> + 'a {
    arguments.iter().enumerate().filter_map(move |(index, argument)| {
        let text = match argument.text.strip_prefix(name)? {
            "" => &arguments.get(index + 1)?.text,
            rest => rest.strip_prefix('=')?,
        };
        Some(Argument { text: text.to_owned(), position: argument.position.clone() })
    })
}

fn program(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path).trim_end_matches(".sh")
}

/// Loads a service's scripts, and keeps the positions of their words.
struct Scripts<'a, 'b> {
    service: &'a Service,
    reader: &'a mut Reader<'b>,
    /// By [`text::Position::word`].
    positions: Vec<Position>,
}

impl Scripts<'_, '_> {
    /// Finds each word of a script, or a single word, in its file.
    fn locate(&mut self, script: &str, locator: &mut Locator<'_>, is_item: bool) -> Text {
        let (mut located, is_item) = (Text::default(), is_item && !script.contains(char::is_whitespace));
        for line in script.split_inclusive('\n') {
            let is_comment = line.trim_start().starts_with('#');
            for word in line.split_inclusive(char::is_whitespace) {
                let mut parts =
                    word.trim_start_matches(['"', '\'']).split(|it: char| !it.is_alphanumeric() && !"-_".contains(it));
                let found = locator.find(parts.next().filter(|_| !is_comment).unwrap_or_default(), is_item);
                let mut position = text::Position::fixed(Origin::Line(found.location.clone()));
                position.word = Some(self.positions.len());
                self.positions.push(found);
                located.push(word, &position);
            }
        }
        located
    }

    fn argument(&self, word: &shell::Argument) -> Argument {
        let position = word.position().word.map(|index| self.positions[index].clone());
        Argument {
            text: word.as_str().into(),
            position: position.unwrap_or_else(|| Position::at(self.service.location.clone())),
        }
    }
}

impl Files for Scripts<'_, '_> {
    fn script(&mut self, path: &str, budget: &Budget) -> Result<Option<Text>, Message> {
        let mounted = self.service.mounts.host_file(path).filter(|(_, mount)| mount.is_file || path.ends_with(".sh"));
        let Some((path, mount)) = mounted else { return Ok(None) };
        Ok(Some(match source::require(&path, "shell script", &mount.location, self.reader) {
            Ok(file) => {
                budget.spend(file.text.len())?;
                self.locate(&file.text, &mut Locator::new(&file, 1), false)
            }
            Err(error) => Text::unread(error),
        }))
    }
}
