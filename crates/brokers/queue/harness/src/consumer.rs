//! The part of the built-in consumer that does not depend on the protocol: its worker, its shutdown and its crashes.

use std::time::Duration;

use harness::context::RunState;
use host::{BoxFuture, Host};
use plan::{Plan, Subscriber};
use tokio::sync::SetOnce;
use trace::{EventId, EventKind, Name};

use super::services::REOPEN_DELAY;
use super::worker::{Exit, Worker};

/// The time that a stopping consumer waits for each response of its broker.
pub const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// One consumer process.
pub struct Consumer<'a> {
    /// The consumer's process.
    pub host: &'a Host,
    /// The state that survives restarts.
    pub state: &'a RunState,
    /// The consumer's options.
    pub subscriber: &'a Subscriber,
    /// Processes the deliveries.
    pub worker: Worker<'a>,
    /// The request to shut down.
    pub stopped: SetOnce<EventId>,
}

impl<'a> Consumer<'a> {
    /// Creates the state of one process of `consumer`.
    pub fn new(host: &'a Host, plan: &'a Plan, consumer: &'a plan::Consumer, state: &'a RunState) -> Consumer<'a> {
        let worker = Worker::new(host, plan, consumer, state);
        Consumer { host, state, subscriber: worker.subscriber, worker, stopped: SetOnce::new() }
    }

    /// Processes the deliveries that `receive` adds, and ends the process. `receive` returns after a request to shut down, and
    /// `close` runs when the work is finished.
    pub async fn run(&self, stop: BoxFuture<'_, EventId>, receive: BoxFuture<'_, ()>, close: BoxFuture<'_, ()>) {
        let receive = async {
            let forward_stop = async { self.stopped.set(stop.await).expect("a process is stopped once") };
            tokio::join!(biased; forward_stop, receive);
            self.worker.finish();
            std::future::pending().await
        };
        let exit = tokio::select! {
            biased;
            exit = receive => exit,
            exit = self.worker.run() => exit,
        };
        match exit {
            Exit::Finished => {
                close.await;
                self.host.exit(*self.stopped.wait().await);
            }
            Exit::Crashed(cause) => {
                self.state.report_failure(self.host);
                self.host.exit(cause);
            }
        }
    }

    /// Runs `future`, or returns `None` at a request to shut down.
    pub async fn unless_stopped<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            _ = self.stopped.wait() => None,
            output = future => Some(output),
        }
    }

    /// Waits before a subscription is repeated. Returns false if the connection is `closed` or a shutdown is requested first.
    pub async fn may_resubscribe(&self, closed: impl Future) -> bool {
        self.unless_stopped(self.host.timeout(REOPEN_DELAY, closed)).await.is_some_and(|closed| closed.is_err())
    }

    /// Records that a subscription has ended, and returns that event.
    #[inline]
    pub fn record_subscription_end(&self, queue: Name, reason: &str, cause: EventId) -> EventId {
        self.host.emit(cause, EventKind::SubscriptionEnded { queue, reason: Name::new(reason) })
    }
}
