//! Whole runs that check the services, the supervisor and the final read.

use crate::RunRequest;
use crate::{Outcome, RunError};
use harness::services::user::UserServices;
use outcome::Verdict;
use scenario::Scenario;
use trace::{DrainOutcome, EventKind, Mode};

const SHOP: &str = r#"producer = [{ name = "shop", queue = "mail", rate = "5/s" }]"#;

fn plan(tables: &str) -> plan::Plan {
    let text = format!(
        "schema = 1\nname = 'it'\nintent = 'A test.'\ncluster = {{ system = 'rabbitmq', brokers = 3 }}\n\
         phases = {{ warmup = '2s', chaos = '6s', settle = '6s' }}\n{SHOP}\n{tables}"
    );
    let scenario = Scenario::parse("it.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    scenario.resolve(1, None).unwrap_or_else(|error| panic!("{error}"))
}

fn run(plan: &plan::Plan) -> Outcome {
    crate::run(plan, RunRequest { trace: Mode::Full, ..RunRequest::default() }).unwrap()
}

fn run_passing(tables: &str) -> Outcome {
    let outcome = run(&plan(tables));
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    outcome
}

fn count(outcome: &Outcome, is_counted: impl Fn(&EventKind) -> bool) -> u64 {
    outcome.events.iter().filter(|event| is_counted(&event.kind)).count() as u64
}

#[test]
fn a_run_has_the_same_fingerprint_and_marks_with_and_without_a_trace() {
    let plan = plan(
        r#"queue = [{ name = "mail" }]
        consumer = [{ name = "mailer", queues = ["mail"], fails = "20%" }]
        fault = [{ when = "acked(mail) >= 15", kind = "crash", node = "leader(mail)", down = "2s" }]"#,
    );
    let (traced, batched) = (run(&plan).record, crate::run(&plan, RunRequest::default()).unwrap().record);
    assert_eq!((&traced.fingerprint, &traced.marks), (&batched.fingerprint, &batched.marks));
    assert!(traced.marks.contains_key("leader-changed") && traced.marks.contains_key("redelivered"), "{traced:?}");
}

#[test]
fn a_changed_body_is_a_violation_of_preconditions_and_no_panic() {
    let mut plan = plan(
        r#"queue = [{ name = "mail" }]
        consumer = [{ name = "mailer", queues = ["mail"], prefetch = 1, process = "250ms" }]
        expect = { always = ["preconditions"] }"#,
    );
    assert_eq!(run(&plan).record.violations, []);
    plan.buggify.push(harness::phases::sabotage::CHANGE_BODIES.into());
    let record = run(&plan).record;
    let signatures: Vec<&str> = record.violations.iter().map(|it| it.signature.as_str()).collect();
    assert_eq!(signatures, ["preconditions/delivery/changed-body"], "{}", record.reason);
    assert!(record.reason.starts_with("FAIL: preconditions: mail: mailer-0 received "), "{}", record.reason);
}

#[test]
fn the_final_read_finds_the_messages_that_circle_in_a_retry_loop() {
    let outcome = run_passing(
        r#"queue = [
            { name = "mail", arguments = { x-dead-letter-exchange = "", x-dead-letter-routing-key = "wait" } },
            { name = "wait", arguments = { x-message-ttl = "100ms", x-dead-letter-exchange = "", x-dead-letter-routing-key = "mail" } },
        ]
        consumer = [{ name = "mailer", queues = ["mail"], fails = [20, 21, 22], on_failure = "reject" }]
        expect = { allow = ["unseen/retry-delay"] }"#,
    );
    assert_eq!(count(&outcome, |kind| matches!(kind, EventKind::MessageDrained { .. })), 3);
    assert_eq!(
        count(&outcome, |kind| matches!(kind, EventKind::QueueDrained { outcome: DrainOutcome::Complete, .. })),
        2
    );
}

#[test]
fn a_consumer_with_automatic_acknowledgement_finishes_its_deliveries_at_a_shutdown() {
    let outcome = run_passing(
        r#"queue = [{ name = "mail", type = "classic" }]
        consumer = [{ name = "mailer", count = 2, queues = ["mail"], ack = "auto", process = "600ms" }]
        fault = [{ at = "4s", kind = "remove-member", consumer = "mailer" }]"#,
    );
    assert_eq!(
        count(&outcome, |kind| matches!(kind, EventKind::MessageProcessed { .. })),
        outcome.record.records.acked
    );
}

#[test]
fn a_broker_that_exits_on_a_disk_error_is_restarted_while_the_fault_lasts() {
    let outcome = run_passing(
        r#"queue = [{ name = "mail" }]
        fault = [{ at = "0s", kind = "disk-error", node = "broker-3", for = "5s" }]"#,
    );
    assert!(count(&outcome, |kind| matches!(kind, EventKind::FatalError { .. })) > 1);
}

#[test]
fn a_refused_declaration_is_an_error_with_the_brokers_text_and_no_violation() {
    let mut plan = plan(r#"queue = [{ name = "mail" }]"#);
    plan.queueing_mut().unwrap().queues[0].durable = false;
    let record = run(&plan).record;
    assert_eq!((record.verdict, record.violations.len()), (Verdict::Error, 0));
    assert!(
        record.reason.contains("queue mail on broker-1") && record.reason.contains("'non-durable'"),
        "{}",
        record.reason
    );
}

#[test]
fn a_user_service_is_refused() {
    let mut user_services = UserServices::default();
    user_services.services.insert("shop".into(), std::sync::Arc::new(|_| Box::pin(async {})));
    let result =
        crate::run(&plan(r#"queue = [{ name = "mail" }]"#), RunRequest { user_services, ..Default::default() });
    assert!(matches!(result, Err(RunError::NeedsKafka(service)) if service == "shop"));
}
