//! The parts of a comparison that every queue broker shares: the measurements, which need only the events of clients and of leaders.

pub mod differences;
mod measure;
pub mod rows;
#[cfg(test)]
mod tests;
