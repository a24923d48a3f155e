//! Proposes safe values for harmful settings. A broker reads `activemq.xml` when it starts.

use std::collections::BTreeSet;

use deployment::Sourced;
use deployment::activemq::{Cluster, Destination, Setting};

use crate::activemq::DEFAULT_LOCK_MILLIS;
use crate::activemq::failure_scenarios::{Cause, causes_of_erasure};
use crate::activemq::shape::is_reached;
use crate::queues::subject;
use crate::subject::Remedy;
use crate::{Change, Failure, Rollout};

/// A harmful setting, with the texts of its remedy.
pub(super) struct Rule {
    name: &'static str,
    is_harmful: fn(Setting) -> bool,
    /// The title. The setting of a policy is followed by its destinations.
    title: &'static str,
    summary: &'static str,
    caveat: &'static str,
    metric: &'static str,
    is_optional: bool,
}

pub(super) const PERSISTENCE: Rule = Rule {
    name: "not-persistent",
    is_harmful: |it| it == Setting::NotPersistent,
    title: "The broker keeps messages only in memory",
    summary: "a persistent store",
    caveat: "Each persistent send then waits for the disk.",
    metric: "the broker's attribute Persistent is false",
    is_optional: false,
};

pub(super) const DELETION: Rule = Rule {
    name: "delete-on-startup",
    is_harmful: |it| it == Setting::DeletesOnStartup,
    title: "Each start of a broker deletes all messages",
    summary: "deleteAllMessagesOnStartup=false",
    caveat: "",
    metric: "TotalMessageCount falls to 0 when UptimeMillis does",
    is_optional: false,
};

pub(super) const SYNC: Rule = Rule {
    name: "unsynced-journal",
    is_harmful: |it| it == Setting::UnsyncedJournal,
    title: "KahaDB acknowledges messages before they are on disk",
    summary: "a sync of the journal for each send",
    caveat: "Each persistent send then waits for the disk, so measure the throughput first.",
    metric: "none shows writes that are not synced",
    is_optional: false,
};

pub(super) const TAKEOVER: Rule = Rule {
    name: "slow-takeover",
    is_harmful: |it| matches!(it, Setting::LockInterval(millis) if millis > DEFAULT_LOCK_MILLIS),
    title: "A standby tries the lock too seldom",
    summary: "lockAcquireSleepInterval=10000",
    caveat: "",
    metric: "the attribute Slave is true on all brokers that run",
    is_optional: false,
};

pub(super) const SUBSCRIPTIONS: Rule = Rule {
    name: "subscription-timeout",
    is_harmful: |it| matches!(it, Setting::SubscriptionTimeout(_)) && is_reached(it),
    title: "The broker deletes a durable subscription that is offline, with its messages",
    summary: "no offlineDurableSubscriberTimeout",
    caveat: "A timeout that outlasts the longest absence helps too. Without one, an abandoned subscription fills the store.",
    metric: "InactiveDurableTopicSubscribers is not empty",
    is_optional: false,
};

pub(super) const DEAD_LETTERS: Rule = Rule {
    name: "no-dead-letters",
    is_harmful: |it| it == Setting::DiscardsDeadLetters,
    title: "Dead letters are discarded",
    summary: "dead letters go to ActiveMQ.DLQ",
    caveat: "Someone has to read that queue, or it fills the store.",
    metric: "ExpiredCount rises; none counts the messages that consumers give up",
    is_optional: false,
};

pub(super) const EXPIRED: Rule = Rule {
    name: "message-ttl",
    is_harmful: |it| it == Setting::DiscardsExpired,
    title: "The broker gives messages a time to live, and discards the expired ones",
    summary: "processExpired=true",
    caveat: "Expired messages then go to the dead-letter queue. If they are worthless, accept this finding.",
    metric: "ExpiredCount rises",
    is_optional: false,
};

/// A broker that stops producers at a limit works as intended, so the changes of limits are optional.
pub(super) const STORE_LIMIT: Rule = Rule {
    name: "store-limit",
    is_harmful: |it| matches!(it, Setting::StoreLimit(_)) && is_reached(it),
    title: "A backlog fills the store, which stops the producers of all destinations",
    summary: "a storeUsage limit of 100 gb",
    caveat: "The broker lowers the limit to the free space of its disk when it starts.",
    metric: "StorePercentUsage > 70",
    is_optional: true,
};

pub(super) const CURSOR: Rule = Rule {
    name: "memory-cursor",
    is_harmful: |it| it == Setting::MemoryCursor,
    title: "A backlog is held in memory, and stops the producers at the memory limit",
    summary: "a cursor that leaves the backlog in the store",
    caveat: "",
    metric: "MemoryPercentUsage > 70",
    is_optional: true,
};

impl Rule {
    /// Changes every line with the harmful setting; `None` if there is none.
    pub fn remedy(&self, cluster: &Cluster) -> Option<Remedy<Cluster>> {
        let is_harmful = self.is_harmful;
        let has_it = |settings: &[Sourced<Setting>]| settings.iter().any(|it| is_harmful(it.value));
        let policies = cluster.destinations.iter().flat_map(|destination| &destination.policy);
        let lines: Vec<_> = cluster.settings.iter().chain(policies).filter(|it| is_harmful(it.value)).collect();
        let location = lines.first()?.origin.location().cloned();
        let edits: BTreeSet<_> = lines.iter().filter_map(|it| Some(it.site.as_ref()?.edit("", ""))).collect();
        let is_affected = |it: &&Destination| !has_it(&cluster.settings) && has_it(&it.policy);
        let labels: Vec<String> = cluster.destinations.iter().filter(is_affected).map(|it| it.label.clone()).collect();
        let member_id = |label: &String| format!("{}/{}", self.name, label.replace(char::is_whitespace, "_"));
        let member_ids: Vec<String> = labels.iter().map(member_id).collect();
        let scope = if labels.is_empty() { String::new() } else { format!(" for {}", subject(&labels)) };
        Some(Remedy {
            id: member_ids.first().cloned().unwrap_or_else(|| self.name.into()),
            member_ids,
            rule: self.name,
            title: format!("{}{scope}", self.title),
            rollout: self.rollout(cluster),
            location,
            changes: vec![Change { summary: format!("{}{scope}", self.summary), edits: edits.into_iter().collect() }],
            caveat: (!self.caveat.is_empty()).then(|| self.caveat.into()),
            metric: self.metric.into(),
            is_optional: self.is_optional,
            apply: Box::new(move |cluster: &mut Cluster| {
                let policies = cluster.destinations.iter_mut().map(|destination| &mut destination.policy);
                for settings in policies.chain([&mut cluster.settings]) {
                    settings.retain(|it| !is_harmful(it.value));
                }
            }),
        })
    }

    /// A change needs a restart, which is safe only if the store survives it.
    fn rollout(&self, cluster: &Cluster) -> Rollout {
        let ends_deletion = (self.is_harmful)(Setting::DeletesOnStartup);
        let is_ended = |cause: &Cause| ends_deletion && *cause == Cause::Setting(Setting::DeletesOnStartup);
        let steps: &[&str] = if !causes_of_erasure(cluster, Failure::RollingUpdate).iter().all(is_ended) {
            &[
                "Stop the producers, and wait until QueueSize is 0 for every queue: the restart loses waiting messages.",
                "Restart each broker with the edited file.",
                "Start the durable subscribers before the producers, since the restart loses their subscriptions too.",
            ]
        } else if ends_deletion && cluster.brokers.value > 1 {
            &[
                "Restart each standby with the edited file first: one that has read the old file empties the store \
                 when it takes over.",
                "Restart the primary with the edited file.",
            ]
        } else {
            return Rollout::InPlace;
        };
        Rollout::Procedure { steps: steps.iter().map(|step| (*step).into()).collect() }
    }
}
