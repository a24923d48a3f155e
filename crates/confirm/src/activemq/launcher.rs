//! Builds the command lines of ActiveMQ's brokers. `Broker.java` configures and starts each of them.

use std::path::{Path, PathBuf};
use std::process::Command;

use scenario::Plan;
use sorted::Map;

use super::release::ActiveMq;
use crate::error::ConfirmError;
use crate::java;
use crate::machines::{Launch, write_new};

const AMQP_PORT: u16 = 5672;
/// Enough for the default `memoryUsage.limit` of 1 GiB, which the broker would lower to fit a smaller heap.
const HEAP: &str = "1536m";
/// A program is needed because only the distribution has the main class that reads `activemq.xml`.
pub(super) const SOURCE: &str = include_str!("Broker.java");
/// A broker does not try the lock until this file exists in its machine's folder.
pub const START_FILE: &str = "start";
/// Logging to standard output with the time of day, for slf4j-simple and for the distribution's Log4j.
const LOG_OPTIONS: [&str; 3] = [
    "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
    "-Dlog4j2.level=INFO",
];

/// Builds the commands that run ActiveMQ on each machine.
pub struct Launcher {
    release: ActiveMq,
    /// The parent of the machines' folders, of the shared `kahadb`, and of the compiled launcher.
    data: PathBuf,
    /// The settings of each broker, as `KEY=VALUE`.
    settings: Map<String, Vec<String>>,
}

impl Launcher {
    /// Creates a folder for each broker of the plan. `hosts` is the JVMs' hosts file.
    ///
    /// # Errors
    /// If a file cannot be written or exists already.
    pub fn new(release: ActiveMq, plan: &Plan, data: &Path, hosts: &str) -> Result<Launcher, ConfirmError> {
        write_new(&data.join("hosts"), hosts)?;
        write_new(&data.join("Broker.java"), SOURCE)?;
        let mut settings = Map::new();
        for (name, id) in plan.group("brokers").unwrap_or_default().into_iter().zip(1..) {
            std::fs::create_dir(data.join(&name))?;
            let own = plan.cluster.broker_settings(id);
            settings.insert(name, own.iter().map(|(key, value)| format!("{key}={value}")).collect());
        }
        Ok(Launcher { release, data: data.to_owned(), settings })
    }

    /// The command that compiles `Broker.java` against the release.
    pub fn compile_command(&self) -> Command {
        let mut javac = Command::new("javac");
        javac.args(["-J-XX:TieredStopAtLevel=1", "-J-XX:-UsePerfData", "-proc:none", "-cp", &self.release.classpath()]);
        javac.arg("Broker.java").current_dir(&self.data);
        javac
    }
}

impl Launch for Launcher {
    fn ports(&self) -> Vec<(String, u16)> {
        self.settings.keys().map(|name| (name.clone(), AMQP_PORT)).collect()
    }

    fn server_command(&self, name: &str) -> Command {
        let mut java = java::command(name, HEAP);
        java.current_dir(self.data.join(name)).args(LOG_OPTIONS).arg("-Djdk.net.hosts.file=../hosts");
        java.args(["-cp", &format!("..:{}", self.release.classpath()), "Broker", "../kahadb", START_FILE]);
        java.args(&self.settings[name]);
        java
    }
}
