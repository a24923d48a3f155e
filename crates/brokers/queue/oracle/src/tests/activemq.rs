//! Tests the oracles on ActiveMQ.

use judge::Fate;
use plan::System;

use super::*;

const SCENARIO: &str = r#"
schema = 1
name = "activemq"
intent = "Messages."
[cluster]
system = "activemq"
brokers = 2
config = { maxPageSize = 2, "constantPendingMessageLimitStrategy.limit" = 1 }
[[topic]]
name = "VirtualTopic.v"
[[topic]]
name = "news"
[[queue]]
name = "mail"
[[queue]]
name = "Consumer.a.VirtualTopic.v"
[[producer]]
name = "shop"
rate = "1/s"
#producer
[[consumer]]
name = "mailer"
#consumer
"#;

const MAIL: (&str, &str) = ("queue = 'mail'\n", "queues = ['mail']\n");
const VIRTUAL: (&str, &str) = ("topic = 'VirtualTopic.v'\n", "queues = ['Consumer.a.VirtualTopic.v']\n");
const DURABLE: (&str, &str) = ("topic = 'news'\n", "topics = ['news']\n");
const NOT_DURABLE: (&str, &str) = ("topic = 'news'\n", "topics = ['news']\ndurable = false\n");
const DLQ: &str = plan::DEAD_LETTER_QUEUE;
const JMS: &str = "client = 'jms'";

/// A run in which `broker-1` is the primary, and `mailer-0` is attached.
fn start((target, source): (&str, &str), producer: &str, consumer: &str) -> TestRun {
    let text = SCENARIO.replace("#producer", &format!("{target}{producer}"));
    let text = text.replace("#consumer", &format!("{source}{consumer}"));
    let scenario =
        Scenario::parse("activemq.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let plan = scenario.resolve(1, None).expect("the scenario resolves");
    let (context, queue) = (Context::for_queues(&plan, Visibility::All), Name::new(&plan.consumers[0].topics[0]));
    let mut run = TestRun { plan, context, events: Vec::new(), now: 0, queue };
    for node in ["store-1", "broker-1", "broker-2", "shop-0", "mailer-0"] {
        run.emit(node, K::NodeStarted { incarnation: 0 });
    }
    run.take_over("broker-1").open("broker-1", &[]).subscribe("mailer-0", 1);
    run
}

impl TestRun {
    fn lock(&mut self, holder: &str, held: bool) -> &mut TestRun {
        let reason = Name::new(if held { "acquired" } else { "released" });
        self.emit("store-1", K::StoreLockChanged { holder: Name::new(holder), held, reason })
    }

    fn write(&mut self, writer: &str) -> &mut TestRun {
        self.emit("store-1", K::StoreWritten { writer: Name::new(writer), bytes: 10 })
    }

    fn take_over(&mut self, broker: &str) -> &mut TestRun {
        self.lock(broker, true).emit(broker, K::PrimaryChanged { is_primary: true })
    }

    /// Crashes `broker-1`, which comes back as the primary.
    fn restart(&mut self) -> &mut TestRun {
        self.crash("broker-1").lock("broker-1", false);
        self.emit("broker-1", K::NodeStarted { incarnation: 1 }).take_over("broker-1")
    }

    fn open(&mut self, broker: &str, messages: &[u64]) -> &mut TestRun {
        let (queue, queue_type, members) = (self.queue, QueueType::Shared, BrokerList::new([1, 2]));
        let durable = self.plan.queueing().queue(queue.as_str()).expect("the plan has the queue").durable;
        self.emit(broker, K::QueueDeclared { queue, queue_type, durable, members, index: 0 });
        self.emit(broker, K::QueueRecovered { queue, entries: messages.iter().map(|it| (*it, *it)).collect() });
        self.emit(broker, K::QueueLeaderStarted { queue, term: 0 })
    }

    /// The primary accepts a message that reaches no queue.
    fn accept_unrouted(&mut self, message: u64) -> &mut TestRun {
        let (queue, reason) = (Name::new(&self.plan.producers[0].topic), Name::new("unroutable"));
        self.publish(message).emit("broker-1", K::MessageRefused { queue, message, reason, is_dead_letter: false });
        self.confirm(message)
    }

    fn suppress(&mut self, node: &str, message: u64) -> &mut TestRun {
        self.emit(node, K::DuplicateSuppressed { queue: self.queue, message, by: Name::new("audit") })
    }

    fn move_to_dead_letters(&mut self, message: u64, reason: RemovalReason) -> &mut TestRun {
        let source = self.queue;
        self.remove(message, reason, DeadLetter::AtMostOnce).in_queue(DLQ).enqueue(message).in_queue(source.as_str())
    }

    /// The fate of message 0 in the current queue.
    fn first_fate(&self) -> Fate {
        let fates = self.judge(&[]).0.tally.fates_of(0);
        fates.iter().find(|it| it.queue == self.queue).expect("the message has a fate").fate
    }
}

#[test]
fn only_the_holder_of_the_lock_may_write() {
    let expired = || {
        let mut run = start(MAIL, "", "");
        run.write("broker-1").lock("broker-1", false);
        run
    };
    expired().take_over("broker-2").write("broker-2").assert_passes("one-primary");
    expired().take_over("broker-2").write("broker-1").write("broker-1").assert_fires("one-primary/two-writers");
    expired().write("broker-1").assert_fires("one-primary/without-lock");
    start(MAIL, "", "").take_over("broker-2").assert_fires("one-primary/two-holders");
}

#[test]
fn only_a_persistent_message_needs_a_flush_before_it_is_enqueued() {
    let mut persistent = start(MAIL, "", "");
    persistent.name("preconditions").publish(0).enqueue(0).assert_fires("preconditions/enqueue/not-flushed");
    let mut transient = start(MAIL, "persistent = false", "");
    transient.name("preconditions").publish(0).enqueue(0).confirm(0).assert_passes("preconditions");
}

#[test]
fn with_outside_clients_only_the_oracles_that_can_fail_run() {
    let slugs: Vec<&str> = plan::QueueOracleId::ALL.iter().map(|id| id.slug()).collect();
    let running = |system| {
        let judge = QueueJudge::new(Context::for_outside_clients(system), &slugs);
        judge.report().iter().map(|report| report.slug).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(running(System::ActiveMq), "one-primary one-holder");
    assert_eq!(running(System::RabbitMq), "one-holder prefetch raft");
}

#[test]
fn a_change_of_primary_may_lose_only_messages_that_are_not_persistent() {
    start(MAIL, "", "").store(0).restart().open("broker-1", &[0]).drain(&[("mail", 0)]).assert_passes("lost-write");
    start(MAIL, "", "").store(0).restart().drain(&[]).assert_fires("lost-write/accepted/after-failover");
    let mut run = start(MAIL, "persistent = false", "");
    run.store(0)
        .restart()
        .drain(&[])
        .assert_fires("lost-write/transient")
        .hide_brokers()
        .assert_fires("lost-write/transient");
    start(MAIL, "persistent = false", "").store(0).drain(&[]).assert_fires("lost-write/accepted/unexplained");
}

#[test]
fn a_message_that_is_not_persistent_is_not_lost_if_its_processing_ends_after_a_change_of_primary() {
    let run = |producer| {
        let mut run = start(MAIL, producer, "");
        let ended = K::SubscriptionEnded { queue: run.queue, reason: Name::new("connection-lost") };
        run.store(0).deliver(0, false).restart().emit("mailer-0", ended).process(0).drain(&[]);
        run
    };
    run("persistent = false").assert_passes("lost-write");
    run("").assert_fires("lost-write/accepted/after-failover");
}

#[test]
fn a_removal_that_the_next_primary_undoes_does_not_account_for_a_message() {
    let expired = |seconds| {
        let mut run = start(MAIL, "expiration = '5s'", "");
        run.store(0).wait(seconds).move_to_dead_letters(0, RemovalReason::Expired);
        run
    };
    expired(5).drain(&[(DLQ, 0)]).assert_passes("lost-write").assert_passes("delivery");
    expired(1).drain(&[(DLQ, 0)]).assert_fires("lost-write/removed/expired");
    expired(5).drain(&[]).assert_fires("lost-write/accepted/unexplained");
    expired(5).restart().open("broker-1", &[0]).drain(&[]).assert_fires("lost-write/accepted/unexplained");
}

#[test]
fn only_an_earlier_fault_of_a_clock_that_matters_explains_an_early_expiry() {
    for (node, signature) in [("broker-1", "lost-write/expired-early"), ("store-1", "lost-write/removed/expired")] {
        let mut run = start(MAIL, "expiration = '5s'\npersistent = false", "");
        run.store(0).fault("clock", node).remove(0, RemovalReason::Expired, DeadLetter::No);
        run.drain(&[]).assert_fires(signature);
    }
    let mut run = start(MAIL, "expiration = '5s'", "");
    run.store(0).fault("clock", "broker-1").move_to_dead_letters(0, RemovalReason::Expired);
    run.drain(&[(DLQ, 0)]).assert_passes("lost-write");
    let mut run = start(MAIL, "expiration = '5s'", "");
    run.store(0).move_to_dead_letters(0, RemovalReason::Expired).fault("clock", "broker-1");
    run.drain(&[(DLQ, 0)]).assert_fires("lost-write/removed/expired");
}

#[test]
fn a_new_primary_may_undo_a_removal_only_if_no_later_message_was_stored() {
    let mut run = start(MAIL, "", "");
    run.store(0)
        .publish(1)
        .consume(0, false)
        .enqueue(1)
        .restart()
        .open("broker-1", &[0, 1])
        .assert_passes("one-holder");
    let mut run = start(MAIL, "", "");
    run.store(0).consume(0, false).store(1).restart().open("broker-1", &[0, 1]);
    run.assert_fires("one-holder/recovered-after-removal");
}

#[test]
fn a_durable_subscription_keeps_its_messages_when_a_namesake_that_is_not_durable_ends() {
    let assigned_after_deletion = |durable| {
        let mut run = start(DURABLE, "", "");
        let (queue, queue_type, members) = (run.queue, QueueType::Shared, BrokerList::new([1, 2]));
        run.store(0).consume(0, false).store(1);
        run.emit("broker-1", K::QueueDeclared { queue, queue_type, durable, members, index: 0 });
        run.emit("broker-1", K::QueueDeleted { queue, reason: Name::new("client"), index: 0 }).assign(1, 1);
        run
    };
    assigned_after_deletion(false).assert_passes("one-holder");
    assigned_after_deletion(true).assert_fires("one-holder/not-in-queue");
}

#[test]
fn two_subscriptions_with_one_name_leave_another_queue_checked() {
    let mut run = start(DURABLE, "", "");
    let (queue, queue_type, members) = (Name::new("other:news"), QueueType::Shared, BrokerList::new([1, 2]));
    for durable in [true, false] {
        run.emit("broker-1", K::QueueDeclared { queue, queue_type, durable, members, index: 0 });
    }
    run.store(0).assign(0, 1).assign(0, 2);
    run.assert_fires("one-holder/two-consumers");
}

#[test]
fn a_later_change_of_primary_does_not_explain_a_message_that_never_entered_its_queue() {
    let mut run = start(DURABLE, "persistent = false", "");
    run.accept_unrouted(0).restart().drain(&[]).assert_fires("lost-write/accepted/never-enqueued");
}

#[test]
fn without_the_brokers_events_only_a_later_interruption_explains_a_gap_in_a_subscription() {
    let mut run = start(NOT_DURABLE, "", "");
    run.store(0).subscribe("mailer-0", 2).drain(&[]).hide_brokers().assert_fires("lost-write/not-durable");
    let mut run = start(NOT_DURABLE, "", "");
    run.subscribe("mailer-0", 2).store(0).drain(&[]).hide_brokers().assert_fires("unseen/left-in-queue");
}

#[test]
fn a_virtual_topic_may_skip_only_a_queue_that_was_never_stored() {
    start(VIRTUAL, "", "").restart().accept_unrouted(0).drain(&[]).assert_fires("lost-write/no-consumer-queue");
    start(VIRTUAL, "", "").accept_unrouted(0).drain(&[]).assert_fires("lost-write/accepted/never-enqueued");
    let mut run = start(VIRTUAL, "", "");
    run.store(0).consume(0, false).restart().accept_unrouted(1).drain(&[]);
    run.assert_fires("lost-write/accepted/never-enqueued");
}

#[test]
fn only_a_subscription_that_is_not_durable_may_miss_or_discard_messages() {
    start(NOT_DURABLE, "", "").restart().accept_unrouted(0).drain(&[]).assert_fires("lost-write/not-durable");
    start(NOT_DURABLE, "", "").store(0).restart().drain(&[]).assert_fires("lost-write/not-durable");
    start(NOT_DURABLE, "", "").accept_unrouted(0).drain(&[]).assert_fires("lost-write/accepted/never-enqueued");
    start(DURABLE, "", "").restart().accept_unrouted(0).drain(&[]).assert_fires("lost-write/accepted/never-enqueued");
    for (route, signature) in [(NOT_DURABLE, "lost-write/pending-limit"), (DURABLE, "lost-write/removed/max-length")] {
        let mut run = start(route, "persistent = false", "");
        run.store(0).store(1).remove(0, RemovalReason::MaxLength, DeadLetter::No).consume(1, false);
        run.drain(&[]).assert_fires(signature);
    }
}

#[test]
fn a_suppressed_redelivery_is_legal_only_after_processing_and_shows_in_the_fates() {
    for is_processed in [true, false] {
        let mut run = start(MAIL, "", JMS);
        run.store(0).deliver(0, false);
        if is_processed {
            run.process(0);
        }
        run.restart().open("broker-1", &[0]).assign(0, 1).suppress("mailer-0", 0);
        run.move_to_dead_letters(0, RemovalReason::Rejected).drain(&[(DLQ, 0)]).assert_passes("lost-write");
        if is_processed {
            assert_eq!(run.assert_passes("unprocessed").first_fate(), Fate::ProcessedAndDeadLettered);
        } else {
            assert_eq!(run.assert_fires("unprocessed/taken-for-duplicate").first_fate(), Fate::DeadLettered);
        }
    }
}

#[test]
fn a_copy_that_only_the_next_primary_reports_counts_and_a_jms_producer_may_have_just_one() {
    let resent = |producer| {
        let mut run = start(MAIL, producer, "");
        run.publish(0).restart().open("broker-1", &[0]).publish(0);
        run
    };
    let second = || K::MessageEnqueued { queue: Name::new("mail"), entry: 9, message: 0, change: 0 };
    resent(JMS).suppress("broker-1", 0).confirm(0).assert_passes("duplicate");
    resent(JMS).emit("broker-1", second()).confirm(0).assert_fires("duplicate/not-suppressed");
    let mut run = resent("");
    run.emit("broker-1", second())
        .confirm(0)
        .assert_passes("duplicate")
        .request("duplicate")
        .assert_fires("duplicate/resent");
}

#[test]
fn a_message_that_no_selector_matches_is_no_backlog_and_must_not_be_delivered() {
    let mut run = start(MAIL, "headers = { region = 'us' }", "selector = \"region = 'eu'\"");
    run.store(0).drain(&[("mail", 0)]).assert_passes("liveness");
    run.assert_fires("unseen/unselected");
    run.deliver(0, false).assert_fires("delivery/unselected");
    start(MAIL, "", "").store(0).drain(&[("mail", 0)]).assert_fires("unseen/left-in-queue");
}

#[test]
fn a_page_of_unselected_messages_explains_why_a_later_one_is_unseen() {
    let mut run = start(MAIL, "keys = 2\nheaders = { k = '{k}' }", "selector = \"k = '1'\"");
    let router = state::Router::of(&run.plan);
    let with_key =
        |key, from| (from..).find(|it| router.headers(Name::new("shop-0"), *it)["k"] == key).expect("a message");
    let first = with_key("0", 0);
    let second = with_key("0", first + 1);
    let selected = with_key("1", second + 1);
    run.store(first).store(second).store(selected).drain(&[first, second, selected].map(|it| ("mail", it)));
    run.assert_passes("liveness").assert_fires("unseen/behind-unselected");
}

#[test]
fn a_send_that_no_primary_got_is_lost_if_asynchronous_and_otherwise_must_get_a_response() {
    let mut run = start(MAIL, "client = 'jms'\npersistent = false", "");
    run.publish(0)
        .emit("shop-0", K::MessageSentUnconfirmed { message: 0 })
        .drain(&[])
        .assert_fires("lost-write/async-send");
    start(MAIL, "", "").publish(0).drain(&[]).assert_fires("liveness/unanswered");
}

#[test]
fn an_asynchronous_send_is_excused_only_if_no_later_one_arrived_on_its_link() {
    let connect = || K::ConnectionOpened { connection: 1, peer: Name::new("broker-1") };
    let first_sent = || {
        let mut run = start(MAIL, "client = 'jms'\npersistent = false", "");
        run.emit("shop-0", connect()).publish(0).emit("shop-0", K::MessageSentUnconfirmed { message: 0 });
        run
    };
    let assert_loss = |run: &mut TestRun, signature| {
        run.publish(1).emit("shop-0", K::MessageSentUnconfirmed { message: 1 }).enqueue(1);
        run.drain(&[("mail", 1)]).assert_fires(signature);
    };
    assert_loss(&mut first_sent(), "lost-write/accepted/never-enqueued");
    assert_loss(first_sent().emit("shop-0", connect()), "lost-write/async-send");
    let (queue, reason) = (Name::new("mail"), Name::new("queue-full"));
    let refusal = K::MessageRefused { queue, message: 0, reason, is_dead_letter: false };
    assert_loss(first_sent().emit("broker-1", refusal), "lost-write/async-send");
}

#[test]
fn a_stored_message_may_be_lost_only_if_its_send_had_no_response_and_the_store_lost_power() {
    let after_failover = "lost-write/accepted/after-failover";
    for (has_response, node, signature) in [
        (false, "store-1", "lost-write/async-send"),
        (false, "broker-2", after_failover),
        (true, "store-1", after_failover),
    ] {
        let mut run = start(MAIL, "", "");
        if has_response {
            run.store(0);
        } else {
            run.publish(0).emit("shop-0", K::MessageSentUnconfirmed { message: 0 }).enqueue(0);
        }
        run.emit(node, K::UnsyncedLost { pages_kept: 0, pages_lost: 1, entries_lost: 0 });
        run.restart().open("broker-1", &[]).drain(&[]).assert_fires(signature);
    }
}

#[test]
fn liveness_names_the_obstacle_and_excuses_a_primary_outside_the_live_core() {
    let assert_obstacle = |run: &mut TestRun, signature: &str| {
        let (_, findings) = run.drain(&[]).judge(&["liveness"]);
        assert!(!findings.is_empty() && findings.iter().all(|it| it.signature == signature), "{findings:#?}");
    };
    assert_obstacle(start(MAIL, "", "").crash("broker-1"), "liveness/lock-held");
    assert_obstacle(start(MAIL, "", "").crash("broker-1").lock("broker-1", false), "liveness/no-primary");
    assert_obstacle(start(MAIL, "", "").crash("store-1"), "liveness/store-down");
    let alarm = K::AlarmChanged { resource: Name::new("disk"), active: true };
    assert_obstacle(start(MAIL, "", "").emit("broker-1", alarm).publish(0), "liveness/flow-control");
    let mut run = start(MAIL, "", "");
    assert_obstacle(run.emit("broker-1", K::NodePaused), "liveness/primary-frozen");
    run.context.core = Some(["store-1", "broker-2"].map(Name::new).into());
    assert_eq!(run.judge(&["liveness"]).1, []);
}

const PROGRAM: &str = "command = ['mailer']";

impl TestRun {
    /// `mailer-0`, a program, sends a message to `mail`.
    fn send_from_program(&mut self, message: u64) -> &mut TestRun {
        let (exchange, routing_key, text) = (Name::new(""), self.queue, Text(None));
        self.emit("mailer-0", K::MessagePublished { message, sequence: 0, exchange, routing_key, attempt: 0, text })
    }

    fn lose_response(&mut self, message: u64) -> &mut TestRun {
        self.emit("mailer-0", K::PublishFailed { message, reason: PublishFailure::ConnectionLost, will_retry: false })
    }
}

#[test]
fn the_acknowledgement_in_a_refused_commit_does_not_excuse_a_loss() {
    let committed = || {
        let mut run = start(MAIL, "", PROGRAM);
        run.store(0).deliver(0, false).write("broker-1").settle(0, Settlement::Ack);
        run
    };
    committed().remove(0, RemovalReason::Acked, DeadLetter::No).drain(&[]).assert_passes("lost-write");
    committed().settle(0, Settlement::Requeue).drain(&[("mail", 0)]).assert_passes("lost-write");
    committed().settle(0, Settlement::Requeue).drain(&[]).assert_fires("lost-write/accepted/unexplained");
    committed()
        .settle(0, Settlement::Requeue)
        .drain(&[])
        .hide_brokers()
        .assert_fires("lost-write/accepted/unexplained");
    // The requeue of a later delivery leaves the acknowledgement alone.
    committed().deliver(0, true).settle(0, Settlement::Requeue).drain(&[]).assert_passes("lost-write");
}

#[test]
fn a_commit_without_a_response_may_or_may_not_have_stored_its_messages() {
    for is_stored in [false, true] {
        let mut run = start(MAIL, "", PROGRAM);
        run.store(0).send_from_program(1);
        if is_stored {
            run.enqueue(1);
        }
        run.lose_response(1).drain(&[("mail", 0), ("mail", 1)][..=is_stored.into()]);
        run.assert_passes("lost-write").assert_passes("delivery");
    }
}

#[test]
fn a_message_of_a_transaction_that_was_never_committed_must_not_be_delivered() {
    start(MAIL, "", PROGRAM).enqueue(1).drain(&[("mail", 1)]).assert_fires("delivery/unsent");
}

#[test]
fn a_resend_after_a_failover_must_be_stored_unless_the_first_attempt_was() {
    let resent = |is_first_stored: bool| {
        let mut run = start(MAIL, "", PROGRAM);
        run.send_from_program(1);
        if is_first_stored {
            run.enqueue(1);
        }
        run.lose_response(1)
            .send_from_program(1)
            .suppress("broker-1", 1)
            .emit("mailer-0", K::MessageConfirmed { message: 1 });
        run
    };
    resent(true).drain(&[("mail", 1)]).assert_passes("lost-write").assert_passes("duplicate");
    resent(false).drain(&[]).assert_fires("lost-write/accepted/taken-for-duplicate");
}
