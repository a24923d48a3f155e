//! The changes of partitions in a story.

use std::fmt;

use serde::{Deserialize, Serialize};
use trace::BrokerList;

/// The summary of many changes that cancel each other out.
pub(crate) const UNCHANGED: &str = "the same in the end";

/// The partitions that share a line.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionSet {
    /// For example `email/*`, `email/0,2 sms/1` or `334 of 1000 partitions of email`.
    pub label: String,
    /// The first topic, unless the label only counts its partitions.
    pub first_listed_topic: Option<String>,
}

/// The change of a partition during a burst or a chapter.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PartitionChange {
    /// The partition was created.
    Created,
    /// The partition was deleted.
    Deleted,
    /// The partition was deleted and created again.
    Recreated,
    /// Many changes have left the partition as it was.
    Unchanged,
    /// At least one of the fields has changed. Each pair has the old value and the new one.
    Updated {
        /// The id of the leader.
        leader: Option<[Option<i32>; 2]>,
        /// The leader epoch.
        epoch: Option<[i32; 2]>,
        /// The in-sync replicas.
        isr: Option<IsrChange>,
    },
}

/// The change of an ISR, which may end as it began.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IsrChange {
    /// The ISR before the change.
    pub old: BrokerList,
    /// The ISR after the change.
    pub new: BrokerList,
    /// The smallest ISR in between, if it shrank below both and did so once.
    pub smallest: Option<BrokerList>,
    /// The number of times that it shrank, if it shrank below both and did so repeatedly.
    pub shrinks: Option<usize>,
}

impl fmt::Display for PartitionChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (leader, epoch, isr) = match self {
            PartitionChange::Created => return f.write_str("created"),
            PartitionChange::Deleted => return f.write_str("deleted"),
            PartitionChange::Recreated => return f.write_str("deleted and created again"),
            PartitionChange::Unchanged => return f.write_str(UNCHANGED),
            PartitionChange::Updated { leader, epoch, isr } => (leader, epoch, isr),
        };
        if let Some(ids) = leader {
            let [old, new] = ids.map(|id| id.map_or("none".to_owned(), |id| id.to_string()));
            write!(f, "leader {old} -> {new}, ")?;
        }
        if let Some([old, new]) = epoch {
            write!(f, "epoch {old} -> {new}")?;
        }
        match isr {
            Some(isr) if epoch.is_some() => write!(f, "; {isr}"),
            Some(isr) => write!(f, "{isr}"),
            None => Ok(()),
        }
    }
}

impl fmt::Display for IsrChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ISR {} -> ", self.old)?;
        if let Some(smallest) = self.smallest {
            write!(f, "{smallest} -> ")?;
        }
        write!(f, "{}", self.new)?;
        if let Some(times) = self.shrinks {
            write!(f, ", shrank {times} times")?;
        }
        Ok(())
    }
}
