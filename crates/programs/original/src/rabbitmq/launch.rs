//! Builds the command line, the environment and the files of a node's process in simulated time.

use std::path::Path;

use plan::Plan;
use program_harness::original::{CachedFolder, Launch};
use tracer::WORKING_DIRECTORY;

use super::config::{COOKIE, advanced_config, rabbitmq_conf};
use super::release::RabbitMq;
use super::{definitions, status};

/// The folder of a node's data, and the file with the modules that it loads at once.
pub const DATA: &str = "data";
pub const MODULES: &str = "modules";

/// The flags of every Erlang process. Each wake-up of a thread is a traced call, so there is one scheduler of each
/// kind, no busy waiting, no scheduler that polls sockets, and one allocator for all threads.
const VM_FLAGS: &str = "+S 1:1 +SDcpu 1:1 +SDio 1 +sbwt none +sbwtdcpu none +sbwtdio none +IOs false +Mut false";
/// `+B i` ignores Ctrl-C, and the other flags shorten the search for a module.
const SERVER_FLAGS: &str = "+B i -noinput -cache_boot_paths true -code_path_choice strict";
/// RabbitMQ would start a second Erlang process only to start `epmd`.
const SHELL_COMMAND: &str = "epmd -daemon && exec \"$0\" \"$@\"";
/// Loading modules one by one takes most of a start: each costs a search, and a round of all Erlang's threads.
const LOAD_MODULES: &str = "{ok, File} = file:read_file(os:getenv(\"ODRADEK_MODULES\")), \
    ok = code:atomic_load([It || {Name, _, _} = It <- binary_to_term(File), not erlang:module_loaded(Name)])";
/// The variables that name a path in the working folder. With these a node reads none of the installation's settings.
const PATHS: [(&str, &str); 9] = [
    ("RABBITMQ_CONFIG_FILE", "rabbitmq.conf"),
    ("RABBITMQ_CONFIG_FILES", "conf.d"),
    ("RABBITMQ_ADVANCED_CONFIG_FILE", "advanced.config"),
    ("RABBITMQ_CONF_ENV_FILE", "rabbitmq-env.conf"),
    ("RABBITMQ_ENABLED_PLUGINS_FILE", "enabled_plugins"),
    ("RABBITMQ_MNESIA_BASE", DATA),
    ("RABBITMQ_LOG_BASE", "log"),
    ("ERL_INETRC", "inetrc"),
    ("HOME", ""),
];

/// A release with all that its processes need.
#[derive(Clone)]
pub struct Runnable {
    pub release: RabbitMq,
    /// The names of the enabled plugins.
    pub plugins: Vec<String>,
    /// See [`super::home`].
    pub home: CachedFolder,
    /// The folder with the file [`MODULES`]; `None` in the run that lists them.
    pub modules: Option<CachedFolder>,
}

/// The process of broker `id`, with an empty disk.
pub fn launch(plan: &Plan, Runnable { release, plugins, home, modules }: &Runnable, id: u32) -> Launch {
    let text = |path: &Path| path.display().to_string();
    let mut command = vec!["/bin/sh", "-c", SHELL_COMMAND];
    let script = text(&release.script);
    command.push(&script);
    command.extend(modules.iter().flat_map(|_| ["-eval", LOAD_MODULES]));
    command.extend(["-s", "rabbit", "boot", "-eval", "{ok, _} = file:script(\"status.erl\")"]);

    let mut env = vec![
        ("PATH", format!("{}:/usr/bin:/bin", release.erlang.display())),
        ("RABBITMQ_NODENAME", format!("rabbit@broker-{id}")),
        ("RABBITMQ_SCRIPTS_DIR", text(&home.path().join("sbin"))),
        ("RABBITMQ_PLUGINS_DIR", text(&home.path().join("plugins"))),
    ];
    env.extend(modules.iter().map(|folder| ("ODRADEK_MODULES", text(&folder.path().join(MODULES)))));
    env.extend(PATHS.map(|(name, path)| (name, format!("{WORKING_DIRECTORY}/{path}"))));
    let constants = [
        ("ERL_FLAGS", VM_FLAGS),
        ("ERL_CRASH_DUMP_SECONDS", "0"),
        ("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", SERVER_FLAGS),
        ("RABBITMQ_LOGS", "-"),
        ("RABBITMQ_SCHEDULER_BIND_TYPE", "u"),
        // With this the script becomes the Erlang process, so that signals reach the broker.
        ("RABBITMQ_ALLOW_INPUT", "1"),
        // The command line starts the broker, after the modules are loaded.
        ("RABBITMQ_NODE_ONLY", "1"),
    ];
    env.extend(constants.map(|(name, value)| (name, value.to_owned())));

    let enabled: Vec<String> = plugins.iter().map(|name| format!("'{name}'")).collect();
    let (mut conf, imported) = (conf(plan, id), definitions::content(plan).filter(|_| id == 1));
    if imported.is_some() {
        // A second import would keep the node from starting while the others are down.
        let path = format!("{WORKING_DIRECTORY}/{}", definitions::FILE);
        conf += "definitions.import_backend = local_filesystem\ndefinitions.skip_if_unchanged = true\n";
        conf += &format!("definitions.local.path = {path}\n");
    }
    let files = [
        ("rabbitmq.conf", &*conf),
        ("advanced.config", &advanced_config(plan, id)),
        ("enabled_plugins", &format!("[{}].\n", enabled.join(", "))),
        // The hosts file has all nodes, and the system's resolver is a process of its own.
        ("inetrc", "{lookup, [file, native]}.\n"),
        ("status.erl", status::SCRIPT),
        (".erlang.cookie", COOKIE),
    ];
    let files = files.into_iter().chain(imported.as_deref().map(|text| (definitions::FILE, text)));
    Launch {
        title: release.title(),
        command: command.into_iter().map(str::to_owned).collect(),
        env: env.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        files: files.map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec())).collect(),
        ..Launch::default()
    }
}

/// The `rabbitmq.conf` of broker `id`. A key of `original.config` replaces the scenario's.
fn conf(plan: &Plan, id: u32) -> String {
    let (own, passed) = (rabbitmq_conf(plan, id, |_| true), &plan.original.config);
    let kept = own.lines().filter(|line| line.split_once(" = ").is_none_or(|(name, _)| !passed.contains_key(name)));
    let passed = passed.iter().map(|(name, value)| format!("{name} = {value}\n"));
    kept.map(|line| format!("{line}\n")).chain(passed).collect()
}

#[cfg(test)]
mod tests {
    use crate::testing::queue_plan;

    #[test]
    fn a_passed_setting_replaces_that_of_the_scenario() {
        let cluster = "config = { heartbeat = '5s', disk_free_limit.absolute = '1KiB' }";
        let conf = super::conf(&queue_plan(cluster, "[original]\nconfig = { heartbeat = 7, channel_max = 9 }"), 1);
        assert!(conf.ends_with("disk_free_limit.absolute = 1024\nchannel_max = 9\nheartbeat = 7\n"), "{conf}");
    }
}
