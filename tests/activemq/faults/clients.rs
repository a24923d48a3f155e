//! The rules that live in the clients: redelivery, `ActiveMQ.DLQ` and the audits.

use plan::DEAD_LETTER_QUEUE;
use sim::Outcome;
use trace::{EventKind, RemovalReason};

use super::{events, left_in, processed, scenario, suppressed_by};
use crate::support::queue::load::run_passing;
use crate::support::resolve_text;

/// Runs `shop` and `mailer` on the queue `mail`, with further keys for each.
fn run_mail(cluster: &str, chaos: &str, (shop, mailer): (&str, &str), rest: &str) -> Outcome {
    let tables = format!(
        "queue = [{{ name = 'mail' }}]\nproducer = [{{ name = 'shop', queue = 'mail', rate = '10/s', {shop} }}]\n\
         consumer = [{{ name = 'mailer', queues = ['mail'], {mailer} }}]\n{rest}"
    );
    run_passing(&scenario(cluster, chaos, &tables), 1)
}

const JMS: &str = "client = 'jms'";
const FAILS_ON_10: &str = "client = 'jms', fails = [10]";

fn id(number: u64) -> u64 {
    trace::message_id(format!("shop-0:{number}").as_bytes())
}

/// The `delivery-count` of each delivery of a message by the broker. `JMSXDeliveryCount` is one higher.
fn delivery_counts(outcome: &Outcome, number: u64) -> Vec<u32> {
    let counts = outcome.events.iter().filter_map(|event| match event.kind {
        EventKind::MessageReceived { message, delivery_count, .. } if message == id(number) => Some(delivery_count),
        _ => None,
    });
    counts.collect()
}

#[test]
#[ignore = "slow"]
fn a_jms_client_tries_a_message_7_times_while_the_next_waits_and_then_dead_letters_it_if_it_is_persistent() {
    for (shop, dead_letters) in [(JMS, vec![id(10)]), ("client = 'jms', persistent = false", vec![])] {
        let outcome = run_mail("", "8s", (shop, FAILS_ON_10), "expect.allow = ['unprocessed/rejected']");
        let (failures, next) = (processed(&outcome, id(10), false), processed(&outcome, id(11), true));
        assert_eq!((failures.len(), delivery_counts(&outcome, 10)), (7, vec![0]));
        assert!(failures.windows(2).all(|pair| (1.0..1.1).contains(&(pair[1] - pair[0]))), "{failures:?}");
        assert!((0.0..0.1).contains(&(next[0] - failures[6])), "{next:?} {failures:?}");
        assert_eq!(left_in(&outcome, DEAD_LETTER_QUEUE), dead_letters);
    }
}

#[test]
#[ignore = "slow"]
fn after_4_rollbacks_and_a_proper_close_the_broker_counts_one_delivery_and_marks_no_other_message() {
    let restart = "fault = [{ at = '3700ms', kind = 'remove-member', consumer = 'mailer' },\n\
                   { at = '4500ms', kind = 'add-member', consumer = 'mailer' }]";
    let outcome = run_mail("", "12s", (JMS, FAILS_ON_10), restart);
    assert_eq!(processed(&outcome, id(10), false).iter().filter(|time| **time < 5.0).count(), 4);
    assert_eq!((delivery_counts(&outcome, 10), delivery_counts(&outcome, 11)), (vec![0, 1], vec![0, 0]));
    assert_eq!(processed(&outcome, id(10), false).len(), 4 + 6);
}

#[test]
#[ignore = "slow"]
fn a_jms_consumer_that_dies_again_and_again_marks_its_whole_prefetch_and_never_reaches_the_limit() {
    let mailer = "client = 'jms', fails = [10], on_failure = 'crash', restart = '500ms', process = '50ms'";
    let outcome = run_mail("", "6s", (JMS, mailer), "expect = { always = ['delivery', 'lost-write'] }");
    assert_eq!(delivery_counts(&outcome, 10)[..10], [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    assert_eq!(delivery_counts(&outcome, 12)[..9], [0, 1, 2, 3, 4, 5, 6, 7, 8]);
    assert_eq!(left_in(&outcome, DEAD_LETTER_QUEUE), [0; 0]);
}

#[test]
fn an_amqp_client_has_no_redelivery_limit() {
    let outcome =
        run_mail("", "1s", ("resends = true", "fails = [10], process = '50ms'"), "expect.violation = ['liveness']");
    assert_eq!(delivery_counts(&outcome, 10)[..30], (0..30).collect::<Vec<_>>());
    assert_eq!((left_in(&outcome, "mail").contains(&id(10)), left_in(&outcome, DEAD_LETTER_QUEUE)), (true, vec![]));
}

#[test]
#[ignore = "slow"]
fn messages_that_expire_in_the_prefetch_of_a_jms_client_go_to_the_dead_letter_queue_unprocessed() {
    let outcome = run_mail("", "8s", ("expiration = '2s'", FAILS_ON_10), "");
    let is_expiry = |kind: &EventKind| matches!(kind, EventKind::MessageRemoved { reason: RemovalReason::Expired, .. });
    let dead_letters = left_in(&outcome, DEAD_LETTER_QUEUE);
    assert_eq!((dead_letters[0], events(&outcome, is_expiry).len()), (id(10), dead_letters.len()));
    assert_eq!(processed(&outcome, id(10), false).len(), 2);
}

/// Kills the primary while the mailer works on one message and has others in its prefetch.
const KILL_BUSY: &str = "fault = [{ at = '2s', kind = 'crash', node = 'primary', down = '1s' },\n\
                         { at = '0s', kind = 'slow-consumer', consumer = 'mailer', process = '300ms', for = '3s' }]";

#[test]
#[ignore = "slow"]
fn a_message_whose_ack_died_with_the_primary_is_processed_once_and_turns_up_in_the_dead_letter_queue() {
    let outcome = run_mail("", "8s", (JMS, JMS), KILL_BUSY);
    let dead_letters = left_in(&outcome, DEAD_LETTER_QUEUE);
    assert_eq!((dead_letters.len(), &dead_letters), (1, &suppressed_by(&outcome, "consumer-audit")));
    assert_eq!(processed(&outcome, dead_letters[0], true).len(), 1);
}

#[test]
#[ignore = "slow"]
fn with_the_flaw_prefetched_messages_go_to_the_dead_letter_queue_unprocessed() {
    let rest = format!("{KILL_BUSY}\nexpect = {{ always = ['default'], violation = ['unprocessed'] }}");
    let outcome = run_mail("flaws = ['redelivery-taken-for-duplicate']", "8s", (JMS, JMS), &rest);
    let dead_letters = left_in(&outcome, DEAD_LETTER_QUEUE);
    assert!(dead_letters.iter().filter(|id| processed(&outcome, **id, true).is_empty()).count() > 10);
}

#[test]
#[ignore = "slow"]
fn without_the_producer_audit_the_store_catches_a_repeated_message() {
    let faults = "fault = [{ at = '1s', kind = 'partition', from = 'primary', to = 'clients', direction = 'outbound', for = '1s' },\n\
                  { at = '1500ms', kind = 'power-loss', node = 'primary', down = '1s' },\n\
                  { at = '3s', kind = 'reset-connections', from = 'clients', to = 'brokers' }]";
    let outcome = run_mail("config = { maxFailoverProducersToTrack = 0 }", "8s", (JMS, JMS), faults);
    let copies = suppressed_by(&outcome, "store");
    assert_eq!((copies.len(), processed(&outcome, copies[0], true).len()), (1, 1));
    assert!(!left_in(&outcome, DEAD_LETTER_QUEUE).contains(&copies[0]));
}

#[test]
fn an_amqp_client_without_a_heartbeat_never_notices_a_power_loss_during_its_handshake() {
    let signatures = |heartbeat: &str| {
        let tables = format!(
            "queue = [{{ name = 'mail' }}]\nproducer = [{{ name = 'shop', queue = 'mail', rate = '2/s'{heartbeat} }}]\n\
             fault = [{{ at = '1s', kind = 'pause', node = 'broker-1', for = '3s' }},\n\
             {{ at = '1100ms', kind = 'kill-client', node = 'shop', down = '100ms' }},\n\
             {{ at = '3s', kind = 'power-loss', node = 'broker-1', down = '1s' }}]\nexpect = {{ always = ['default'] }}"
        );
        let plan = resolve_text(&scenario("", "20s", &tables), &[], 1);
        sim::run(&plan, sim::RunRequest::default()).unwrap().signature()
    };
    assert_eq!(signatures(""), ["liveness/unanswered"]);
    assert_eq!(signatures(", heartbeat = '2s'"), [""; 0]);
}
