//! Defines the subject of a violation.

use serde::{Deserialize, Serialize};

use crate::{Name, Partition};

/// The part of a run in which a violation occurred.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    /// No single partition, queue or flow.
    Run,
    /// A partition of a topic.
    Partition(Partition),
    /// A queue, or the exchange of a message that reached none.
    Queue(Name),
    /// The flow with this name.
    Flow(Name),
}

impl Subject {
    /// The partition, if the subject is one.
    pub fn partition(&self) -> Option<Partition> {
        match self {
            Subject::Partition(partition) => Some(*partition),
            _ => None,
        }
    }

    /// The topic of a partition, or the queue.
    pub fn topic_or_queue(&self) -> Option<Name> {
        match self {
            Subject::Partition(partition) => Some(partition.topic),
            Subject::Queue(queue) => Some(*queue),
            Subject::Run | Subject::Flow(_) => None,
        }
    }
}
