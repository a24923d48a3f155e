//! The field by which builds that knew only Kafka and RabbitMQ told them apart in stored results.

use plan::System;
use serde::{Deserialize, Serialize};

use crate::system::NO_SYSTEM;

/// The field `has_queues` of a sweep's lines and rows. It is still written for the readers of these files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct QueueFlag {
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_queues: bool,
}

impl QueueFlag {
    pub fn of(system: Option<System>) -> QueueFlag {
        QueueFlag { has_queues: matches!(system, Some(System::RabbitMq | System::ActiveMq)) }
    }

    /// The system of a result with this flag and this stored `name`, which is empty in old results. `None` if the run had
    /// no cluster.
    pub fn system(self, name: &str) -> Option<System> {
        let without_name = if self.has_queues { System::RabbitMq } else { System::Kafka };
        (name != NO_SYSTEM).then(|| System::parse(name).unwrap_or(without_name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::system::stored_name;

    #[test]
    fn the_name_decides_the_system_and_without_one_the_flag_does() {
        for system in System::ALL.iter().copied().map(Some).chain([None]) {
            assert_eq!(QueueFlag::of(system).system(stored_name(system)), system);
        }
        let of_old_result = |json| serde_json::from_str::<QueueFlag>(json).unwrap().system("");
        assert_eq!(of_old_result("{}"), Some(System::Kafka));
        assert_eq!(of_old_result(r#"{"has_queues":true}"#), Some(System::RabbitMq));
    }
}
