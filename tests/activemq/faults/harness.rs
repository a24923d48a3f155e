//! Whole runs that check the final read, the faults of the store, and real sockets.

use outcome::Verdict;
use sim::RunRequest;
use trace::{DrainOutcome, EventKind, Mode};

use super::{events, left_in, processed, scenario};
use crate::support::queue::load::run_passing;
use crate::support::resolve_text;

const MAIL: &str = "queue = [{ name = 'mail' }]\n\
                    producer = [{ name = 'shop', queue = 'mail', rate = '10/s' }, { name = 'bank', queue = 'mail', rate = '10/s', client = 'jms' }]\n\
                    consumer = [{ name = 'mailer', queues = ['mail'] }, { name = 'printer', queues = ['mail'], client = 'jms' }]";

#[test]
#[ignore = "slow"]
fn the_final_read_drains_each_durable_subscription_with_its_selector() {
    let tables = r#"
        topic = [{ name = "orders" }, { name = "refunds" }]
        producer = [
            { name = "shop", topic = "orders", rate = "20/s", keys = 2, headers = { region = "r{k}" } },
            { name = "desk", topic = "refunds", rate = "5/s", headers = { region = "r0" } },
        ]
        consumer = [
            { name = "billing", topics = ["orders", "refunds"], selector = "region = 'r0'", process = "500ms" },
            { name = "screen", topics = ["orders"], durable = false },
        ]
        expect = { always = ["delivery", "lost-write"] }"#;
    let outcome = run_passing(&scenario("", "2s", tables), 1);
    let by_billing = events(
        &outcome,
        |kind| matches!(kind, EventKind::MessageProcessed { queue, .. } | EventKind::MessageDrained { queue, .. } if queue.as_str() == "billing-0:orders"),
    );
    let stored = |name: &str| {
        events(&outcome, |kind| matches!(kind, EventKind::MessageEnqueued { queue, .. } if queue.as_str() == name))
            .len()
    };
    assert!(!left_in(&outcome, "billing-0:orders").is_empty() && !left_in(&outcome, "billing-0:refunds").is_empty());
    assert!(by_billing.len() == stored("billing-0:orders") && by_billing.len() < stored("screen-0:orders"));
    let missing = events(
        &outcome,
        |kind| matches!(kind, EventKind::QueueDrained { outcome, .. } if *outcome != DrainOutcome::Complete),
    );
    assert!(
        matches!(missing[..], [event] if event.kind == EventKind::QueueDrained { queue: "screen-0:orders".into(), outcome: DrainOutcome::Missing })
    );
}

#[test]
fn the_final_read_waits_for_the_messages_of_a_consumer_that_vanished() {
    let tables = "queue = [{ name = 'mail' }]\nproducer = [{ name = 'shop', queue = 'mail', rate = '5/s' }]\n\
                  consumer = [{ name = 'mailer', queues = ['mail'], process = '1s' }]\n\
                  fault = [{ at = '2s', kind = 'isolate', node = 'mailer', for = '30s' }, { at = '3s', kind = 'kill-client', node = 'mailer', down = '1m' }]\n\
                  expect = { always = ['lost-write'] }";
    let outcome = run_passing(&scenario("", "19s", tables), 1);
    let left = left_in(&outcome, "mail");
    let ids = (0..outcome.record.records.acked).map(|number| trace::message_id(format!("shop-0:{number}").as_bytes()));
    assert!(ids.into_iter().all(|id| left.contains(&id) || !processed(&outcome, id, true).is_empty()));
}

#[test]
#[ignore = "slow"]
fn each_fault_of_the_store_stops_the_producers_and_loses_nothing() {
    let faults = [
        "kind = 'pause', node = 'store', for = '3s'",
        "kind = 'partition', from = 'primary', to = 'store', for = '3s'",
        "kind = 'power-loss', node = 'store', down = '3s'",
        "kind = 'stall-disk', node = 'store', for = '3s'",
        "kind = 'full-disk', node = 'store', for = '3s'",
        "kind = 'disk-error', node = 'store', for = '3s'",
    ];
    for fault in faults {
        let outcome = run_passing(&scenario("", "24s", &format!("{MAIL}\nfault = [{{ at = '1s', {fault} }}]")), 1);
        let accepted = events(&outcome, |kind| matches!(kind, EventKind::MessageConfirmed { .. }));
        let longest_pause = accepted.windows(2).map(|pair| pair[1].at - pair[0].at).max().unwrap();
        assert!(longest_pause > 2_900_000_000, "{fault}: {longest_pause} ns");
    }
}

#[test]
#[ignore = "slow"]
fn a_run_has_the_same_fingerprint_with_and_without_a_trace() {
    let plan = resolve_text(
        &scenario(
            "",
            "12s",
            &format!("{MAIL}\nfault = [{{ at = '1s', kind = 'crash', node = 'leader(mail)', down = '10s' }}]"),
        ),
        &[],
        1,
    );
    let [traced, batched] = [Mode::Full, Mode::None]
        .map(|trace| sim::run(&plan, RunRequest { trace, ..RunRequest::default() }).unwrap().record);
    assert_eq!((&traced.fingerprint, &traced.marks), (&batched.fingerprint, &batched.marks));
    assert!(traced.marks.contains_key("leader-changed"), "{traced:?}");
}

#[test]
#[ignore = "slow"]
fn on_real_sockets_the_standby_takes_over_and_no_message_is_lost() {
    let tables = format!("{MAIL}\nfault = [{{ at = '200ms', kind = 'crash', node = 'primary', down = '1s' }}]");
    let plan = resolve_text(&scenario("config = { lockAcquireSleepInterval = 200 }", "1500ms", &tables), &[], 1);
    let data = tempfile::tempdir().unwrap();
    let record =
        sim::run(&plan, RunRequest { world: sim::World::real(data.path()), ..Default::default() }).unwrap().record;
    assert!(record.verdict == Verdict::Pass && record.marks.contains_key("leader-changed"), "{record:?}");
}
