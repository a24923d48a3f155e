//! Tests the reduction of plans, the observer and the comparison, without a real broker.

use std::sync::LazyLock;

use original::activemq::launcher::SOURCES;
use original::activemq::observer::Observer;
use original::activemq::status::Status;
use plan::{ActiveMqClient, Plan, STORE_NODE, System};
use sim::Outcome;
use state::ClusterState;
use trace::{Event, EventId, EventKind, Name, StopReason, broker_name};

use super::launcher::Launcher;
use crate::machines::Launch;
use crate::testing::{activemq, activemq_plan};
use crate::{Answer, Comparison, Installation, RealPlan};

fn real_plan(rest: &str, version: &str) -> RealPlan {
    RealPlan::with_shim(&activemq_plan("", rest), &[], &Installation::ActiveMq(activemq(version)), Ok(None))
}

fn left_out(real: &RealPlan) -> Vec<&str> {
    real.left_out.iter().map(|it| it.what.as_str()).collect()
}

#[test]
fn a_fault_is_left_out_only_if_it_needs_the_store_to_be_a_machine() {
    for (keys, is_supported) in [
        ("kind = 'crash'; node = 'primary'", true),
        ("kind = 'partition'; from = 'primary'; to = 'clients'", true),
        ("kind = 'isolate'; node = 'primary'; except = 'store'", true),
        ("kind = 'isolate'; node = 'mailer'", true),
        ("kind = 'crash'; node = 'store'", false),
        ("kind = 'pause'; node = 'store-1'", false),
        ("kind = 'partition'; from = 'primary'; to = 'store'", false),
        ("kind = 'isolate'; node = 'leader(mail)'", false),
        ("kind = 'isolate'; node = 'store'", false),
        ("kind = 'swizzle'; nodes = 'brokers'", false),
        ("kind = 'power-loss'; node = 'standby'", false),
        ("kind = 'power-loss'; node = 'store'", false),
    ] {
        let real = real_plan(&format!("[[fault]]\nat = '1s'\n{}", keys.replace("; ", "\n")), "6.3.3");
        assert_eq!((real.plan.faults.len() == 1, real.left_out.is_empty()), (is_supported, is_supported), "{keys}");
    }
}

#[test]
fn a_jms_client_another_version_and_checks_from_inside_the_broker_are_left_out() {
    let rest = "[[topic]]\nname = 'news'\n[[producer]]\nname = 'desk'\ntopic = 'news'\nrate = '1/s'\n\
        [[consumer]]\nname = 'screen'\ntopics = ['news']\nclient = 'jms'\n\
        [expect]\nalways = ['default', 'one-primary']\nnever = ['depth(mail) > 9', 'depth(screen-0:news) > 9', 'lock-lost']";
    let real = real_plan(rest, "6.30.1");
    let expected = [
        "version 6.30.1",
        "client = \"jms\" of screen",
        "never depth(screen-0:news) > 9",
        "never lock-lost",
        "oracle one-primary",
    ];
    assert_eq!((left_out(&real), real.plan.activemq_client("screen")), (expected.to_vec(), ActiveMqClient::Amqp));
}

#[test]
fn each_broker_gets_its_own_settings_and_the_launcher_knows_every_one() {
    let cluster =
        "config = { lockAcquireSleepInterval = '2s' }\nbroker = [{ id = 2, config = { storeUsage.limit = '1GiB' } }]";
    let folder = tempfile::tempdir().unwrap();
    let launcher = Launcher::new(activemq("6.3.3"), &activemq_plan(cluster, ""), folder.path(), "").unwrap();
    let settings = |broker| {
        let command = launcher.server_command(broker);
        let after_start_file = command.get_args().skip_while(|it| *it != super::launcher::START_FILE).skip(1);
        after_start_file.map(|it| it.to_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(settings("broker-1"), ["lockAcquireSleepInterval=2000"]);
    assert_eq!(settings("broker-2"), ["lockAcquireSleepInterval=2000", "storeUsage.limit=1073741824"]);
    for setting in System::ActiveMq.catalogue().settings.iter().copied().flatten() {
        assert!(SOURCES[0].1.contains(&format!("case \"{}\" ->", setting.name)), "{}", setting.name);
    }
}

#[test]
fn only_a_cut_of_more_than_6_s_is_named_as_a_possible_cause_of_a_difference() {
    let cut = |id, at, time| {
        format!("[[fault]]\nid = '{id}'\nat = '{at}'\nkind = 'isolate'\nnode = 'shop'\nfor = '{time}'\n")
    };
    let mut plan = activemq_plan("", &(cut("short", "1s", "6s") + &cut("long", "10s", "7s")));
    let outcome = crate::simulate(&mut plan).expect("the simulated run failed");
    let real = RealPlan::with_shim(&plan, &outcome.events, &Installation::ActiveMq(activemq("6.3.3")), Ok(None));
    let mut shorter = outcome.clone();
    *shorter.record.blocked_seconds.get_mut("mail").unwrap() = 7.0;
    let obstacles = Comparison::new(&real, &outcome, &shorter).obstacles;
    assert_eq!(obstacles.iter().map(|it| it.what.as_str()).collect::<Vec<_>>(), ["fault long (isolate)"]);
}

/// An observer, and the state that its events are folded into.
struct Fold(Observer, ClusterState);

impl Fold {
    fn apply(&mut self, node: Name, kind: EventKind) {
        let (id, at) = (EventId(self.1.last.0 + 1), self.1.at + 1_000_000_000);
        self.1.apply(&Event { id, at, node, cause: EventId::ROOT, kind });
    }

    /// `lines` are separated by semicolons. Returns the primary, the depth of `mail`, and whether the cluster is in sync.
    fn report(&mut self, broker: i32, lines: Option<&str>) -> (Option<Name>, u64, bool) {
        let status = lines.map(|lines| Status::parse(&lines.replace(';', "\n")).unwrap());
        self.0.on_status(broker_name(broker), status).into_iter().for_each(|(node, kind)| self.apply(node, kind));
        let mail = self.1.queue("mail").unwrap();
        assert_eq!(mail.leader, self.1.primary());
        (mail.leader, mail.depth(), self.1.is_store_in_sync())
    }
}

#[test]
fn the_observed_state_follows_a_change_of_primary() {
    let plan = activemq_plan("", "[expect]\nnever = ['depth(mail) > 50']");
    let (mut fold, [first, second]) = (Fold(Observer::new(&plan), ClusterState::default()), [1, 2].map(broker_name));
    [first, second].into_iter().for_each(|node| fold.apply(node, EventKind::NodeStarted { incarnation: 0 }));
    assert_eq!(fold.report(1, Some("process 1;primary")), (Some(first), 0, true));
    assert_eq!(fold.report(2, Some("process 2;standby")), (Some(first), 0, true));
    assert_eq!(fold.report(1, Some("process 1;primary;queue 4 mail")), (Some(first), 4, true));
    fold.apply(first, EventKind::NodeStopped { reason: StopReason::Crash });
    assert_eq!((fold.report(1, None), fold.1.queueing.store.lock_holder), ((None, 4, false), None));
    let recovering = fold.report(2, Some("process 2;recovering"));
    assert_eq!((recovering, fold.1.queueing.store.lock_holder), ((None, 4, false), Some(second)));
    assert_eq!(fold.report(2, Some("process 2;primary;queue 3 mail")), (Some(second), 3, false));
    fold.apply(first, EventKind::NodeStarted { incarnation: 1 });
    assert_eq!(fold.report(1, Some("process 3;standby")), (Some(second), 3, true));
}

/// A run in which broker-2 takes over from broker-1, and then the restarted broker-1 from broker-2.
static RUN: LazyLock<(Plan, Outcome)> = LazyLock::new(|| {
    let crash = |at| format!("[[fault]]\nat = '{at}'\nkind = 'crash'\nnode = 'primary'\ndown = '11s'\n");
    let mut plan = activemq_plan("", &(crash("1s") + &crash("17s")));
    let outcome = crate::simulate(&mut plan).expect("the simulated run failed");
    (plan, outcome)
});

/// Compares the run with an edited copy, in which a restarted broker reports that it is a standby as a real one does.
fn compare_after(change: impl FnOnce(&mut Outcome)) -> Comparison {
    let ((plan, ours), mut theirs) = (&*RUN, RUN.1.clone());
    let with_report = |event: &Event| {
        let is_restart = event.kind == EventKind::NodeStarted { incarnation: 1 };
        let report = Event { kind: EventKind::PrimaryChanged { is_primary: false }, ..event.clone() };
        [Some(event.clone()), is_restart.then_some(report)]
    };
    theirs.events = ours.events.iter().flat_map(with_report).flatten().collect();
    change(&mut theirs);
    let installation = Installation::ActiveMq(activemq("6.3.3"));
    Comparison::new(&RealPlan::with_shim(plan, &ours.events, &installation, Ok(None)), ours, &theirs)
}

#[test]
fn equal_runs_agree_in_the_words_of_activemq() {
    let comparison = compare_after(|_| {});
    assert_eq!((comparison.answer(), comparison.rows[0].theirs.as_str()), (Answer::Agrees, "1, 2, 1"));
    let text = format!("{comparison:?}");
    assert!(!["confirm", "nack", "leader", "election"].iter().any(|word| text.contains(word)), "{text}");
}

#[test]
fn a_missing_takeover_is_a_difference() {
    let comparison = compare_after(|run| {
        let last = run.events.iter().rposition(|it| it.kind == EventKind::PrimaryChanged { is_primary: true });
        run.events.remove(last.unwrap());
    });
    assert_eq!((comparison.answer(), comparison.rows[0].agrees), (Answer::Differs, false), "{comparison:?}");
}

#[test]
fn a_real_standby_gets_the_start_time_of_the_simulated_one() {
    let real = RealPlan::with_shim(&RUN.0, &RUN.1.events, &Installation::ActiveMq(activemq("6.3.3")), Ok(None));
    assert!((1..1_000_000_000).contains(&real.first_starts[&broker_name(2)]), "{:?}", real.first_starts);
}

#[test]
fn the_recovery_of_the_journal_counts_as_the_start_of_a_broker() {
    let lock = EventKind::StoreLockChanged { holder: broker_name(2), held: true, reason: Name::new("acquired") };
    let events =
        [(4, Name::new(STORE_NODE), lock), (7, broker_name(2), EventKind::PrimaryChanged { is_primary: true })].map(
            |(second, node, kind)| Event {
                id: EventId(second),
                at: second * 1_000_000_000,
                node,
                cause: EventId::ROOT,
                kind,
            },
        );
    let is_serving = |kind: &EventKind| matches!(kind, EventKind::PrimaryChanged { .. });
    assert_eq!(crate::outage::startup_seconds(&events, Some((0, 8_000_000_000)), is_serving), 3.0);
}

/// Compares after the takeover with this index has come 8 s later and prolonged the outage.
fn compare_with_late_takeover(index: usize, lost: u64) -> Comparison {
    compare_after(|run| {
        let mut takeovers =
            run.events.iter_mut().filter(|it| matches!(it.kind, EventKind::StoreLockChanged { held: true, .. }));
        takeovers.nth(index).unwrap().at += 8_000_000_000;
        *run.record.blocked_seconds.get_mut("mail").unwrap() += 8.0;
        run.record.records.lost = lost;
    })
}

#[test]
fn only_a_restarted_standby_may_take_over_later_and_that_explains_no_loss() {
    let late = compare_with_late_takeover(2, 0);
    assert_eq!((late.answer(), late.obstacles[0].what.as_str()), (Answer::NotComparable, "the store's lock"));
    assert_eq!(
        [(2, 1), (1, 0)].map(|(index, lost)| compare_with_late_takeover(index, lost).answer()),
        [Answer::Differs; 2]
    );
}
