//! A replacement for the `rdkafka` crate: `rdkafka = { package = "odradek-rdkafka", ... }`.
//!
//! With `--cfg madsim`, this crate provides rdkafka's interface on top of Odradek's own client, with librdkafka's
//! settings, defaults and error codes. The client connects to the simulated cluster that the code runs in. In any other
//! build, this crate re-exports `rdkafka`.

#[cfg(madsim)]
mod simulated;

#[cfg(not(madsim))]
pub use rdkafka::*;
#[cfg(madsim)]
pub use simulated::*;

/// Awaits `future`. In a simulation, a spawned task needs this wrapper to make blocking calls, such as `flush` or
/// `BaseConsumer::poll`. A service's main task does not need it.
#[cfg(not(madsim))]
pub async fn blocking<T>(future: impl Future<Output = T>) -> T {
    future.await
}
