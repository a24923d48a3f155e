//! Builds the command lines of ActiveMQ's brokers. `Broker.java` configures and starts each of them.

use std::path::{Path, PathBuf};
use std::process::Command;

use original::activemq::launcher::{self, HEAP, LOG_OPTIONS, SOURCES};
use plan::Plan;
use sorted::Map;

use super::release::{ActiveMq, classpath};
use crate::error::ConfirmError;
use crate::machines::{Launch, java, write_new};

const AMQP_PORT: u16 = 5672;
/// A broker does not try the lock until this file exists in its machine's folder.
pub const START_FILE: &str = "start";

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
        SOURCES.iter().try_for_each(|(name, text)| write_new(&data.join(name), text))?;
        let mut settings = Map::new();
        for (name, id) in plan.group("brokers").unwrap_or_default().into_iter().zip(1..) {
            std::fs::create_dir(data.join(&name))?;
            settings.insert(name, launcher::settings(plan, id));
        }
        Ok(Launcher { release, data: data.to_owned(), settings })
    }

    /// The command that compiles `Broker.java` against the release.
    pub fn compile_command(&self) -> Command {
        launcher::compile_command(&classpath(&self.release), &self.data)
    }
}

impl Launch for Launcher {
    fn ports(&self) -> Vec<(String, u16)> {
        self.settings.keys().map(|name| (name.clone(), AMQP_PORT)).collect()
    }

    fn server_command(&self, name: &str) -> Command {
        let mut java = java::command(name, HEAP);
        java.current_dir(self.data.join(name)).args(LOG_OPTIONS).arg("-Djdk.net.hosts.file=../hosts");
        java.args(["-cp", &format!("..:{}", classpath(&self.release)), "Broker", "../kahadb", START_FILE]);
        java.args(&self.settings[name]);
        java
    }
}
