//! Follows a simple command: assignments, the shell's own commands, functions and scripts.

use std::rc::Rc;

use super::conditions::Status;
use super::words::name_length;
use super::{Argument, Call, Outcome, Shell};
use crate::shell::text::{Text, UNKNOWN};
use crate::{EditKind, EditSite, Message, Origin, Sourced};

const SHELLS: [&str; 4] = ["sh", "bash", "ash", "dash"];
/// The programs that run their arguments as a command.
const WRAPPERS: [&str; 8] = ["exec", "env", "nohup", "tini", "dumb-init", "time", "gosu", "su-exec"];

/// The name and the value of `name=value`.
fn assignment(word: &str) -> Option<(&str, &str)> {
    let (name, rest) = word.split_at(name_length(word));
    let value = rest.strip_prefix('=').or(rest.strip_prefix("+="))?;
    (!name.is_empty()).then_some((name, value))
}

impl Shell<'_> {
    /// Carries out `name=value`, or the export of `name`.
    pub(super) fn assign(&mut self, argument: &Argument, exports: bool) {
        let Some((name, value)) = assignment(argument.as_str()) else {
            let local = exports.then(|| Rc::make_mut(&mut self.locals).remove_entry(argument.as_str()));
            return Rc::make_mut(&mut self.exported).extend(local.flatten());
        };
        let is_addition = argument.as_str()[name.len()..].starts_with('+');
        let is_known = !is_addition && (self.is_certain || self.value(name) == Some(value));
        let (position, template) = (argument.position(), format!("{name}={{value}}"));
        let site = EditSite::new(self.location_of(&position), EditKind::Replace, &template)
            .edited_by(position.replace(&argument.raw, &template));
        let value = if is_known { value.to_owned() } else { UNKNOWN.to_string() };
        self.store(name, Sourced { value, origin: position.origin, site: Some(site) }, exports);
    }

    /// Sets the variable of a loop or of `read`.
    pub(super) fn set(&mut self, name: &str, value: String) {
        self.store(name, Sourced { value, origin: Origin::Line(self.location.clone()), site: None }, false);
    }

    fn store(&mut self, name: &str, variable: Sourced<String>, exports: bool) {
        let is_exported = exports || self.exports_all || self.exported.contains_key(name);
        let variables = if is_exported { &mut self.exported } else { &mut self.locals };
        Rc::make_mut(variables).insert(name.to_owned(), variable);
    }

    pub(super) fn call(&mut self, mut arguments: &[Argument], input: &Text) -> Result<Outcome, Message> {
        let (mut assignments, mut wrapper) = (Vec::new(), None);
        while let Some((first, rest)) = arguments.split_first() {
            if assignment(first.as_str()).is_some() {
                assignments.push(first);
            } else if WRAPPERS.contains(&first.program()) {
                wrapper = Some(first.program());
            } else if wrapper.is_none() || !first.as_str().starts_with('-') {
                // These two wrappers take the user first.
                if !matches!(wrapper.take(), Some("gosu" | "su-exec")) {
                    break;
                }
            }
            arguments = rest;
        }
        match arguments.split_first() {
            None => {
                assignments.iter().for_each(|assignment| self.assign(assignment, false));
                Ok(Outcome::of(Status::Success))
            }
            Some((program, rest)) if assignments.is_empty() => self.dispatch(program, rest, input),
            Some((program, rest)) => self.subshell(|shell| {
                assignments.iter().for_each(|assignment| shell.assign(assignment, true));
                shell.dispatch(program, rest, input)
            }),
        }
    }

    fn dispatch(&mut self, program: &Argument, rest: &[Argument], input: &Text) -> Result<Outcome, Message> {
        let has = |word: &str| rest.iter().any(|it| it.as_str() == word);
        let operands = || rest.iter().filter(|it| !it.as_str().starts_with('-'));
        match program.as_str() {
            "local" => {
                // The variable is used only if its function runs.
                let was_certain = std::mem::replace(&mut self.is_certain, true);
                operands().for_each(|it| self.assign(it, false));
                self.is_certain = was_certain;
            }
            "export" | "declare" | "readonly" => {
                operands().for_each(|it| self.assign(it, program.as_str() == "export" || has("-x")));
            }
            "unset" if self.is_certain => {
                for name in operands().map(Argument::as_str) {
                    Rc::make_mut(&mut self.exported).remove(name);
                    Rc::make_mut(&mut self.locals).remove(name);
                }
            }
            "unset" | "read" | "let" => {
                operands().for_each(|it| self.set(&it.as_str()[..name_length(it.as_str())], UNKNOWN.to_string()));
            }
            "set" => self.exports_all = has("-a") || has("allexport") || self.exports_all && !has("+a"),
            "cd" => self.files.change_directory(rest.first().map_or("", Argument::as_str)),
            "shift" => self.parameters = self.parameters.iter().skip(1).cloned().collect(),
            // A script that ends with an error is started again until it succeeds.
            "exit" | "return" => self.has_returned = self.is_certain && (rest.is_empty() || has("0")),
            "true" | ":" => {}
            "false" => return Ok(Outcome::of(Status::Failure)),
            "test" | "[" | "[[" => return Ok(Outcome::of(self.test(rest))),
            "eval" => return self.run_script(&super::tools::joined(rest)),
            "source" | "." => {
                match rest.first().map(|path| self.files.script(path.as_str(), self.budget)).transpose()? {
                    Some(Some(script)) => return self.with_parameters(&[], |shell| shell.run_script(&script)),
                    _ => self.record(rest)?,
                }
            }
            _ => return self.run_program(program, rest, input),
        }
        Ok(Outcome::of(Status::Success))
    }

    fn run_program(&mut self, program: &Argument, rest: &[Argument], input: &Text) -> Result<Outcome, Message> {
        let words: Vec<Argument> = std::iter::once(program).chain(rest).cloned().collect();
        if let Some(outcome) = self.run_tool(program, rest, input)? {
            self.history.push(words);
            return Ok(outcome);
        }
        if let Some(body) = self.functions.get(program.as_str()).cloned() {
            return self.with_parameters(rest, |shell| shell.list(&body, input));
        }
        let mut command = &words[..];
        let shell = words.iter().position(|word| SHELLS.contains(&word.program()));
        if let Some(shell) = shell.filter(|index| *index == 0 || self.follows_any_wrapper && *index < rest.len()) {
            let rest = &rest[shell..];
            let is_option = |it: &&Argument| it.as_str().starts_with('-') || it.as_str() == "pipefail";
            let (options, operands) = rest.split_at(rest.iter().take_while(is_option).count());
            let is_inline = options.iter().any(|it| !it.as_str().starts_with("--") && it.as_str().contains('c'));
            match operands {
                [] => return self.run_child(input, &[]),
                [script, after @ ..] if is_inline => {
                    return self.run_child(&script.text, after.get(1..).unwrap_or_default());
                }
                _ => command = operands,
            }
        }
        // A name without a folder is looked up in the image's `PATH`.
        let path = command[0].as_str();
        if let Some(script) = self.files.script(path, self.budget)?.filter(|_| path.contains(['/', '.'])) {
            self.history.push(command.to_vec());
            return self.run_child(&script, &command[1..]);
        }
        self.record(command)?;
        self.run_unknown(program, rest, input)
    }

    fn run_child(&mut self, script: &Text, parameters: &[Argument]) -> Result<Outcome, Message> {
        self.subshell(|shell| {
            shell.locals = Rc::default();
            shell.with_parameters(parameters, |shell| shell.run_script(script))
        })
    }

    fn with_parameters(
        &mut self,
        parameters: &[Argument],
        run: impl FnOnce(&mut Self) -> Result<Outcome, Message>,
    ) -> Result<Outcome, Message> {
        let outer = std::mem::replace(&mut self.parameters, parameters.to_vec());
        let outcome = run(self)?;
        (self.parameters, self.has_returned) = (outer, false);
        Ok(Outcome { status: Status::Presumed, ..outcome })
    }

    fn record(&mut self, arguments: &[Argument]) -> Result<(), Message> {
        // The next assignment copies the variables.
        self.budget.spend(self.exported.values().map(|it| 1 + it.value.len() / 8).sum())?;
        let variables = self.exported.clone();
        self.history.push(arguments.to_vec());
        self.calls.push(Call { arguments: arguments.to_vec(), variables, is_certain: self.is_certain });
        Ok(())
    }
}
