//! Prepares releases of RabbitMQ for a plan, and runs them in simulated time.

use std::cell::RefCell;
use std::path::Path;
use std::rc::{Rc, Weak};
use std::sync::Arc;

use harness::context::RunContext;
use host::{Host, LocalBoxFuture};
use plan::Plan;
use program_harness::original::{Launch, Original, Probe};
use sorted::Map;
use trace::{Name, broker_id};

use super::fit;
use super::home::{self, Plugins};
use super::launch::{Runnable, launch};
use super::observer::Observer;
use super::release::{RabbitMq, RabbitMqError};
use super::status::Status;
use super::training::{self, Files};
use crate::product::Folders;
use crate::{NewOriginal, Train};

/// The beginning of each line of a status in a node's output. A line with nothing after it ends the status.
const STATUS_PREFIX: &str = "odradek-status";

/// The releases of a run, each under its name in the plan.
pub struct Releases {
    pub all: Vec<(String, Runnable)>,
    /// The files with which each broker begins.
    pub disks: Map<Name, Files>,
}

/// The plan's plugins, and the management plugin if the plan uses its placeholder.
fn plugin_entries(plan: &Plan) -> Vec<String> {
    let (mut entries, management) = (plan.original.plugins.clone(), "rabbitmq_management".to_owned());
    if plan.to_toml().contains("{management}") && !entries.contains(&management) {
        entries.push(management);
    }
    entries
}

/// See [`crate::product::Product::prepare`].
pub fn prepare(plan: &Plan, folders: &Folders, train: Train<'_>) -> Result<(NewOriginal, Vec<String>), String> {
    let found = folders.iter().map(|(_, folder)| find(folder)).collect::<Result<Vec<_>, _>>()?;
    fit::check(plan, &found)?;
    let versions = found.iter().map(|release| release.version.clone()).collect();
    let entries = plugin_entries(plan);
    let plugins = found.iter().map(|it| Plugins::find(it, &entries)).collect::<Result<Vec<_>, _>>()?;
    let mut all = Vec::new();
    for (((name, _), release), plugins) in folders.iter().zip(found).zip(plugins) {
        let title = release.title();
        let failed = |error| format!("cannot prepare {title}: {error}");
        let home = home::get(&release, &plugins).map_err(failed)?;
        let runnable = Runnable { release, plugins: plugins.names, home, modules: None };
        let modules = training::modules(&runnable, train).map_err(failed)?;
        all.push((name.clone(), Runnable { modules: Some(modules), ..runnable }));
    }
    let disks = training::formed_cluster(plan, &all[0].1, train);
    let disks = disks.map_err(|error| format!("cannot form a cluster of {}: {error}", all[0].1.release.title()))?;
    let releases = Arc::new(Releases { all, disks });
    Ok((Arc::new(move |plan| Rc::new(Cluster::new(plan, releases.clone()))), versions))
}

fn find(folder: &Path) -> Result<RabbitMq, String> {
    RabbitMq::find(Some(folder)).map_err(|error| match error {
        RabbitMqError::NoErlang(_) => {
            format!("{error}\nhelp: install Erlang, or use `odradek install rabbitmq VERSION`, which includes it")
        }
        _ => format!("{error}\nhelp: `odradek install rabbitmq VERSION` installs a release"),
    })
}

/// The original RabbitMQ of one run.
pub struct Cluster {
    releases: Arc<Releases>,
    observer: RefCell<Observer>,
    /// The latest process of each broker, with the lines of its unfinished status.
    processes: RefCell<Map<Name, (Weak<Probe>, String)>>,
}

impl Cluster {
    pub fn new(plan: &Plan, releases: Arc<Releases>) -> Cluster {
        Cluster { releases, observer: Observer::detailed(plan).into(), processes: RefCell::default() }
    }

    /// Whether the latest status of each broker counts all others as running.
    pub fn is_whole(&self) -> bool {
        self.observer.borrow().is_whole()
    }
}

impl Original for Cluster {
    fn launch(&self, run: &RunContext, node: Name, release: &str) -> Option<Launch> {
        let Releases { all, disks } = &*self.releases;
        let (_, current) = all.iter().find(|(name, _)| name == release).expect("each release of the plan is prepared");
        let id = broker_id(node).expect("each node of the cluster is a broker") as u32;
        Some(Launch { initial_files: disks.get(&node).cloned().unwrap_or_default(), ..launch(&run.plan, current, id) })
    }

    /// A node prints its status, so the task only owns the probe. A probe holds the run, which holds this cluster.
    fn observe(self: Rc<Self>, probe: Probe) -> LocalBoxFuture<()> {
        let (node, probe) = (probe.host.name(), Rc::new(probe));
        self.observer.borrow_mut().on_started(node);
        self.processes.borrow_mut().insert(node, (Rc::downgrade(&probe), String::new()));
        Box::pin(async move {
            let _probe = probe;
            std::future::pending().await
        })
    }

    fn read_status(&self, host: &Host, line: &str) -> bool {
        let (node, mut processes) = (host.name(), self.processes.borrow_mut());
        let Some((line, (probe, text))) = line.strip_prefix(STATUS_PREFIX).zip(processes.get_mut(&node)) else {
            return false;
        };
        if !line.trim().is_empty() {
            text.extend([line, "\n"]);
            return true;
        }
        let Some(probe) = probe.upgrade() else { return true };
        match Status::parse(&std::mem::take(text)) {
            Some(status) => {
                let events = self.observer.borrow_mut().on_status(node, status);
                events.into_iter().for_each(|kind| _ = probe.emit(node, kind));
            }
            None => {
                let (problem, subject) = (Name::new("bad-protocol"), Name::new("the node's status"));
                probe.emit(node, trace::EventKind::ProgramWarned { problem, subject });
            }
        }
        true
    }
}
