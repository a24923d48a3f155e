//! Finds a name that a client of ActiveMQ gives both to a durable subscription and to one that is not durable.

use outcome::{CheckKind, CheckRecord};
use sorted::Set;
use trace::{EventKind, Name, QueueType};

/// The names and the durability of the queues in a shared store.
#[derive(Default)]
pub struct SubscriptionNames(Set<(Name, bool)>);

impl SubscriptionNames {
    pub fn observe(&mut self, kind: &EventKind) {
        if let EventKind::QueueDeclared { queue, queue_type: QueueType::Shared, durable, .. } = *kind {
            self.0.insert((queue, durable));
        }
    }

    pub fn unmade_check(&self) -> Option<CheckRecord> {
        let (queue, _) = self.0.iter().find(|(queue, durable)| *durable && self.0.contains(&(*queue, false)))?;
        let reason = format!(
            "{queue} names both a durable subscription and one that is not durable, so the trace shows them as one queue. \
             Give them different names"
        );
        Some(CheckRecord::held(CheckKind::Always, "one-holder").not_checked(reason))
    }
}

#[cfg(test)]
mod tests {
    use trace::BrokerList;

    use super::*;

    #[test]
    fn only_a_name_with_both_kinds_of_subscription_leaves_one_holder_unchecked() {
        let mut names = SubscriptionNames::default();
        for (name, durable) in
            [("a:both", true), ("a:both", false), ("a:kept", true), ("a:kept", true), ("a:live", false)]
        {
            let (queue, queue_type, members) = (Name::new(name), QueueType::Shared, BrokerList::new([1]));
            names.observe(&EventKind::QueueDeclared { queue, queue_type, durable, members, index: 0 });
        }
        assert!(names.unmade_check().is_some_and(|check| check.reason.starts_with("a:both names")));
    }
}
