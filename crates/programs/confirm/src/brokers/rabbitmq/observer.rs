//! Polls the nodes' status files, and records their changes as events.

use std::sync::Arc;
use std::time::Duration;

use host::real::RealWorld;
use original::rabbitmq::observer::Observer;
use original::rabbitmq::status::Status;
use plan::Plan;
use trace::{EventId, Name};

use crate::machines::Machines;

/// The name of the file in a machine's folder to which its node writes its status.
pub const STATUS_FILE: &str = "status";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Starts the task, which polls until the run ends.
pub fn start(world: &RealWorld, machines: &Arc<Machines>, plan: &Plan) {
    let brokers: Vec<Name> = plan.group("brokers").unwrap_or_default().iter().map(|name| Name::new(name)).collect();
    let (mut observer, machines, recorder) = (Observer::new(plan), machines.clone(), world.clone());
    world.spawn(async move {
        loop {
            // The nodes are registered after this task is spawned.
            tokio::time::sleep(POLL_INTERVAL).await;
            for &node in brokers.iter().filter(|node| recorder.is_up(**node)) {
                let events = read_status(&machines, node.as_str()).map(|status| observer.on_status(node, status));
                events.into_iter().flatten().for_each(|kind| _ = recorder.emit_for(node, EventId::ROOT, kind));
            }
        }
    });
}

/// The latest status of a machine's running process; `None` until that process has finished starting.
pub fn read_status(machines: &Machines, name: &str) -> Option<Status> {
    let text = std::fs::read_to_string(machines.folder(name).join(STATUS_FILE)).ok()?;
    let status = Status::parse(&text).unwrap_or_else(|| panic!("{name} wrote an invalid status: {text}"));
    (machines.process_id(name) == Some(status.process)).then_some(status)
}
