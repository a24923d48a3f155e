//! Tells each story in the events of Kafka and in those of queues, and requires the same measures from both.

use harness::meter::Meter;
use judge::{Fate, FateRow, FreshRead};
use outcome::Measures;
use plan::Plan;
use scenario::{Options, Scenario};
use trace::{Event, EventId, EventKind, Name, Partition, PublishFailure, Text};

use crate::assemble::components;

const SCENARIO: &str = r#"
    schema = 1
    name = "measured"
    intent = "One service on two systems."
    phases = { warmup = "1s", chaos = "10s", settle = "9s" }
    producer = [{ name = "shop", rate = "1/s", keys = 2 }]
    consumer = [{ name = "mailer", count = 2 }]
    [[variant]]
    name = "kafka"
    cluster = { brokers = 1, zookeepers = 1 }
    topic = [{ name = "mail" }]
    producer = [{ name = "shop", topic = "mail" }]
    consumer = [{ name = "mailer", group = "mailers", topics = ["mail"] }]
    [[variant]]
    name = "rabbitmq"
    cluster = { system = "rabbitmq", brokers = 1 }
    queue = [{ name = "mail" }]
    producer = [{ name = "shop", queue = "mail" }]
    consumer = [{ name = "mailer", queues = ["mail"] }]
"#;

#[derive(Clone, Copy)]
enum Step {
    Send,
    Accept,
    GiveUp,
    /// By the consumer node with this index.
    Process(u32),
    FindAtEnd,
}
use Step::{Accept, FindAtEnd, GiveUp, Process, Send};

fn plan(variant: &str) -> Plan {
    let options = Options { variant: Some(variant.into()), ..Options::default() };
    let scenario = Scenario::parse("measured.toml", SCENARIO, &options).unwrap_or_else(|error| panic!("{error}"));
    scenario.resolve(1, None).expect("1 is a seed")
}

fn key(plan: &Plan, number: u64) -> u32 {
    plan.producers[0].renderer(plan.seed, 0).key_number(number)
}

fn kind(plan: &Plan, step: Step, sequence: u64) -> EventKind {
    let (queue, partition, message) = (Name::new("mail"), Partition::new("mail", 0), sequence + 100);
    let (producer, key, text) = (Name::new("shop-0"), key(plan, sequence), Text(None));
    match (step, plan.system() != plan::System::Kafka) {
        (Send, false) => EventKind::RecordSent { partition, sequence, key, text },
        (Send, true) => EventKind::MessagePublished {
            message,
            sequence,
            exchange: Name::new(""),
            routing_key: queue,
            attempt: 0,
            text,
        },
        (Accept, false) => EventKind::RecordAcked { partition, offset: 0, sequence },
        (Accept, true) => EventKind::MessageConfirmed { message },
        (GiveUp, false) => EventKind::RecordUnknown { partition, sequence, error: Name::new("timeout") },
        (GiveUp, true) => EventKind::PublishFailed { message, reason: PublishFailure::Nacked, will_retry: false },
        (Process(_), false) => EventKind::RecordProcessed { partition, offset: 0, sequence, producer, key },
        (Process(_), true) => EventKind::MessageProcessed { queue, message, delivery_tag: 0, succeeded: true },
        (FindAtEnd, _) => EventKind::MessageDrained { queue, message },
    }
}

/// Each step has its second and its message. `fates` are those of the accepted messages.
fn measure(steps: &[(u64, Step, u64)], fates: &[(Fate, u64)]) -> Measures {
    let [kafka, queues] = ["kafka", "rabbitmq"].map(|variant| {
        let plan = plan(variant);
        let mut meter = Meter::new(&plan);
        for &(second, step, number) in steps {
            let node = Name::new(&if let Process(index) = step { format!("mailer-{index}") } else { "shop-0".into() });
            if matches!(step, FindAtEnd) && plan.system() == plan::System::Kafka {
                let records = vec![(0, node, number)];
                meter.observe_reads(&[FreshRead { partition: Partition::new("mail", 0), records, error: None }]);
            } else {
                let (id, at, kind) = (EventId(1), second * 1_000_000_000, kind(&plan, step, number));
                meter.observe(&Event { id, at, node, cause: EventId::ROOT, kind });
            }
        }
        let reader = Name::new(if plan.system() != plan::System::Kafka { "mailer" } else { "mailers" });
        let row = FateRow {
            topic: Name::new("mail"),
            reader,
            readers: vec![reader],
            is_group: plan.system() == plan::System::Kafka,
            acked: fates.iter().map(|(_, count)| count).sum(),
            counts: fates.iter().copied().collect(),
            causes: Vec::new(),
        };
        meter.finish(&plan, components(&plan).subject().cluster, &[row])
    });
    assert_eq!(kafka, queues);
    kafka
}

#[test]
fn a_message_that_two_nodes_process_three_times_is_sent_twice_once() {
    let steps = [(1, Send, 0), (1, Accept, 0), (1, Process(0), 0), (2, Process(1), 0), (3, Process(1), 0)];
    let measures = measure(&steps, &[(Fate::ProcessedAgain, 1)]);
    let mut expected = Measures::default();
    (expected.accepted, expected.sent_twice) = (1, 1);
    assert_eq!(measures, expected);
}

#[test]
fn only_a_first_processing_after_a_later_message_of_the_same_key_is_out_of_order() {
    let plan = plan("kafka");
    let with_key = |is_same: bool| (1..).find(|it| (key(&plan, *it) == key(&plan, 0)) == is_same).expect("two keys");
    let out_of_order = |later: u64, processed: &[u64]| {
        let processed = processed.iter().zip(0..).map(|(number, index)| (1, Process(index % 2), *number));
        let steps: Vec<_> = [(1, Send, 0), (1, Send, later)].into_iter().chain(processed).collect();
        measure(&steps, &[]).out_of_order
    };
    let (same, other) = (with_key(true), with_key(false));
    assert_eq!(out_of_order(same, &[same, 0]), 1);
    assert_eq!(out_of_order(same, &[0, same, 0]), 0);
    assert_eq!(out_of_order(other, &[other, 0]), 0);
}

#[test]
fn a_senders_wait_lasts_from_its_first_attempt_to_the_outcome_or_the_end() {
    let wait = |steps: &[_]| measure(steps, &[]).longest_sender_wait_ms;
    assert_eq!(wait(&[(2, Send, 0), (4, Send, 0), (7, Accept, 0)]), 5_000);
    assert_eq!(wait(&[(2, Send, 0), (5, GiveUp, 0)]), 3_000);
    assert_eq!(wait(&[(2, Send, 0)]), 18_000);
    assert_eq!(wait(&[(0, Send, 0), (2, Accept, 0)]), 1_000, "the warmup does not count");
}

#[test]
fn time_without_mail_counts_only_while_a_message_is_under_way() {
    let first = [(1, Send, 0), (1, Accept, 0), (1, Process(0), 0)];
    let pause = |rest: &[_], fates: &[_]| measure(&[&first, rest].concat(), fates).longest_without_mail_ms;
    assert_eq!(pause(&[(6, Send, 1), (7, Process(0), 0), (9, Process(0), 1)], &[]), 3_000);
    assert_eq!(pause(&[(2, Send, 1), (8, Send, 2), (9, Process(0), 2), (10, Process(0), 1)], &[]), 7_000);
    assert_eq!(pause(&[(2, Send, 1), (2, Accept, 1)], &[(Fate::Processed, 1), (Fate::Unread, 1)]), 19_000);
}

#[test]
fn a_message_that_others_overtake_is_the_slowest_although_mail_keeps_going_out() {
    let others = (1..6).flat_map(|number| [(number, Send, number), (number + 1, Process(0), number)]);
    let steps: Vec<_> =
        [(1, Send, 0)].into_iter().chain(others).chain([(7, Process(1), 0), (9, Process(1), 0)]).collect();
    let measures = measure(&steps, &[]);
    assert_eq!((measures.longest_without_mail_ms, measures.slowest_mail_ms), (1_000, 6_000));
}

#[test]
fn an_unprocessed_message_is_lost_unless_it_waits_and_a_processed_one_is_never_lost() {
    let accepted = (0..4).flat_map(|number| [(1, Send, number), (1, Accept, number)]);
    let steps: Vec<_> = accepted.chain([(1, Process(0), 0), (1, Send, 4), (1, GiveUp, 4)]).collect();
    let it = measure(&steps, &[(Fate::Lost, 2), (Fate::CommittedOnly, 1), (Fate::Unread, 1)]);
    assert_eq!((it.accepted, it.not_accepted, it.lost, it.waiting), (4, 1, 2, 1));
}

#[test]
fn only_a_processed_message_in_the_final_read_can_be_read_again() {
    let sent = (0..3).map(|number| (1, Send, number));
    let rest = [(1, Process(0), 0), (1, Process(0), 1), (20, FindAtEnd, 1), (20, FindAtEnd, 1), (20, FindAtEnd, 2)];
    assert_eq!(measure(&sent.chain(rest).collect::<Vec<_>>(), &[]).readable_again, 1);
}
