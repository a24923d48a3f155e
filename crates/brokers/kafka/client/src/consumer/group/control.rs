//! Lets the application take part in rebalances as with librdkafka: a revocation lasts until the application's commits
//! have completed, and a subscription may mix names and regular expressions.

use sorted::Set;
use trace::{EventId, Name};

use super::super::{Consumer, Shared};
use super::coordinator::Group;
use super::pattern::Pattern;
use super::rebalance::Revocation;
use crate::config::GroupProtocol;

impl Consumer {
    /// Subscribes to topics by name and, for entries that begin with `^`, by regular expression. Partitions that were
    /// added with [`Consumer::add_partitions`] stay. Has no effect without a `group.id`. With the consumer protocol
    /// the coordinator matches the expressions, against whole names.
    ///
    /// # Errors
    /// The description of a regular expression's syntax error.
    pub fn subscribe_matching(&self, entries: &[&str]) -> Result<(), String> {
        let Some(group) = &self.shared.group else { return Ok(()) };
        let network = &self.shared.network;
        let (expressions, names): (Vec<&str>, Vec<&str>) = entries.iter().partition(|entry| entry.starts_with('^'));
        if !expressions.is_empty() && group.config.protocol != GroupProtocol::Classic {
            let topics: Vec<Name> = names.into_iter().map(Name::new).collect();
            self.shared.subscribe_on_broker(group, &topics, format!("({})", expressions.join(")|(")));
        } else if !expressions.is_empty() {
            group.set_subscription(Some(Pattern::from_entries(entries)?), Set::new());
            group.matched_version.set(network.with_metadata(|metadata| metadata.version()));
            network.with_metadata(|metadata| metadata.track_all_topics());
            network.request_refresh(EventId::ROOT);
        } else {
            group.set_subscription(None, entries.iter().map(|topic| Name::new(topic)).collect());
            entries.iter().for_each(|topic| network.track_topic(Name::new(topic), EventId::ROOT));
        }
        self.shared.poll_wakeup.notify_waiters();
        Ok(())
    }

    /// The entries that match no topic, of a subscription with a regular expression. Returns `None` if the metadata has
    /// not changed since the last call or the subscription.
    pub fn unmatched_entries(&self) -> Option<Vec<String>> {
        let group = self.shared.group.as_ref()?;
        let pattern = group.pattern.borrow();
        let pattern = pattern.as_ref()?;
        self.shared.network.with_metadata(|metadata| {
            let is_new = group.matched_version.replace(metadata.version()) != metadata.version();
            is_new.then(|| {
                let topics: Vec<Name> = metadata.topics().filter(|topic| !metadata.is_missing(*topic)).collect();
                pattern.unmatched_entries(&topics)
            })
        })
    }

    /// Clears the subscription without waiting. The member leaves now if it owns no partitions, and otherwise at the
    /// [`Consumer::resume_rebalance`] that follows their revocation.
    pub fn begin_unsubscribe(&self) {
        if let Some(group) = &self.shared.group {
            group.set_subscription(None, Set::new());
            self.shared.leave_if_unsubscribed(group);
            self.shared.poll_wakeup.notify_waiters();
        }
    }

    /// Keeps polls from advancing a rebalance. Without this, a commit that is retried after the member has rejoined
    /// could overwrite the offsets of a partition's next owner.
    pub fn suspend_rebalance(&self) {
        if let Some(group) = &self.shared.group {
            group.is_rebalance_suspended.set(true);
        }
    }

    /// Undoes [`Consumer::suspend_rebalance`], and completes the revocation that the last poll announced.
    pub fn resume_rebalance(&self) {
        let Some(group) = &self.shared.group else { return };
        group.is_rebalance_suspended.set(false);
        if let Revocation::Notified(partitions) | Revocation::Confirmed(partitions) = group.revocation.take() {
            self.shared.drop_partitions(group, &partitions, self.is_assignment_lost());
        }
        self.shared.leave_if_unsubscribed(group);
        self.shared.poll_wakeup.notify_waiters();
    }

    /// Whether the consumer is subscribed and is joining its group, or knows that it must.
    pub fn is_rebalancing(&self) -> bool {
        self.shared.group.as_ref().is_some_and(|group| group.is_subscribed() && !group.membership.borrow().is_steady())
    }

    /// Whether the group has assigned partitions to this member that were not revoked yet.
    pub fn owns_partitions(&self) -> bool {
        self.shared.group.as_ref().is_some_and(|group| !group.membership.borrow().owned().is_empty())
    }

    /// Whether the member has lost its partitions, and no poll has reported that yet.
    pub fn is_assignment_lost(&self) -> bool {
        let is_expelled = |group: &Group| group.membership.borrow().generation() < 0;
        self.owns_partitions() && self.shared.group.as_ref().is_some_and(is_expelled)
    }

    /// Returns true once for each time that the member left its group because `max.poll.interval.ms` had passed.
    pub fn take_poll_interval_exceeded(&self) -> bool {
        self.shared.group.as_ref().is_some_and(|group| group.poll_interval_exceeded.take())
    }

    /// Restarts `max.poll.interval.ms`, as a poll does.
    pub fn restart_poll_interval(&self) {
        if let Some(group) = &self.shared.group {
            group.membership.borrow_mut().restart_poll_interval(self.shared.host.now());
        }
    }
}

impl Shared {
    fn leave_if_unsubscribed(&self, group: &Group) {
        let mut membership = group.membership.borrow_mut();
        if group.pattern.borrow().is_none() && !membership.has_subscription() && membership.owned().is_empty() {
            let cause = group.latest_cause();
            if let Some(member) = membership.leave(cause) {
                group.send_leave_group(member, cause, "the consumer unsubscribed from all topics", None);
            }
        }
    }
}
