//! Timeouts, delivery opaques and other utility types.

use std::ops::SubAssign;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use send_wrapper::SendWrapper;

use super::node;

/// Returns the librdkafka version whose settings and defaults are simulated, as a number and as a string.
pub fn get_rdkafka_version() -> (i32, String) {
    (0x0210_00ff, "2.16.0 (simulated)".to_owned())
}

/// Returns the milliseconds between the Unix epoch and `time`, or 0 for an earlier time.
#[allow(clippy::disallowed_types, reason = "services use SystemTime, which madsim simulates")]
pub fn millis_to_epoch(time: std::time::SystemTime) -> i64 {
    i64::try_from(time.duration_since(std::time::UNIX_EPOCH).unwrap_or_default().as_millis()).unwrap_or(i64::MAX)
}

/// Returns the time on the simulated machine's wall clock, in milliseconds since the Unix epoch.
pub fn current_time_millis() -> i64 {
    node::host().wall()
}

/// The timeout of an operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Timeout {
    /// Time out after this duration.
    After(Duration),
    /// Wait indefinitely, which in a simulation means one year.
    Never,
}

impl Timeout {
    pub(super) fn duration(self) -> Duration {
        const FOREVER: Duration = Duration::from_secs(365 * 24 * 3_600);
        match self {
            Timeout::After(duration) => duration.min(FOREVER),
            Timeout::Never => FOREVER,
        }
    }
}

impl SubAssign for Timeout {
    fn sub_assign(&mut self, other: Timeout) {
        match (self, other) {
            (Timeout::After(duration), Timeout::After(other)) => *duration -= other,
            (Timeout::Never, Timeout::After(_)) => {}
            (_, Timeout::Never) => panic!("cannot subtract `Timeout::Never`"),
        }
    }
}

impl From<Duration> for Timeout {
    fn from(duration: Duration) -> Timeout {
        Timeout::After(duration)
    }
}

impl From<Option<Duration>> for Timeout {
    fn from(duration: Option<Duration>) -> Timeout {
        duration.map_or(Timeout::Never, Timeout::After)
    }
}

/// A value that can be attached to a record, and is passed back with the record's delivery report.
pub trait IntoOpaque: Send + Sync + Sized + 'static {}

impl IntoOpaque for () {}
impl IntoOpaque for usize {}
impl<T: Send + Sync + 'static> IntoOpaque for Box<T> {}
impl<T: Send + Sync + 'static> IntoOpaque for Arc<T> {}

/// A runtime on which rdkafka spawns tasks and waits. The simulated clients always use the simulator's.
pub trait AsyncRuntime: Send + Sync + 'static {
    /// The future that [`AsyncRuntime::delay_for`] returns.
    type Delay: Future<Output = ()> + Send;

    /// Runs `task` in the background.
    fn spawn<T: Future<Output = ()> + Send + 'static>(task: T);

    /// Returns a future that completes after `duration`.
    fn delay_for(duration: Duration) -> Self::Delay;
}

impl AsyncRuntime for TokioRuntime {
    type Delay = Pin<Box<dyn Future<Output = ()> + Send>>;

    fn spawn<T: Future<Output = ()> + Send + 'static>(task: T) {
        node::host().spawn("rdkafka task", task);
    }

    fn delay_for(duration: Duration) -> Self::Delay {
        let host = node::host();
        let deadline = host.now() + duration;
        Box::pin(SendWrapper::new(async move { host.sleep_until(deadline).await }))
    }
}

/// rdkafka's runtime without Tokio. In a simulation there is no difference.
pub type NaiveRuntime = TokioRuntime;

/// Selects Tokio in rdkafka. In a simulation, tasks always run on the simulator's runtime.
#[derive(Clone, Copy, Debug)]
pub struct TokioRuntime;

/// The runtime that clients use unless another is specified.
pub type DefaultRuntime = TokioRuntime;
