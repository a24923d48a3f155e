//! Timeouts, delivery opaques and other utility types.

use std::sync::Arc;
use std::time::Duration;

/// Returns the librdkafka version whose settings and defaults are simulated, as a number and as a string.
pub fn get_rdkafka_version() -> (i32, String) {
    (0x0210_00ff, "2.16.0 (simulated)".to_owned())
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

/// Selects Tokio in rdkafka. In a simulation, tasks always run on the simulator's runtime.
#[derive(Clone, Copy, Debug)]
pub struct TokioRuntime;

/// The runtime that clients use unless another is specified.
pub type DefaultRuntime = TokioRuntime;
