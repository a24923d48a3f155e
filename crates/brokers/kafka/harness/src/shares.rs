//! Derives the oracles' view of share groups from a plan, and evaluates their conditions.

use harness::topology::nodes_of;
use judge::{Context, ShareGroupSpec, TopicSpec};
use plan::{Plan, SHARE_STATE_TOPIC};
use state::SharePartition;
use trace::Name;

use crate::context::internal_topic;
use crate::metrics::KafkaView;

/// Moves the share consumers of `context` from its consumer groups to its share groups.
pub(super) fn add_to_context(plan: &Plan, context: &mut Context) {
    for consumer in &plan.consumers {
        let Some(group) = consumer.share_group() else { continue };
        let config = plan.group_config(group);
        let spec = context.share_groups.entry(Name::new(group)).or_insert_with(|| ShareGroupSpec {
            members: Vec::new(),
            topics: Vec::new(),
            delivery_limit: config.integer("share.delivery.count.limit") as u16,
            max_record_locks: config.integer("share.partition.max.record.locks"),
            offset_reset: Name::new(&config.text("share.auto.offset.reset").unwrap_or_default()),
        });
        for node in nodes_of(plan, &consumer.name) {
            let Some(client) = context.clients.get_mut(&node) else { continue };
            (client.group, client.read_committed) = (None, reads_committed(plan, group));
            spec.topics.append(&mut client.topics);
            spec.members.push(node);
        }
        sorted::sort(&mut spec.topics);
        spec.topics.dedup();
    }
    if plan.has_share_groups() {
        let spec = internal_topic(plan, "share.coordinator.state.topic", "share.coordinator.state.topic.min.isr");
        // The coordinator deletes the records that later snapshots have replaced.
        let spec = TopicSpec { compacted: false, expires: true, ..spec };
        context.topics.entry(Name::new(SHARE_STATE_TOPIC)).or_insert(spec);
    }
}

fn reads_committed(plan: &Plan, group: &str) -> bool {
    plan.group_config(group).text("share.isolation.level").as_deref() == Some("read_committed")
}

impl KafkaView<'_> {
    /// The value of `lag`, `ready`, `unacked` or `redelivered` for a share group.
    pub(super) fn share_value(&self, function: &str, name: &str) -> Option<i64> {
        let group = self.state.share_groups.get(&Name::new(name));
        let unacked = || group.map_or(0, |it| it.unacked() as i64);
        match function {
            "lag" => Some(self.share_ready(name)? + unacked()),
            "ready" => self.share_ready(name),
            "unacked" => Some(unacked()),
            "redelivered" => Some(group.map_or(0, |it| it.redelivered as i64)),
            _ => None,
        }
    }

    /// Counts the records below the high watermarks that wait for a member; `None` while a partition has no leader.
    fn share_ready(&self, name: &str) -> Option<i64> {
        let members = || self.plan.consumers.iter().filter(|consumer| consumer.group.as_deref() == Some(name));
        let is_read = |topic: Name| members().flat_map(|it| &it.topics).any(|read| read == topic.as_str());
        let (group, unloaded) = (self.state.share_groups.get(&Name::new(name)), SharePartition::default());
        let skipped = &self.history.skipped_offsets;
        let reads_committed = !skipped.is_empty() && reads_committed(self.plan, name);
        let mut ready = 0;
        for (partition, state) in self.state.partitions.iter().filter(|(partition, _)| is_read(partition.topic)) {
            let share = group.and_then(|it| it.partitions.get(partition)).unwrap_or(&unloaded);
            let end = self.history.takeovers.committed_end(partition, state)?.max(share.next_offset);
            let skipped = skipped.count_in(partition, (share.next_offset, end), reads_committed);
            ready += (share.ready(end) as i64 - skipped).max(0);
        }
        members().flat_map(|it| &it.topics).any(|topic| self.has_partitions(topic)).then_some(ready)
    }
}
