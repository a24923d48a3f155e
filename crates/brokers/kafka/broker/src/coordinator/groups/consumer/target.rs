//! Tracks the topics that a consumer group subscribes to, and computes its target assignment.

use std::collections::BTreeMap;
use std::time::Duration;

use assignor::Strategy;
use regex_lite::Regex;
use sorted::{Map, Set};
use trace::{Name, Partition};
use uuid::Uuid;

use super::config::Assignor;
use super::group::{ConsumerGroup, ResolvedRegex, TopicMetadata};
use super::member::{ConsumerMember, MemberMetadata, PartitionId};
use crate::coordinator::groups::context::{Effect, GroupContext};
use crate::metadata::cache::MetadataCache;

/// The minimum time between two resolutions of a group's regular expressions, as in Kafka.
const REGEX_REFRESH_INTERVAL_MS: i64 = 10_000;

/// Compiles a subscription's regular expression, which must match a whole topic name.
///
/// # Errors
/// If the expression is invalid.
pub fn compile_regex(regex: &str) -> Result<Regex, regex_lite::Error> {
    // Compiled alone first, because the parentheses below could complete an unbalanced expression.
    Regex::new(regex)?;
    Regex::new(&format!("^(?:{regex})$"))
}

/// An FNV-1a hash of topic ids and partition counts; 0 for no topics.
fn hash_topics(topics: impl Iterator<Item = (Uuid, i32)>) -> i64 {
    let bytes = topics.flat_map(|(id, partitions)| id.into_bytes().into_iter().chain(partitions.to_be_bytes()));
    strings::fnv::hash64_from(0, bytes) as i64
}

impl ConsumerGroup {
    /// The names of the topics that a member subscribes to, by name or by regular expression.
    fn subscription<'a>(&'a self, member: &'a MemberMetadata) -> impl Iterator<Item = &'a str> {
        let matched = self.regexes.get(&member.regex).into_iter().flat_map(|it| &it.topics);
        member.topics.iter().chain(matched).map(String::as_str)
    }

    /// The names of the topics that any member subscribes to.
    pub fn subscribed_topics(&self) -> Set<&str> {
        self.members.values().flat_map(|it| self.subscription(&it.metadata)).collect()
    }

    pub(super) fn subscribed_topic_ids(&self, member: &MemberMetadata) -> Set<Uuid> {
        let names: Set<&str> = self.subscription(member).collect();
        self.topics.iter().filter(|(_, it)| names.contains(it.name.as_str())).map(|(id, _)| *id).collect()
    }

    /// Copies the topics that members subscribe to or own from the broker's metadata.
    pub fn refresh_topics(&mut self, cache: &MetadataCache) {
        let owned = self.members.values().flat_map(|it| it.current.assigned.keys().chain(it.current.revoking.keys()));
        let owned: Set<Uuid> = owned.map(|(topic, _)| *topic).collect();
        let subscribed = self.subscribed_topics().into_iter().filter_map(|name| cache.topic(name));
        let topics = subscribed.chain(owned.into_iter().filter_map(|id| cache.topic_by_id(id))).map(|topic| {
            let partitions = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
            (topic.id, TopicMetadata { name: topic.name, partitions })
        });
        self.topics = topics.collect();
    }

    pub(super) fn compute_metadata_hash(&self) -> i64 {
        let names = self.subscribed_topics();
        let subscribed = self.topics.iter().filter(|(_, it)| names.contains(it.name.as_str()));
        hash_topics(subscribed.map(|(id, it)| (*id, it.partitions)))
    }

    pub(super) fn bump_epoch(&mut self, context: &mut GroupContext) {
        self.epoch += 1;
        self.metadata_hash = self.compute_metadata_hash();
        context.effects.push(Effect::Write);
    }

    /// Raises the group epoch if `has_changed` is set or the subscribed topics have changed.
    pub(super) fn update_epoch(&mut self, has_changed: bool, cache: &MetadataCache, context: &mut GroupContext) {
        self.remove_unused_regexes();
        self.refresh_topics(cache);
        if has_changed || self.compute_metadata_hash() != self.metadata_hash {
            self.bump_epoch(context);
        }
    }

    pub(super) fn remove_unused_regexes(&mut self) {
        self.regexes.retain(|regex, _| self.members.values().any(|it| it.metadata.regex == *regex));
    }

    /// Matches the regular expressions against the cluster's topics if one is new or the topics have changed. Kafka does
    /// this in the background, so the heartbeat that starts it does not see the result.
    pub(super) fn resolve_regexes(&mut self, cache: &MetadataCache, context: &mut GroupContext) {
        let regexes: Set<&String> =
            self.members.values().map(|it| &it.metadata.regex).filter(|it| !it.is_empty()).collect();
        let is_recent = |it: &ResolvedRegex| context.wall <= it.timestamp.saturating_add(REGEX_REFRESH_INTERVAL_MS);
        if regexes.is_empty() || self.regexes.values().any(is_recent) {
            return;
        }
        let version = hash_topics(cache.topics().values().map(|it| (it.id, 0)));
        if regexes.iter().all(|regex| self.regexes.get(*regex).is_some_and(|it| it.version == version)) {
            return;
        }
        let resolve = |regex: &String| {
            let compiled = compile_regex(regex).ok();
            let topics = cache.topics().keys().filter(|name| compiled.as_ref().is_some_and(|it| it.is_match(name)));
            (regex.clone(), ResolvedRegex { topics: topics.cloned().collect(), version, timestamp: context.wall })
        };
        let resolved: Map<String, ResolvedRegex> = regexes.into_iter().map(resolve).collect();
        let has_changed = resolved.iter().any(|(regex, new)| match self.regexes.get(regex) {
            Some(old) => old.topics != new.topics,
            None => !new.topics.is_empty(),
        });
        self.regexes = resolved;
        context.effects.push(Effect::Write);
        self.update_epoch(has_changed, cache, context);
    }

    /// The assignor that most members request, or else the broker's default.
    pub fn assignor(&self) -> Assignor {
        let mut votes: Map<Assignor, usize> = Map::new();
        for requested in self.members.values().filter_map(|it| self.config.assignor(it.metadata.assignor.as_ref()?)) {
            *votes.entry(requested).or_default() += 1;
        }
        let preferred = votes.into_iter().max_by_key(|(_, count)| *count).map(|(assignor, _)| assignor);
        preferred.or(self.config.assignors.first().copied()).unwrap_or(Assignor::Uniform)
    }

    /// Computes the target assignment of the group epoch, unless the last one is younger than the assignment interval.
    pub(super) fn update_target(&mut self, context: &mut GroupContext) {
        let age = u64::try_from(context.wall.saturating_sub(self.assignment_timestamp)).unwrap_or(0);
        let is_too_early =
            self.assignment_timestamp != 0 && Duration::from_millis(age) < self.config.assignment_interval;
        if self.assignment_epoch >= self.epoch || is_too_early {
            return;
        }
        (self.assignment_epoch, self.assignment_timestamp) = (self.epoch, context.wall);
        context.effects.push(Effect::Write);
        for (id, target) in self.compute_target() {
            if self.members[&id].target.as_ref() != Some(&target) {
                self.member_mut(&id).target = Some(target);
                context.emit(self.target_event(&id));
            }
        }
    }

    /// Runs the assignor. `uniform` is the sticky strategy with the previous target as each member's claim.
    fn compute_target(&self) -> Vec<(String, Set<PartitionId>)> {
        let mut members: Vec<(&String, &ConsumerMember)> = self.members.iter().collect();
        // Static members come first, so that a restart with a new member id does not change their ranges.
        sorted::sort_by_key(&mut members, |&(id, it)| (it.metadata.instance.is_none(), &it.metadata.instance, id));
        // Positions stand in for the member ids, of which a broker interns only a limited number.
        let to_input = |(position, (_, member)): (usize, &(&String, &ConsumerMember))| assignor::Member {
            id: Name::new(&format!("{position:010}")),
            instance: None,
            topics: self.subscribed_topic_ids(&member.metadata).iter().map(|id| self.topics[id].name).collect(),
            owned: self.with_names(member.target.iter().flatten()).into_vec(),
            generation: 0,
        };
        let input: Vec<assignor::Member> = members.iter().enumerate().map(to_input).collect();
        let counts: BTreeMap<Name, i32> = self.topics.values().map(|it| (it.name, it.partitions)).collect();
        let ids: Map<Name, Uuid> = self.topics.iter().map(|(id, it)| (it.name, *id)).collect();
        let strategy = match self.assignor() {
            Assignor::Uniform => Strategy::Sticky,
            Assignor::Range => Strategy::Range,
        };
        let assignment = assignor::assign(strategy, &input, &counts, false);
        let with_id = |it: &Partition| (ids[&it.topic], it.index);
        let targets = input.iter().map(|it| assignment[&it.id].iter().map(with_id).collect());
        members.into_iter().map(|(id, _)| id.clone()).zip(targets).collect()
    }
}
