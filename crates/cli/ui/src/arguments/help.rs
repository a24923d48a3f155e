//! Builds the top-level `--help` with the commands in groups, which clap would list under one heading.

use std::fmt::Write as _;

use clap::{CommandFactory, FromArgMatches};

use super::Arguments;

const GROUPS: [(&str, &[&str]); 7] = [
    ("Check your configuration", &["assess"]),
    ("Write and run a scenario", &["new", "run", "test", "plan", "scenarios", "install", "images"]),
    ("Search for failures", &["sweep", "merge", "accept", "check"]),
    ("Understand a failure", &["shrink", "show", "view", "likelihood", "diff", "replay", "confirm"]),
    ("Share a run", &["report", "export"]),
    ("Test your service on real sockets", &["serve", "fault", "state", "verdict"]),
    ("Look things up", &["explain", "flaws", "completions"]),
];

const GETTING_STARTED: &str = "Start with `odradek run mail`. `odradek COMMAND --help` lists a command's options.
Exit status: 0 pass, 1 fail, 2 bad input, 3 the run broke.";

/// Returns the clap definition with the grouped help.
pub fn command() -> clap::Command {
    let command = Arguments::command();
    let (header, literal) = (*command.get_styles().get_header(), *command.get_styles().get_literal());
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (title, names) in GROUPS {
        writeln!(template, "\n{header}{title}:{header:#}").expect("writing to a string cannot fail");
        for name in names {
            let about = command.find_subcommand(name).and_then(clap::Command::get_about).expect("a documented command");
            writeln!(template, "  {literal}{name:<12}{literal:#} {about}").expect("writing to a string cannot fail");
        }
    }
    command.help_template(format!("{template}\n{header}Options:{header:#}\n{{options}}\n\n{GETTING_STARTED}"))
}

/// Parses the arguments of this process.
pub fn parse() -> Result<Arguments, clap::Error> {
    Arguments::from_arg_matches(&command().try_get_matches()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        command().debug_assert();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        let command = command();
        let mut visible: Vec<&str> =
            command.get_subcommands().filter(|it| !it.is_hide_set()).map(|it| it.get_name()).collect();
        grouped.sort_unstable();
        visible.sort_unstable();
        assert_eq!(grouped, visible);
    }
}
