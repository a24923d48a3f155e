//! Tests the group state machine with scripts of requests and elapsed time, each with its expected effects.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use host::Time;
use sorted::Map;
use trace::{EventKind, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::context::{AfterStore, Effect, GroupConfig, GroupContext, JoinGroupResult, RequestId, SyncGroupResult};
use super::offsets::CommittedOffset;
use super::records::OffsetValue;
use super::requests::{JoinRequest, LeavingMember, SyncRequest};
use crate::{Flaw, Flaws};

struct Script {
    group: Group,
    config: GroupConfig,
    now: Time,
    /// The sender of each request, indexed by request id.
    senders: Vec<String>,
    writes: VecDeque<AfterStore>,
}

/// Runs a script of `(command, expected effects)`. Commands:
///
/// - `join ID`: a new member joins and gets this id. `join4 ID` uses version 4, and `rejoin ID` is a known member.
///   Options: `i=INSTANCE`, `p=PROTOCOLS` (in order of preference), `v9`.
/// - `sync ID GENERATION`, `lead ID GENERATION` (assigns each member its own id), `beat ID GENERATION`, `commit ID
///   GENERATION` and `leave ID`. Option: `i=INSTANCE`. The id `-` is empty.
/// - `stored`, `failed`: the oldest write succeeds or fails. `+MS`: time passes. `moved`: the group is unloaded.
fn assert_script(flaws: Flaws, script: &[(&str, &str)]) -> Group {
    let config = GroupConfig {
        initial_rebalance_delay: Duration::from_millis(3_000),
        max_size: 3,
        offsets_retention_ms: 100_000,
        flaws,
    };
    let group = Group::new("g");
    let mut it = Script { group, config, now: Time::from_millis(1), senders: Vec::new(), writes: VecDeque::new() };
    for (index, (command, expected)) in script.iter().enumerate() {
        assert_eq!(it.run(command), *expected, "step {index}: {command}");
    }
    it.group
}

impl Script {
    fn run(&mut self, command: &str) -> String {
        if let Some(ms) = command.strip_prefix('+') {
            return self.advance(Duration::from_millis(ms.parse().unwrap()));
        }
        let tokens: Vec<&str> = command.split(' ').collect();
        let option = |name: &str| tokens.iter().find_map(|it| it.strip_prefix(name)).map(str::to_owned);
        let id = tokens.get(1).copied().filter(|it| *it != "-").unwrap_or_default().to_owned();
        let generation = tokens.get(2).and_then(|it| it.parse().ok()).unwrap_or(-1);
        let instance = option("i=");
        let assignments = self.group.members().map(|it| (it.id.clone(), Bytes::from(it.id.clone()))).collect();
        let request_id = self.senders.len() as RequestId;
        self.senders.push(id.clone());
        let join = |member: &str, needs_id| JoinRequest {
            request_id,
            member: member.to_owned(),
            new_id: id.clone(),
            instance: instance.clone(),
            client_id: "client".to_owned(),
            client_host: "node".to_owned(),
            session_timeout: Duration::from_secs(10),
            rebalance_timeout: Duration::from_secs(60),
            protocol_type: "consumer".to_owned(),
            protocols: option("p=")
                .unwrap_or_else(|| "range".to_owned())
                .split(',')
                .map(|name| (name.to_owned(), Bytes::from(name.to_owned())))
                .collect(),
            needs_id,
            supports_skip_assignment: tokens.contains(&"v9"),
        };
        let sync = |assignments: Map<String, Bytes>| SyncRequest {
            request_id,
            member: id.clone(),
            instance: instance.clone(),
            generation,
            protocol_type: None,
            protocol: None,
            assignments,
        };
        let leave = LeavingMember { member: id.clone(), instance: instance.clone() };
        let (group, mut context) = (&mut self.group, GroupContext::new(&self.config, self.now, 0));
        let mut result = None;
        match tokens[0] {
            "join" => group.join(join("", false), &mut context),
            "join4" => group.join(join("", instance.is_none()), &mut context),
            "rejoin" => group.join(join(&id, false), &mut context),
            "sync" => group.sync(sync(Map::new()), &mut context),
            "lead" => group.sync(sync(assignments), &mut context),
            "beat" => result = Some(group.heartbeat(&id, instance.as_deref(), generation, &mut context)),
            "commit" => result = Some(group.check_commit(&id, instance.as_deref(), generation, &mut context)),
            "leave" => result = Some(group.leave(&leave, &mut context)),
            "stored" => group.on_stored(self.writes.pop_front().unwrap(), ErrorCode::None, &mut context),
            "failed" => {
                let then = self.writes.pop_front().unwrap();
                group.on_stored(then, ErrorCode::CoordinatorNotAvailable, &mut context);
            }
            "moved" => group.unload(&mut context),
            other => panic!("no command {other}"),
        }
        let effects = context.effects;
        let mut output = self.render(effects);
        output.extend(result.map(|it| it.map_or_else(|error| error.name().to_owned(), |()| "ok".to_owned())));
        output.join("; ")
    }

    fn advance(&mut self, duration: Duration) -> String {
        let (end, mut output) = (self.now + duration, Vec::new());
        while let Some(due) = self.group.deadline().filter(|due| *due <= end) {
            self.now = self.now.max(due);
            let mut context = GroupContext::new(&self.config, self.now, 0);
            self.group.expire(&mut context);
            let effects = context.effects;
            output.append(&mut self.render(effects));
        }
        self.now = end;
        output.join("; ")
    }

    fn render(&mut self, effects: Vec<Effect>) -> Vec<String> {
        let mut output = Vec::new();
        for effect in effects {
            output.push(match effect {
                Effect::Emit(EventKind::GroupStateChanged { state, generation, .. }) => {
                    format!("{state:?} {generation}")
                }
                Effect::Emit(EventKind::MemberJoined { member, .. }) => format!("+{member}"),
                Effect::Emit(EventKind::MemberLeft { member, reason, .. }) => format!("-{member} {reason}"),
                Effect::Emit(EventKind::MemberSynced { .. }) => continue, // implied by the `sync` command
                other @ (Effect::Emit(_) | Effect::Write | Effect::Converted(_)) => panic!("{other:?}"),
                Effect::Joined(request_id, result) => {
                    format!("{}: {}", self.senders[request_id as usize], render_join(&result))
                }
                Effect::Synced(request_id, result) => {
                    format!("{}: {}", self.senders[request_id as usize], render_sync(&result))
                }
                Effect::Store(value, then) => {
                    self.writes.push_back(then);
                    let members: Vec<String> = value.members.into_iter().map(|it| it.id).collect();
                    format!("store {} [{}]", value.generation, members.join(" "))
                }
            });
        }
        output
    }
}

fn render_join(result: &JoinGroupResult) -> String {
    if !result.error.is_none() {
        return result.error.name().to_owned();
    }
    let members: Vec<&str> = result.members.iter().map(|it| it.id.as_str()).collect();
    let protocol = result.protocol.as_deref().unwrap_or("-");
    let skip = if result.skip_assignment { " skips" } else { "" };
    format!("in {} {protocol} under {} [{}]{skip}", result.generation, result.leader, members.join(" "))
}

fn render_sync(result: &SyncGroupResult) -> String {
    match result.error {
        ErrorCode::None => format!("owns {}", String::from_utf8_lossy(&result.assignment)),
        error => error.name().to_owned(),
    }
}

/// A stable group of two: `a` leads.
const TWO_MEMBERS: &[(&str, &str)] = &[
    ("join a", "+a; PreparingRebalance 0"),
    ("join b", "+b"),
    ("+6000", "CompletingRebalance 1; a: in 1 range under a [a b]; b: in 1 range under a []"),
    ("sync b 1", ""),
    ("lead a 1", "store 1 [a b]"),
    ("stored", "Stable 1; a: owns a; b: owns b"),
];

/// A stable group of two static members: `a` leads.
const TWO_STATIC_MEMBERS: &[(&str, &str)] = &[
    ("join a i=x", "+a; PreparingRebalance 0"),
    ("join b i=y", "+b"),
    ("+6000", "CompletingRebalance 1; a: in 1 range under a [a b]; b: in 1 range under a []"),
    ("lead a 1 i=x", "store 1 [a b]"),
    ("stored", "Stable 1; a: owns a"),
    ("sync b 1 i=y", "b: owns b"),
];

fn assert_script_after(before: &[(&str, &str)], script: &[(&str, &str)]) -> Group {
    assert_script_with_flaws(Flaws::NONE, before, script)
}

fn assert_script_with_flaws(flaws: Flaws, before: &[(&str, &str)], script: &[(&str, &str)]) -> Group {
    assert_script(flaws, &[before, script].concat())
}

#[test]
fn the_initial_rebalance_is_delayed_while_members_keep_joining() {
    assert_script(
        Flaws::NONE,
        &[
            ("join a", "+a; PreparingRebalance 0"),
            ("+2000", ""),
            ("join b", "+b"),
            ("+3000", ""),
            ("join c", "+c"),
            ("+3900", ""),
            (
                "+100",
                "CompletingRebalance 1; a: in 1 range under a [a b c]; b: in 1 range under a []; c: in 1 range under a []",
            ),
        ],
    );
}

#[test]
fn a_new_member_joins_when_all_others_have_joined_again() {
    assert_script_after(
        TWO_MEMBERS,
        &[
            ("beat b 1", "ok"),
            ("join c", "+c; PreparingRebalance 1"),
            ("beat b 1", "REBALANCE_IN_PROGRESS"),
            ("commit b 1", "ok"),
            ("sync b 1", "b: REBALANCE_IN_PROGRESS"),
            ("rejoin b", ""),
            (
                "rejoin a",
                "CompletingRebalance 2; a: in 2 range under a [a b c]; b: in 2 range under a []; c: in 2 range under a []",
            ),
            ("beat b 1", "ILLEGAL_GENERATION"),
            ("commit b 2", "REBALANCE_IN_PROGRESS"),
            ("rejoin c", "c: in 2 range under a []"),
            ("sync c 2", ""),
            ("rejoin b p=other", "b: INCONSISTENT_GROUP_PROTOCOL"),
            ("join d", "d: GROUP_MAX_SIZE_REACHED"),
        ],
    );
}

#[test]
fn a_member_that_does_not_rejoin_is_removed_and_a_new_leader_chosen() {
    assert_script_after(
        TWO_MEMBERS,
        &[
            ("rejoin a", "PreparingRebalance 1"),
            ("+9000", ""),
            ("beat b 1", "REBALANCE_IN_PROGRESS"),
            ("leave a", "a: UNKNOWN_MEMBER_ID; -a left; ok"),
            ("join c", "+c"),
            ("+9000", ""),
            ("beat b 1", "REBALANCE_IN_PROGRESS"),
            ("+10000", "-b session-timeout; CompletingRebalance 2; c: in 2 range under c [c]"),
            ("lead c 2", "store 2 [c]"),
            ("stored", "Stable 2; c: owns c"),
        ],
    );
}

#[test]
fn a_rebalance_waits_no_longer_than_its_timeout() {
    let mut script = vec![("rejoin b p=range,more", "PreparingRebalance 1")];
    // The leader sends heartbeats but does not rejoin.
    script.extend([("+9000", ""), ("beat a 1", "REBALANCE_IN_PROGRESS")].repeat(6));
    script.push(("+6000", "-a rebalance-timeout; CompletingRebalance 2; b: in 2 range under b [b]"));
    assert_script_after(TWO_MEMBERS, &script);
}

#[test]
fn a_member_that_never_syncs_is_removed_after_the_rebalance_timeout() {
    let leader_not_synced = [
        ("join a", "+a; PreparingRebalance 0"),
        ("join b", "+b"),
        ("+6000", "CompletingRebalance 1; a: in 1 range under a [a b]; b: in 1 range under a []"),
        ("sync b 1", ""),
    ];
    let mut heartbeats = Vec::new();
    heartbeats.extend([("+9000", ""), ("beat a 1", "ok")].repeat(6));
    let removed = ("+6000", "-a rebalance-timeout; b: REBALANCE_IN_PROGRESS; PreparingRebalance 1");
    assert_script_after(
        &leader_not_synced,
        &[&heartbeats[..], &[removed, ("rejoin b", "CompletingRebalance 2; b: in 2 range under b [b]")]].concat(),
    );
    let flawed = Flaws::NONE.with(Flaw::SyncNeverArrives);
    assert_script_with_flaws(
        flawed,
        &leader_not_synced,
        &[&heartbeats[..], &[("+6000", ""), ("beat a 1", "ok")], &heartbeats[..]].concat(),
    );
}

#[test]
fn the_last_member_leaves_an_empty_group() {
    let group = assert_script_after(
        TWO_MEMBERS,
        &[
            ("leave b", "-b left; PreparingRebalance 1; ok"),
            ("leave nobody", "UNKNOWN_MEMBER_ID"),
            ("commit - -1", "UNKNOWN_MEMBER_ID"),
            ("+10000", "-a session-timeout; Empty 2; store 2 []"),
            ("stored", ""),
            ("beat a 1", "UNKNOWN_MEMBER_ID"),
            ("commit - -1", "ok"),
            ("commit a 2", "UNKNOWN_MEMBER_ID"),
        ],
    );
    assert_eq!(group.deadline(), None);
}

#[test]
fn a_new_member_must_rejoin_with_its_assigned_id() {
    assert_script(
        Flaws::NONE,
        &[
            ("join4 a", "a: MEMBER_ID_REQUIRED"),
            ("rejoin a", "+a; PreparingRebalance 0"),
            ("rejoin b", "b: UNKNOWN_MEMBER_ID"),
            ("+3000", "CompletingRebalance 1; a: in 1 range under a [a]"),
            ("join4 c", "c: MEMBER_ID_REQUIRED"),
            ("rejoin a p=range,other", "PreparingRebalance 1"),
            ("+9999", ""),
            ("+1", "CompletingRebalance 2; a: in 2 range under a [a]"),
            ("rejoin c", "c: UNKNOWN_MEMBER_ID"),
        ],
    );
}

#[test]
fn the_most_preferred_common_protocol_is_selected() {
    assert_script(
        Flaws::NONE,
        &[
            ("join a p=new,sticky,range", "+a; PreparingRebalance 0"),
            ("join b p=sticky,range", "+b"),
            ("join d p=new", "d: INCONSISTENT_GROUP_PROTOCOL"),
            ("join c p=range,sticky", "+c"),
            (
                "+9000",
                "CompletingRebalance 1; a: in 1 sticky under a [a b c]; b: in 1 sticky under a []; c: in 1 sticky under a []",
            ),
        ],
    );
}

#[test]
fn an_assignment_that_is_not_stored_is_not_delivered() {
    assert_script_after(
        &TWO_MEMBERS[..5],
        &[
            ("failed", "a: COORDINATOR_NOT_AVAILABLE; b: COORDINATOR_NOT_AVAILABLE; PreparingRebalance 1"),
            ("rejoin a", ""),
            ("rejoin b", "CompletingRebalance 2; a: in 2 range under a [a b]; b: in 2 range under a []"),
        ],
    );
    assert_script_after(
        &TWO_MEMBERS[..5],
        &[("join c", "+c; a: REBALANCE_IN_PROGRESS; b: REBALANCE_IN_PROGRESS; PreparingRebalance 1"), ("stored", "")],
    );
}

#[test]
fn waiting_requests_get_not_coordinator_when_the_group_is_unloaded() {
    assert_script_after(&TWO_MEMBERS[..4], &[("moved", "b: NOT_COORDINATOR")]);
    assert_script_after(&TWO_MEMBERS[..2], &[("moved", "a: NOT_COORDINATOR; b: NOT_COORDINATOR")]);
}

#[test]
fn a_static_member_rejoins_with_a_new_id_without_a_rebalance() {
    assert_script_after(
        TWO_STATIC_MEMBERS,
        &[
            ("join b2 i=y", "-b replaced; +b2; store 1 [a b2]"),
            ("stored", "b2: in 1 range under a []"),
            ("sync b2 1 i=y", "b2: owns b"),
            ("beat b 1 i=y", "FENCED_INSTANCE_ID"),
            ("commit b 1 i=y", "FENCED_INSTANCE_ID"),
            ("leave b i=y", "FENCED_INSTANCE_ID"),
            ("beat b2 1 i=y", "ok"),
            ("join a2 i=x", "-a replaced; +a2; store 1 [a2 b2]"),
            ("stored", "a2: in 1 range under a []"),
            ("join a3 i=x v9", "-a2 replaced; +a3; store 1 [a3 b2]"),
            ("stored", "a3: in 1 range under a3 [a3 b2] skips"),
            ("join a4 i=x p=other", "a4: INCONSISTENT_GROUP_PROTOCOL"),
            ("leave - i=y", "-b2 removed; PreparingRebalance 1; ok"),
        ],
    );
}

#[test]
fn a_static_member_whose_new_id_cannot_be_stored_keeps_the_old_one() {
    assert_script_after(
        TWO_STATIC_MEMBERS,
        &[
            ("join b2 i=y", "-b replaced; +b2; store 1 [a b2]"),
            ("failed", "-b2 replaced; +b; b2: COORDINATOR_NOT_AVAILABLE"),
            ("beat b 1 i=y", "ok"),
            ("beat b2 1 i=y", "FENCED_INSTANCE_ID"),
        ],
    );
    let flaws_without_persistence = Flaws::NONE.with(Flaw::StaticRejoinNotPersisted);
    assert_script_with_flaws(
        flaws_without_persistence,
        TWO_STATIC_MEMBERS,
        &[("join b2 i=y", "-b replaced; +b2; b2: in 1 range under a []")],
    );
}

#[test]
fn a_static_member_that_rejoins_during_assignment_triggers_a_rebalance() {
    let replacement_effects = "-b replaced; +b2; ";
    let before = [&TWO_STATIC_MEMBERS[..3], &[("sync b 1 i=y", "")]].concat();
    let again = format!("b: FENCED_INSTANCE_ID; {replacement_effects}PreparingRebalance 1");
    assert_script_after(&before, &[("join b2 i=y", &again), ("lead a 1 i=x", "a: REBALANCE_IN_PROGRESS")]);
    let flawed = Flaws::NONE.with(Flaw::StaticJoinDuringCompleting);
    let expected = format!("b: FENCED_INSTANCE_ID; {replacement_effects}b2: in 1 range under a []");
    assert_script_with_flaws(flawed, &before, &[("join b2 i=y", &expected)]);
}

#[test]
fn a_duplicate_instance_id_fences_the_old_member_unless_flawed() {
    assert_script_after(
        &TWO_STATIC_MEMBERS[..2],
        &[("join b2 i=y", "b: FENCED_INSTANCE_ID; -b replaced; +b2"), ("leave b i=y", "FENCED_INSTANCE_ID")],
    );
    let flawed = Flaws::NONE.with(Flaw::StaticDuplicateInstance);
    assert_script_with_flaws(
        flawed,
        TWO_STATIC_MEMBERS,
        &[("join b2 i=y", "+b2; PreparingRebalance 1"), ("beat b 1 i=y", "REBALANCE_IN_PROGRESS")],
    );
}

#[test]
fn an_absent_static_member_stays_until_its_session_expires() {
    assert_script_after(
        TWO_STATIC_MEMBERS,
        &[
            ("rejoin a i=x", "PreparingRebalance 1"),
            ("+9999", ""),
            ("+1", "-b session-timeout; CompletingRebalance 2; a: in 2 range under a [a]"),
        ],
    );
}

#[test]
fn a_group_restored_from_its_record_has_new_sessions() {
    let group = assert_script_after(TWO_MEMBERS, &[]);
    let assignments = group.members().map(|it| (it.id.clone(), it.assignment.clone())).collect();
    let mut restored = Group::restore("g", group.to_record(&assignments), Time::from_millis(500_000));
    assert_eq!(restored.deadline(), Some(Time::from_millis(510_000)));
    let config = GroupConfig {
        initial_rebalance_delay: Duration::ZERO,
        max_size: 9,
        offsets_retention_ms: 1,
        flaws: Flaws::NONE,
    };
    let mut context = GroupContext::new(&config, Time::from_millis(500_000), 0);
    assert_eq!(restored.heartbeat("b", None, 1, &mut context), Ok(()));
    assert_eq!(restored.join_result("a", true), group.join_result("a", true));
    assert_eq!(restored.sync_result("b"), group.sync_result("b"));
}

fn commit(group: &mut Group, topic: &str, commit_timestamp: i64) {
    let (offset, leader_epoch, metadata, expire_timestamp) = (7, -1, String::new(), None);
    let value = OffsetValue { offset, leader_epoch, metadata, commit_timestamp, expire_timestamp };
    group.offsets.put(Partition::new(topic, 0), CommittedOffset { value, at: commit_timestamp });
}

/// Asserts which of `orders` (committed at 0 s) and `mail` (at 50 s) have expired at `wall`, with a retention of 100 s.
fn assert_expired(group: &Group, flaws: Flaws, wall: i64, expected: &[&str]) -> Group {
    let mut group = group.clone();
    commit(&mut group, "orders", 0);
    commit(&mut group, "mail", 50_000);
    let initial_rebalance_delay = Duration::ZERO;
    let config = GroupConfig { initial_rebalance_delay, max_size: 9, offsets_retention_ms: 100_000, flaws };
    let mut context = GroupContext::new(&config, Time::ZERO, wall);
    let expired = group.clean_up(&mut context);
    let topics: Vec<&str> = expired.iter().map(|partition| partition.topic.as_str()).collect();
    assert_eq!(topics, expected, "at {wall}");
    group
}

#[test]
fn offsets_of_a_group_without_members_expire_after_the_retention() {
    let memberless = Group::new("g");
    assert_expired(&memberless, Flaws::NONE, 99_999, &[]);
    assert_expired(&memberless, Flaws::NONE, 100_000, &["orders"]);
    let dead = assert_expired(&memberless, Flaws::NONE, 150_000, &["mail", "orders"]);
    assert_eq!(dead.state(), trace::GroupState::Dead);
    // A group that became empty at 60 s: nothing expires before 160 s, then everything does.
    let mut empty = assert_script_after(
        TWO_MEMBERS,
        &[("leave a", "-a left; PreparingRebalance 1; ok"), ("leave b", "-b left; Empty 2; store 2 []; ok")],
    );
    empty.state_since = Some(60_000);
    assert_expired(&empty, Flaws::NONE, 159_999, &[]);
    assert_expired(&empty, Flaws::NONE, 160_000, &["mail", "orders"]);
}

#[test]
fn offsets_of_subscribed_topics_do_not_expire_unless_flawed() {
    let mut live = assert_script_after(TWO_MEMBERS, &[]);
    let subscription = Bytes::from_static(b"\0\0\0\0\0\x01\0\x04mail\xff\xff\xff\xff");
    for member in live.members.values_mut() {
        member.protocols = vec![("range".to_owned(), subscription.clone())];
    }
    assert_expired(&live, Flaws::NONE, 1_000_000, &["orders"]);
    assert_expired(&live, Flaws::NONE.with(Flaw::OffsetsExpireWhileLive), 1_000_000, &["mail", "orders"]);
    // The subscriptions cannot be decoded, so they may include any topic.
    assert_expired(&assert_script_after(TWO_MEMBERS, &[]), Flaws::NONE, 1_000_000, &[]);
}

#[test]
fn only_unsubscribed_offsets_and_empty_groups_can_be_deleted() {
    let mut live = assert_script_after(TWO_MEMBERS, &[]);
    commit(&mut live, "orders", 0);
    let config = GroupConfig {
        initial_rebalance_delay: Duration::ZERO,
        max_size: 9,
        offsets_retention_ms: 1,
        flaws: Flaws::NONE,
    };
    let mut context = GroupContext::new(&config, Time::ZERO, 0);
    let orders = Partition::new("orders", 0);
    let subscribed_error = vec![(orders, ErrorCode::GroupSubscribedToTopic)];
    assert_eq!(live.delete_offsets(&[orders], &mut context), Ok(subscribed_error));
    assert_eq!(live.delete(&mut context), Err(ErrorCode::NonEmptyGroup));
    let mut memberless = Group::new("g");
    commit(&mut memberless, "orders", 0);
    memberless.offsets.begin_commit(Partition::new("mail", 0), 1);
    let both = vec![Partition::new("mail", 0), orders];
    assert_eq!(memberless.delete(&mut context), Ok(both), "pending commits are included");
    assert_eq!(memberless.delete(&mut context), Err(ErrorCode::GroupIdNotFound));
}
