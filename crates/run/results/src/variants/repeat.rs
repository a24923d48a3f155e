//! The command that repeats a run of a row.

use serde::{Deserialize, Serialize};

/// The program's name in a stored command.
const PROGRAM: &str = "odradek ";

/// The arguments that repeat a run, such as `run mail --seed 3`. JSON has the whole command, and a screen puts the
/// user's own name for the program before them.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct RepeatCommand {
    /// The arguments, quoted for a shell.
    pub arguments: String,
}

impl From<String> for RepeatCommand {
    fn from(stored: String) -> RepeatCommand {
        RepeatCommand { arguments: stored.strip_prefix(PROGRAM).unwrap_or(&stored).to_owned() }
    }
}

impl From<RepeatCommand> for String {
    fn from(command: RepeatCommand) -> String {
        format!("{PROGRAM}{}", command.arguments)
    }
}

/// A run, by which runs with equal values are ordered.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RunId {
    pub seed: u64,
    pub again: RepeatCommand,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_has_the_whole_command_and_is_read_back() {
        let command = RepeatCommand { arguments: "run 'odradek x.toml' --seed 3".into() };
        let json = serde_json::to_value(&command).unwrap();
        assert_eq!(json, "odradek run 'odradek x.toml' --seed 3");
        assert_eq!(serde_json::from_value::<RepeatCommand>(json).unwrap(), command);
    }
}
