use trace::{Event, EventId, EventKind, Name, Partition};

use super::aspects::*;
use super::*;

fn stating(guarantees: &[(&str, &Aspect, &str)]) -> Guarantees {
    let mut all = Guarantees::default();
    guarantees.iter().for_each(|(subject, aspect, value)| all.add(subject, aspect, value));
    all
}

fn strengths(old: &Guarantees, new: &Guarantees) -> Vec<(String, Ordering)> {
    old.changes(new).into_iter().map(|change| (change.name, change.strength)).collect()
}

#[test]
fn the_lines_of_guarantees_are_read_as_they_were_written() {
    let all = stating(&[("a writes t", ACKS, "1"), ("a writes t", IDEMPOTENCE, "off"), ("never a: b", CHECKED, "yes")]);
    let text = format!("title\n{}\n{}\nPASS\n   b: acks=0", Guarantees::HEADING, all.lines().join("\n"));
    assert!(text.contains("a writes t: acks=1, idempotence=off\n      weak: a record counts as written"), "{text}");
    let weaker = text.replace("acks=1", "acks=0").replace("checked=yes", "checked=no");
    assert_eq!(weaker_between(&text, &weaker), ["a writes t: acks", "never a: b: checked"]);
    assert!(Guarantees::changes_between(&text, &text.replace("b: acks=0", "b: acks=1")).is_empty());
    assert!(Guarantees::changes_between("title\nPASS", &weaker).is_empty());
}

fn weaker_between(earlier: &str, later: &str) -> Vec<String> {
    let changes = Guarantees::changes_between(earlier, later).into_iter();
    changes.filter(|change| change.strength.is_lt()).map(|change| change.name).collect()
}

/// The text for the topics `t0`, `t1` and so on, whose `min.insync.replicas` are the digits.
fn with_min_isrs(digits: &str) -> String {
    let mut all = Guarantees::default();
    digits.char_indices().for_each(|(index, digit)| all.add(&format!("topic t{index}"), MIN_ISR, digit));
    format!("{}\n{}", Guarantees::HEADING, all.lines().join("\n"))
}

#[test]
fn topics_with_equal_guarantees_share_a_line_and_only_the_longest_line_counts_them() {
    let expected = "guarantees\n   topics t0, t9: min.insync.replicas=1\n   8 topics: min.insync.replicas=2";
    assert_eq!(with_min_isrs("1222222221"), expected);
    assert_ne!(with_min_isrs("111111122222222"), with_min_isrs("111111212222222"));
}

#[test]
fn a_weaker_topic_is_found_on_a_shared_line_and_a_new_or_removed_one_is_not_weaker() {
    for (earlier, later, expected) in [
        ("22222222", "22212222", &["topic t3"][..]),
        ("22222222", "11111111", &["8 of the topics"]),
        ("22222222", "111111111", &["8 of the topics"]),
        ("32222222", "22222222", &["topic t0"]),
        ("332", "322", &["topic t1"]),
        ("222222221111111", "222222211111111", &["1 of the topics"]),
        ("22222222", "222222221", &[]),
        ("222222223", "22222222", &[]),
        ("222222221111111", "22222222111111111", &[]),
    ] {
        let expected: Vec<String> = expected.iter().map(|name| format!("{name}: min.insync.replicas")).collect();
        assert_eq!(weaker_between(&with_min_isrs(earlier), &with_min_isrs(later)), expected, "{earlier} {later}");
    }
}

#[test]
fn a_line_for_each_topic_as_earlier_releases_wrote_it_is_compared_with_a_shared_line() {
    let lines: String = (0..8).map(|index| format!("\n   topic t{index}: min.insync.replicas=2")).collect();
    let earlier = Guarantees::HEADING.to_owned() + &lines;
    assert_eq!(weaker_between(&earlier, &with_min_isrs("22222222")).len(), 0);
    assert_eq!(weaker_between(&earlier, &with_min_isrs("11111111")).len(), 8);
}

#[test]
fn a_new_limit_and_a_removed_check_are_weaker_and_a_removed_client_is_no_change() {
    let old = stating(&[("queue q", DURABLE, "on"), ("a writes q", RESENDS, "on"), ("flow a to b", CHECKED, "yes")]);
    let new = stating(&[("queue q", DURABLE, "on"), ("queue q", MESSAGE_TTL, "1000")]);
    let names = ["flow a to b: checked", "queue q: x-message-ttl"].map(str::to_owned);
    assert_eq!(strengths(&old, &new), names.map(|name| (name, Ordering::Less)));
    assert!(strengths(&new, &old).iter().all(|(_, strength)| *strength == Ordering::Greater));
}

#[test]
fn a_program_has_the_weakest_acks_of_its_own_acknowledged_records() {
    let (mut requests, partition) = (Requests::default().with_service("billing"), Partition::new("t", 0));
    for (base_offset, acks, node) in
        [(0, -1, "billing-0"), (2, 1, "other-0"), (4, -1, "billing-1"), (6, 1, "billing-0")]
    {
        assert_eq!(requests.guarantees().lines().first().is_some_and(|it| it.contains("acks=all")), base_offset > 0);
        let (records, leader_epoch) = (2, 0);
        let appended = EventKind::Appended {
            partition,
            base_offset,
            producer_id: -1,
            records,
            leader_epoch,
            crc: 0,
            sequence: -1,
            producer_epoch: -1,
            leading: true,
        };
        let acked = EventKind::ProduceAcked { partition, base_offset, records, leader_epoch, acks };
        let received = EventKind::RecordAcked { partition, offset: base_offset + 1, sequence: 0 };
        for (node, kind) in [("broker-1", appended), ("broker-1", acked), (node, received)] {
            requests.observe(&Event { id: EventId(1), at: 0, node: Name::new(node), cause: EventId::ROOT, kind });
        }
    }
    assert_eq!(requests.guarantees().lines()[0], "   billing writes t: acks=1, idempotence=off");
}
