//! Runs Java programs on the machines.

use std::process::Command;

/// Options that shorten the start of a JVM, and let several fit a small machine.
const OPTIONS: [&str; 6] = [
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    // Bytecode verification of a broker's jars takes much of the startup time.
    "-XX:+IgnoreUnrecognizedVMOptions",
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:-BytecodeVerificationRemote",
    // The file of performance counters is named after the process id, which a JVM outside this namespace may have too.
    "-XX:-UsePerfData",
];

/// The command that starts a JVM in a machine's network namespace. `memory` is the limit of its heap, such as `128m`.
pub fn command(machine: &str, memory: &str) -> Command {
    let mut java = Command::new("ip");
    java.args(["netns", "exec", machine, "java", &format!("-Xmx{memory}")]).args(OPTIONS);
    java
}

/// The major version of `java` on the PATH.
pub fn installed_version() -> Option<u32> {
    let output = Command::new("java").arg("-version").output().ok()?;
    parse_version(&String::from_utf8_lossy(&output.stderr))
}

/// Parses the major version from the output of `java -version`. Before Java 9 it is the second number, as in `1.8`.
fn parse_version(printed: &str) -> Option<u32> {
    let mut numbers = printed.split('"').nth(1)?.split(['.', '-', '_', '+']).map(|number| number.parse().ok());
    match numbers.next()?? {
        1 => numbers.next()?,
        major => Some(major),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn java_version_is_parsed_from_old_and_new_formats() {
        for (printed, version) in [
            ("openjdk version \"17.0.15\" 2025-04-15", Some(17)),
            ("java version \"1.8.0_292\"", Some(8)),
            ("openjdk version \"21\" 2023-09-19", Some(21)),
            ("openjdk version \"24-ea\"", Some(24)),
            ("command not found", None),
        ] {
            assert_eq!(parse_version(printed), version, "{printed}");
        }
    }
}
