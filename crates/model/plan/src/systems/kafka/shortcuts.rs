//! The functions that take no [`System`], and mean Kafka.

use crate::plan::catalogue::find_setting;
use crate::{Condition, Problem, Scope, Selector, Setting, System};

/// Kafka's setting `name` of `scope`.
pub fn find(scope: Scope, name: &str) -> Option<&'static Setting> {
    find_setting(System::Kafka, scope, name)
}

/// Every setting of Kafka: of brokers, ZooKeeper, topics, producers, consumers, groups.
pub fn all() -> impl Iterator<Item = &'static Setting> {
    System::Kafka.catalogue().all_settings()
}

impl Selector {
    /// Parses a selector of Kafka, such as `other(brokers)`. Names are checked against the scenario elsewhere.
    ///
    /// # Errors
    /// If the text is not a valid selector.
    #[inline]
    pub fn parse(text: &str) -> Result<Self, Problem> {
        Self::parse_for(System::Kafka, text)
    }
}

impl Condition {
    /// Parses a condition on Kafka, such as
    /// `isr(orders/1) == 1 or blocked(orders) > 10s`. `done(cut)` is short for `done(cut) == 1`, and a mark such
    /// as `send-failed` is true once the run has reached it.
    ///
    /// # Errors
    /// If the text is not a valid condition. Names are checked against the scenario elsewhere.
    #[inline]
    pub fn parse(text: &str) -> Result<Self, Problem> {
        Self::parse_for(System::Kafka, text)
    }
}

impl crate::Plan {
    /// Whether the plan is for a queue broker, and not for Kafka. Code that serves any kind of broker does not ask.
    pub fn has_queues(&self) -> bool {
        self.system != System::Kafka
    }
}
