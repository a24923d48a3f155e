//! Kafka has no painters of its own: `layout/kafka/rows.rs` builds its rows.
