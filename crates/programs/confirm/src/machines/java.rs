//! Runs Java programs on the machines.

use std::process::Command;

use original::java::OPTIONS;

/// The command that starts a JVM in a machine's network namespace. `memory` is the limit of its heap, such as `128m`.
pub fn command(machine: &str, memory: &str) -> Command {
    let mut java = Command::new("ip");
    java.args(["netns", "exec", machine, "java", &format!("-Xmx{memory}")]).args(OPTIONS);
    java
}
