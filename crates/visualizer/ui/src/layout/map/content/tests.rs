//! Tests of the map's content on synthetic traces, with one event per second.

use trace::{BrokerList, EventKind as K, FrameInfo, Partition};

use super::*;
use crate::model::queue_tests;
use crate::model::tests::{TraceBuilder, frame, orders};

fn content_at(model: &Model, event: usize, selected: Option<Channel>, max_chips: usize) -> MapContent {
    map_content(model, &model.state_at(event), &MapQuery { event, time: model.at(event), selected, max_chips })
}

fn last_content(builder: TraceBuilder) -> MapContent {
    let model = builder.model();
    content_at(&model, model.len() - 1, Some(Channel::Partition(orders())), 6)
}

/// Three running brokers with replicas of `orders/0`, which broker 1 leads.
fn cluster() -> TraceBuilder {
    let mut builder = TraceBuilder::new();
    (1..=3).for_each(|id| _ = builder.emit(&format!("broker-{id}"), 0, K::NodeStarted { incarnation: 0 }));
    builder.emit("broker-1", 0, K::PartitionCreated { partition: orders(), replicas: BrokerList::new([1, 2, 3]) });
    builder.decide(1, 0, &[1, 2, 3]);
    builder.lead(1, 0);
    builder.follow(2, 0, 1);
    builder.follow(3, 0, 1);
    builder
}

fn roles(content: &MapContent) -> Vec<ChipRole> {
    content.brokers.iter().map(|broker| broker.chips[0].role).collect()
}

fn chip(broker: &str) -> End {
    End::Chip(Name::new(broker), ChipKey::Channel(Channel::Partition(orders())))
}

fn served(client: &str) -> K {
    let (partition, client) = (orders(), Name::new(client));
    K::Served { partition, base_offset: 0, high_watermark: 4, records: 4, crc: 0, leader_epoch: 0, client }
}

#[test]
fn an_isolated_leader_is_stale_once_another_one_is_elected() {
    let mut builder = cluster();
    builder.fault("cut", "isolate", "broker-1");
    builder.decide(2, 1, &[2]);
    builder.lead(2, 1);
    let content = last_content(builder);
    assert_eq!(roles(&content), [ChipRole::StaleLeader, ChipRole::Leader, ChipRole::Behind]);
    assert_eq!(content.brokers.iter().map(|broker| broker.leads).collect::<Vec<_>>(), [0, 1, 0]);
    let node = &content.brokers[0].node;
    assert_eq!((node.status, node.trouble.as_deref()), (Status::Isolated, Some("cut off")));
    assert_eq!((content.moves[0].from.as_str(), content.moves[0].to.as_str()), ("broker-1", "broker-2"));
    assert!(content.flows.iter().any(|flow| (flow.from, flow.to) == (chip("broker-2"), chip("broker-3"))));
}

#[test]
fn each_link_fault_marks_its_pairs_of_nodes_until_it_is_healed() {
    for (kind, target, expected) in [
        ("partition", "broker-1 <-> broker-2, broker-3", &["broker-1 cut broker-2", "broker-1 cut broker-3"][..]),
        ("partition", "broker-1 <- broker-2", &["broker-2 cut one way broker-1"]),
        ("partition", "broker-3 -> broker-2, auditor", &["broker-3 cut one way broker-2"]),
        ("isolate", "broker-1, broker-2", &["broker-1 cut broker-3", "broker-2 cut broker-3"]),
        ("slow-link", "broker-1 <-> broker-2", &["broker-1 slow broker-2"]),
        ("reset-connections", "broker-1 -> broker-2", &[]),
        ("swizzle", "broker-1, broker-2", &[]),
    ] {
        let mut builder = cluster();
        builder.fault("fault", kind, target);
        builder.emit("world", 0, K::FaultEnded { fault: Name::new("fault") });
        let model = builder.model();
        let cuts = content_at(&model, model.len() - 2, None, 6).cuts;
        let cuts: Vec<String> =
            cuts.iter().map(|cut| format!("{} {} {}", cut.nodes.0, cut.text, cut.nodes.1)).collect();
        assert_eq!(cuts, expected, "{kind} {target}");
        assert_eq!(content_at(&model, model.len() - 1, None, 6).cuts, []);
    }
}

#[test]
fn too_many_partitions_are_merged_and_the_selected_one_keeps_its_chip() {
    let mut builder = cluster();
    let partitions = (1..9).map(|index| Partition::new("orders", index));
    let offsets = Partition::new("__consumer_offsets", 0);
    for partition in partitions.chain([Partition::new("mail", 0), Partition::new("mail", 1), offsets]) {
        builder.emit("broker-1", 0, K::PartitionCreated { partition, replicas: BrokerList::new([1]) });
    }
    builder.decide(2, 1, &[2]);
    builder.lead(2, 1);
    let model = builder.model();
    let names = |event, selected: Option<Partition>, max_chips| -> Vec<String> {
        let content = content_at(&model, event, selected.map(Channel::Partition), max_chips);
        content.brokers[0].chips.iter().map(|chip| chip.name.clone()).collect()
    };
    for event in [0, model.len() - 1] {
        assert_eq!(names(event, None, 2), ["11 partitions"]);
        assert_eq!(names(event, Some(offsets), 2), ["__consumer_offsets/0", "11 more"]);
        assert_eq!(
            names(event, Some(Partition::new("orders", 7)), 4),
            ["orders/0", "orders/7", "mail (2)", "orders (7)"]
        );
        assert_eq!(names(event, None, 11).len(), 11);
    }
}

#[test]
fn a_consumer_that_fetches_from_a_follower_has_its_flow_from_there() {
    let mut builder = cluster();
    for node in ["auditor", "operator-reassign-1", "mail-0"] {
        builder.emit(node, 0, K::NodeStarted { incarnation: 0 });
        builder.emit("broker-3", 0, served(node));
    }
    let content = last_content(builder);
    let reads = content.flows.iter().filter(|flow| flow.kind == FlowKind::Consume);
    let reads: Vec<_> = reads.map(|flow| (flow.from, flow.to, flow.rate)).collect();
    assert_eq!(reads, [(chip("broker-3"), End::Node(Name::new("mail-0")), 2.0)]);
    assert_eq!((content.producers.len(), content.consumers.len()), (0, 1));
}

#[test]
fn clients_on_real_sockets_appear_by_their_address_and_their_group() {
    let mut builder = cluster();
    let (partition, group, member) = (orders(), Name::new("billing"), Name::new("m"));
    let (client, instance) = (Name::new("127.0.0.1"), Name::new(""));
    builder.emit("broker-1", 0, K::MemberJoined { group, member, instance, client, generation: 0 });
    builder.emit("broker-1", 0, K::MemberAssigned { group, member, generation: 1, partitions: [partition].into() });
    let request = K::FrameDelivered(FrameInfo { api: Name::new("Produce"), ..frame("127.0.0.1", 1) });
    let request = builder.emit("broker-1", 0, request);
    let appended = K::Appended {
        partition,
        base_offset: 0,
        producer_id: -1,
        records: 4,
        leader_epoch: 0,
        crc: 0,
        sequence: -1,
        producer_epoch: -1,
        leading: true,
    };
    builder.emit("broker-1", request, appended);
    builder.emit("broker-1", 0, served("127.0.0.1"));
    let model = builder.model();
    let content = content_at(&model, model.len() - 1, None, 6);
    let [producer, consumer] = ["producer 127.0.0.1", "group billing"].map(Name::new);
    assert_eq!((content.producers[0].node.name, content.consumers[0].node.name), (producer, consumer));
    assert_eq!(content.consumers[0].node.role.as_deref(), Some("1 member"));
    assert_eq!(
        content.flows.iter().map(|flow| (flow.from, flow.to, flow.rate)).collect::<Vec<_>>(),
        [(End::Node(producer), chip("broker-1"), 2.0), (chip("broker-1"), End::Node(consumer), 2.0)]
    );
    assert_eq!(content_at(&model, 0, None, 6).producers[0].node.status, Status::Absent);
}

#[test]
fn a_quorum_queue_has_no_leader_between_the_crash_and_the_election() {
    let mut builder = queue_tests::failover();
    (1..=3).for_each(|id| _ = builder.emit(&format!("broker-{id}"), 0, K::NodeStarted { incarnation: 0 }));
    let failover = builder.model();
    // The brokers start first.
    let mut events = failover.events().to_vec();
    events.rotate_right(3);
    events.iter_mut().zip(failover.events()).for_each(|(event, slot)| (event.id, event.at) = (slot.id, slot.at));
    let model = Model::new(failover.header().clone(), events, None);
    let leaders = |event| -> Vec<String> {
        let content = content_at(&model, event, None, 6);
        let chips = content.brokers.iter().map(|broker| format!("{} {}", broker.node.name, broker.chips[0].role_text));
        chips.filter(|text| text.ends_with("leader")).collect()
    };
    assert_eq!(leaders(8), ["broker-1 leader"]);
    assert_eq!(leaders(11), ["broker-1 was leader"]);
    assert_eq!(leaders(12), ["broker-1 was leader", "broker-2 leader"]);
    assert_eq!(content_at(&model, 12, None, 6).brokers[2].node.trouble.as_deref(), Some("disk alarm"));
}

#[test]
fn an_empty_trace_has_an_empty_map() {
    assert_eq!(content_at(&TraceBuilder::new().model(), 0, None, 0), MapContent::default());
}
