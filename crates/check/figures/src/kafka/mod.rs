//! The figures that only Kafka has: leaders of partitions, generations of groups, lag, and the life of a record.

mod generations;
mod lag;
mod leaders;
pub mod life;

pub use generations::count_generations;
pub use lag::Lag;
pub use leaders::{LeaderSpan, LeaderTracker, Leadership, leaderships};
