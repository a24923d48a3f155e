//! The part of a real run's plan that only Kafka has.

/// A topic that brokers create by themselves. Its assignment decides which broker coordinates a group, a transaction or a share partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InternalTopic {
    pub name: &'static str,
    pub assignment: Vec<Vec<u32>>,
    /// The settings that Kafka's coordinators create it with.
    pub configs: Vec<(&'static str, String)>,
}
