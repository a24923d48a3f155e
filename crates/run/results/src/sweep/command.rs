//! The arguments of `odradek run` that repeat a run of a sweep.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::Line;

/// The arguments that all seeds of a scenario share, quoted for a shell.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct RunCommand {
    /// The scenario's file or name, or `-` for standard input.
    pub scenario: String,
    /// The options that follow the seed, such as `--variant` and `--set`, each after a space.
    pub options: String,
}

impl RunCommand {
    /// The scenario and the options of the run with this seed.
    pub fn arguments(&self, seed: u64) -> String {
        format!("{} --seed {seed}{}", self.scenario, self.options)
    }

    /// Reads the command of a line that has it only as text. `continuation` is the option that a guided sweep added.
    fn from_stored_text(again: &str, seed: u64, continuation: &str) -> Option<RunCommand> {
        let arguments = again.strip_prefix("odradek run ")?;
        let arguments = arguments.strip_suffix(continuation).unwrap_or(arguments);
        let (scenario, options) = arguments.split_once(&format!(" --seed {seed}"))?;
        Some(RunCommand { scenario: scenario.to_owned(), options: options.to_owned() })
    }
}

impl Line {
    /// The command of the line's scenario. Releases up to 0.5.0 stored only the text of the whole command.
    pub fn run_command(&self) -> Cow<'_, RunCommand> {
        if let Some(command) = &self.command {
            return Cow::Borrowed(command);
        }
        let stored = RunCommand::from_stored_text(&self.record.again, self.record.seed, self.continuation());
        let of_file = || RunCommand { scenario: crate::shell_quote(&self.file), options: String::new() };
        Cow::Owned(stored.unwrap_or_else(of_file))
    }

    /// The scenario and the options that select this run, for `odradek run` or `odradek shrink`.
    pub fn run_arguments(&self) -> String {
        self.run_command().arguments(self.record.seed) + self.continuation()
    }

    fn continuation(&self) -> &str {
        self.guided.as_ref().map_or("", |guided| &guided.option)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_an_earlier_release_gives_the_command_without_its_seed_and_continuation() {
        for (again, continuation, scenario, options) in [
            ("odradek run mail --seed 7", "", "mail", ""),
            ("odradek run 'a b.toml' --seed 7 --variant v --set x=1", "", "'a b.toml'", " --variant v --set x=1"),
            ("odradek run - --seed 7 --set x=1 --continue 5s:3", " --continue 5s:3", "-", " --set x=1"),
        ] {
            let command = RunCommand::from_stored_text(again, 7, continuation).unwrap();
            assert_eq!((command.scenario.as_str(), command.options.as_str()), (scenario, options));
            assert_eq!(format!("odradek run {}{continuation}", command.arguments(7)), again);
        }
        assert_eq!(RunCommand::from_stored_text("", 7, ""), None);
    }
}
