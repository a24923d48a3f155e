//! Runs the final read, and decides when it is over.
//!
//! The auditor stays subscribed to all queues until all of them are empty at once. So a message that moves from one queue to another
//! is read in one of them. Each message is recorded before it is acknowledged.

use std::cell::Cell;
use std::time::Duration;

use futures_util::future::join_all;
use harness::context::RunContext;
use host::{BoxFuture, Host, Time};
use plan::{Core, Plan};
use trace::{DrainOutcome, EventId, EventKind, Name, broker_name};

/// The name of the node that performs the final read.
pub(crate) const AUDITOR: &str = "auditor";
/// The interval at which idle queues are inspected.
pub const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The time after which a broker that does not respond is given up for the next one.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of deliveries that the auditor takes before it acknowledges one.
pub const PREFETCH: u16 = 1000;
/// The longest duration of the final read.
const AUDIT_TIMEOUT: Duration = Duration::from_secs(600);
/// The final read ends after this long without a message. A broker finds a dead peer or client within this time.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(90);
/// The time for which all queues must stay empty. It covers a dead letter's way to its next queue.
const QUIET_TIME: Duration = Duration::from_secs(1);

/// The latest knowledge about a queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// The queue has ready messages, or no broker serves it.
    Unfinished,
    /// No message is ready, but the broker has not yet removed another consumer, which may hold some.
    Shared,
    /// The queue has no message and no other consumer.
    Empty,
    /// The queue does not exist.
    Missing,
}

/// Starts the auditor, and waits for its end.
pub(crate) async fn run_auditor(run: &RunContext, cause: EventId) {
    run.world.start(AUDITOR, cause);
    // The auditor ends itself in time; this limit is for one that hangs.
    run.wait_until_down(&[Name::new(AUDITOR)], 2 * AUDIT_TIMEOUT.as_nanos() as u64).await;
}

/// The progress of the final read.
pub struct Audit<'a> {
    /// The auditor's process.
    pub host: &'a Host,
    /// The ids of the brokers in the live core.
    pub brokers: Vec<u32>,
    /// The queues of the plan, and those that it leaves to programs.
    pub queues: Vec<(Name, Cell<Status>)>,
    /// The time of the latest delivery from any queue.
    last_message: Cell<Time>,
}

impl<'a> Audit<'a> {
    /// Begins the final read of the plan's queues.
    pub fn new(host: &'a Host, plan: &Plan) -> Audit<'a> {
        let is_in_core = |id: &u32| match &plan.phases.core {
            Core::Nodes(names) => names.iter().any(|name| name == broker_name(*id as i32).as_str()),
            Core::All | Core::Random => true,
        };
        let brokers = (1..=plan.machines().brokers).filter(is_in_core).collect();
        let queues = plan.queueing().queues.iter().map(|queue| &queue.name).chain(&plan.undeclared);
        let queues = queues.map(|name| (Name::new(name), Cell::new(Status::Unfinished)));
        Audit { host, brokers, queues: queues.collect(), last_message: Cell::new(host.now()) }
    }

    /// Runs the readers until all queues are read, records the result for each, and ends the process.
    pub async fn run(&self, readers: Vec<BoxFuture<'_, ()>>) {
        let mut readers = std::pin::pin!(join_all(readers));
        tokio::select! {
            biased;
            _ = &mut readers => {}
            () = self.wait_until_done() => {}
        }
        for (queue, status) in &self.queues {
            let outcome = match status.get() {
                Status::Empty | Status::Shared => DrainOutcome::Complete,
                Status::Missing => DrainOutcome::Missing,
                Status::Unfinished => DrainOutcome::Unavailable,
            };
            self.host.emit(self.host.started(), EventKind::QueueDrained { queue: *queue, outcome });
        }
        self.host.exit(self.host.started());
    }

    /// Records a message that a queue delivered.
    pub fn on_message(&self, queue: Name, status: &Cell<Status>, message: u64, cause: EventId) -> EventId {
        self.last_message.set(self.host.now());
        status.set(Status::Unfinished);
        self.host.emit(cause, EventKind::MessageDrained { queue, message })
    }

    async fn wait_until_done(&self) {
        let (deadline, mut last_busy) = (self.host.now() + AUDIT_TIMEOUT, self.host.now());
        loop {
            self.host.sleep(POLL_INTERVAL).await;
            let (now, last_message) = (self.host.now(), self.last_message.get());
            if self.queues.iter().any(|(_, status)| matches!(status.get(), Status::Unfinished | Status::Shared)) {
                last_busy = now;
            }
            if now - last_busy.max(last_message) >= QUIET_TIME || now - last_message >= IDLE_TIMEOUT || now >= deadline
            {
                return;
            }
        }
    }
}
