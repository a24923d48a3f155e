//! Builds the `-h` of each command: its main arguments and two examples, on one screen. `--help` has all arguments.

use clap::{Arg, Command};

/// The content of a command's `-h`.
struct ShortHelp {
    command: &'static str,
    /// The ids of the arguments that are shown, each with a description of one line.
    arguments: &'static [(&'static str, &'static str)],
    /// The words that follow `odradek COMMAND`.
    examples: [&'static str; 2],
}

const SCENARIO: &str = "A file, a folder, or a built-in name such as mail";
const RUN: &str = "The folder of a run";
const SEED: (&str, &str) = ("seed", "The seed; default: 1");
const VARIANT: (&str, &str) = ("variant", "Use only this variant");
const SET: (&str, &str) = ("set", "Change a value of the scenario");
const JSON: (&str, &str) = ("json", "Print JSON");
const JUNIT: (&str, &str) = ("junit", "Write a report as JUnit XML");
const VERBOSE: (&str, &str) = ("verbose", "Print all details");
const SIGNATURE: (&str, &str) = ("signature", "The failure to look for, such as lost-write");
const CONTROL: (&str, &str) = ("control", "The cluster; default: ODRADEK_CONTROL");

const SHORT_HELPS: &[ShortHelp] = &[
    ShortHelp {
        command: "assess",
        arguments: &[
            ("paths", "The files of the cluster and its clients, or - for stdin"),
            ("profile", "A profile of Spring Boot, Quarkus or compose"),
            ("cluster", "The cluster, if the files describe several"),
            ("understood", "Print what was read, and run nothing"),
            ("patch", "Write the safe changes as a patch"),
            ("accept", "A file with the ids of accepted findings"),
            ("html", "Write a report as one HTML file"),
            VERBOSE,
        ],
        examples: ["compose.yaml", "deploy/ application.yml --profile prod --patch fix.patch"],
    },
    ShortHelp {
        command: "run",
        arguments: &[
            ("scenarios", SCENARIO),
            SEED,
            VARIANT,
            SET,
            ("original", "Run this release of the original broker"),
            ("out", "The folder for the run"),
            VERBOSE,
            JSON,
        ],
        examples: ["mail", "scenarios/shop.toml --seed 7 --set topic.orders.partitions=6"],
    },
    ShortHelp {
        command: "test",
        arguments: &[
            ("paths", "Scenarios or folders; default: scenarios/"),
            ("filter", "Run only the tests with this text in their name"),
            ("accept", "Store the snapshots of the runs that pass"),
            ("review", "Ask about each new or changed snapshot"),
            ("against", "Say what got worse since this commit"),
            ("quick", "Try only the likeliest crash points"),
            JUNIT,
        ],
        examples: ["--accept", "--against main"],
    },
    ShortHelp {
        command: "plan",
        arguments: &[("scenario", SCENARIO), SEED, VARIANT, SET, ("toml", "Print the whole plan as TOML")],
        examples: ["scenarios/shop.toml", "mail --variant search --seed 2 --toml"],
    },
    ShortHelp {
        command: "sweep",
        arguments: &[
            ("scenarios", SCENARIO),
            ("seeds", "The seeds to run, such as 100 or 100..200"),
            ("crash_points", "Instead of seeds: each fault at each step"),
            ("quick", "Try only the likeliest crash points"),
            VARIANT,
            ("vary", "Compare these values of one setting"),
            ("budget", "Start no run after this time, such as 10m"),
            ("fail_fast", "Stop after the first failure"),
            JUNIT,
        ],
        examples: ["scenarios/shop.toml --seeds 200", "scenarios/billing.toml --crash-points --quick"],
    },
    ShortHelp {
        command: "merge",
        arguments: &[("results", "The folders of sweeps"), JUNIT, VERBOSE, JSON],
        examples: ["runs/crash-points", "runs/shards/* --junit sweep.xml"],
    },
    ShortHelp {
        command: "accept",
        arguments: &[
            ("names", "The findings, as the table names them"),
            ("all", "Accept all new findings"),
            ("reason", "Why you accept them, such as a ticket"),
        ],
        examples: ["billing/acknowledging-first/fetch-from-orders --reason BUG-212", "--all --reason 'Known bugs'"],
    },
    ShortHelp {
        command: "redact",
        arguments: &[("folders", "Runs, or folders that contain them")],
        examples: ["runs", "runs/shop/1 runs/shop/2"],
    },
    ShortHelp {
        command: "shrink",
        arguments: &[
            ("what", "A failing run, or a scenario with the options of `run`"),
            ("save", "Save the result as a regression test"),
            SEED,
            VARIANT,
            SIGNATURE,
        ],
        examples: ["runs/sweep/shop/12", "scenarios/shop.toml --seed 2 --variant search --save"],
    },
    ShortHelp {
        command: "likelihood",
        arguments: &[
            ("what", "The folder of a failing run, or its plan"),
            SIGNATURE,
            ("points", "The number of moments to test"),
            ("tails", "The runs from each moment"),
        ],
        examples: ["runs/shop/1", "runs/shop/1 --points 4 --tails 2"],
    },
    ShortHelp {
        command: "replay",
        arguments: &[("what", "The folder of a run, or its plan"), ("set", "Supply a secret that the run needs")],
        examples: ["runs/mail/1", "runs/mail/1/plan.toml"],
    },
    ShortHelp {
        command: "check",
        arguments: &[("scenario", SCENARIO), ("seeds", "The seeds to run; default: 1..4"), VARIANT, SET],
        examples: ["scenarios/billing.toml", "mail --seeds 0..20"],
    },
    ShortHelp {
        command: "show",
        arguments: &[
            ("trace", RUN),
            ("why", "Explain violation:1, wait:1 or an event"),
            ("at", "Print the state at this time, such as 12.5s"),
            ("output", "Print the logs of your services"),
            ("node", "Only this node"),
            ("kind", "Only events of this kind"),
            ("from", "Only from this time on"),
            ("to", "Only before this time"),
        ],
        examples: ["runs/shop/1 --why violation:1", "runs/billing/1 --output --from 15s"],
    },
    ShortHelp {
        command: "diff",
        arguments: &[("left", RUN), ("right", "The folder of another run"), JSON],
        examples: ["runs/shop/1 runs/shop/2", "before/trace.jsonl.zst after/trace.jsonl.zst --json"],
    },
    ShortHelp {
        command: "report",
        arguments: &[
            ("directory", "The folder of a run or of a sweep"),
            ("out", "The file; default: DIR/report.html"),
            ("text_only", "Leave out the replay and the traces"),
            ("sarif", "Also write a sweep's new findings as SARIF"),
        ],
        examples: ["runs/mail/1", "runs/sweep --text-only --out sweep.html"],
    },
    ShortHelp {
        command: "export",
        arguments: &[
            ("trace", RUN),
            ("format", "The format"),
            ("from", "Only events from this time on"),
            ("to", "Only events before this time"),
            ("out", "The file; default: standard output"),
        ],
        examples: [
            "runs/mail/1 --format perfetto --out mail.json",
            "runs/mail/1 --format svg --from 19s --to 19.1s > vote.svg",
        ],
    },
    ShortHelp {
        command: "view",
        arguments: &[
            ("trace", "A scenario, a run or a sweep; default: the gallery"),
            ("at", "Begin at violation:1, or at a time"),
            ("focus", "The partition or queue to show"),
            ("beside", "Show a second run side by side"),
        ],
        examples: ["mail", "runs/shop/1 --at violation:1"],
    },
    ShortHelp {
        command: "serve",
        arguments: &[
            ("system", "The broker"),
            ("controllers", "Use KRaft, with N controllers"),
            ("port", "The first port, or 0 for free ones"),
            ("data", "Keep the data in this folder"),
            ("control", "Accept `odradek fault` at this address"),
            ("short_timeouts", "Notice a failed node within about 2 s"),
            ("set", "Change a broker setting"),
        ],
        examples: ["--topic orders:3", "--system rabbitmq --control 127.0.0.1:9190"],
    },
    ShortHelp {
        command: "confirm",
        arguments: &[
            ("what", "A stored run, a plan or a scenario"),
            ("simulated", "Run the original in simulated time"),
            ("original", "The same, with this release"),
            ("kafka", "Run this release of Kafka in real time"),
            SEED,
            VARIANT,
        ],
        examples: ["runs/sweep/shop/12 --simulated", "acks-one-loses --original 3.6.1"],
    },
    ShortHelp {
        command: "install",
        arguments: &[
            ("system", "kafka, rabbitmq or activemq; without it, list the releases"),
            ("version", "The version"),
        ],
        examples: ["kafka 4.3.2", "rabbitmq 4.2.5"],
    },
    ShortHelp {
        command: "images",
        arguments: &[("names", "Names or digests; default: all"), ("clean", "Remove the images from the cache")],
        examples: ["", "postgres:17 --clean"],
    },
    ShortHelp {
        command: "fault",
        arguments: &[
            ("kind", "The fault"),
            ("node", "A node such as broker-1, or a selector"),
            ("to", "The other side of a link"),
            ("latency", "The latency that slow-link adds"),
            ("lasts", "The duration; default: until `fault heal`"),
            CONTROL,
        ],
        examples: ["crash 'leader(orders/0)' --for 10s", "partition broker-2 --to controller"],
    },
    ShortHelp { command: "state", arguments: &[CONTROL, JSON], examples: ["", "--control 127.0.0.1:9190 --json"] },
    ShortHelp {
        command: "verdict",
        arguments: &[("allow", "Permit the losses with this signature"), CONTROL, JSON],
        examples: ["--control 127.0.0.1:9190", "--allow lost-write/acked-one"],
    },
    ShortHelp {
        command: "scenarios",
        arguments: &[("all", "Also list Odradek's own tests"), ("wide", "Print whole descriptions"), JSON],
        examples: ["", "--all --wide"],
    },
    ShortHelp {
        command: "new",
        arguments: &[
            ("name", "The name; Odradek writes scenarios/NAME.toml"),
            ("topics", "Take the cluster from your deployment"),
            ("system", "The kind of broker"),
            ("command", "The command that starts your service"),
            ("from", "Take the services from a compose file"),
            ("learn", "Run your service, and write the checks"),
            ("request", "A sample request, as a curl command"),
            ("message", "A sample message, or TOPIC=@FILE"),
        ],
        examples: ["production --topics deploy/", "billing --command ./billing --learn --message orders=@order.json"],
    },
    ShortHelp {
        command: "explain",
        arguments: &[("words", "A word or a phrase; without it, list all")],
        examples: ["min.insync.replicas", "longest wait"],
    },
    ShortHelp { command: "flaws", arguments: &[], examples: ["", "| grep -i truncat"] },
    ShortHelp {
        command: "completions",
        arguments: &[("shell", "The shell")],
        examples: ["bash > ~/.odradek.bash", "fish > ~/.config/fish/completions/odradek.fish"],
    },
];

/// Gives each command its `-h`, and adds the examples to its `--help`.
pub(super) fn add_to(program: Command) -> Command {
    program.mut_subcommands(|command| match SHORT_HELPS.iter().find(|help| help.command == command.get_name()) {
        Some(help) => help.apply(command),
        None => command,
    })
}

impl ShortHelp {
    fn apply(&self, command: Command) -> Command {
        let header = *command.get_styles().get_header();
        let [first, second] = self.example_lines();
        let examples = format!("{header}Examples:{header:#}\n  {first}\n  {second}");
        let notes = command.get_after_help().map(|notes| format!("\n\n{notes}")).unwrap_or_default();
        let command = command.after_long_help(format!("{examples}{notes}")).after_help(examples);
        command.mut_args(|argument| self.shorten(argument))
    }

    fn example_lines(&self) -> [String; 2] {
        self.examples.map(|words| format!("odradek {} {words}", self.command).trim_end().to_owned())
    }

    /// Leaves the argument's own description to `--help`. There, the main arguments come before the headings of the others.
    fn shorten(&self, argument: Arg) -> Arg {
        let Some(&(_, line)) = self.arguments.iter().find(|(id, _)| argument.get_id() == id) else {
            return argument.hide_short_help(true);
        };
        let description = argument.get_long_help().or(argument.get_help()).cloned().unwrap_or_default();
        argument.long_help(description).help(line).help_heading(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::command;

    const SCREEN_LINES: usize = 24;
    const SCREEN_COLUMNS: usize = 80;

    fn help_of(words: &[&str]) -> String {
        let arguments = ["odradek"].iter().chain(words);
        command().term_width(SCREEN_COLUMNS).try_get_matches_from(arguments).unwrap_err().to_string()
    }

    fn assert_fits_a_screen(help: &str) {
        assert!(help.lines().count() <= SCREEN_LINES, "{help}");
        assert!(help.lines().all(|line| line.chars().count() <= SCREEN_COLUMNS), "{help}");
    }

    #[test]
    fn the_short_help_of_the_program_fits_a_screen() {
        assert_fits_a_screen(&help_of(&["-h"]));
    }

    #[test]
    fn the_short_help_of_every_command_fits_a_screen_and_has_two_examples_that_parse() {
        for name in command().get_subcommands().filter(|it| !it.is_hide_set()).map(Command::get_name) {
            let help = help_of(&[name, "-h"]);
            assert_fits_a_screen(&help);
            let (_, examples) = help.split_once("Examples:\n").unwrap_or_else(|| panic!("{name} has no examples"));
            assert_eq!(examples.lines().count(), 2, "{help}");
            for example in examples.lines() {
                let words = shlex::split(example).unwrap().into_iter().take_while(|word| word != "|" && word != ">");
                let matches = command().try_get_matches_from(words).unwrap_or_else(|it| panic!("{example}: {it}"));
                assert_eq!(matches.subcommand_name(), Some(name));
            }
        }
    }

    #[test]
    fn the_short_help_has_its_listed_arguments_and_the_long_help_has_every_option() {
        for short in SHORT_HELPS {
            let program = command();
            let arguments = Vec::from_iter(program.find_subcommand(short.command).unwrap().get_arguments());
            let shown = arguments.iter().filter(|argument| !argument.is_hide_short_help_set());
            assert_eq!(shown.count(), short.arguments.len(), "{} lists an unknown id", short.command);
            let long_help = help_of(&[short.command, "--help"]);
            for option in arguments.iter().filter_map(|argument| argument.get_long()) {
                assert!(long_help.contains(&format!("  --{option}")) || long_help.contains(&format!(", --{option}")));
            }
        }
    }
}
