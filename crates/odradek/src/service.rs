//! Runs a user's function as the process of a simulated machine.

use std::fmt::Display;
use std::sync::Arc;

use harness::services::user::ServiceFn;
use send_wrapper::SendWrapper;

/// The value with which a service ends: `()`, or a `Result` whose error can be displayed.
pub trait ServiceOutput {
    /// Returns the error's text if the service has failed.
    fn into_error(self) -> Option<String>;
}

impl ServiceOutput for () {
    fn into_error(self) -> Option<String> {
        None
    }
}

impl<T, E: Display> ServiceOutput for Result<T, E> {
    fn into_error(self) -> Option<String> {
        // With the alternate flag, anyhow and eyre include the error's causes.
        self.err().map(|error| format!("{error:#}"))
    }
}

/// Names the type `!`, which stable Rust allows only as a return type.
pub trait Function {
    /// The return type.
    type Output;
}

impl<T> Function for fn() -> T {
    type Output = T;
}

/// The output of a service that never returns, such as `async { loop { ... } }`.
impl ServiceOutput for <fn() -> ! as Function>::Output {
    fn into_error(self) -> Option<String> {
        self
    }
}

/// Wraps `body`, so that it may make blocking calls and is restarted after an error.
pub fn entry_point<F>(body: impl Fn() -> F + Send + Sync + 'static) -> ServiceFn
where
    F: Future<Output: ServiceOutput> + 'static,
{
    Arc::new(move |host| {
        rdkafka::simulation::set_brokers(harness::context::user_process::service_bootstrap());
        let service = body();
        Box::pin(rdkafka::blocking(async move {
            if let Some(error) = service.await.into_error() {
                harness::context::user_process::report_service_error(&host, &error);
            }
        }))
    })
}

/// Completes when the calling service gets SIGTERM, as from a `shutdown` or `rolling-restart` fault. Call it once in each
/// process. SIGTERM kills a process that has not polled this future.
pub async fn sigterm() {
    let host = || host::current().expect("`odradek::sigterm` works only in a service that `Cluster::service` runs");
    SendWrapper::new(harness::context::user_process::wait_for_sigterm(host())).await;
}
