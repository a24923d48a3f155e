//! Tests that use Kafka's crates (`wire`, `broker`, `client`) directly.

mod catalogues;
mod data_directory;
mod setting_ranges;
