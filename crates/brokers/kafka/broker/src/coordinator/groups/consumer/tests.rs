//! Tests of consumer groups as state machines. The expected epochs and assignments are those of Kafka 4.3.2.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use host::Time;
use sorted::{Map, Set};
use trace::{GroupState, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::kafka::consumer_protocol::{encode_assignment, encode_subscription};
use wire::kafka::messages::{ConsumerProtocolAssignment, ConsumerProtocolSubscription, consumer_protocol_assignment};

use super::commits::CommitKind;
use super::config::ConsumerConfig;
use super::group::ConsumerGroup;
use super::heartbeat::{HeartbeatRequest, HeartbeatResult};
use super::member::PartitionId;
use super::records::{RecordType, changes, decode_key, encode_key};
use crate::config::{GroupSettings, Settings};
use crate::coordinator::groups::classic::Group;
use crate::coordinator::groups::context::{Effect, GroupConfig, GroupContext, JoinGroupResult};
use crate::coordinator::groups::protocol::assigned_partitions;
use crate::coordinator::groups::records::{GroupValue, MemberValue};
use crate::coordinator::groups::requests::{JoinRequest, SyncRequest};
use crate::metadata::cache::{MetadataCache, PartitionView};
use crate::util::topic_name;
use crate::{Flaw, Flaws};

/// The id of the topic `t`.
const TOPIC: Uuid = Uuid::from_u128(1);
const REBALANCE_TIMEOUT: Duration = Duration::from_secs(20);

/// A group with a clock and the topic `t` of six partitions.
struct Fixture {
    group: Group,
    cache: MetadataCache,
    config: ConsumerConfig,
    flaws: Flaws,
    elapsed: Duration,
}

fn partitions(indexes: &[i32]) -> Set<PartitionId> {
    indexes.iter().map(|index| (TOPIC, *index)).collect()
}

/// A full request to join with a subscription to `t`.
fn joining(member: &str) -> HeartbeatRequest {
    HeartbeatRequest {
        member: member.to_owned(),
        rebalance_timeout: Some(REBALANCE_TIMEOUT),
        topics: Some(Set::from(["t".to_owned()])),
        owned: Some(Set::new()),
        ..HeartbeatRequest::default()
    }
}

fn as_instance(member: &str, epoch: i32) -> HeartbeatRequest {
    HeartbeatRequest { instance: Some("i".to_owned()), epoch, ..joining(member) }
}

fn subscription() -> Bytes {
    encode_subscription(&ConsumerProtocolSubscription::default().with_topics(vec!["t".into()]))
}

impl Fixture {
    fn new() -> Fixture {
        let settings = Settings { inter_broker_protocol_version: "4.3".into(), ..Settings::default() };
        let config = ConsumerConfig::new(&settings, GroupSettings::resolve(&settings, &BTreeMap::new()));
        let (group, cache) = (Group::new("g"), MetadataCache::default());
        let mut fixture = Fixture { group, cache, config, flaws: Flaws::NONE, elapsed: Duration::ZERO };
        fixture.set_topic("t", TOPIC, 6);
        fixture
    }

    /// A stable group of two members, two seconds after its last target assignment.
    fn with_two_members() -> Fixture {
        let mut it = Fixture::new();
        it.send(joining("b")).unwrap();
        it.wait(2);
        it.send(joining("a")).unwrap();
        it.beat("b", None);
        it.beat("b", Some(&[0, 1, 2]));
        it.beat("a", None);
        it.wait(2);
        it.assert_is("Stable 3/3 a@3[3,4,5] b@3[0,1,2]");
        it
    }

    /// A classic group in generation 1, whose member `old1` is the instance `i`.
    fn classic() -> Fixture {
        let member = |id: &str, indexes: Vec<i32>| {
            let topic = consumer_protocol_assignment::TopicPartition::default().with_topic(topic_name("t"));
            let topics = vec![topic.with_partitions(indexes)];
            MemberValue {
                id: id.to_owned(),
                instance: (id == "old1").then(|| "i".to_owned()),
                rebalance_timeout_ms: 20_000,
                session_timeout_ms: 30_000,
                subscription: subscription(),
                assignment: encode_assignment(&ConsumerProtocolAssignment::default().with_assigned_partitions(topics)),
                ..MemberValue::default()
            }
        };
        let value = GroupValue {
            protocol_type: "consumer".to_owned(),
            generation: 1,
            protocol: Some("range".to_owned()),
            members: vec![member("old1", vec![0, 1, 2]), member("old2", vec![3, 4, 5])],
            ..GroupValue::default()
        };
        Fixture { group: Group::restore("g", value, Time::ZERO), ..Fixture::new() }
    }

    fn set_topic(&mut self, name: &str, id: Uuid, count: i32) {
        for index in 0..count {
            let [isr, replicas, offline, eligible, last_known] = Default::default();
            let view = PartitionView { leader: 1, leader_epoch: 0, isr, replicas, offline, eligible, last_known };
            self.cache.set_partition(name, id, index, view);
        }
    }

    fn run<T>(
        &mut self,
        operation: impl FnOnce(&mut Group, &MetadataCache, &mut GroupContext) -> T,
    ) -> (T, Vec<Effect>) {
        let config = GroupConfig::new(&Settings::default(), self.flaws);
        let wall = 1_000_000 + i64::try_from(self.elapsed.as_millis()).unwrap();
        let mut context = GroupContext::new(&config, Time::ZERO + self.elapsed, wall);
        let before = self.group.consumer.as_ref().map(|it| it.to_records());
        let result = operation(&mut self.group, &self.cache, &mut context);
        let writes = context.effects.iter().any(|it| matches!(it, Effect::Write | Effect::Converted(_)));
        assert!(writes || before == self.group.consumer.as_ref().map(|it| it.to_records()), "a change is not written");
        if let Some(group) = &self.group.consumer {
            assert_survives_reload(group);
        }
        (result, context.effects)
    }

    fn wait(&mut self, seconds: u64) {
        self.elapsed += Duration::from_secs(seconds);
        self.run(|group, _, context| group.expire(context));
    }

    fn send(&mut self, request: HeartbeatRequest) -> Result<HeartbeatResult, ErrorCode> {
        let config = self.config.clone();
        let (result, _) = self.run(|group, cache, context| group.consumer_heartbeat(&request, config, cache, context));
        result.map_err(|(error, _)| error)
    }

    fn beat_at(&mut self, member: &str, epoch: i32, owned: Option<&[i32]>) -> Result<HeartbeatResult, ErrorCode> {
        let (member, owned) = (member.to_owned(), owned.map(partitions));
        self.send(HeartbeatRequest { member, epoch, owned, ..HeartbeatRequest::default() })
    }

    /// Sends a heartbeat with the member's current epoch.
    fn beat(&mut self, member: &str, owned: Option<&[i32]>) -> HeartbeatResult {
        self.beat_at(member, self.consumer().members[member].current.epoch, owned).unwrap()
    }

    /// Sends JoinGroup as a classic member that has revoked everything.
    fn join_classic(&mut self, member: &str) -> JoinGroupResult {
        let join = JoinRequest {
            request_id: 1,
            member: member.to_owned(),
            new_id: "fresh".to_owned(),
            instance: None,
            client_id: String::new(),
            client_host: String::new(),
            session_timeout: Duration::from_secs(30),
            rebalance_timeout: REBALANCE_TIMEOUT,
            protocol_type: "consumer".to_owned(),
            protocols: vec![("range".to_owned(), subscription())],
            needs_id: true,
            supports_skip_assignment: true,
        };
        match self.run(|group, cache, context| group.join_any(join, cache, context)).1.pop() {
            Some(Effect::Joined(_, result)) => result,
            other => panic!("{other:?}"),
        }
    }

    fn sync_classic(&mut self, member: &str, generation: i32) -> Vec<i32> {
        let (member, assignments) = (member.to_owned(), Map::new());
        let (instance, protocol_type, protocol) = (None, None, None);
        let sync = SyncRequest { request_id: 1, member, instance, generation, protocol_type, protocol, assignments };
        match self.run(|group, _, context| group.sync(sync, context)).1.pop() {
            Some(Effect::Synced(_, it)) => {
                assigned_partitions(&it.assignment).unwrap().iter().map(|it| it.index).collect()
            }
            other => panic!("{other:?}"),
        }
    }

    fn beat_classic(&mut self, member: &str, generation: i32) -> Result<(), ErrorCode> {
        self.run(|group, _, context| group.heartbeat(member, None, generation, context)).0
    }

    fn commit(&self, member: &str, epoch: i32, index: i32, kind: CommitKind) -> Result<(), ErrorCode> {
        self.consumer().check_commit(member, epoch, [Partition::new("t", index)].into_iter(), kind)
    }

    fn consumer(&self) -> &ConsumerGroup {
        self.group.consumer.as_ref().expect("a consumer group")
    }

    /// Compares the state, the group and assignment epochs, and each `member@epoch[assigned]->[target]`.
    #[track_caller]
    fn assert_is(&self, expected: &str) {
        let group = self.consumer();
        let list = |all: Vec<&PartitionId>| all.iter().map(|(_, it)| it.to_string()).collect::<Vec<_>>().join(",");
        let mut text = format!("{:?} {}/{}", group.state(), group.epoch, group.assignment_epoch);
        for (id, member) in &group.members {
            let assigned = list(member.current.assigned.keys().collect());
            let target = list(member.target.iter().flatten().collect());
            let target = if target == assigned { String::new() } else { format!("->[{target}]") };
            text += &format!(" {id}@{}[{assigned}]{target}", member.current.epoch);
        }
        assert_eq!(text, expected);
    }
}

fn assert_survives_reload(group: &ConsumerGroup) {
    let mut loaded = ConsumerGroup::new(group.name, group.config.clone());
    for (key, value) in group.to_records() {
        assert_eq!(decode_key(encode_key("g", &key)), Some(("g".to_owned(), key.clone())));
        loaded.replay(&key, value).unwrap();
    }
    let stored = |it: &ConsumerGroup| {
        let members = it.members.values().map(|it| (it.metadata.clone(), it.current.clone(), it.target.clone()));
        let epochs = (it.epoch, it.metadata_hash, it.assignment_epoch, it.assignment_timestamp);
        (epochs, members.collect::<Vec<_>>(), it.regexes.clone())
    };
    assert_eq!(stored(&loaded), stored(group));
}

#[test]
fn a_join_and_a_leave_move_the_epochs_step_by_step() {
    let mut it = Fixture::with_two_members();
    it.send(joining("c")).unwrap();
    it.assert_is("Reconciling 4/4 a@3[3,4,5]->[3,4] b@3[0,1,2]->[0,1] c@4[]->[2,5]");
    assert_eq!(it.beat("b", None), HeartbeatResult { epoch: 3, assignment: Some(partitions(&[0, 1])) });
    assert_eq!(it.beat("c", None).assignment, None, "b has not acknowledged");
    it.beat("b", Some(&[0, 1]));
    it.assert_is("Reconciling 4/4 a@3[3,4,5]->[3,4] b@4[0,1] c@4[]->[2,5]");
    it.beat("a", None);
    it.beat("a", Some(&[3, 4]));
    it.assert_is("Reconciling 4/4 a@4[3,4] b@4[0,1] c@4[]->[2,5]");
    it.beat("c", None);
    it.assert_is("Stable 4/4 a@4[3,4] b@4[0,1] c@4[2,5]");
    it.wait(12);
    it.beat_at("c", -1, None).unwrap();
    it.assert_is("Assigning 5/4 a@4[3,4] b@4[0,1]");
    it.beat("a", None);
    it.assert_is("Reconciling 5/5 a@5[2,3,4] b@4[0,1]->[0,1,5]");
    it.beat("b", None);
    it.assert_is("Stable 5/5 a@5[2,3,4] b@5[0,1,5]");
}

#[test]
fn a_member_that_joins_within_the_assignment_interval_gets_the_old_epoch() {
    let mut it = Fixture::new();
    it.send(joining("a")).unwrap();
    it.send(joining("b")).unwrap();
    it.assert_is("Assigning 3/2 a@2[0,1,2,3,4,5] b@2[]");
    it.wait(1);
    it.beat("b", None);
    it.assert_is("Reconciling 3/3 a@2[0,1,2,3,4,5]->[0,1,2] b@3[]->[3,4,5]");
}

#[test]
fn a_member_is_removed_when_its_session_or_its_time_to_revoke_ends() {
    let mut it = Fixture::with_two_members();
    it.beat("a", None);
    it.wait(42);
    it.assert_is("Stable 3/3 a@3[3,4,5] b@3[0,1,2]");
    it.wait(1);
    it.assert_is("Assigning 4/3 a@3[3,4,5]");
    assert_eq!(it.beat_at("b", 3, None), Err(ErrorCode::UnknownMemberId));
    it.send(joining("b")).unwrap();
    it.beat("a", None);
    it.assert_is("Stable 5/5 a@5[3,4,5] b@5[0,1,2]");

    let mut it = Fixture::with_two_members();
    it.send(joining("c")).unwrap();
    it.beat("a", None);
    it.wait(19);
    it.beat("a", Some(&[3, 4, 5]));
    it.wait(1);
    it.assert_is("Assigning 5/4 b@3[0,1,2]->[0,1] c@4[]->[2,5]");
}

#[test]
fn the_previous_epoch_is_accepted_only_from_a_member_that_owns_nothing_else() {
    let mut it = Fixture::with_two_members();
    for (epoch, owned) in [(4, Some(&[0][..])), (1, Some(&[0])), (2, None), (2, Some(&[0, 3]))] {
        assert_eq!(it.beat_at("b", epoch, owned), Err(ErrorCode::FencedMemberEpoch), "{epoch} {owned:?}");
    }
    assert_eq!(it.beat_at("b", 2, Some(&[0, 1, 2])), Ok(HeartbeatResult { epoch: 3, assignment: None }));
    let full = HeartbeatRequest { epoch: 3, ..joining("a") };
    assert_eq!(it.send(full.clone()).unwrap().assignment, Some(partitions(&[3, 4, 5])));
    it.flaws = Flaws::NONE.with(Flaw::AssignmentNotResent);
    assert_eq!(it.send(full).unwrap().assignment, None);
}

#[test]
fn an_older_epoch_commits_only_partitions_that_the_member_has_owned_since() {
    let (it, plain) = (Fixture::with_two_members(), CommitKind::Plain(9));
    assert_eq!(it.commit("b", 2, 0, plain), Ok(()));
    assert_eq!(it.commit("b", 3, 5, plain), Ok(()), "the current epoch commits any partition");
    for (member, epoch, index) in [("b", 2, 3), ("a", 2, 3), ("b", 4, 0)] {
        assert_eq!(it.commit(member, epoch, index, plain), Err(ErrorCode::StaleMemberEpoch));
        assert_eq!(it.commit(member, epoch, index, CommitKind::Transactional), Err(ErrorCode::IllegalGeneration));
    }
    assert_eq!(it.commit("", -1, 0, plain), Err(ErrorCode::UnknownMemberId));
    assert_eq!(it.commit("b", 3, 0, CommitKind::Plain(8)), Err(ErrorCode::UnsupportedVersion));
    assert_eq!(it.consumer().check_fetch("b", 2), Err(ErrorCode::StaleMemberEpoch));
    assert_eq!(it.consumer().check_fetch("", -1), Ok(()));
}

#[test]
fn a_static_member_is_replaced_only_after_it_has_left() {
    let mut it = Fixture::new();
    it.send(as_instance("a", 0)).unwrap();
    assert_eq!(it.send(as_instance("b", 0)), Err(ErrorCode::UnreleasedInstanceId));
    it.send(as_instance("a", -2)).unwrap();
    it.assert_is("Reconciling 2/2 a@-2[0,1,2,3,4,5]");
    it.wait(10);
    it.send(as_instance("b", 0)).unwrap();
    it.assert_is("Stable 2/2 b@2[0,1,2,3,4,5]");
    assert_eq!(it.send(as_instance("a", 2)), Err(ErrorCode::FencedInstanceId));
    it.send(as_instance("b", -2)).unwrap();
    it.wait(45);
    it.assert_is("Empty 3/3");
}

#[test]
fn new_partitions_and_a_deleted_topic_raise_the_epoch_at_the_next_heartbeat() {
    let mut it = Fixture::with_two_members();
    it.set_topic("t", TOPIC, 8);
    it.beat("a", None);
    it.assert_is("Reconciling 4/4 a@4[3,4,5,6] b@3[0,1,2]->[0,1,2,7]");
    it.wait(2);
    it.cache = MetadataCache::default();
    assert_eq!(it.beat("a", None).assignment, Some(Set::new()));
    it.assert_is("Reconciling 5/5 a@4[] b@3[0,1,2]->[]");
}

#[test]
fn a_regular_expression_is_resolved_after_the_heartbeat_and_at_most_every_ten_seconds() {
    let mut it = Fixture::new();
    it.set_topic("other", Uuid::from_u128(2), 1);
    it.send(HeartbeatRequest { topics: None, regex: Some("t.*".to_owned()), ..joining("a") }).unwrap();
    it.assert_is("Assigning 2/1 a@1[]");
    it.set_topic("t2", Uuid::from_u128(3), 1);
    it.wait(5);
    it.beat("a", None);
    it.assert_is("Stable 2/2 a@2[0,1,2,3,4,5]");
    it.wait(6);
    it.beat("a", None);
    it.beat("a", None);
    it.assert_is("Stable 3/3 a@3[0,1,2,3,4,5,0]");
}

#[test]
fn the_range_assignor_keeps_equal_partition_numbers_together() {
    let mut it = Fixture::new();
    it.set_topic("u", Uuid::from_u128(2), 6);
    for member in ["a", "b", "c", "d"] {
        let topics = Some(Set::from(["t".to_owned(), "u".to_owned()]));
        it.send(HeartbeatRequest { topics, assignor: Some("range".to_owned()), ..joining(member) }).unwrap();
        it.wait(1);
    }
    let indexes = |id: &str| it.consumer().members[id].target.iter().flatten().map(|it| it.1).collect::<Vec<_>>();
    assert_eq!(["a", "b", "c", "d"].map(indexes), [vec![0, 1, 0, 1], vec![2, 3, 2, 3], vec![4, 4], vec![5, 5]]);
}

#[test]
fn a_classic_group_is_upgraded_by_a_new_member_and_downgraded_when_that_leaves() {
    let mut it = Fixture::classic();
    it.send(joining("new")).unwrap();
    it.assert_is("Reconciling 2/2 new@2[]->[2,5] old1@1[0,1,2]->[0,1] old2@1[3,4,5]->[3,4]");
    assert_eq!(it.beat_classic("old2", 1), Err(ErrorCode::RebalanceInProgress));
    assert_eq!(it.join_classic("old2").generation, 2);
    assert_eq!(it.sync_classic("old2", 2), [3, 4]);
    assert_eq!(it.beat_classic("old2", 1), Err(ErrorCode::IllegalGeneration));
    assert_eq!(it.beat_classic("old2", 2), Ok(()));
    assert_eq!(it.beat("new", None).assignment, Some(partitions(&[5])));
    assert_eq!(it.join_classic("").error, ErrorCode::MemberIdRequired);
    it.beat_at("new", -1, None).unwrap();
    assert_eq!((it.group.state(), it.group.generation()), (GroupState::PreparingRebalance, 2));
    assert_eq!((it.group.protocol(), it.group.members().count()), (Some("range"), 2));
}

#[test]
fn the_migration_policy_can_forbid_each_direction() {
    let mut it = Fixture::classic();
    it.config.allows_upgrade = false;
    assert_eq!(it.send(joining("new")), Err(ErrorCode::GroupIdNotFound));
    (it.config.allows_upgrade, it.config.allows_downgrade) = (true, false);
    it.send(joining("new")).unwrap();
    it.beat_at("new", -1, None).unwrap();
    assert_eq!(it.consumer().state(), GroupState::Assigning);
}

#[test]
fn a_static_classic_member_is_replaced_at_once_by_its_upgraded_instance() {
    let mut it = Fixture::classic();
    it.send(as_instance("new", 0)).unwrap();
    it.assert_is("Stable 1/1 new@1[0,1,2] old2@1[3,4,5]");
    let mut flawed = Fixture { flaws: Flaws::NONE.with(Flaw::StaticUpgradeRefused), ..Fixture::classic() };
    assert_eq!(flawed.send(as_instance("new", 0)), Err(ErrorCode::UnreleasedInstanceId));
}

#[test]
fn a_failed_write_is_undone_and_sessions_keep_running() {
    let mut it = Fixture::with_two_members();
    let stored = it.group.consumer.clone();
    it.wait(30);
    it.beat("a", None);
    it.send(joining("c")).unwrap();
    it.group.revert(
        stored,
        None,
        &mut GroupContext::new(&GroupConfig::new(&Settings::default(), it.flaws), Time::ZERO, 0),
    );
    it.assert_is("Stable 3/3 a@3[3,4,5] b@3[0,1,2]");
    it.wait(20);
    it.assert_is("Assigning 4/3 a@3[3,4,5]");
}

#[test]
fn records_have_kafkas_encoding_and_tombstones_remove_the_group_last() {
    let mut it = Fixture::new();
    it.cache = MetadataCache::default();
    it.set_topic("t", TOPIC, 1);
    it.send(joining("a")).unwrap();
    let (records, key) = (it.consumer().to_records(), (RecordType::MemberAssignment, "a".to_owned()));
    assert_eq!(&encode_key("g", &key)[..], b"\0\x08\0\x01g\0\x01a");
    let partition_with_epoch = b"\x02\0\0\0\0\x01\0\x05\x02\0\0\0\x02";
    let expected = [&b"\0\0\0\0\0\x02\0\0\0\0\0\x02"[..], TOPIC.as_bytes(), partition_with_epoch, b"\x01\0"].concat();
    assert_eq!(records[&key], expected);
    let tombstones: Vec<i16> = changes(&records, &Map::new()).iter().map(|((it, _), _)| *it as i16).collect();
    assert_eq!(tombstones, [8, 7, 6, 5, 3]);
}
