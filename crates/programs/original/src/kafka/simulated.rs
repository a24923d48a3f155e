//! Prepares releases of Kafka for a plan, and runs them in simulated time.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use harness::context::Observer;
use harness::context::RunContext;
use host::{Framing, Host, LocalBoxFuture};
use judge::ScannedReplica;
use plan::Plan;
use program_harness::original::{Launch, Original, Probe};
use scenario::{Options, Scenario};
use trace::{EventId, Name};

use super::election::first_vote;
use super::fit;
use super::format::Formatted;
use super::launch::{Runnable, launch};
use super::observer::{monitor::Monitor, simulated::observe};
use super::properties::{BROKER_PORT, CONTROLLER_PORT, Role, ZOOKEEPER_PORT};
use super::release::Kafka;
use crate::java::{self, archive::ClassArchive};
use crate::product::Folders;
use crate::{NewOriginal, Train};

/// The releases of a run, each under its name in the plan. The cluster is set up with the first.
struct Releases {
    all: Vec<(String, Runnable)>,
    formatted: Formatted,
}

impl Releases {
    fn into_new(self) -> NewOriginal {
        let releases = Arc::new(self);
        Arc::new(move |plan| Rc::new(Cluster { releases: releases.clone(), monitor: Rc::new(Monitor::new(plan)) }))
    }
}

/// See [`crate::product::Product::prepare`].
pub fn prepare(plan: &Plan, folders: &Folders, train: Train<'_>) -> Result<(NewOriginal, Vec<String>), String> {
    let find = |folder: &Path| {
        let help = "`odradek install kafka VERSION` installs a release, which runs with the `java` on the PATH";
        let kafka = Kafka::find(folder).map_err(|error| format!("{error}\nhelp: {help}"))?;
        fit::check(plan, &kafka).map(|()| kafka)
    };
    let found = folders.iter().map(|(_, folder)| find(folder)).collect::<Result<Vec<_>, _>>()?;
    let plugins = java::plugin_jars(plan)?;
    let versions = found.iter().map(|kafka| kafka.version.clone()).collect();
    let mut all = Vec::new();
    for ((name, _), kafka) in folders.iter().zip(found) {
        let title = kafka.title();
        let mut release =
            with_archive(plan, kafka, train).map_err(|error| format!("cannot prepare {title}: {error}"))?;
        release.jars.extend(plugins.clone());
        all.push((name.clone(), release));
    }
    let formatted =
        Formatted::get(plan, &all[0].1).map_err(|error| format!("cannot format the directories: {error}"))?;
    Ok((Releases { all, formatted }.into_new(), versions))
}

/// The release with the class archive for the plan's kind of metadata nodes.
fn with_archive(plan: &Plan, kafka: Kafka, train: Train<'_>) -> Result<Runnable, String> {
    let mode = if plan.quorum().controllers > 0 { "cluster.controllers=1" } else { "cluster.zookeepers=3" };
    let options = Options { set: vec![mode.into(), "original.release=\"training\"".into()], ..Options::default() };
    let training = Scenario::parse("training.toml", include_str!("training.toml"), &options);
    let training = training.and_then(|it| it.resolve(1, None)).unwrap_or_else(|error| panic!("{error}"));
    let release = Runnable { jars: java::jars(&kafka.jars)?, kafka, archive: ClassArchive::default() };
    let formatted = Formatted::get(&training, &release)?;
    let new = Releases { all: vec![("training".into(), release.clone())], formatted }.into_new();
    Ok(Runnable { archive: ClassArchive::get(&release.jars, &training, new, train)?, ..release })
}

/// The original Kafka of one run.
struct Cluster {
    releases: Arc<Releases>,
    monitor: Rc<Monitor>,
}

fn role_of(plan: &Plan, node: Name) -> Role {
    Role::all(plan).into_iter().find(|role| role.name() == node.as_str()).expect("each node of the cluster has a role")
}

impl Original for Cluster {
    fn launch(&self, run: &RunContext, node: Name, release: &str) -> Option<Launch> {
        let Releases { all, formatted } = &*self.releases;
        let (_, current) = all.iter().find(|(name, _)| name == release).expect("each release of the plan is prepared");
        let port = run.state.address_at(node, BROKER_PORT).port;
        let role = role_of(&run.plan, node);
        let mut launch = launch(&run.plan, (&all[0].1.kafka, current), formatted, role, port);
        launch.initial_files.extend(first_vote(run, role));
        Some(launch)
    }

    fn framing(&self, port: u16) -> Option<Framing> {
        match port {
            CONTROLLER_PORT => Some(broker::kafka_framing()),
            ZOOKEEPER_PORT => Some(zookeeper::client_framing()),
            _ => None,
        }
    }

    fn observe(self: Rc<Self>, probe: Probe) -> LocalBoxFuture<()> {
        let role = role_of(&probe.run.plan, probe.host.name());
        Box::pin(observe(self.monitor.clone(), probe, role))
    }

    fn read_status(&self, host: &Host, line: &str) -> bool {
        self.monitor.on_line(host, line);
        false
    }

    fn on_started(self: Rc<Self>, run: &RunContext, host: &Host) -> Option<Box<dyn Observer>> {
        self.monitor.clone().on_started(run, host)
    }

    fn on_step(&self, run: &RunContext, host: &Host, modified: &[u64], cause: EventId) {
        self.monitor.on_step(run, host, modified, cause);
    }

    fn scan_disks(&self, run: &RunContext) -> Vec<ScannedReplica> {
        self.monitor.scan_disks(run)
    }

    /// After a power loss, Kafka rebuilds the indexes of all segments above the recovery point.
    fn is_harmless(&self, problem: &str, subject: &str) -> bool {
        // The cleaner and deletions give an index a further suffix.
        problem == "mapped-file" && subject.rsplit('.').take(2).any(|suffix| ["index", "timeindex"].contains(&suffix))
    }
}
