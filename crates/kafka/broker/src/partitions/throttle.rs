//! How fast replicas are copied that are not in sync yet (KIP-73): an operator limits that, so that a reassignment leaves room for clients.

use trace::Partition;

use crate::meter::Meter;

/// Whether a list such as `0:1,1:2`, or `*`, names this partition's replica on `broker`.
pub fn names(list: &str, partition: Partition, broker: i32) -> bool {
    let is_this = |item: &str| item.trim().split_once(':') == Some((&partition.index.to_string(), &broker.to_string()));
    !list.is_empty() && (list.trim() == "*" || list.split(',').any(is_this))
}

/// An end of a copy. Each has a limit of its own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Side {
    /// The log is led here, and a replica elsewhere copies it.
    Leader,
    /// The log is copied from its leader.
    Follower,
}

/// What went over on each side.
#[derive(Default)]
pub struct Throttles {
    leader: Meter,
    follower: Meter,
}

impl Throttles {
    pub fn of(&self, side: Side) -> &Meter {
        match side {
            Side::Leader => &self.leader,
            Side::Follower => &self.follower,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_names_replicas_by_partition_and_broker() {
        let partition = Partition::new("orders", 1);
        for (list, is_named) in [("*", true), ("0:1, 1:2", true), ("1:1,0:2", false), ("", false)] {
            assert_eq!(names(list, partition, 2), is_named, "{list}");
        }
    }
}
