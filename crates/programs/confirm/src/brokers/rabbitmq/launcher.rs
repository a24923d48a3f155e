//! Writes the files of RabbitMQ's nodes, and builds their command lines.

use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use original::rabbitmq::config::{COOKIE, advanced_config, rabbitmq_conf};
use plan::Plan;

use super::release::RabbitMq;
use super::version::is_applied;
use crate::error::ConfirmError;
use crate::machines::disk::Disk;
use crate::machines::network::Network;
use crate::machines::{Launch, write_new};

const AMQP_PORT: u16 = 5672;
/// One scheduler and no busy waiting, so that several nodes fit a small machine. `+B i` ignores Ctrl-C, which would open a menu.
const ERLANG_FLAGS: &str = "+S 1:1 +SDio 2 +sbwt none +sbwtdcpu none +sbwtdio none +B i -noinput";
/// The variables that name a file in the machine's folder. With these a node reads nothing of the installation's own configuration.
const FILES: [(&str, &str); 7] = [
    ("RABBITMQ_CONFIG_FILE", "rabbitmq.conf"),
    ("RABBITMQ_ADVANCED_CONFIG_FILE", "advanced.config"),
    ("RABBITMQ_CONF_ENV_FILE", "rabbitmq-env.conf"),
    ("RABBITMQ_ENABLED_PLUGINS_FILE", "enabled_plugins"),
    ("RABBITMQ_MNESIA_BASE", "data"),
    ("ERL_INETRC", "inetrc"),
    ("ODRADEK_STATUS", super::observer::STATUS_FILE),
];

/// Builds the commands that run RabbitMQ on each machine.
pub struct Launcher {
    release: RabbitMq,
    /// The parent of the machines' folders.
    data: PathBuf,
    brokers: Vec<String>,
}

impl Launcher {
    /// Creates a folder with an empty disk and a configuration for each broker of the plan.
    ///
    /// # Errors
    /// If a file cannot be written or exists already.
    pub fn new(release: RabbitMq, plan: &Plan, data: &Path, network: &Network) -> Result<Launcher, ConfirmError> {
        let brokers = plan.group("brokers").unwrap_or_default();
        for (name, id) in brokers.iter().zip(1..) {
            let folder = data.join(name);
            // Fails if the folder exists: a power loss changes every file in it.
            fs::create_dir(&folder)?;
            Disk::new(folder.clone()).create()?;
            for (file, content) in [
                ("rabbitmq.conf", &*rabbitmq_conf(plan, id, is_applied)),
                ("advanced.config", &advanced_config(plan, id)),
                ("enabled_plugins", "[].\n"),
                ("inetrc", &inetrc(network)),
                ("status.erl", original::rabbitmq::status::SCRIPT),
                (".erlang.cookie", COOKIE),
            ] {
                write_new(&folder.join(file), content)?;
            }
            // Erlang refuses a cookie that others can read.
            fs::set_permissions(folder.join(".erlang.cookie"), Permissions::from_mode(0o600))?;
        }
        Ok(Launcher { release, data: data.to_owned(), brokers })
    }

    /// The PATH of a node, which begins with the installation's Erlang.
    fn search_path(&self) -> OsString {
        let mut path = self.release.erlang.clone().into_os_string();
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap_or_default());
        path
    }
}

impl Launch for Launcher {
    fn ports(&self) -> Vec<(String, u16)> {
        self.brokers.iter().map(|name| (name.clone(), AMQP_PORT)).collect()
    }

    /// The node starts its own `epmd`, which stays in the machine's namespace and ends with the command.
    fn server_command(&self, name: &str) -> Command {
        let (mut command, folder) = (Command::new("ip"), self.data.join(name));
        command.args(["netns", "exec", name]).arg(&self.release.script).current_dir(&folder);
        // Erlang evaluates this when the broker has started.
        command.args(["-eval", "{ok, _} = file:script(os:getenv(\"ODRADEK_STATUS\") ++ \".erl\")"]);
        // RabbitMQ takes settings from many variables, also from some without a prefix.
        command.env_clear().envs(std::env::vars_os().filter(|(name, _)| name == "LD_LIBRARY_PATH"));
        command.env("PATH", self.search_path()).envs(FILES.map(|(variable, file)| (variable, folder.join(file))));
        command.envs(["HOME", "TMPDIR", "RABBITMQ_LOG_BASE"].map(|variable| (variable, &folder)));
        command.envs([
            ("LANG", "C.UTF-8"),
            ("RABBITMQ_NODENAME", &format!("rabbit@{name}")),
            ("RABBITMQ_LOGS", "-"),
            // With this the script becomes the Erlang process, so that signals reach the broker.
            ("RABBITMQ_ALLOW_INPUT", "1"),
            // By default the schedulers of all nodes would be bound to the first processor.
            ("RABBITMQ_SCHEDULER_BIND_TYPE", "u"),
            ("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", ERLANG_FLAGS),
        ]);
        command
    }
}

/// Erlang's resolver configuration, with the machines' names and no DNS.
fn inetrc(network: &Network) -> String {
    let hosts = network.addresses().map(|(name, address)| {
        let [a, b, c, d] = address.octets();
        format!("{{host, {{{a},{b},{c},{d}}}, [\"{name}\"]}}.\n")
    });
    hosts.chain(["{lookup, [file]}.\n".to_owned()]).collect()
}
