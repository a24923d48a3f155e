//! Prepares releases of ActiveMQ for a plan, and runs them in simulated time.

use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use harness::context::RunContext;
use host::{Framing, Host, LocalBoxFuture};
use plan::{Plan, STORE_NODE};
use program_harness::original::{Launch, Original, Probe};
use scenario::Scenario;
use sorted::Map;
use trace::{EventKind, Name, broker_id};

use super::connectors;
use super::launcher::Runnable;
use super::observer::Observer;
use super::release::{ActiveMq, ActiveMqError};
use super::status::{PREFIX, Status};
use super::store::Store;
use crate::java::{self, archive::ClassArchive};
use crate::product::Folders;
use crate::{NewOriginal, Train};

/// The releases of a run, each under its name in the plan.
type Releases = Vec<(String, Runnable)>;

/// See [`crate::product::Product::prepare`].
pub fn prepare(plan: &Plan, folders: &Folders, train: Train<'_>) -> Result<(NewOriginal, Vec<String>), String> {
    let found = folders.iter().map(|(_, folder)| find(folder)).collect::<Result<Vec<_>, _>>()?;
    found.iter().try_for_each(|release| connectors::check(plan, release))?;
    let (plugins, mut releases) = (java::plugin_jars(plan)?, Releases::new());
    for ((name, _), release) in folders.iter().zip(&found) {
        let help = "use ActiveMQ Classic 5.16 or later with the jars of all its dependencies, and a complete JDK";
        let mut runnable = with_archive(release, train)
            .map_err(|error| format!("cannot prepare {}: {error}\nhelp: {help}", release.title()))?;
        runnable.jars.extend(plugins.clone());
        releases.push((name.clone(), runnable));
    }
    Ok((new_original(releases), found.iter().map(|release| release.version.clone()).collect()))
}

fn find(folder: &Path) -> Result<ActiveMq, String> {
    ActiveMq::find(folder).map_err(|error| match error {
        ActiveMqError::NoJdk => format!("{error}\nhelp: on Debian and Ubuntu, the package is default-jdk-headless"),
        _ => format!("{error}\nhelp: `odradek install activemq VERSION` creates such a folder"),
    })
}

fn with_archive(release: &ActiveMq, train: Train<'_>) -> Result<Runnable, String> {
    let training = Scenario::parse("training.toml", include_str!("training.toml"), &Default::default());
    let training = training.and_then(|it| it.resolve(1, None)).unwrap_or_else(|error| panic!("{error}"));
    let mut runnable = Runnable::new(release)?;
    let new = new_original(vec![("training".into(), runnable.clone())]);
    runnable.archive = ClassArchive::get(&runnable.jars, &training, new, train)?;
    Ok(runnable)
}

fn new_original(releases: Releases) -> NewOriginal {
    let releases = Arc::new(releases);
    Arc::new(move |plan| {
        let (store, statuses) = Default::default();
        Rc::new(Cluster { releases: releases.clone(), store, observer: Observer::new(plan).into(), statuses })
    })
}

/// The original ActiveMQ of one run.
struct Cluster {
    releases: Arc<Releases>,
    store: Rc<Store>,
    observer: RefCell<Observer>,
    /// The status of each broker's latest process.
    statuses: RefCell<Map<Name, Status>>,
}

impl Original for Cluster {
    fn launch(&self, run: &RunContext, node: Name, release: &str) -> Option<Launch> {
        let (_, current) = self.releases.iter().find(|(name, _)| name == release).expect("each release is prepared");
        Some(current.launch(&run.plan, broker_id(node)? as u32))
    }

    fn framing(&self, port: u16) -> Option<Framing> {
        (port == activemq_harness::JMS_PRODUCER_PORT).then(activemq_harness::amqp_framing)
    }

    fn observe(self: Rc<Self>, probe: Probe) -> LocalBoxFuture<()> {
        if probe.host.name().as_str() == STORE_NODE {
            return self.store.serve(&probe);
        }
        let status = Status { process: probe.host.incarnation(), ..Status::default() };
        self.statuses.borrow_mut().insert(probe.host.name(), status);
        self.store.mount(probe)
    }

    fn read_status(&self, host: &Host, line: &str) -> bool {
        let mut statuses = self.statuses.borrow_mut();
        let status = statuses.get_mut(&host.name()).expect("the process is observed");
        let was_primary = status.is_primary();
        if line.strip_prefix(PREFIX).and_then(|line| status.apply(line)).is_none() {
            return false;
        }
        let mut cause = self.store.grant().filter(|_| status.is_primary()).unwrap_or(host.started());
        for (node, kind) in self.observer.borrow_mut().on_status(host.name(), Some(status.clone())) {
            // The store reports its lock itself, and the start of a standby is no change of its role.
            if node == host.name() && (was_primary || kind != (EventKind::PrimaryChanged { is_primary: false })) {
                cause = host.emit(cause, kind);
            }
        }
        true
    }
}
