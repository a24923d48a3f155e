//! Tests of consumer groups against the fake coordinator.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{
    CommitError, CommitOffset, Consumer, ConsumerConfig, ConsumerError, ConsumerFlaws, GroupError, Library,
    OffsetReset, Polled, PolledRecord, Record,
};
use host::Host;
use trace::{Event, EventId, EventKind, Name, Partition};
use wire::kafka::{Api, ErrorCode};

use crate::fake::{
    FakeCluster, SECOND, ScriptedFailure, bootstrap, client_config, event, events, on_client, only_event, producer,
    simulate,
};

const SHORT_POLL: Duration = Duration::from_millis(50);

fn partition_id(index: i32) -> Partition {
    Partition::new("t", index)
}

fn config(settings: &[(&str, &str)]) -> ConsumerConfig {
    let mut all = BTreeMap::from([("group.id", "mail"), ("auto.offset.reset", "earliest")]);
    all.insert("enable.auto.commit", "false");
    all.extend(settings.iter().copied());
    let all = all.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    ConsumerConfig { client: client_config(), ..ConsumerConfig::from_settings(&all).unwrap() }
}

/// A member subscribed to topic `t`.
fn member_with(host: &Host, config: ConsumerConfig) -> Consumer {
    let consumer = Consumer::new(host.clone(), bootstrap(), config);
    consumer.subscribe(&[Name::new("t")]).unwrap();
    consumer
}

fn member(host: &Host, settings: &[(&str, &str)]) -> Consumer {
    member_with(host, config(settings))
}

const COOPERATIVE: (&str, &str) = ("partition.assignment.strategy", "cooperative-sticky");

/// Runs `body` on the client node, with `partitions` partitions of topic `t`. Returns all events.
fn run_group_test<F: Future<Output = ()> + 'static>(
    partitions: i32,
    body: impl Fn(Host, FakeCluster) -> F + Send + 'static,
) -> Vec<Event> {
    simulate(partitions, |world, fake| async move {
        on_client(&world, move |host| body(host, fake.clone())).await;
        events(&world)
    })
}

/// Polls until there are records or the assignment changes.
async fn next_poll_result(consumer: &Consumer) -> Polled {
    for _ in 0..200 {
        match consumer.poll_group(SHORT_POLL).await.unwrap() {
            Polled::Records(records) if records.is_empty() => {}
            polled => return polled,
        }
    }
    panic!("no records or rebalance in ten seconds, {:?}", consumer.errors());
}

async fn join(consumer: &Consumer) -> Vec<Partition> {
    match next_poll_result(consumer).await {
        Polled::Assigned(partitions) => partitions,
        other => panic!("{other:?} before the first assignment"),
    }
}

async fn records(consumer: &Consumer) -> Vec<PolledRecord> {
    match next_poll_result(consumer).await {
        Polled::Records(records) => records,
        other => panic!("{other:?} instead of records"),
    }
}

/// Polls the consumers in turn until each has its expected number of partitions.
async fn poll_until_assigned(consumers: &[(&Consumer, usize)]) {
    for _ in 0..400 {
        for (consumer, _) in consumers {
            consumer.poll_group(SHORT_POLL / 5).await.unwrap();
        }
        if consumers.iter().all(|(consumer, count)| consumer.assignment().len() == *count) {
            return;
        }
    }
    panic!("{:?}", consumers.iter().map(|(consumer, _)| consumer.assignment()).collect::<Vec<_>>());
}

async fn produce(host: &Host, partition: i32, from: u64, to: u64) {
    let producer = producer(host);
    for sequence in from..to {
        producer.send(Record::new("t", sequence).partition(partition).value("value")).await.unwrap();
        producer.flush().await;
    }
}

/// Asserts that the events never show two owners of a partition. Returns the number of partitions revoked.
fn assert_exclusive_ownership(events: &[Event]) -> usize {
    let mut owners: BTreeMap<Partition, Name> = BTreeMap::new();
    let mut revocations = 0;
    for event in events {
        match &event.kind {
            EventKind::PartitionsAssigned { member, partitions, .. } => {
                for partition in partitions {
                    assert_eq!(owners.insert(*partition, *member), None, "{partition} is owned");
                }
            }
            EventKind::PartitionsRevoked { member, partitions, .. } => {
                for partition in partitions {
                    assert_eq!(owners.remove(partition), Some(*member));
                    revocations += 1;
                }
            }
            _ => {}
        }
    }
    revocations
}

#[test]
fn a_member_joins_reads_from_the_committed_offset_and_commits() {
    let events = run_group_test(1, |host, fake| async move {
        produce(&host, 0, 0, 4).await;
        fake.with_group(|group| group.offsets.insert(partition_id(0), (2, 0)));
        let consumer = member(&host, &[]);
        assert_eq!(join(&consumer).await, [partition_id(0)]);
        let polled = records(&consumer).await;
        assert_eq!(polled.iter().map(|record| record.offset).collect::<Vec<_>>(), [2, 3]);
        assert_eq!(consumer.lag(partition_id(0)), Some(0));
        let first = BTreeMap::from([polled[0].next()]);
        consumer.commit_sync(Some(first), SECOND).await.unwrap();
        assert_eq!(fake.with_group(|group| group.offsets[&partition_id(0)]), (3, 0));
        consumer.commit_sync(None, SECOND).await.unwrap();
        let committed = consumer.committed(&[partition_id(0)], SECOND).await.unwrap();
        assert_eq!(committed, BTreeMap::from([(partition_id(0), CommitOffset { offset: 4, leader_epoch: 0 })]));
        assert_eq!(consumer.group_metadata().unwrap().generation, 1);
        consumer.close(SECOND).await;
        assert_eq!(fake.with_group(|group| group.departed_members.clone()), ["m-1"]);
    });
    let joined = only_event(&events, |kind| matches!(kind, EventKind::GroupJoined { leads: true, generation: 1, .. }));
    assert!(matches!(&event(&events, joined.cause).kind, EventKind::FrameDelivered(frame) if frame.response));
    let reset = only_event(&events, |kind| matches!(kind, EventKind::PositionReset { .. }));
    assert!(matches!(reset.kind, EventKind::PositionReset { to: 2, reason, .. } if reason.as_str() == "committed"));
    assert_eq!(assert_exclusive_ownership(&events), 1);
}

#[test]
fn without_a_committed_offset_the_reset_policy_applies_or_the_partition_stops() {
    run_group_test(1, |host, _| async move {
        produce(&host, 0, 0, 1).await;
        let consumer = member(&host, &[("auto.offset.reset", "none")]);
        join(&consumer).await;
        assert!(matches!(consumer.poll_group(SECOND).await, Ok(Polled::Records(records)) if records.is_empty()));
        assert_eq!(consumer.errors(), [(partition_id(0), ConsumerError::NoOffset)]);
        consumer.close(SECOND).await;
        let consumer = member(&host, &[]);
        join(&consumer).await;
        assert_eq!(records(&consumer).await[0].offset, 0);
    });
}

#[test]
fn heartbeats_continue_between_polls() {
    run_group_test(1, |host, fake| async move {
        let consumer = member(&host, &[("heartbeat.interval.ms", "1000")]);
        join(&consumer).await;
        let before = fake.with_group(|group| group.heartbeats);
        host.sleep(10 * SECOND + SHORT_POLL).await;
        let heartbeats = fake.with_group(|group| group.heartbeats) - before;
        assert!((9..=10).contains(&heartbeats), "{heartbeats} heartbeats");
        drop(consumer);
    });
}

#[test]
fn an_eager_rebalance_revokes_and_reassigns_all_partitions() {
    let events = run_group_test(4, |host, _| async move {
        let first = member(&host, &[("heartbeat.interval.ms", "100")]);
        assert_eq!(join(&first).await.len(), 4);
        let second = member(&host, &[("heartbeat.interval.ms", "100")]);
        poll_until_assigned(&[(&first, 2), (&second, 2)]).await;
        let (first_partitions, second_partitions) = (first.assignment(), second.assignment());
        assert_eq!(first_partitions.iter().chain(&second_partitions).collect::<BTreeSet<_>>().len(), 4);
    });
    assert_eq!(assert_exclusive_ownership(&events), 4);
}

#[test]
fn a_cooperative_rebalance_revokes_only_moved_partitions_and_keeps_consuming_the_rest() {
    let events = run_group_test(4, |host, _| async move {
        let settings = [COOPERATIVE, ("heartbeat.interval.ms", "100")];
        let first = member(&host, &settings);
        assert_eq!(join(&first).await.len(), 4);
        let second = member(&host, &settings);
        poll_until_assigned(&[(&first, 2), (&second, 2)]).await;
        produce(&host, first.assignment()[0].index, 0, 1).await;
        assert_eq!(records(&first).await.len(), 1);
    });
    assert_eq!(assert_exclusive_ownership(&events), 2);
}

#[test]
fn the_application_can_commit_before_its_partitions_are_revoked() {
    run_group_test(1, |host, fake| async move {
        produce(&host, 0, 0, 3).await;
        let consumer = member(&host, &[("heartbeat.interval.ms", "100")]);
        join(&consumer).await;
        records(&consumer).await;
        fake.with_group(|group| group.rebalance(host.now()));
        assert_eq!(next_poll_result(&consumer).await, Polled::Revoking(vec![partition_id(0)]));
        assert_eq!(consumer.assignment(), [partition_id(0)], "the partition is still assigned");
        consumer.commit_sync(None, SECOND).await.unwrap();
        assert_eq!(join(&consumer).await, [partition_id(0)]);
        produce(&host, 0, 3, 4).await;
        assert_eq!(records(&consumer).await[0].offset, 3);
    });
}

#[test]
fn a_member_that_does_not_poll_leaves_and_finds_its_partitions_lost() {
    let events = run_group_test(1, |host, fake| async move {
        let consumer = member(&host, &[("max.poll.interval.ms", "5000")]);
        join(&consumer).await;
        host.sleep(6 * SECOND).await;
        assert_eq!(fake.with_group(|group| group.departed_members.clone()), ["m-1"]);
        assert_eq!(
            consumer
                .commit_async(Some(BTreeMap::from([(partition_id(0), CommitOffset { offset: 1, leader_epoch: 0 })]))),
            Err(CommitError::NotAMember)
        );
        assert_eq!(next_poll_result(&consumer).await, Polled::Lost(vec![partition_id(0)]));
        assert_eq!(join(&consumer).await, [partition_id(0)]);
    });
    only_event(&events, |kind| matches!(kind, EventKind::PartitionsRevoked { lost: true, generation: 1, .. }));
    only_event(
        &events,
        |kind| matches!(kind, EventKind::CommitFailed { error, .. } if error.as_str() == "NOT_A_MEMBER"),
    );
}

#[test]
fn an_expelled_member_loses_its_partitions_and_joins_as_a_new_one() {
    run_group_test(1, |host, fake| async move {
        let consumer = member(&host, &[("heartbeat.interval.ms", "100")]);
        join(&consumer).await;
        fake.with_group(|group| group.members.clear());
        assert_eq!(next_poll_result(&consumer).await, Polled::Lost(vec![partition_id(0)]));
        join(&consumer).await;
        assert_eq!(consumer.group_metadata().unwrap().member, Some(Name::new("m-2")));
    });
}

#[test]
fn a_fenced_static_member_gets_a_fatal_error() {
    run_group_test(1, |host, fake| async move {
        let consumer = member(&host, &[("heartbeat.interval.ms", "100"), ("group.instance.id", "one")]);
        join(&consumer).await;
        fake.script(Api::Heartbeat, [ScriptedFailure::Reject(ErrorCode::FencedInstanceId)]);
        assert_eq!(next_poll_result(&consumer).await, Polled::Lost(vec![partition_id(0)]));
        assert_eq!(consumer.poll_group(SECOND).await, Err(GroupError::Fenced));
        assert_eq!(consumer.group_error(), Some(GroupError::Fenced));
    });
}

#[test]
fn a_static_member_does_not_leave_when_it_closes() {
    run_group_test(1, |host, fake| async move {
        let consumer = member(&host, &[("group.instance.id", "one")]);
        join(&consumer).await;
        consumer.close(SECOND).await;
        assert_eq!(fake.with_group(|group| (group.departed_members.len(), group.members.len())), (0, 1));
    });
}

#[test]
fn a_coordinator_that_moves_is_found_again_and_nothing_is_lost() {
    let events = run_group_test(1, |host, fake| async move {
        let consumer = member(&host, &[("heartbeat.interval.ms", "100")]);
        join(&consumer).await;
        fake.with_group(|group| group.broker = 2);
        let heartbeats = fake.with_group(|group| group.heartbeats);
        assert!(matches!(consumer.poll_group(2 * SECOND).await, Ok(Polled::Records(_))));
        assert!(fake.with_group(|group| group.heartbeats) > heartbeats + 5);
        assert_eq!(consumer.assignment(), [partition_id(0)]);
    });
    assert!(!events.iter().any(|event| matches!(event.kind, EventKind::PartitionsRevoked { .. })));
}

#[test]
fn joining_offset_fetches_and_commits_succeed_after_retriable_errors() {
    let events = run_group_test(1, |host, fake| async move {
        produce(&host, 0, 0, 2).await;
        fake.script(
            Api::FindCoordinator,
            [ScriptedFailure::Reject(ErrorCode::CoordinatorNotAvailable), ScriptedFailure::DropResponse],
        );
        let retriable = [
            ScriptedFailure::Reject(ErrorCode::CoordinatorLoadInProgress),
            ScriptedFailure::DropResponse,
            ScriptedFailure::Reject(ErrorCode::NotCoordinator),
        ];
        fake.script(
            Api::JoinGroup,
            [
                ScriptedFailure::Reject(ErrorCode::CoordinatorLoadInProgress),
                ScriptedFailure::Reject(ErrorCode::NotCoordinator),
            ],
        );
        fake.script(Api::SyncGroup, [ScriptedFailure::Reject(ErrorCode::RebalanceInProgress)]);
        fake.script(Api::OffsetFetch, retriable);
        fake.script(Api::OffsetCommit, retriable);
        let consumer = member(&host, &[]);
        join(&consumer).await;
        assert_eq!(records(&consumer).await.len(), 2);
        consumer.commit_sync(None, 10 * SECOND).await.unwrap();
        assert_eq!(fake.with_group(|group| group.offsets[&partition_id(0)]), (2, 0));
    });
    let resets = events.iter().filter(|event| matches!(event.kind, EventKind::PositionReset { .. }));
    assert_eq!(resets.count(), 1);
}

#[test]
fn auto_commit_covers_the_records_of_earlier_polls() {
    run_group_test(1, |host, fake| async move {
        produce(&host, 0, 0, 3).await;
        let consumer = member(
            &host,
            &[("enable.auto.commit", "true"), ("auto.commit.interval.ms", "1000"), ("max.poll.records", "2")],
        );
        join(&consumer).await;
        assert_eq!(records(&consumer).await.len(), 2);
        host.sleep(2 * SECOND).await;
        assert!(fake.with_group(|group| group.commits.is_empty()), "only a poll commits");
        assert_eq!(records(&consumer).await.len(), 1);
        host.sleep(SECOND / 2).await;
        assert_eq!(fake.with_group(|group| group.commits.clone()), [(partition_id(0), 2)]);
        consumer.close(SECOND).await;
        assert_eq!(fake.with_group(|group| group.commits.clone()), [(partition_id(0), 2), (partition_id(0), 3)]);
    });
}

/// Asserts that a poll during a slow commit before a revocation returns a record only with the flaw.
fn assert_poll_during_slow_revocation(flaws: ConsumerFlaws) {
    run_group_test(1, move |host, fake| async move {
        produce(&host, 0, 0, 3).await;
        let settings = [
            ("enable.auto.commit", "true"),
            ("max.poll.records", "1"),
            ("heartbeat.interval.ms", "100"),
            ("auto.commit.interval.ms", "60000"),
        ];
        let consumer = member_with(&host, ConsumerConfig { flaws, ..config(&settings) });
        join(&consumer).await;
        assert_eq!(records(&consumer).await[0].offset, 0);
        fake.script(Api::OffsetCommit, [ScriptedFailure::Ignore]);
        fake.with_group(|group| group.rebalance(host.now()));
        host.sleep(SECOND / 2).await;
        let polled = consumer.poll_group(SECOND / 2).await.unwrap();
        let expected = if flaws.fetch_during_revocation_commit { 1 } else { 0 };
        assert!(matches!(polled, Polled::Records(records) if records.len() == expected));
    });
}

#[test]
fn no_records_are_returned_while_the_commit_before_a_revocation_is_in_flight() {
    assert_poll_during_slow_revocation(ConsumerFlaws::default());
}

#[test]
fn with_the_flaw_records_are_returned_that_the_commit_does_not_cover() {
    assert_poll_during_slow_revocation(ConsumerFlaws {
        fetch_during_revocation_commit: true,
        ..ConsumerFlaws::default()
    });
}

/// A partition is revoked at offset 2, another member commits 5, and it is assigned again. Returns the committed
/// offset.
fn offset_after_reassignment(flaws: ConsumerFlaws) -> i64 {
    let (sender, receiver) = std::sync::mpsc::channel();
    run_group_test(1, move |host, fake| {
        let sender = sender.clone();
        async move {
            produce(&host, 0, 0, 2).await;
            let consumer = member_with(&host, ConsumerConfig { flaws, ..config(&[("heartbeat.interval.ms", "100")]) });
            join(&consumer).await;
            records(&consumer).await;
            fake.with_group(|group| group.rebalance(host.now()));
            assert!(matches!(next_poll_result(&consumer).await, Polled::Revoking(_)));
            fake.with_group(|group| group.offsets.insert(partition_id(0), (5, 0)));
            join(&consumer).await;
            host.sleep(SECOND).await;
            sender.send(fake.with_group(|group| group.offsets[&partition_id(0)].0)).unwrap();
        }
    });
    receiver.recv().unwrap()
}

#[test]
fn an_offset_from_before_a_revocation_is_committed_only_with_the_flaw() {
    assert_eq!(offset_after_reassignment(ConsumerFlaws::default()), 5);
    assert_eq!(
        offset_after_reassignment(ConsumerFlaws { store_offset_after_revoke: true, ..ConsumerFlaws::default() }),
        2
    );
}

/// Counts a member's position resets, including the initial one, when its broker is down for `duration`.
fn resets_after_outage(flaws: ConsumerFlaws, duration: Duration) -> usize {
    let events = simulate(1, move |world, _| async move {
        let broker = world.clone();
        on_client(&world, move |host| {
            let broker = broker.clone();
            async move {
                produce(&host, 0, 0, 2).await;
                let consumer = member_with(&host, ConsumerConfig { flaws, ..config(&[]) });
                join(&consumer).await;
                records(&consumer).await;
                broker.kill("broker-1", EventId::ROOT);
                host.sleep(duration).await;
                broker.start("broker-1", EventId::ROOT);
                consumer.poll_group(3 * SECOND).await.unwrap();
            }
        })
        .await;
        events(&world)
    });
    events.iter().filter(|event| matches!(event.kind, EventKind::PositionReset { .. })).count()
}

#[test]
fn an_outage_resets_the_position_only_with_the_flaw_and_after_two_retries() {
    assert_eq!(resets_after_outage(ConsumerFlaws::default(), SECOND), 1);
    let flaws = ConsumerFlaws { reset_on_transient_error: true, ..ConsumerFlaws::default() };
    assert_eq!(resets_after_outage(flaws, Duration::from_millis(5)), 1);
    assert!(resets_after_outage(flaws, SECOND) > 1);
}

#[test]
fn a_pattern_subscription_picks_up_new_topics() {
    run_group_test(1, |host, fake| async move {
        let consumer = Consumer::new(host.clone(), bootstrap(), {
            let mut config = config(&[]);
            config.client.metadata_max_age = SECOND;
            config
        });
        consumer.subscribe_pattern("mail.*").unwrap();
        assert_eq!(consumer.poll_group(SECOND).await, Ok(Polled::Records(Vec::new())));
        let new_partition = Partition::new("mail-urgent", 0);
        fake.0.borrow_mut().logs.insert(new_partition, crate::fake::Log { leader: 1, ..Default::default() });
        assert_eq!(join(&consumer).await, [new_partition]);
    });
}

#[test]
fn adding_a_partition_triggers_a_rebalance() {
    run_group_test(1, |host, fake| async move {
        let mut config = config(&[COOPERATIVE]);
        config.client.metadata_max_age = SECOND;
        let consumer = member_with(&host, config);
        assert_eq!(join(&consumer).await, [partition_id(0)]);
        fake.0.borrow_mut().logs.insert(partition_id(1), crate::fake::Log { leader: 1, ..Default::default() });
        assert_eq!(join(&consumer).await, [partition_id(1)], "cooperative: partition 0 stays");
    });
}

#[test]
fn manually_assigned_partitions_start_at_committed_offsets_and_commit_without_a_generation() {
    run_group_test(1, |host, fake| async move {
        produce(&host, 0, 0, 3).await;
        fake.with_group(|group| group.offsets.insert(partition_id(0), (1, 0)));
        let consumer = Consumer::new(host.clone(), bootstrap(), config(&[]));
        consumer.assign(&[Name::new("t")]);
        assert_eq!(consumer.poll(2 * SECOND).await.len(), 2);
        consumer.commit_sync(None, SECOND).await.unwrap();
        assert_eq!(fake.with_group(|group| (group.offsets[&partition_id(0)].0, group.generation)), (3, 0));
    });
}

#[test]
fn plain_poll_joins_and_rebalances_without_notifications() {
    run_group_test(2, |host, fake| async move {
        produce(&host, 0, 0, 2).await;
        let consumer = member(&host, &[("heartbeat.interval.ms", "100")]);
        assert_eq!(consumer.poll(2 * SECOND).await.len(), 2);
        consumer.commit_sync(None, SECOND).await.unwrap();
        fake.with_group(|group| group.rebalance(host.now()));
        assert!(consumer.poll(2 * SECOND).await.is_empty());
        assert_eq!(fake.with_group(|group| group.generation), 2);
        assert_eq!(consumer.assignment().len(), 2);
    });
}

fn librdkafka_member(host: &Host, settings: &[(&str, &str)]) -> Consumer {
    let mut config = config(settings);
    config.client.library = Library::Librdkafka;
    member_with(host, config)
}

#[test]
fn with_librdkafka_the_poll_interval_counts_for_each_record() {
    run_group_test(1, |host, _| async move {
        produce(&host, 0, 0, 15).await;
        let consumer = librdkafka_member(&host, &[("max.poll.interval.ms", "2000")]);
        join(&consumer).await;
        // The records become slow only when the batches have grown.
        for (size, time_per_record) in [(1, Duration::ZERO), (2, Duration::ZERO), (4, SECOND), (1, SECOND)] {
            let batch = records(&consumer).await;
            assert_eq!(batch.len(), size);
            for record in &batch {
                host.sleep(time_per_record).await;
                consumer.processed(record);
            }
        }
        assert!(!consumer.take_poll_interval_exceeded());
        host.sleep(3 * SECOND).await;
        assert!(consumer.take_poll_interval_exceeded() && consumer.is_assignment_lost());
    });
}

#[test]
fn with_librdkafka_a_session_without_heartbeat_responses_loses_the_partitions() {
    run_group_test(1, |host, fake| async move {
        let consumer = librdkafka_member(&host, &[("session.timeout.ms", "1000"), ("heartbeat.interval.ms", "100")]);
        join(&consumer).await;
        fake.script(Api::Heartbeat, [ScriptedFailure::Reject(ErrorCode::CoordinatorLoadInProgress); 30]);
        assert_eq!(next_poll_result(&consumer).await, Polled::Lost(vec![partition_id(0)]));
    });
}

#[test]
fn a_suspended_revocation_keeps_the_member_in_its_group_until_it_is_resumed() {
    run_group_test(1, |host, fake| async move {
        let consumer = librdkafka_member(&host, &[]);
        join(&consumer).await;
        consumer.begin_unsubscribe();
        assert_eq!(next_poll_result(&consumer).await, Polled::Revoking(vec![partition_id(0)]));
        consumer.suspend_rebalance();
        assert_eq!(consumer.poll_group(SECOND).await, Ok(Polled::Records(Vec::new())));
        assert!(consumer.owns_partitions());
        consumer.resume_rebalance();
        host.sleep(SECOND).await;
        assert_eq!(fake.with_group(|group| group.departed_members.len()), 1);
    });
}

#[test]
fn a_split_partition_is_read_apart_from_polls_from_a_relative_offset_to_its_end() {
    run_group_test(1, |host, _| async move {
        produce(&host, 0, 0, 5).await;
        let (consumer, partition) = (Consumer::new(host.clone(), bootstrap(), config(&[])), partition_id(0));
        consumer.split_partition(partition);
        consumer.add_partitions(&[partition]);
        consumer.seek_relative(partition, OffsetReset::Latest, 2);
        assert!(consumer.poll(SECOND).await.is_empty());
        let offsets = std::iter::from_fn(|| consumer.take_record(partition)).map(|record| record.offset);
        assert_eq!(offsets.collect::<Vec<_>>(), [3, 4]);
        host.sleep(2 * SECOND).await;
        assert_eq!([(); 2].map(|()| consumer.take_end_reached(|_| true)), [Some(partition), None]);
    });
}
