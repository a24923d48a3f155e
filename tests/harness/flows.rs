//! Checks `expect.flows` on the built-in services of all three systems.

use ::plan::Plan;
use outcome::{Verdict, ViolationRecord};
use sim::{Outcome, RunRequest};
use trace::{EventKind, Mode};

use crate::support::{assert_contains, overrides, plan, resolve_text, run};

const EXACTLY_ONCE: &str =
    r#"expect.flows=[{ from = "orders", to = "invoices", by = "order", times = "exactly-once" }]"#;

/// The shipped scenario with some changes.
fn billing(set: &[&str]) -> Plan {
    plan("flows", 1, None, &overrides(set))
}

fn parse(text: &str) -> Plan {
    resolve_text(&format!("schema = 1\nname = 'flow'\nintent = 'A flow.'\n{text}"), &[], 1)
}

/// A short run on Kafka in which `billing` copies `orders` to `invoices`. The arguments add keys to the tables that they name.
fn copying(shop: &str, billing: &str, rest: &str) -> Outcome {
    run(&parse(&format!(
        "cluster = {{ brokers = 3, controllers = 1, config = {{ offsets.topic.num.partitions = 1, \
         transaction.state.log.num.partitions = 1 }} }}
        topic = [{{ name = 'orders' }}, {{ name = 'invoices' }}]
        producer = [{{ name = 'shop', topic = 'orders', rate = '5/s', fields = {{ order = '{{n}}' }}, {shop} }}]
        processor = [{{ name = 'billing', group = 'billing', from = ['orders'], to = 'invoices', {billing} }}]
        phases = {{ warmup = '5s', chaos = '8s', settle = '8s' }}
        {rest}"
    )))
}

const EARLIEST: &str = "consumer = { auto.offset.reset = 'earliest' }";
const BY_ORDER: &str = "expect.flows = [{ from = 'orders', to = 'invoices', by = 'order', times = 'exactly-once' }]";

#[track_caller]
fn violation<'a>(outcome: &'a Outcome, signature: &str) -> &'a ViolationRecord {
    let found = outcome.record.violations.iter().find(|it| it.signature == signature);
    found.unwrap_or_else(|| panic!("{}\n{:#?}", outcome.record.reason, outcome.record.violations))
}

#[track_caller]
fn assert_verdict(outcome: &Outcome, verdict: Verdict, text: &str) {
    let reason = &outcome.record.reason;
    assert!(outcome.record.verdict == verdict && reason.contains(text), "{reason}");
}

#[test]
#[ignore = "slow"]
fn a_duplicate_names_the_kill_and_is_the_same_without_a_trace() {
    let plan = billing(&[EXACTLY_ONCE]);
    let [traced, untraced] =
        [Mode::Full, Mode::None].map(|trace| sim::run(&plan, RunRequest { trace, ..RunRequest::default() }).unwrap());
    assert_eq!(traced.record, untraced.record);
    assert_verdict(&traced, Verdict::Fail, "after billing-0 was killed at 17.000 s");
    let cause = violation(&traced, "flow/duplicate/orders/invoices").event;
    let cause = traced.events.iter().find(|event| event.id.0 == cause).unwrap();
    assert!(matches!(cause.kind, EventKind::Appended { partition, .. } if partition.topic.as_str() == "invoices"));
}

#[test]
#[ignore = "slow"]
fn inputs_that_a_late_reader_never_fetches_are_skipped() {
    let outcome = copying("", "consumer = { auto.offset.reset = 'latest' }", BY_ORDER);
    let summary = &violation(&outcome, "flow/skipped/orders/invoices").summary;
    assert!(summary.contains("with order `0`, reached orders/0 offset 0") && summary.contains("auto.offset.reset"));
}

#[test]
fn a_slow_service_is_unfinished_which_is_not_the_expected_violation() {
    let rest = format!("{BY_ORDER}\nexpect.violation = ['flow']");
    let outcome = copying("", &format!("process = '1s', {EARLIEST}"), &rest);
    assert_verdict(&outcome, Verdict::Fail, "");
    let violation = violation(&outcome, "flow/unfinished/orders/invoices");
    assert!(!violation.expected && violation.summary.contains("make `settle` longer"), "{violation:?}");
}

#[test]
#[ignore = "slow"]
fn a_missing_output_of_two_services_names_the_lag_of_the_second() {
    let outcome = run(&parse(&format!(
        "cluster = {{ brokers = 3, controllers = 1, config = {{ offsets.topic.num.partitions = 1 }} }}
        topic = [{{ name = 'orders' }}, {{ name = 'invoices' }}, {{ name = 'mails' }}]
        producer = [{{ name = 'shop', topic = 'orders', rate = '5/s', fields = {{ order = '{{n}}' }} }}]
        processor = [{{ name = 'billing', group = 'billing', from = ['orders'], to = 'invoices', {EARLIEST} }},
                     {{ name = 'mailer', group = 'mailer', from = ['invoices'], to = 'mails', {EARLIEST} }}]
        phases = {{ warmup = '10s', chaos = '3s', settle = '8s' }}
        fault = [{{ at = '1s', kind = 'kill-client', node = 'mailer', down = '1s' }}]
        expect.flows = [{{ from = 'orders', to = 'mails', by = 'order' }}]"
    )));
    let summary = &violation(&outcome, "flow/missing/orders/mails").summary;
    assert!(summary.contains("At the end, the group mailer still had a lag of "), "{summary}");
}

#[test]
#[ignore = "slow"]
fn records_of_aborted_transactions_are_no_inputs() {
    let (shop, reader) = ("transaction = 2, aborts = '50%'", "auto.offset.reset = 'earliest'");
    let outcome = copying(shop, &format!("consumer = {{ {reader}, isolation.level = 'read_committed' }}"), BY_ORDER);
    assert_verdict(&outcome, Verdict::Pass, "PASS: flow orders to invoices exactly once (");
    let counts = outcome.record.oracles.iter().find(|it| it.oracle == "flow").unwrap();
    assert!(outcome.record.records.aborted > 0 && counts.facts > 0 && counts.violations == 0);
    violation(&copying(shop, EARLIEST, BY_ORDER), "flow/unexpected/orders/invoices");
}

#[test]
#[ignore = "slow"]
fn inputs_that_retention_deleted_make_the_flow_vacuous_and_their_outputs_are_not_unexpected() {
    let retention = r#"topic.orders.config={ retention.ms = "20s", segment.ms = "5s" }"#;
    let outcome = run(&billing(&[retention, "cluster.config.log.retention.check.interval.ms=1s"]));
    assert_verdict(
        &outcome,
        Verdict::Fail,
        "proved nothing: flow orders to invoices: records of orders/0 were deleted",
    );
    assert_eq!(outcome.record.violations, []);
}

/// A short run in which `mailer` rejects one message of `mail`, which goes to the queue `dead`.
fn rejecting(system: &str, flow: &str) -> Outcome {
    let queues = match system {
        "rabbitmq" => {
            "{ name = 'mail', arguments = { x-dead-letter-exchange = '', x-dead-letter-routing-key = 'dead' } }, { name = 'dead' }"
        }
        _ => "{ name = 'mail' }",
    };
    run(&parse(&format!(
        "cluster = {{ system = '{system}', brokers = 1 }}
        queue = [{queues}]
        producer = [{{ name = 'shop', queue = 'mail', rate = '5/s' }}]
        consumer = [{{ name = 'mailer', queues = ['mail'], fails = [7], on_failure = 'reject' }}]
        phases = {{ warmup = '3s', chaos = '3s', settle = '8s' }}
        expect.flows = [{flow}]"
    )))
}

#[test]
#[ignore = "slow"]
fn a_dead_letter_is_an_output_in_its_new_queue_and_explains_an_input_without_output() {
    for (system, dead) in [("rabbitmq", "dead"), ("activemq", "ActiveMQ.DLQ")] {
        let flow = format!("{{ from = 'mail', to = '{dead}', by = 'key', times = 'at-most-once' }}");
        assert_verdict(&rejecting(system, &flow), Verdict::Pass, " inputs, 1 output)");
        let outcome = rejecting(system, "{ from = 'mail', to = 'fact(sent)', by = 'key' }");
        let summary = &violation(&outcome, "flow/dead-lettered/mail/fact(sent)").summary;
        assert_contains(summary, &["key `shop-0:7`", "a consumer rejected it"]);
        let summary = &violation(&outcome, "flow/missing/mail/fact(sent)").summary;
        assert_contains(summary, &["mailer acknowledged it", "No fact `sent`"]);
    }
}

#[test]
#[ignore = "slow"]
fn messages_that_are_resent_after_a_failover_are_neither_missing_nor_duplicates() {
    let outcome = run(&parse(
        "cluster = { system = 'rabbitmq', brokers = 3 }
        exchange = [{ name = 'orders', type = 'fanout' }]
        queue = [{ name = 'mail', type = 'quorum' }, { name = 'audit', type = 'quorum' }]
        binding = [{ exchange = 'orders', queue = 'mail' }, { exchange = 'orders', queue = 'audit' }]
        producer = [{ name = 'shop', exchange = 'orders', rate = '10/s', resends = true }]
        consumer = [{ name = 'mailer', queues = ['mail'] }]
        phases = { warmup = '3s', chaos = '8s', settle = '10s' }
        fault = [{ id = 'crash', at = '2s', kind = 'crash', node = 'leader(mail)', down = '3s' }]
        expect.flows = [{ from = 'mail', to = 'audit', by = 'value' }]",
    ));
    assert_verdict(&outcome, Verdict::Pass, "PASS: flow mail to audit at least once (");
}
