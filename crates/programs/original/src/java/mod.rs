//! Finds Java, and has the options with which every broker's JVM starts.

pub(crate) mod archive;

use std::path::{Path, PathBuf};
use std::process::Command;

/// Options that shorten the start of a JVM, and let several fit a small machine.
pub const OPTIONS: [&str; 6] = [
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    // Bytecode verification of a broker's jars takes much of the startup time.
    "-XX:+IgnoreUnrecognizedVMOptions",
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:-BytecodeVerificationRemote",
    // The file of performance counters is named after the process id, which a JVM outside this namespace may have too.
    "-XX:-UsePerfData",
];

/// Further options for a JVM in simulated time. The class archive does not depend on them.
pub const SIMULATED_OPTIONS: [&str; 2] = [
    // Otherwise the JVM asks the tracer for the free memory twice for each compiled method.
    "-XX:-UseDynamicNumberOfCompilerThreads",
    "-XX:CICompilerCount=1",
];

/// The major version of `java` on the PATH.
pub fn installed_version() -> Option<u32> {
    let output = Command::new("java").arg("-version").output().ok()?;
    parse_version(&String::from_utf8_lossy(&output.stderr))
}

/// The jars of a folder, sorted by name, or else the file itself.
///
/// # Errors
/// If there is no jar at the path.
pub fn jars(path: &Path) -> Result<Vec<PathBuf>, String> {
    let failed = |error: std::io::Error| format!("cannot read {}: {error}", path.display());
    let path = path.canonicalize().map_err(failed)?;
    let mut jars = match path.is_dir() {
        true => path.read_dir().map_err(failed)?.flatten().map(|entry| entry.path()).collect(),
        false => vec![path.clone()],
    };
    jars.retain(|jar| jar.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("jar")));
    sorted::sort(&mut jars);
    if let Some(jar) = jars.iter().find(|jar| jar.to_string_lossy().contains(':')) {
        return Err(format!("{} has a colon, which separates the entries of Java's class path", jar.display()));
    }
    if jars.is_empty() { Err(format!("{} is no jar, and has none", path.display())) } else { Ok(jars) }
}

/// The jars of the plan's plugins.
///
/// # Errors
/// If a plugin has no jar, with a line of `help:`.
pub fn plugin_jars(plan: &plan::Plan) -> Result<Vec<PathBuf>, String> {
    let jars = plan.original.plugins.iter().map(|plugin| jars(Path::new(plugin))).collect::<Result<Vec<_>, _>>();
    let help = "give each entry of `original.plugins` the path of a jar or of a folder with jars";
    jars.map(|jars| jars.concat()).map_err(|error| format!("{error}\nhelp: {help}"))
}

/// A class path that lists each jar. The order of a wildcard's jars would depend on the file system.
pub fn class_path<'a>(jars: impl IntoIterator<Item = &'a PathBuf>) -> String {
    jars.into_iter().map(|jar| jar.display().to_string()).collect::<Vec<_>>().join(":")
}

/// Runs a tool to its end on the real machine.
///
/// # Errors
/// If it cannot be started or fails, with the last lines of its output.
pub fn run_tool(command: &mut Command) -> Result<(), String> {
    const QUOTED_LINES: usize = 5;
    let name = command.get_program().display().to_string();
    let output = command.output().map_err(|error| format!("cannot run {name}: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let lines: Vec<&str> = printed.lines().filter(|line| !line.starts_with(char::is_whitespace)).collect();
    Err(format!(
        "{name} ended with {}: {}",
        output.status,
        lines[lines.len().saturating_sub(QUOTED_LINES)..].join("; ")
    ))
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
