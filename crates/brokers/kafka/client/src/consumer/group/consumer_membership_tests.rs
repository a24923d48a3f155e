//! Tests of the consumer protocol's state machine, without a network or a clock.

use super::*;

const TOPIC_ID: Uuid = Uuid::from_u128(7);

fn at(seconds: u64) -> Time {
    Time::from_millis(seconds * 1_000)
}

fn partitions(indexes: &[i32]) -> Set<Partition> {
    indexes.iter().map(|index| Partition::new("t", *index)).collect()
}

fn by_id(indexes: &[i32]) -> PartitionsById {
    [(TOPIC_ID, indexes.iter().copied().collect())].into_iter().filter(|_| !indexes.is_empty()).collect()
}

fn respond(member: &mut ConsumerMembership, now: Time, result: Result<(i32, Option<&[i32]>), ErrorCode>) {
    let interval = Duration::from_secs(5);
    let result = result.map(|(epoch, indexes)| HeartbeatResult { epoch, interval, assignment: indexes.map(by_id) });
    member.handle_heartbeat_response(now, 0, member.attempt(), result, EventId::ROOT);
    member.resolve_topics(|_| Some(Name::new("t")));
}

/// A member with a poll interval of 7 s that has acknowledged partitions 0 and 1 in epoch 2, at time 0.
fn steady_member(library: Library) -> ConsumerMembership {
    let backoff = Backoff { initial: Duration::from_millis(100), maximum: Duration::from_secs(1) };
    let mut member = ConsumerMembership::new(Name::new("m"), library, Duration::from_secs(7), backoff);
    member.subscribe(Set::from([Name::new("t")]));
    assert_eq!(member.next_step(at(0)), RebalanceStep::Join);
    member.join(at(0));
    let join = member.begin_heartbeat(at(0));
    assert_eq!((join.epoch, join.is_full, join.owned), (0, true, Some(by_id(&[]))));
    respond(&mut member, at(0), Ok((2, Some(&[0, 1]))));
    assert_eq!(member.next_step(at(0)), RebalanceStep::Assign(partitions(&[0, 1])));
    member.on_partitions_assigned();
    assert_eq!(member.heartbeat_action(at(0)), HeartbeatAction::Send);
    let acknowledgement = Heartbeat { epoch: 2, is_full: false, subscription: None, owned: Some(by_id(&[0, 1])) };
    assert_eq!(member.begin_heartbeat(at(0)), acknowledgement);
    respond(&mut member, at(0), Ok((2, None)));
    member
}

#[test]
fn a_revocation_is_acknowledged_only_after_the_partitions_are_dropped() {
    let mut member = steady_member(Library::Librdkafka);
    assert_eq!(member.begin_heartbeat(at(5)).owned, None);
    respond(&mut member, at(5), Ok((2, Some(&[0]))));
    assert_eq!(member.next_step(at(5)), RebalanceStep::Revoke { partitions: partitions(&[1]), lost: false });
    assert_eq!(member.heartbeat_action(at(5)), HeartbeatAction::Wait(at(7)));
    member.on_partitions_revoked(&partitions(&[1]));
    assert_eq!(member.next_step(at(5)), RebalanceStep::Assign(Set::new()));
    member.on_partitions_assigned();
    assert_eq!(member.heartbeat_action(at(5)), HeartbeatAction::Send);
    assert_eq!(member.begin_heartbeat(at(5)).owned, Some(by_id(&[0])));
}

#[test]
fn new_partitions_are_not_taken_while_a_full_heartbeat_without_them_is_unanswered() {
    let mut member = steady_member(Library::Java);
    member.begin_heartbeat(at(5));
    respond(&mut member, at(5), Ok((3, Some(&[0, 1, 2]))));
    member.begin_heartbeat(at(10));
    respond(&mut member, at(10), Err(ErrorCode::NetworkException));
    let full = member.begin_heartbeat(at(11));
    assert_eq!((full.is_full, full.owned), (true, Some(by_id(&[0, 1]))));
    assert_eq!(member.next_step(at(11)), RebalanceStep::Idle(Time::NEVER));
    respond(&mut member, at(11), Ok((3, Some(&[0, 1, 2]))));
    assert_eq!(member.next_step(at(11)), RebalanceStep::Assign(partitions(&[2])));
}

#[test]
fn a_fenced_member_rejoins_only_after_its_partitions_were_reported_as_lost() {
    for error in [ErrorCode::UnknownMemberId, ErrorCode::FencedMemberEpoch] {
        let mut member = steady_member(Library::Java);
        member.begin_heartbeat(at(5));
        respond(&mut member, at(5), Err(error));
        assert_eq!(member.heartbeat_action(at(6)), HeartbeatAction::Wait(Time::NEVER));
        assert_eq!((member.generation(), member.assigned_generation()), (-1, 2), "a transaction uses the old epoch");
        assert_eq!(member.next_step(at(6)), RebalanceStep::Revoke { partitions: partitions(&[0, 1]), lost: true });
        member.on_partitions_revoked(&partitions(&[0, 1]));
        assert_eq!(member.next_step(at(6)), RebalanceStep::Join);
    }
}

#[test]
fn a_refused_heartbeat_is_fatal() {
    let mut member = steady_member(Library::Java);
    member.begin_heartbeat(at(5));
    respond(&mut member, at(5), Err(ErrorCode::UnreleasedInstanceId));
    member.on_partitions_revoked(&partitions(&[0, 1]));
    assert_eq!(member.next_step(at(5)), RebalanceStep::Fail(GroupError::Refused(ErrorCode::UnreleasedInstanceId)));
    assert_eq!(member.leave(EventId::ROOT), None);
}

#[test]
fn java_notices_an_exceeded_poll_interval_at_its_next_heartbeat_and_librdkafka_at_once() {
    for (library, leaves_at) in [(Library::Java, at(10)), (Library::Librdkafka, at(7))] {
        let mut member = steady_member(library);
        member.begin_heartbeat(at(5));
        respond(&mut member, at(5), Ok((2, None)));
        assert_eq!(member.heartbeat_action(at(5)), HeartbeatAction::Wait(leaves_at));
        assert_eq!(member.heartbeat_action(leaves_at), HeartbeatAction::Leave);
    }
}

#[test]
fn a_topic_with_an_unknown_id_is_assigned_once_its_name_is_known() {
    let mut member = steady_member(Library::Java);
    member.begin_heartbeat(at(5));
    let assignment = Some(by_id(&[0, 1]).into_iter().chain([(Uuid::from_u128(8), Set::from([0]))]).collect());
    let result = HeartbeatResult { epoch: 3, interval: Duration::from_secs(5), assignment };
    member.handle_heartbeat_response(at(5), 0, member.attempt(), Ok(result), EventId::ROOT);
    assert!(!member.resolve_topics(|_| None));
    assert_eq!(member.next_step(at(5)), RebalanceStep::Assign(Set::new()));
    member.on_partitions_assigned();
    assert!(member.resolve_topics(|_| Some(Name::new("u"))));
    assert_eq!(member.next_step(at(5)), RebalanceStep::Assign(Set::from([Partition::new("u", 0)])));
}
