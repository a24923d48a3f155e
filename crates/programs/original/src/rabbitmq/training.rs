//! Fills the cache with the results of two short simulations, which make each later start several times cheaper.
//!
//! One lists the modules that a node loads. The other forms the cluster, so that a run begins with nodes that have
//! joined each other and whose files are durable, like those of a cluster that was set up long ago.

use std::fs;
use std::io;
use std::path::Path;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

use harness::context::RunContext;
use host::{Host, LocalBoxFuture};
use plan::{Plan, QueueType};
use program_harness::original::{CachedFolder, Launch, Original, Probe, folder_of};
use scenario::{Options, Scenario};
use sorted::Map;
use trace::{Name, broker_name};

use super::fit::parse_version;
use super::launch::{DATA, MODULES, Runnable, launch};
use super::simulated::{Cluster, Releases};
use crate::Train;

/// The paths in a working folder, each with its content. That of a folder ends with `/`, and precedes those in it.
pub type Files = Vec<(String, Vec<u8>)>;

/// The name of the release in the plans of these simulations.
const RELEASE: &str = "training";
/// The settings that a node applies only when it first starts.
const SEEDED_SETTINGS: [&str; 3] = ["default_user", "default_pass", "default_vhost"];
/// The number of errors that are quoted from the logs, and the length at which each is cut.
const QUOTED_ERRORS: usize = 3;
const QUOTED_CHARS: usize = 300;

/// Returns the folder with the file [`MODULES`].
///
/// # Errors
/// If the node does not run.
pub fn modules(release: &Runnable, train: Train<'_>) -> Result<CachedFolder, String> {
    let training = Training {
        plan: plan_of(include_str!("modules.toml"), release, 1),
        script: include_str!("modules.erl").into(),
    };
    CachedFolder::get_or_build(&training.key(release), |folder| {
        let disks = training.run(release, MODULES, train)?;
        let (_, content) = disks.values().flatten().next().ok_or("the node did not list its modules")?;
        fs::write(folder.join(MODULES), content)
            .map_err(|error| format!("cannot write to {}: {error}", folder.display()))
    })
}

/// Returns the files of each broker after all have joined.
///
/// # Errors
/// If a node does not run with the plan's settings, or does not join.
pub fn formed_cluster(plan: &Plan, release: &Runnable, train: Train<'_>) -> Result<Map<Name, Files>, String> {
    let mut forming = plan_of(include_str!("cluster.toml"), release, plan.machines().brokers);
    for (name, value) in plan.machines().config.given().filter(|(name, _)| SEEDED_SETTINGS.contains(name)) {
        forming.machines_mut().expect("the scenario has a cluster").config.set(name, value.clone());
    }
    forming.original.config = plan.original.config.clone();
    let training = Training { plan: forming, script: mirror_policy(plan) };
    let folder = CachedFolder::get_or_build(&training.key(release), |folder| {
        let write = |node: &Name, (path, content): &(String, Vec<u8>)| {
            let (is_folder, path) = (path.ends_with('/'), folder.join(node.as_str()).join(path));
            if is_folder { fs::create_dir_all(path) } else { fs::write(path, content) }
        };
        let disks = training.run(release, DATA, train)?;
        let written = disks.iter().try_for_each(|(node, files)| files.iter().try_for_each(|file| write(node, file)));
        written.map_err(|error| format!("cannot write to {}: {error}", folder.display()))
    })?;
    let read = |node: Name| Ok((node, read_files(&folder.path().join(node.as_str()), DATA)?));
    let disks: io::Result<_> = (1..=plan.machines().brokers as i32).map(broker_name).map(read).collect();
    disks.map_err(|error| format!("cannot read {}: {error}\nhelp: remove that folder", folder.path().display()))
}

/// The Erlang expression with which the first broker mirrors the plan's mirrored queues on all nodes.
fn mirror_policy(plan: &Plan) -> String {
    let queues = plan.declared_topology().queues;
    let mirrored = queues.iter().filter(|queue| queue.queue_type == QueueType::Mirrored);
    let escape = |name: &String| name.bytes().map(|byte| format!("\\\\x{byte:02x}")).collect::<String>();
    let names: Vec<String> = mirrored.map(|queue| escape(&queue.name)).collect();
    if names.is_empty() {
        return "ok.\n".into();
    }
    format!(
        r#"{{ok, Host}} = application:get_env(rabbit, default_vhost).
        Definition = [{{<<"ha-mode">>, <<"all">>}}, {{<<"ha-sync-mode">>, <<"automatic">>}}].
        [ok = rabbit_policy:set(Host, <<"mirrors">>, <<"^({})$">>, Definition, 0, <<"queues">>, <<"odradek">>)
         || node() =:= 'rabbit@broker-1'].
        "#,
        names.join("|")
    )
}

fn plan_of(scenario: &str, release: &Runnable, brokers: u32) -> Plan {
    let version = if parse_version(&release.release.version).0 == 3 { "3.10" } else { "4.2" };
    let set = vec![
        format!("cluster.brokers={brokers}"),
        format!("cluster.version=\"{version}\""),
        format!("original.release=\"{RELEASE}\""),
    ];
    let parsed = Scenario::parse("training.toml", scenario, &Options { set, ..Options::default() });
    parsed.and_then(|it| it.resolve(1, None)).unwrap_or_else(|error| panic!("{error}"))
}

/// The files at or below a path in a folder, sorted.
fn read_files(folder: &Path, path: &str) -> io::Result<Files> {
    let mut files = Vec::new();
    for entry in walkdir::WalkDir::new(folder.join(path)).follow_links(true) {
        let entry = entry?;
        let name = entry.path().strip_prefix(folder).expect("the walk stays below its root").display();
        if entry.file_type().is_dir() {
            files.push((format!("{name}/"), Vec::new()));
        } else {
            files.push((name.to_string(), fs::read(entry.path())?));
        }
    }
    sorted::sort(&mut files);
    Ok(files)
}

/// A simulation that leaves files.
struct Training {
    plan: Plan,
    /// The Erlang expressions that each node evaluates once it has started.
    script: String,
}

impl Training {
    fn key(&self, release: &Runnable) -> String {
        let Launch { command, env, files, .. } = launch(&self.plan, release, 1);
        format!("rabbitmq training {command:?} {env:?} {files:?} {} {}", self.script, self.plan.to_toml())
    }

    /// Returns each broker's files at or below `path`.
    fn run(&self, release: &Runnable, path: &'static str, train: Train<'_>) -> Result<Map<Name, Files>, String> {
        let releases = Arc::new(Releases { all: vec![(RELEASE.into(), release.clone())], disks: Map::new() });
        let result = Arc::new(Mutex::new(Err("the run did not end".to_owned())));
        let errors = Arc::new(Mutex::new(Vec::new()));
        let (script, shared, logged) = (self.script.clone(), result.clone(), errors.clone());
        let new = move |plan: &Plan| -> Rc<dyn Original> {
            let cluster = Rc::new(Cluster::new(plan, releases.clone()));
            Rc::new(Collector { cluster, script: script.clone(), path, result: shared.clone(), errors: logged.clone() })
        };
        let result = train(&self.plan, Arc::new(new)).and_then(|()| result.lock().expect("the run has ended").clone());
        result.map_err(|reason| {
            let errors = errors.lock().expect("the run has ended").join(", ");
            let reason = if errors.is_empty() { reason } else { format!("a node logged {errors}") };
            format!("{reason}\nhelp: check `original.config` and `original.plugins`, and the version of Erlang")
        })
    }
}

/// The cluster of a training.
struct Collector {
    cluster: Rc<Cluster>,
    script: String,
    path: &'static str,
    result: Arc<Mutex<Result<Map<Name, Files>, String>>>,
    /// The first errors in the nodes' logs, quoted. A failed start ends with many that do not name its reason.
    errors: Arc<Mutex<Vec<String>>>,
}

/// The message of a log line that begins an error, or that is an item of a list in one.
fn error_of(line: &str) -> Option<&str> {
    let (_, message) = line.split_once(" [error] <")?.1.split_once("> ")?;
    let is_heading = message == "BOOT FAILED" || !message.starts_with(char::is_alphabetic);
    message.trim_start().strip_prefix("- ").or((!is_heading).then_some(message))
}

impl Original for Collector {
    fn launch(&self, run: &RunContext, node: Name, release: &str) -> Option<Launch> {
        let mut launch = self.cluster.launch(run, node, release)?;
        launch.command.extend(["-eval", "{ok, _} = file:script(\"training.erl\")"].map(str::to_owned));
        launch.files.push(("training.erl".into(), self.script.clone().into_bytes()));
        Some(launch)
    }

    fn observe(self: Rc<Self>, probe: Probe) -> LocalBoxFuture<()> {
        self.cluster.clone().observe(probe)
    }

    fn read_status(&self, host: &Host, line: &str) -> bool {
        let mut errors = self.errors.lock().expect("only this thread has the lock");
        let quoted =
            error_of(line).map(|error| format!("\"{}\"", error.chars().take(QUOTED_CHARS).collect::<String>()));
        let new = quoted.filter(|error| errors.len() < QUOTED_ERRORS && !errors.contains(error));
        errors.extend(new);
        self.cluster.read_status(host, line)
    }

    fn on_end(&self, run: &RunContext) {
        let read = |node: Name| {
            let folder = folder_of(run, node).ok_or(format!("{node} did not start"))?;
            let files =
                read_files(&folder, self.path).map_err(|error| format!("{node} has no {}: {error}", self.path))?;
            Ok((node, files))
        };
        *self.result.lock().expect("only this thread has the lock") = match self.cluster.is_whole() {
            true => (1..=run.plan.machines().brokers as i32).map(broker_name).map(read).collect(),
            false => Err("the nodes did not join each other".into()),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::queue_plan;

    #[test]
    fn the_policy_matches_exactly_the_names_of_the_mirrored_queues() {
        assert_eq!(mirror_policy(&queue_plan("", "")), "ok.\n");
        let plan = queue_plan("version = '3.10'", "[[queue]]\nname = 'a.b'\ntype = 'mirrored'");
        assert!(mirror_policy(&plan).contains(r#"<<"^(\\x61\\x2e\\x62)$">>"#));
    }

    #[test]
    fn only_the_lines_of_a_log_that_state_an_error_are_quoted() {
        let error =
            |level: &str, text: &str| error_of(&format!("22:13:20 [{level}] <0.9.0> {text}")).map(str::to_owned);
        assert_eq!(error("error", "You've tried to set a").as_deref(), Some("You've tried to set a"));
        assert_eq!(error("error", "  - unknown variable: a").as_deref(), Some("unknown variable: a"));
        assert_eq!(
            [error("info", "Starting"), error("error", "   {id,a},"), error("error", "====")],
            [None, None, None]
        );
    }

    #[test]
    fn the_scenarios_of_the_trainings_are_valid() {
        for text in [include_str!("modules.toml"), include_str!("cluster.toml")] {
            Scenario::parse("training.toml", text, &Options::default()).and_then(|it| it.resolve(1, None)).unwrap();
        }
    }
}
