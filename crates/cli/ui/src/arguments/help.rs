//! Builds the program's own help: the four ways to start, and the commands. Only `--help` describes the main ones.

use std::fmt::Write as _;
use std::sync::LazyLock;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, FromArgMatches};

use super::{Arguments, short_help};

/// Each use of Odradek, with the commands that begin it.
const PATHS: [(&str, &[&str]); 4] = [
    ("Watch a cluster", &["view mail"]),
    ("Run a scenario", &["run mail"]),
    (
        "Test a service",
        &["new NAME --command CMD --learn --message TOPIC=BODY", "sweep scenarios/NAME.toml --crash-points"],
    ),
    ("Assess a cluster", &["assess server.properties"]),
];

const MAIN_COMMANDS: [&str; 9] = ["view", "run", "new", "sweep", "test", "show", "assess", "scenarios", "explain"];

const OTHER_COMMANDS: [(&str, &[&str]); 4] = [
    ("For a failure", &["shrink", "replay", "diff", "confirm", "likelihood"]),
    ("For results", &["accept", "report", "export", "merge", "redact"]),
    ("For real sockets", &["serve", "fault", "state", "verdict"]),
    ("For other tasks", &["plan", "check", "install", "images", "flaws", "completions"]),
];

const SHORT_FOOTER: &str = "`odradek COMMAND -h` has a command's main options, and two examples.";
const LONG_FOOTER: &str = "`odradek COMMAND --help` describes a command and all its options.
Exit status: 0 pass, 1 fail, 2 bad input, 3 the run could not finish.";

static VERSION: LazyLock<String> =
    LazyLock::new(|| format!("{} (commit {})", env!("CARGO_PKG_VERSION"), runner::build::commit()));

/// Returns the clap definition with this help.
pub fn command() -> clap::Command {
    let command = short_help::add_to(Arguments::command());
    let (header, literal) = (*command.get_styles().get_header(), *command.get_styles().get_literal());
    let heading = |title: &str| format!("{header}{title}:{header:#}\n");
    let row = |title: &str, words: &str| format!("  {title:<17} {literal}{words}{literal:#}\n");

    let mut paths = heading("Four ways to start");
    for (title, examples) in PATHS {
        for (index, example) in examples.iter().enumerate() {
            paths += &row(if index == 0 { title } else { "" }, &format!("odradek {example}"));
        }
    }
    let mut described = String::new();
    for name in MAIN_COMMANDS {
        let about = command.find_subcommand(name).and_then(clap::Command::get_about).expect("a documented command");
        writeln!(described, "  {literal}{name:<10}{literal:#} {about}").expect("writing to a string cannot fail");
    }
    let main = format!("  {literal}{}{literal:#}\n", MAIN_COMMANDS.join(", "));
    let others: String = OTHER_COMMANDS.iter().map(|(title, names)| row(title, &names.join(", "))).collect();
    let commands = heading("Commands");
    let more = heading("More commands");
    let options = heading("Options");
    command
        .version(VERSION.as_str())
        .before_help(format!("{paths}\n{commands}{main}{}", others.trim_end()))
        .before_long_help(format!("{paths}\n{commands}{described}\n{more}{}", others.trim_end()))
        .after_help(SHORT_FOOTER)
        .after_long_help(LONG_FOOTER)
        .help_template(format!(
            "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{{before-help}}{options}{{options}}{{after-help}}"
        ))
}

/// Parses the arguments of this process.
pub fn parse() -> Result<Arguments, clap::Error> {
    Arguments::from_arg_matches(&command().try_get_matches().map_err(with_better_suggestion)?)
}

/// Replaces clap's suggestion, which goes by spelling, for the words that people know from other tools or from another command.
fn with_better_suggestion(mut error: clap::Error) -> clap::Error {
    let unknown = error.get(ContextKind::InvalidSubcommand).or(error.get(ContextKind::InvalidArg));
    let tip = match unknown.map(ToString::to_string).unwrap_or_default().as_str() {
        "init" | "create" | "generate" => "`odradek new NAME` writes a scenario",
        "--seeds" => "to run many seeds, use `odradek sweep SCENARIO --seeds N`",
        "--crash-points" => "to try crash points, use `odradek sweep SCENARIO --crash-points`",
        _ => return error,
    };
    if matches!(error.kind(), ErrorKind::InvalidSubcommand | ErrorKind::UnknownArgument) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        command().debug_assert();
        let mut grouped: Vec<&str> =
            OTHER_COMMANDS.iter().flat_map(|(_, names)| *names).copied().chain(MAIN_COMMANDS).collect();
        let command = command();
        let mut visible: Vec<&str> =
            command.get_subcommands().filter(|it| !it.is_hide_set()).map(|it| it.get_name()).collect();
        grouped.sort_unstable();
        visible.sort_unstable();
        assert_eq!(grouped, visible);
    }

    #[test]
    fn the_commands_of_each_path_are_valid() {
        for example in PATHS.iter().flat_map(|(_, examples)| *examples) {
            let words = ["odradek"].into_iter().chain(example.split(' '));
            command().try_get_matches_from(words).unwrap_or_else(|error| panic!("{example}: {error}"));
        }
    }
}
