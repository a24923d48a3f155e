//! Describes the operator actions on a Kafka cluster.

use crate::FaultKind;

impl FaultKind {
    /// The topic that an operator's action applies to; `None` for other faults.
    pub fn operated_topic(&self) -> Option<&str> {
        match self {
            FaultKind::DeleteTopic { topic, .. }
            | FaultKind::CreateTopic { topic }
            | FaultKind::AddPartitions { topic, .. }
            | FaultKind::SetConfig { topic, .. }
            | FaultKind::ElectPreferred { topic }
            | FaultKind::Reassign { topic, .. } => Some(topic),
            _ => None,
        }
    }

    /// Describes an operator's action, such as `orders/0 to broker-4, broker-3`; `None` for other faults. The text
    /// appears in traces.
    pub fn describe_action(&self) -> Option<String> {
        Some(match self {
            FaultKind::CreateTopic { topic } | FaultKind::ElectPreferred { topic } => topic.clone(),
            FaultKind::DeleteTopic { topic, recreate: None } => topic.clone(),
            FaultKind::DeleteTopic { topic, recreate: Some(after) } => format!("{topic}, created again after {after}"),
            FaultKind::AddPartitions { topic, partitions } => format!("{topic}, {partitions} from then on"),
            FaultKind::SetConfig { topic, config } => {
                let given = config.given().map(|(name, value)| format!("{name}={value}"));
                format!("{topic}, {} from then on", given.collect::<Vec<_>>().join(", "))
            }
            FaultKind::Reassign { topic, partition, replicas, throttle } => {
                let brokers: Vec<String> = replicas.iter().map(|id| format!("broker-{id}")).collect();
                let limit = throttle.map_or(String::new(), |throttle| format!(", at most {throttle}"));
                format!("{topic}/{partition} to {}{limit}", brokers.join(", "))
            }
            _ => return None,
        })
    }
}
