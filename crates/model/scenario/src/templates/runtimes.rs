//! Knows the options with which Java and Node.js compile less, which saves CPU time in runs of a few minutes.

use std::path::Path;

/// A runtime's program, its options, and the parts of the options that would conflict with them.
struct Runtime {
    program: &'static str,
    options: &'static [&'static str],
    conflicts: &'static [&'static str],
}

const RUNTIMES: [Runtime; 2] = [
    Runtime {
        program: "java",
        options: &["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"],
        // A JVM refuses two collectors, and a file of arguments may name one.
        conflicts: &["-XX:+Use", "Tiered", "@"],
    },
    Runtime {
        program: "node",
        options: &["--no-opt", "--single-threaded-gc", "--min-semi-space-size=32"],
        conflicts: &["-opt", "semi-space"],
    },
];

/// Adds the options to a command that starts such a runtime, directly or with a shell's `exec`. `None` for any other command.
pub(super) fn with_faster_start(command: &[String]) -> Option<Vec<String>> {
    let has_conflict =
        |runtime: &Runtime| runtime.conflicts.iter().any(|part| command.iter().any(|word| word.contains(part)));
    RUNTIMES.iter().filter(|runtime| !has_conflict(runtime)).find_map(
        |Runtime { program, options, .. }| match command {
            [shell, flag, script] if shell == "sh" && flag == "-c" => {
                let rest = script.strip_prefix(&format!("exec {program} ")).filter(|rest| !rest.contains('$'))?;
                Some(vec![shell.clone(), flag.clone(), format!("exec {program} {} {rest}", options.join(" "))])
            }
            [first, rest @ ..] if Path::new(first).ends_with(program) => Some(
                [first.clone()]
                    .into_iter()
                    .chain(options.iter().map(|it| (*it).into()))
                    .chain(rest.iter().cloned())
                    .collect(),
            ),
            _ => None,
        },
    )
}

#[cfg(test)]
mod tests {
    use crate::syntax::words::split_command;

    fn faster(line: &str) -> Option<String> {
        super::with_faster_start(&split_command(line).unwrap()).map(|words| words.join(" "))
    }

    #[test]
    fn java_and_node_get_their_options_before_all_arguments() {
        assert_eq!(
            faster("/opt/bin/java -jar a.jar").unwrap(),
            "/opt/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -jar a.jar"
        );
        assert_eq!(
            faster("java -cp lib/* A").unwrap(),
            "sh -c exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp lib/* A"
        );
        assert_eq!(faster("node a.js").unwrap(), "node --no-opt --single-threaded-gc --min-semi-space-size=32 a.js");
    }

    #[test]
    fn a_command_that_may_choose_its_own_options_is_kept() {
        for line in ["java -XX:+UseZGC -jar a.jar", "java @options A", "java $OPTIONS A", "python java", "nodemon a.js"]
        {
            assert_eq!(faster(line), None, "{line}");
        }
    }
}
