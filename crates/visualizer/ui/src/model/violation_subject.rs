//! Reads the subject of a violation from a trace. The stored event has no field for it, and begins its summary with `SUBJECT: `.

use trace::{Name, Partition};

use super::ViolationItem;

impl ViolationItem {
    /// The partition in which the violation occurred, if it names one.
    pub(crate) fn partition(&self) -> Option<Partition> {
        partition_in(&self.summary)
    }

    /// Whether the violation occurred in this queue.
    pub(crate) fn is_in_queue(&self, queue: Name) -> bool {
        self.summary.strip_prefix(queue.as_str()).is_some_and(|rest| rest.starts_with(": "))
    }
}

fn partition_in(summary: &str) -> Option<Partition> {
    let (subject, _) = summary.split_once(": ")?;
    let (topic, index) = subject.rsplit_once('/')?;
    Some(Partition::new(topic, index.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_partition_is_parsed_from_a_violation_summary() {
        let summary = "orders/0: broker-3 leads epoch 2 without 1 committed record, the first at offset 141 of epoch 0";
        assert_eq!(partition_in(summary), Some(Partition::new("orders", 0)));
        assert_eq!(partition_in("nothing here"), None);
    }
}
