//! Tests of the map's content on recorded traces.

use trace::Header;
use visualizer_ui::layout::map::content::{ChipRole, End, MapContent, MapQuery, map_content};
use visualizer_ui::model::{Model, load};

fn trace(folder: &str) -> Model {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(folder).join("trace.jsonl.zst");
    load(&path).wait().expect("failed to load the trace").model
}

/// The trace with its plan, and without.
fn with_and_without_plan(folder: &str) -> [Model; 2] {
    let planned = trace(folder);
    let header = Header { plan: String::new(), ..planned.header().clone() };
    let unplanned = Model::new(header, planned.events().to_vec(), None);
    [planned, unplanned]
}

fn content(model: &Model, seconds: u64) -> MapContent {
    let time = seconds * 1_000_000_000;
    let event = model.index_at(time);
    map_content(model, &model.state_at(event), &MapQuery { event, time, selected: None, max_chips: 6 })
}

/// The role of each broker that holds a channel.
fn roles<'a>(content: &'a MapContent, channel: &str) -> Vec<&'a str> {
    let chips = content.brokers.iter().flat_map(|broker| &broker.chips);
    chips.filter(|chip| chip.name == channel).map(|chip| chip.role_text.as_str()).collect()
}

fn assert_flow(content: &MapContent, expected: &str) {
    let name = |end: End| match end {
        End::Node(name) | End::Exchange(name) | End::Chip(name, _) => name,
    };
    let describe = |flow: &visualizer_ui::layout::map::content::Flow| {
        let state = match (flow.is_stalled, flow.rate > 0.0) {
            (true, _) => "stalled",
            (false, true) => "passes",
            (false, false) => "idle",
        };
        format!("{} -> {} {state}", name(flow.from), name(flow.to))
    };
    let flows: Vec<String> = content.flows.iter().map(describe).collect();
    assert!(flows.iter().any(|flow| flow == expected), "`{expected}` is not in {flows:#?}");
}

#[test]
fn a_kafka_failover_stalls_the_flows_and_then_moves_the_leader_and_the_flows() {
    for model in with_and_without_plan("tests/data/mail") {
        let [before, during, after, without_reader] = [11, 15, 22, 36].map(|seconds| content(&model, seconds));
        assert_eq!(roles(&before, "email/0"), ["in sync", "leader", "in sync"]);
        assert_eq!(roles(&during, "email/0"), ["in sync", "was leader", "in sync"]);
        assert_eq!(roles(&after, "email/0"), ["in sync", "was leader", "leader"]);
        assert_flow(&before, "order-service-0 -> broker-2 passes");
        assert_flow(&during, "order-service-0 -> broker-2 stalled");
        assert_flow(&after, "broker-3 -> mail-service-0 passes");
        assert_eq!((before.producers[0].rate, &before.producers[0].wait), (4.0, &None));
        assert_eq!(during.producers[0].backlog, 12);
        // Only a plan says which records a reader wants.
        if model.plan().is_some() {
            assert_flow(&during, "broker-2 -> mail-service-0 stalled");
            assert_eq!(during.consumers[0].wait.as_ref().unwrap().0, "waits for email/0");
        }
        assert!(after.consumers.iter().all(|consumer| consumer.wait.is_none()));
        assert_eq!((before.brokers[0].chips.len(), before.consumers.len()), (2, 2));
        // The lag piles up in front of the crashed owner.
        let lag = model.lag(
            &model.state_at(model.index_at(36_000_000_000)),
            "mail".into(),
            trace::Partition::new("email", 0),
        );
        assert!(lag > Some(2) && lag == Some(without_reader.consumers[0].backlog as i64), "{lag:?}");
        assert_flow(&without_reader, "broker-3 -> mail-service-0 stalled");
    }
}

#[test]
fn an_activemq_failover_moves_the_lock_the_primary_and_the_subscription() {
    for model in with_and_without_plan("tests/data/failover") {
        let [before, during, after] = [4, 7, 12].map(|seconds| content(&model, seconds));
        assert_eq!(roles(&before, "stock-0:orders"), ["primary", "standby"]);
        assert_eq!(roles(&during, "stock-0:orders"), ["was primary", "standby"]);
        assert_eq!(roles(&after, "stock-0:orders"), ["standby", "primary"]);
        let locks = [&before, &during, &after].map(|content| content.metadata[0].role.as_deref().unwrap());
        assert_eq!(locks, ["lock: broker-1", "lock: free", "lock: broker-2"]);
        assert_flow(&before, "shop-0 -> orders passes");
        assert_flow(&during, "shop-0 -> orders stalled");
        assert_flow(&during, "orders -> broker-1 stalled");
        assert_flow(&after, "orders -> broker-2 passes");
        assert_flow(&after, "broker-2 -> stock-0 passes");
        assert_eq!(during.producers[0].wait.as_ref().unwrap().0, "waits for orders");
        assert_eq!(after.brokers[1].chips.iter().map(|chip| &chip.figure).collect::<Vec<_>>(), ["5 ready"]);
    }
}

#[test]
fn a_classic_queue_is_unavailable_while_its_only_broker_is_down() {
    let model = trace("tests/data/transient");
    let [before, during, after] = [5, 8, 12].map(|seconds| content(&model, seconds));
    assert_eq!([&before, &during, &after].map(|it| roles(it, "mail")), [["only copy"], ["was leader"], ["only copy"]]);
    // Both clients have moved to broker-2.
    assert_flow(&during, "shop-0 -> broker-2 stalled");
    assert_flow(&after, "broker-1 -> broker-2 passes");
    assert_flow(&after, "broker-2 -> mailer-0 passes");
    assert_eq!((during.producers[0].backlog, after.consumers[0].backlog), (4, 9));
}

#[test]
fn a_producer_keeps_writing_to_a_stale_leader_that_it_can_still_reach() {
    let content = content(&Model::example(), 30);
    assert_eq!(roles(&content, "orders/0"), ["thinks it leads", "leader", "in sync"]);
    assert_flow(&content, "order-service-0 -> broker-1 passes");
    assert_eq!(content.cuts.len(), 5, "two brokers and three ZooKeeper servers, but no client");
}

#[test]
fn traces_of_old_releases_have_leaders_clients_and_flows() {
    for release in ["53c3105", "a98499a", "050e878", "fc0996d"] {
        let model = trace(&format!("../../../tests/cases/files/{release}/run"));
        let has_everything = |seconds| {
            let content = content(&model, seconds);
            content.brokers.iter().flat_map(|broker| &broker.chips).any(|chip| chip.role == ChipRole::Leader)
                && content.producers.iter().any(|producer| producer.rate > 0.0)
                && content.flows.iter().any(|flow| flow.rate > 0.0)
        };
        assert!((1..15).any(has_everything), "{release}");
    }
}

#[test]
#[ignore = "slow"]
fn a_line_of_a_queue_leads_to_the_broker_to_which_its_client_is_connected() {
    let trace_of = |arguments| crate::support::new_trace(tempfile::tempdir().unwrap().path(), arguments);
    let split_brain = trace_of(&["rabbitmq/mirrored-split-brain", "--variant", "ignore"]);
    assert_flow(&content(&split_brain, 80), "shop-0 -> broker-1 passes");
    assert_flow(&content(&trace_of(&["rabbitmq/mail"]), 16), "broker-2 -> mailer-0 passes");
}

#[test]
#[ignore = "slow"]
fn the_brokers_of_a_zone_are_adjacent() {
    let racks = r#"cluster.broker=[{id=1,rack="a"},{id=2,rack="b"},{id=3,rack="a"}]"#;
    let model = crate::support::new_trace(tempfile::tempdir().unwrap().path(), &["basics", "--set", racks]);
    let brokers = content(&model, 20).brokers.into_iter().map(|it| format!("{} {}", it.node.name, it.zone.unwrap()));
    assert_eq!(Vec::from_iter(brokers), ["broker-1 a", "broker-3 a", "broker-2 b"]);
}
