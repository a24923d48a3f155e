//! Polls the files in which the brokers report their status, and records the changes as events.

use std::sync::Arc;
use std::time::Duration;

use host::real::RealWorld;
use original::activemq::observer::Observer;
use original::activemq::status::Status;
use plan::Plan;
use trace::{EventId, Name, broker_name};

use crate::machines::Machines;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Starts the task, which polls until the run ends.
pub fn start(world: &RealWorld, machines: &Arc<Machines>, plan: &Plan) {
    let (mut observer, machines, recorder) = (Observer::new(plan), machines.clone(), world.clone());
    let brokers: Vec<Name> = (1..=plan.machines().brokers as i32).map(broker_name).collect();
    world.spawn(async move {
        loop {
            // The nodes are registered after this task is spawned.
            tokio::time::sleep(POLL_INTERVAL).await;
            for broker in brokers.iter().copied() {
                let status = read_status(&machines, broker.as_str()).filter(|_| recorder.is_up(broker));
                for (node, kind) in observer.on_status(broker, status) {
                    recorder.emit_for(node, EventId::ROOT, kind);
                }
            }
        }
    });
}

/// The latest status of a machine's running process; `None` until that process waits for the lock.
pub fn read_status(machines: &Machines, name: &str) -> Option<Status> {
    let text = std::fs::read_to_string(machines.folder(name).join("status")).ok()?;
    let status = Status::parse(&text).unwrap_or_else(|| panic!("{name} wrote an invalid status: {text}"));
    (machines.process_id(name) == Some(status.process)).then_some(status)
}
