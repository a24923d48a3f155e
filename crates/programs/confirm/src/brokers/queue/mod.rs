//! The parts of a comparison that every queue broker shares: the measurements, which need only the events of clients and of leaders.

pub mod differences;
pub mod measure;
pub mod rows;
#[cfg(test)]
mod tests;

pub use original::queue as observable;

/// The words of one kind of broker in rows and obstacles.
pub struct Labels {
    /// Describes a message for which the broker has taken responsibility.
    pub confirmed: &'static str,
    /// The broker's positive responses to a producer.
    pub confirms: &'static str,
    /// Describes a message that the broker has refused.
    pub nacked: &'static str,
    /// A broker's process, with its article.
    pub process: &'static str,
    /// The advice for an outage that the start of that process has made longer.
    pub slow_start_advice: &'static str,
}
