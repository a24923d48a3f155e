//! The figures that only Kafka has: leaders of partitions, generations of groups, and lag.

mod generations;
mod lag;
mod leaders;

pub use generations::count_generations;
pub use lag::Lag;
pub use leaders::{LeaderSpan, LeaderTracker, Leadership, leaderships};
