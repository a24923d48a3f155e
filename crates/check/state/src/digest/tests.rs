use trace::{BrokerList, Event, EventId, EventKind, GroupState, Name, Partition, Phase, StopReason};

use super::DigestBuilder;
use crate::fold::ClusterState;
use crate::story::Digest;

type NodeEvent = (&'static str, EventKind);

/// Builds the digest of events that are one second apart.
fn digest_of(story: Vec<NodeEvent>) -> Digest {
    digest_with_times(story.into_iter().zip(1..).map(|((node, kind), second)| (second * 1000, node, kind)).collect())
}

/// Builds the digest of events with times in milliseconds.
fn digest_with_times(story: Vec<(u64, &'static str, EventKind)>) -> Digest {
    let mut state = ClusterState::default();
    let mut builder = DigestBuilder::new("a story".into(), vec!["Only the leader is left.".into()]);
    for (i, (ms, node, kind)) in story.into_iter().enumerate() {
        let id = EventId(i as u64 + 1);
        let event = Event { id, at: ms * 1_000_000, node: Name::new(node), cause: EventId::ROOT, kind };
        state.apply(&event);
        builder.observe(&event, &state);
    }
    builder.finish(vec!["PASS".into()], &state)
}

fn stored(partition: Partition, leader: i32, leader_epoch: i32, isr: &[i32]) -> EventKind {
    EventKind::LeadershipDecided {
        partition,
        leader,
        leader_epoch,
        isr: BrokerList::new(isr.iter().copied()),
        partition_epoch: leader_epoch,
        controller_epoch: 1,
        unclean: false,
    }
}

fn decided(index: i32, leader: i32, leader_epoch: i32, isr: &[i32]) -> EventKind {
    stored(Partition::new("email", index), leader, leader_epoch, isr)
}

fn phase(phase: Phase) -> NodeEvent {
    ("world", EventKind::PhaseBegan { phase })
}

fn fault(kind: &str, target: &str) -> NodeEvent {
    let (fault, kind, target) = (Name::new("f"), Name::new(kind), Name::new(target));
    let target = trace::FaultTarget::parse(kind, target);
    ("world", EventKind::FaultBegan { fault, kind, target })
}

fn node_stopped(node: &'static str) -> NodeEvent {
    (node, EventKind::NodeStopped { reason: StopReason::Crash })
}

fn node_started(node: &'static str, incarnation: u32) -> NodeEvent {
    (node, EventKind::NodeStarted { incarnation })
}

fn crash_of_broker_1(index: i32) -> Vec<NodeEvent> {
    vec![
        ("broker-2", decided(0, 1, 0, &[1, 2, 3])),
        ("broker-2", decided(1, 2, 0, &[1, 2, 3])),
        phase(Phase::Chaos),
        fault("crash", "broker-1"),
        node_stopped("broker-1"),
        ("broker-2", decided(0, 2, 1, &[2, 3])),
        ("broker-2", decided(index, 2, 1, &[2, 3])),
        ("world", EventKind::NoteShown { note: 0 }),
        phase(Phase::Settle),
        phase(Phase::Verify),
    ]
}

#[test]
fn the_digest_lists_net_changes_under_each_fault() {
    let text = digest_of(crash_of_broker_1(0)).render(false);
    let expected = "a story
#1 crash broker-1 (leads email/0)
   email/0  leader 1 -> 2, epoch 0 -> 1; ISR 1,2,3 -> 2,3
   note: Only the leader is left.
settle: everything healed and restarted
PASS
";
    assert_eq!(text, expected);
}

#[test]
fn partitions_with_the_same_change_share_a_line() {
    let mut story = crash_of_broker_1(1);
    story[1].1 = decided(1, 1, 0, &[1, 2, 3]);
    let text = digest_of(story).render(false);
    assert!(text.contains("email/*  leader 1 -> 2, epoch 0 -> 1; ISR 1,2,3 -> 2,3"), "{text}");
}

#[test]
fn times_appear_in_the_story_but_not_in_the_digest() {
    let digest = digest_of(crash_of_broker_1(0));
    assert!(digest.render(true).contains("4.000s #1 crash"), "{}", digest.render(true));
    assert!(!digest.render(false).contains("4.000"));
}

#[test]
fn a_truncation_gets_a_timed_line_even_without_other_changes() {
    let mut story = crash_of_broker_1(0);
    story.truncate(5);
    story.push(("broker-3", EventKind::Truncated { partition: Partition::new("email", 0), to: 7, from: 9 }));
    let text = digest_of(story).render(true);
    assert!(text.contains("6.000s    broker-3 truncated email/0"), "{text}");
}

#[test]
fn an_aborted_transaction_gets_a_line_only_if_it_was_open_long() {
    use trace::TransactionState as S;
    let stored = |id, state| {
        let partitions = vec![Partition::new("email", 0)].into_boxed_slice();
        let id = Name::new(id);
        ("broker-1", EventKind::TransactionStored { id, producer_id: 7, producer_epoch: 0, state, partitions })
    };
    let at = |ms, (node, kind): NodeEvent| (ms, node, kind);
    let story = vec![
        at(0, phase(Phase::Chaos)),
        at(1_000, fault("pause", "shop-0")),
        at(1_000, stored("shop-0", S::Ongoing)),
        at(2_000, stored("shop-1", S::Ongoing)),
        at(2_500, stored("shop-1", S::PrepareAbort)),
        at(11_000, stored("shop-0", S::PrepareAbort)),
    ];
    let text = digest_with_times(story).render(true);
    let line = "11.000s    aborted after it had held readers back: the transaction of shop-0";
    assert!(text.contains(line) && !text.contains("shop-1"), "{text}");
}

#[test]
fn a_rolling_restart_shows_each_stop_and_start_with_its_time() {
    let brokers = ["broker-1", "broker-2", "broker-3"];
    let mut story: Vec<(u64, &str, EventKind)> = brokers.map(|broker| (0, broker, node_started(broker, 0).1)).into();
    let at = |ms, (node, kind): NodeEvent| (ms, node, kind);
    story.extend([
        at(10_000, phase(Phase::Chaos)),
        at(15_000, fault("rolling-restart", "broker-1, broker-2, broker-3")),
    ]);
    for (broker, second) in brokers.into_iter().zip([15, 25, 35]) {
        story.extend([at(second * 1000, node_stopped(broker)), at(second * 1000 + 5000, node_started(broker, 1))]);
    }
    let text = digest_with_times(story).render(true);
    let expected = "a story
   15.000s #1 rolling-restart broker-1, broker-2, broker-3
   15.000s    broker-1 stopped
   20.000s    broker-1 started again
   25.000s    broker-2 stopped
   30.000s    broker-2 started again
   35.000s    broker-3 stopped
   40.000s    broker-3 started again
PASS
";
    assert_eq!(text, expected);
}

#[test]
fn coordinator_changes_are_listed_in_the_story_and_counted_in_the_digest() {
    let coordinated_by = |node| {
        let group = Name::new("mail");
        (node, EventKind::GroupStateChanged { group, state: GroupState::Stable, generation: 1, members: 0 })
    };
    let mut story = vec![coordinated_by("broker-1"), phase(Phase::Chaos), fault("flap", "broker-1")];
    (0..3).for_each(|_| story.extend([coordinated_by("broker-2"), coordinated_by("broker-1")]));
    let digest = digest_of(story);
    let text = digest.render(true);
    for (second, change) in [(4, "broker-1 -> broker-2"), (5, "broker-2 -> broker-1"), (9, "broker-2 -> broker-1")] {
        assert!(text.contains(&format!("{second}.000s    group mail  coordinator {change}")), "{text}");
    }
    let net = digest.render(false);
    assert!(net.contains("group mail  coordinator changed 6 times, now broker-1"), "{net}");
}

#[test]
fn an_internal_topic_gets_one_line_after_the_user_topics() {
    let offsets = |index| Partition::new("__consumer_offsets", index);
    let mut story: Vec<NodeEvent> =
        (0..50).map(|index| ("broker-2", stored(offsets(index), 1, 0, &[1, 2, 3]))).collect();
    story.extend(crash_of_broker_1(0).drain(..5));
    story.push(("broker-2", decided(0, 2, 1, &[2, 3])));
    story.extend((0..17).map(|index| ("broker-2", stored(offsets(index), 2, 1, &[2, 3]))));
    let at_once = story.into_iter().zip(0..).map(|((node, kind), ms)| (ms, node, kind)).collect();
    let digest = digest_with_times(at_once);
    for text in [digest.render(true), digest.render(false)] {
        assert!(text.contains("(leads email/0, 50 of 50 partitions of __consumer_offsets)"), "{text}");
        let lines: Vec<&str> =
            text.lines().filter(|line| line.contains("email/0 ") || line.contains("17 of 50")).collect();
        assert!(lines[0].contains("email/0  leader 1 -> 2"), "{text}");
        assert!(lines[1].ends_with("   __consumer_offsets: 17 of 50 partitions moved"), "{text}");
    }
}

fn program_exit(node: &'static str, incarnation: u32) -> [NodeEvent; 3] {
    let exited = EventKind::ProgramExited { status: Name::new("exit status 1"), was_requested: false };
    [(node, exited), (node, EventKind::NodeStopped { reason: StopReason::Exit }), node_started(node, incarnation)]
}

fn refused(node: &'static str, address: &str) -> NodeEvent {
    (node, EventKind::ProgramWarned { problem: Name::new("address-refused"), subject: Name::new(address) })
}

#[test]
fn an_exit_and_its_restart_share_a_line_and_a_warning_from_the_warmup_appears_once() {
    let printed = ("a-0", EventKind::ProgramPrinted { is_stderr: false, line: "a log line".into() });
    let mut story = vec![node_started("a-0", 0), refused("a-0", "db\n:5432"), printed, phase(Phase::Chaos)];
    story.extend([fault("pause", "b-0"), refused("a-1", "db\n:5432")]);
    story.extend(program_exit("a-0", 1));
    let digest = digest_of(story);
    let lines = |times| digest.render(times).lines().skip(1).map(|line| line.trim().to_owned()).collect::<Vec<_>>();
    let warning = r"a-0 was refused a connection to db\n:5432";
    assert_eq!(lines(false), ["before any fault", warning, "#1 pause b-0", "a-0 ended with exit status 1", "PASS"]);
    assert_eq!(lines(true)[3..], ["7.000s    a-0 ended with exit status 1, and started again at 9.000s", "PASS"]);
}

#[test]
fn a_crash_loop_that_ends_the_run_in_the_warmup_takes_two_lines() {
    let mut story: Vec<NodeEvent> = (1..=8).flat_map(|incarnation| program_exit("a-0", incarnation)).collect();
    story.push(("a-0", EventKind::ProgramFailed { problem: Name::new("crash-loop"), message: "m".into() }));
    let digest = digest_of(story);
    let lines: Vec<&str> = digest.chapters.iter().flat_map(|it| &it.lines).map(|line| line.text.as_str()).collect();
    assert_eq!(
        lines,
        ["a-0 ended with exit status 1 (8 in all, the last at 22.000s)", "FAILURE of a program: crash-loop"]
    );
}
