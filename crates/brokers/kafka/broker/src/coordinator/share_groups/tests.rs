//! Tests a share group's state machine, and that its records replay to the same group.

use std::collections::BTreeMap;

use host::Time;
use sorted::Map;
use trace::EventId;
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::group::{Heartbeat, HeartbeatResult, ShareGroup, ShareGroupContext};
use super::records;
use crate::config::{GroupSettings, Settings};
use crate::metadata::cache::{MetadataCache, PartitionView};

/// A group of at most two members on a topic with two partitions, and the groups that its records replay to.
#[derive(Default)]
struct Fixture {
    group: Option<ShareGroup>,
    replayed: Map<String, ShareGroup>,
    wall: i64,
}

impl Fixture {
    /// Runs an operation one assignment interval after the previous one.
    fn run<T>(&mut self, operation: impl FnOnce(&mut ShareGroup, &mut ShareGroupContext) -> T) -> T {
        let mut metadata = MetadataCache::default();
        for index in 0..2 {
            let [isr, replicas, offline, eligible, last_known] = Default::default();
            let view = PartitionView { leader: 1, leader_epoch: 0, isr, replicas, offline, eligible, last_known };
            metadata.set_partition("orders", Uuid::from_u128(7), index, view);
        }
        self.wall += 1_000;
        let mut context = ShareGroupContext {
            group: "mail",
            settings: GroupSettings::resolve(
                &Settings { inter_broker_protocol_version: "4.3".into(), ..Settings::default() },
                &BTreeMap::new(),
            ),
            max_size: 2,
            metadata: &metadata,
            now: Time::ZERO,
            wall: self.wall,
            events: Vec::new(),
        };
        let before = self.group.clone();
        let result = operation(self.group.get_or_insert_with(|| ShareGroup::create(&mut context)), &mut context);
        for (key, value) in records::diff("mail", before.as_ref(), self.group.as_ref(), &metadata) {
            records::replay(&mut self.replayed, key, value).unwrap();
        }
        result
    }

    fn heartbeat(&mut self, member: &str, epoch: i32) -> Result<HeartbeatResult, ErrorCode> {
        let request = Heartbeat {
            member: member.to_owned(),
            epoch,
            rack: None,
            topics: (epoch == 0).then(|| ["orders".to_owned()].into_iter().collect()),
            client_id: "client".to_owned(),
            client_host: "host".to_owned(),
            cause: EventId::ROOT,
        };
        self.run(|group, context| group.heartbeat(request, context))
    }

    /// The member's epoch and the size of the assignment in the response.
    fn outcome(&mut self, member: &str, epoch: i32) -> (i32, Option<usize>) {
        let result = self.heartbeat(member, epoch).unwrap();
        (result.epoch, result.assignment.map(|it| it.len()))
    }

    /// A group whose member `a` has epoch 2, and whose partitions are initialised.
    fn initialized() -> Fixture {
        let mut fixture = Fixture::default();
        let joined = fixture.heartbeat("a", 0).unwrap();
        assert_eq!((joined.epoch, joined.assignment.map(|it| it.len()), joined.initialize.0.len()), (2, Some(0), 2));
        fixture.run(|group, context| group.on_initialized(&joined.initialize.0, context));
        fixture
    }
}

#[test]
fn partitions_are_assigned_only_once_their_state_is_initialized() {
    let mut fixture = Fixture::initialized();
    assert_eq!([fixture.outcome("a", 2), fixture.outcome("a", 3)], [(3, Some(2)), (3, None)]);
}

#[test]
fn a_new_member_gets_a_partition_before_the_old_one_has_given_it_up() {
    let mut fixture = Fixture::initialized();
    fixture.outcome("a", 2);
    assert_eq!([fixture.outcome("b", 0), fixture.outcome("a", 3)], [(4, Some(1)), (4, Some(1))]);
    assert_eq!([fixture.outcome("b", -1), fixture.outcome("a", 4)], [(-1, None), (5, Some(2))]);
}

#[test]
fn the_previous_epoch_is_accepted_and_others_are_fenced() {
    let mut fixture = Fixture::initialized();
    assert_eq!([fixture.outcome("a", 2), fixture.outcome("a", 2)], [(3, Some(2)); 2]);
    assert_eq!(fixture.heartbeat("a", 1), Err(ErrorCode::FencedMemberEpoch));
    assert_eq!(fixture.heartbeat("b", 3), Err(ErrorCode::UnknownMemberId));
    fixture.outcome("b", 0);
    assert_eq!(fixture.heartbeat("c", 0), Err(ErrorCode::GroupMaxSizeReached));
}

#[test]
fn the_records_replay_to_the_same_group() {
    let mut fixture = Fixture::initialized();
    for (member, epoch) in [("a", 2), ("b", 0), ("a", -1)] {
        fixture.outcome(member, epoch);
    }
    let mut group = ShareGroup { assignment_timestamp: 0, ..fixture.group.unwrap() };
    group.members.values_mut().for_each(|member| member.session = None);
    assert_eq!(fixture.replayed["mail"], group);
    for (key, value) in records::diff("mail", Some(&group), None, &MetadataCache::default()) {
        records::replay(&mut fixture.replayed, key, value).unwrap();
    }
    assert!(fixture.replayed.is_empty());
}
